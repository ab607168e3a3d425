package dev.sluice.config.read.script;

import static dev.sluice.config.read.global.ProcessKeywords.PROCESS_NAME;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.KeepalivedCompat;
import dev.sluice.config.LoadResult;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.text.DiagnosticCollector;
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
 * Warns about scripts that search for keepalived's process, or stop it, in a way that does not find
 * sluice. An example is {@code killall keepalived}. It also warns about searches for other services
 * that match sluice's Java process by accident.
 *
 * <p>It scans the command, its script and the scripts which that script calls. It matches lines
 * against patterns and runs no shell, so a computed name goes unnoticed. {@link ScriptValidator}
 * creates one instance for each load.
 */
final class ProcessSearchLint {
  /** The maximum nesting of script calls that is followed. */
  private static final int MAX_DEPTH = 3;

  private static final int MAX_LINE_LENGTH = 1000;
  private static final String ARGUMENTS = "(?: [^;&|`) ]++){0,8}? ";
  private static final String END = "(?![\\w./-])";
  private static final String NAME = "\\^?(?<name>keepalived?|sluice)" + END;
  private static final String COMPAT_REMEDY =
      "install sluice-compat, which starts the daemon as keepalived";

  private static final Pattern COMMENT = Pattern.compile("(?:^|\\s)#.*");
  private static final Pattern MESSAGE =
      Pattern.compile("\\b(?:echo|printf|logger|ssh) (?:[^;&|`$]++|\\$(?!\\())*+");
  private static final Pattern ASSIGNMENT = Pattern.compile("(?:^| )(\\w+)=([\\w./-]+)(?=$|[ ;])");
  private static final Pattern VARIABLE = Pattern.compile("\\$\\{?(\\w+)}?");

  /**
   * Matches the absolute path of a called script, either in command position or after a program
   * that runs it, such as {@code sh} or {@code sudo}.
   */
  private static final Pattern SCRIPT_CALL =
      Pattern.compile(
          "(?:^|[;&|()`] ?|(?:^| )\\. |\\b(?:(?:ba|da|k|z)?sh|python3?|perl|source|exec|sudo|nohup|if|then|else|do)"
              + "(?: -\\w+)? )(?=(/[\\w./-]+))");

  /**
   * Matches a search for another service that also finds sluice's JVM by its name or options, such
   * as {@code pgrep -f http}. A search that a second grep narrows down does not match.
   */
  private static final Pattern SEARCH_MATCHING_JVM =
      Pattern.compile(
          "\\b(?:(?:killall|pidof|pkill|pgrep|ps)"
              + ARGUMENTS
              + "java|(?:p(?:kill|grep) -f|ps [^|]*\\|(?: ?grep -v [^|]*\\|)? ?e?grep(?: -[ciqw]+)?) (?:java|http|mail))"
              + END
              + "(?!.*\\| ?e?grep (?!-v))");

  /**
   * The methods by which a script can find a process. The first one that matches a line applies.
   */
  private enum SearchMethod {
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

    SearchMethod(String regex) {
      pattern = Pattern.compile("\\b" + regex);
    }
  }

  private final ConfigEnvironment environment;
  private final DiagnosticCollector diagnostics;
  private final @Nullable String processName;
  private final Set<List<String>> scannedCommands = new HashSet<>();
  private final Set<Path> scannedFiles = new HashSet<>();

  /**
   * Creates the lint for one load.
   *
   * @param processName the value of {@code process_name}, or null if it is not set
   */
  ProcessSearchLint(
      ConfigEnvironment environment,
      DiagnosticCollector diagnostics,
      @Nullable String processName) {
    this.environment = environment;
    this.diagnostics = diagnostics;
    this.processName = processName;
  }

  /**
   * Scans a command and the script that it runs. Each line is reported only once, even if several
   * commands lead to it.
   */
  void warn(ScriptCommand command, @Nullable Path program) {
    if (scannedCommands.add(command.command())) {
      scanLine(command, "this command", String.join(" ", command.command()), new HashMap<>(), 0);
      if (program != null) {
        scanFile(command, program, 1);
      }
    }
  }

