package dev.sluice.config.read.script;

import static dev.sluice.config.read.global.ProcessKeywords.PROCESS_NAME;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.KeepalivedCompat;
import dev.sluice.config.LoadResult;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.text.Diagnostics;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Scripts that look for keepalived or stop it in a way that misses this daemon. It reads the
 * command, its script, and the scripts which that one names. It matches lines and does not run a
 * shell, so a name that is computed goes unnoticed.
 */
final class ProcessSearchLint {
  private static final int MAX_DEPTH = 3;
  private static final int MAX_LINE = 1000;
  private static final String ARGUMENTS = "(?: [^;&|`) ]++){0,8}? ";
  private static final String END = "(?![\\w./-])";
  private static final String NAME = "\\^?(?<name>keepalived?|sluice)" + END;
  private static final String COMPAT =
      "install sluice-compat, which starts the daemon as keepalived";

  private static final Pattern COMMENT = Pattern.compile("(?:^|\\s)#.*");
  private static final Pattern MESSAGE =
      Pattern.compile("\\b(?:echo|printf|logger|ssh) (?:[^;&|`$]++|\\$(?!\\())*+");
  private static final Pattern ASSIGNMENT = Pattern.compile("(?:^| )(\\w+)=([\\w./-]+)(?=$|[ ;])");
  private static final Pattern VARIABLE = Pattern.compile("\\$\\{?(\\w+)}?");

  /** A path in the place of a command, or behind a program that runs it. */
  private static final Pattern CALL =
      Pattern.compile(
          "(?:^|[;&|()`] ?|(?:^| )\\. |\\b(?:(?:ba|da|k|z)?sh|python3?|perl|source|exec|sudo|nohup|if|then|else|do)"
              + "(?: -\\w+)? )(?=(/[\\w./-]+))");

  /**
   * Searches for another service that the JVM's name or options satisfy; a second grep narrows it.
   */
  private static final Pattern JVM =
      Pattern.compile(
          "\\b(?:(?:killall|pidof|pkill|pgrep|ps)"
              + ARGUMENTS
              + "java|(?:p(?:kill|grep) -f|ps [^|]*\\|(?: ?grep -v [^|]*\\|)? ?e?grep(?: -[ciqw]+)?) (?:java|http|mail))"
              + END
              + "(?!.*\\| ?e?grep (?!-v))");

  /** The ways to a process; the first that matches a line applies. */
  private enum Way {
    PROGRAM("(?<tool>killall|pidof|start-stop-daemon)" + ARGUMENTS + "/\\S*bin/" + NAME),
    SERVICE(
        "(?<tool>systemctl(?= )|service(?= keep)|invoke-rc\\.d|init\\.d)(?:/|"
            + ARGUMENTS
            + ")(?<name>keepalived)(?:\\.service)?"
            + END),
    PID_FILE("(?<tool>run/(?<name>keepalived)\\.pid)"),
    CHILD_PID_FILE("(?<tool>run/(?<name>vrrp|checkers)\\.pid)"),
    PIDOF("(?<tool>pidof)" + ARGUMENTS + NAME),
    COMMAND_LINE(
        "(?<tool>p(?:kill|grep)(?=(?: -\\S+)? -\\w*f)|ps(?= .*grep))(?: .*grep(?! -v))?"
            + ARGUMENTS
            + "(?:/\\S*/)?(?<name>keepalived?)"
            + END),
    PROCESS_NAME("(?<tool>killall|p(?:kill|grep)(?! -f)|ps)" + ARGUMENTS + NAME);

    private final Pattern pattern;

    Way(String regex) {
      pattern = Pattern.compile("\\b" + regex);
    }
  }

  private final ConfigEnvironment environment;
  private final Diagnostics diagnostics;
  private final @Nullable String processName;
  private final Set<List<String>> commands = new HashSet<>();
  private final Set<Path> files = new HashSet<>();

  /** Takes the value of {@code process_name}; null: there is none. */
  ProcessSearchLint(
      ConfigEnvironment environment, Diagnostics diagnostics, @Nullable String processName) {
    this.environment = environment;
    this.diagnostics = diagnostics;
    this.processName = processName;
  }

  /** Reports each such line once, however many commands lead to it. */
  void warn(ScriptCommand command, @Nullable Path program) {
    if (commands.add(command.command())) {
      examine(command, "this command", String.join(" ", command.command()), new HashMap<>(), 0);
      if (program != null) {
        read(command, program, 1);
      }
    }
  }