  private void scanFile(ScriptCommand command, Path file, int depth) {
    if (depth > MAX_DEPTH
        || file.endsWith(KeepalivedCompat.NAME)
        || file.endsWith("sluice")
        || !scannedFiles.add(file)) {
      return;
    }
    Map<String, String> variables = new HashMap<>();
    List<String> lines = environment.readScriptPrefix(file).lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      String location = file + ":" + (i + 1);
      var line = new StringBuilder(lines.get(i));
      while (lines.get(i).endsWith("\\") && i + 1 < lines.size()) {
        line.append(lines.get(++i));
      }
      scanLine(command, location, line.toString(), variables, depth);
    }
  }

  private void scanLine(
      ScriptCommand command,
      String location,
      String text,
      Map<String, String> variables,
      int depth) {
    String line = simplify(text, variables);
    ASSIGNMENT.matcher(line).results().forEach(m -> variables.put(m.group(1), m.group(2)));
    SCRIPT_CALL
        .matcher(line)
        .results()
        .forEach(m -> scanFile(command, Path.of(m.group(1)), depth + 1));
    if (Stream.of("java", "http", "mail").anyMatch(line::contains)
        && SEARCH_MATCHING_JVM.matcher(line).find()) {
      diagnostics.lint(
          command.token().at(),
          LoadResult.OWN_PROCESS,
          location + " searches for processes by a word that also matches sluice's Java process",
          "a check in that script may pass although its service is dead, and a kill command may stop sluice",
          "use the service's pid file, port or main class");
    }
    if (Stream.of("keepalive", "sluice", ".pid").noneMatch(line::contains)) {
      return;
    }
    for (SearchMethod method : SearchMethod.values()) {
      Matcher search = method.pattern.matcher(line);
      if (search.find()) {
        report(
            command,
            location,
            method,
            search.group("tool"),
            search.group("name").equals("sluice") ? "sluice" : KeepalivedCompat.NAME);
        return;
      }
    }
  }

  /**
   * Removes comments, quotes and printed messages from a shell line, and substitutes the values of
   * simple variables.
   */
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
    return line.substring(0, Math.min(line.length(), MAX_LINE_LENGTH));
  }

  /**
   * Reports a search that misses this daemon. The message does not quote the line, because the line
   * may contain a password.
   */
  private void report(
      ScriptCommand command, String location, SearchMethod method, String tool, String name) {
    String remedy = remedy(method, name);
    if (remedy != null) {
      diagnostics.lint(
          command.token().at(),
          LoadResult.OWN_PROCESS,
          location
              + " looks for "
              + name
              + " with "
              + (tool.startsWith("run/") ? "/" : "")
              + tool
              + (method == SearchMethod.PROGRAM ? " by the path of its program" : "")
              + ", which misses this daemon",
          "the script cannot stop the daemon to cause a failover, and takes the running daemon for dead",
          remedy);
    }
  }

  /** Returns the fix to suggest, or null if the search does find this daemon. */
  private @Nullable String remedy(SearchMethod method, String name) {
    boolean keepalived = name.equals(KeepalivedCompat.NAME);
    boolean started = keepalived && environment.startedAsKeepalived();
    boolean named = processName == null ? started : processName.equals(name);
    String rename = "write process_name " + name + " in global_defs";
    String byName =
        "use 'pgrep -x " + name + "' or 'pkill -x " + name + "'" + (named ? "" : ", and " + rename);
    String orCompat = keepalived && !started ? "; or " + COMPAT_REMEDY : "";
    return switch (method) {
      case PROGRAM -> byName;
      case CHILD_PID_FILE -> "use " + (started ? "/run/keepalived.pid" : "/run/sluice/sluice.pid");
      case SERVICE -> started ? null : "use the service sluice" + orCompat;
      case PID_FILE -> started ? null : "use /run/sluice/sluice.pid" + orCompat;
      case PIDOF, COMMAND_LINE -> started ? null : byName + orCompat;
      case PROCESS_NAME -> named ? null : rename + (processName == null ? orCompat : "");
    };
  }
}