  private void read(ScriptCommand command, Path file, int depth) {
    if (depth > MAX_DEPTH
        || file.endsWith(KeepalivedCompat.NAME)
        || file.endsWith("sluice")
        || !files.add(file)) {
      return;
    }
    Map<String, String> variables = new HashMap<>();
    List<String> lines = environment.beginning(file).lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      String place = file + ":" + (i + 1);
      var line = new StringBuilder(lines.get(i));
      while (lines.get(i).endsWith("\\") && i + 1 < lines.size()) {
        line.append(lines.get(++i));
      }
      examine(command, place, line.toString(), variables, depth);
    }
  }

  private void examine(
      ScriptCommand command, String place, String text, Map<String, String> variables, int depth) {
    String line = simplify(text, variables);
    ASSIGNMENT.matcher(line).results().forEach(m -> variables.put(m.group(1), m.group(2)));
    CALL.matcher(line).results().forEach(m -> read(command, Path.of(m.group(1)), depth + 1));
    if (Stream.of("java", "http", "mail").anyMatch(line::contains) && JVM.matcher(line).find()) {
      diagnostics.lint(
          command.word().at(),
          LoadResult.OWN_PROCESS,
          place + " searches for processes by a word that also matches sluice's Java process",
          "a check in that script may pass although its service is dead, and a kill command may stop sluice",
          "use the service's pid file, port or main class");
    }
    if (Stream.of("keepalive", "sluice", ".pid").noneMatch(line::contains)) {
      return;
    }
    for (Way way : Way.values()) {
      Matcher search = way.pattern.matcher(line);
      if (search.find()) {
        report(
            command,
            place,
            way,
            search.group("tool"),
            search.group("name").equals("sluice") ? "sluice" : KeepalivedCompat.NAME);
        return;
      }
    }
  }

  /** The line without comments, quotes and messages, and with the values of plain variables. */
  private static String simplify(String text, Map<String, String> variables) {
    String line = COMMENT.matcher(truncate(text)).replaceFirst("");
    line = VARIABLE.matcher(line).replaceAll(m -> variables.getOrDefault(m.group(1), "?"));
    var plain = new StringBuilder();
    for (char c : truncate(line).replace('\t', ' ').toCharArray()) {
      boolean spare = c == ' ' && (plain.isEmpty() || plain.charAt(plain.length() - 1) == ' ');
      if (!spare && "\"'[]\\,".indexOf(c) < 0) {
        plain.append(c);
      }
    }
    return MESSAGE.matcher(plain).replaceAll("");
  }

  private static String truncate(String line) {
    return line.substring(0, Math.min(line.length(), MAX_LINE));
  }

  /** The line itself is not quoted: it may hold a password. */
  private void report(ScriptCommand command, String place, Way way, String tool, String name) {
    String remedy = remedy(way, name);
    if (remedy != null) {
      diagnostics.lint(
          command.word().at(),
          LoadResult.OWN_PROCESS,
          place
              + " looks for "
              + name
              + " with "
              + (tool.startsWith("run/") ? "/" : "")
              + tool
              + (way == Way.PROGRAM ? " by the path of its program" : "")
              + ", which misses this daemon",
          "the script cannot stop the daemon to cause a failover, and takes the running daemon for dead",
          remedy);
    }
  }

  /** Null: the daemon is found. */
  private @Nullable String remedy(Way way, String name) {
    boolean keepalived = name.equals(KeepalivedCompat.NAME);
    boolean started = keepalived && environment.startedAsKeepalived();
    boolean named = processName == null ? started : processName.equals(name);
    String rename = "write process_name " + name + " in global_defs";
    String byName =
        "use 'pgrep -x " + name + "' or 'pkill -x " + name + "'" + (named ? "" : ", and " + rename);
    String orCompat = keepalived && !started ? "; or " + COMPAT : "";
    return switch (way) {
      case PROGRAM -> byName;
      case CHILD_PID_FILE -> "use " + (started ? "/run/keepalived.pid" : "/run/sluice/sluice.pid");
      case SERVICE -> started ? null : "use the service sluice" + orCompat;
      case PID_FILE -> started ? null : "use /run/sluice/sluice.pid" + orCompat;
      case PIDOF, COMMAND_LINE -> started ? null : byName + orCompat;
      case PROCESS_NAME -> named ? null : rename + (processName == null ? orCompat : "");
    };
  }
}
