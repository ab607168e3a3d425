package dev.sluice.config.read.global;

import dev.sluice.config.Iproute2Directories;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.linux.SpellingSuggestions;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of {@code global_defs} for includes, dump files, iproute2's directories and
 * reloads, and builds their model. The keywords for includes and directories take effect during
 * parsing, for the lines below them.
 */
final class GlobalFileKeywords {
  private static final List<String> INCLUDE_CHECKS =
      List.of("read", "match", "wildcard_match", "brace_match");

  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  private static final Setting<Set<String>> INCLUDE_CHECK =
      KEYWORDS
          .value(
              "include_check",
              ValueTypes.withExamples(
                  ValueTypes.optional(
                      ValueTypes.text("[+|-]read|match|wildcard_match|brace_match …"), ""),
                  List.of("", "+match -read", "+ read match", "brace_match"),
                  List.of("readable")),
              GlobalFileKeywords::includeCheck)
          .meaning("Which errors a plain include reports; without arguments, all.");

  static {
    KEYWORDS
        .value("config_save_dir", ValueTypes.text("DIRECTORY"))
        .noEffect()
        .meaning(
            "Where copies of the configuration are kept; sluice keeps running.conf and"
                + " previous.conf in its state directory.");
    KEYWORDS
        .value("tmp_config_directory", ValueTypes.text("DIRECTORY"))
        .noEffect()
        .meaning("Where a copy is stored for the child processes; sluice has none.");
  }

  private static final Setting<Boolean> DATA_USE_INSTANCE =
      KEYWORDS
          .value("data_use_instance", ValueTypes.optionalBool())
          .byDefault(false)
          .meaning("Include the instance and the namespace in the names of dump files.");

  private static final Setting<Integer> JSON_VERSION =
      KEYWORDS
          .value("json_version", ValueTypes.integer(1, 2))
          .byDefault(1)
          .since("2.3")
          .meaning("Format of the JSON dump.");

  private static final Setting<String> STATE_DUMP_FILE =
      KEYWORDS
          .value("state_dump_file", ValueTypes.text("FILE"))
          .since("2.3")
          .meaning("File for the data dump.");

  static {
    KEYWORDS
        .value("stats_dump_file", ValueTypes.text("FILE"))
        .since("2.3")
        .noEffect()
        .meaning("Read by keepalived and never used.");
    KEYWORDS
        .value("json_dump_file", ValueTypes.text("FILE"))
        .since("2.3")
        .noEffect()
        .meaning("Read by keepalived and never used.");
    KEYWORDS
        .value("iproute_usr_dir", ValueTypes.text("DIRECTORY"), GlobalFileKeywords::usrDirectory)
        .defaultText("/usr/share/iproute2")
        .since("2.3")
        .meaning(
            "Directory that is searched for names that are not in iproute_etc_dir. It applies to the lines below it.");
    KEYWORDS
        .value("iproute_etc_dir", ValueTypes.text("DIRECTORY"), GlobalFileKeywords::etcDirectory)
        .defaultText("/etc/iproute2")
        .since("2.3")
        .meaning(
            "Directory with the names of routing tables, protocols, scopes, realms, TOS values and interface groups. It applies to the lines below it.");
  }

  private static final Setting<String> RELOAD_CHECK_CONFIG =
      KEYWORDS
          .value("reload_check_config", ValueTypes.optional(ValueTypes.text("LOG"), ""))
          .defaultText("off")
          .meaning("Check the configuration before a reload; sluice always does.");

  private static final Setting<String> RELOAD_TIME_FILE =
      KEYWORDS
          .value("reload_time_file", ValueTypes.text("FILE"))
          .meaning(
              "Reload at the time in this file, and delete it: [[YY]YY-MM-DD ]HH:MM:SS, with Z at"
                  + " the end for UTC.");

  private static final Setting<Boolean> RELOAD_REPEAT =
      KEYWORDS
          .flag("reload_repeat")
          .meaning("Keep a reload_time_file that has no date, and reload at its time every day.");

  private static final Setting<String> RELOAD_FILE =
      KEYWORDS
          .value("reload_file", ValueTypes.optional(ValueTypes.text("FILE"), ""))
          .meaning(
              "A file that is emptied or created when a reload begins, and deleted when it ends;"
                  + " without FILE, /run/keepalived.reload.");

  private static final Setting<Boolean> ALLOW_EMPTY_RELOAD =
      KEYWORDS
          .flag("allow_empty_reload")
          .since("sluice")
          .meaning(
              "Allow a reload that removes everything. Without this line it is refused,"
                  + " because the file may be half written.");

  private GlobalFileKeywords() {}

  static GlobalDefs.Files build(ParsedValues global) {
    return new GlobalDefs.Files(
        new GlobalDefs.Dumps(
            global.get(DATA_USE_INSTANCE), global.get(JSON_VERSION), global.find(STATE_DUMP_FILE)),
        new GlobalDefs.Reload(
            global.find(RELOAD_CHECK_CONFIG),
            global.get(ALLOW_EMPTY_RELOAD),
            global.find(RELOAD_FILE),
            global.find(RELOAD_TIME_FILE),
            global.get(RELOAD_REPEAT)));
  }

  private static @Nullable String usrDirectory(
      ParsedValues global, String directory, LineArguments args) {
    Path etc = args.context().routeDirectories().etc();
    return routeDirectory(directory, args, usr -> new Iproute2Directories(etc, List.of(usr)));
  }

  private static @Nullable String etcDirectory(
      ParsedValues global, String directory, LineArguments args) {
    List<Path> usr = args.context().routeDirectories().usr();
    return routeDirectory(directory, args, etc -> new Iproute2Directories(etc, usr));
  }

  private static @Nullable String routeDirectory(
      String directory, LineArguments args, Function<Path, Iproute2Directories> with) {
    try {
      args.context().routeDirectories(with.apply(Path.of(directory)));
    } catch (InvalidPathException e) {
      args.invalid(args.tokens().get(1), "unknown-value", "this is not a path", e.getReason());
      return null;
    }
    if (args.context().routeNamesUsed()) {
      args.diagnostics()
          .lint(
              args.line(),
              "iproute-order",
              "lines above this one use names of iproute2",
              "they are not looked up in " + directory,
              "move global_defs to the top of the file");
    }
    return directory;
  }

  /**
   * Sets the include checks that apply from this line on. If the first argument begins with + or -,
   * the line modifies the previous setting instead of replacing it.
   */
  private static Set<String> includeCheck(ParsedValues global, String first, LineArguments args) {
    List<ConfigToken> words = args.tokens().subList(1, args.tokens().size());
    args.takeRemaining();
    Set<String> enabled = new HashSet<>();
    if (first.startsWith("+") || first.startsWith("-")) {
      enabled.addAll(global.get(INCLUDE_CHECK, Set.of()));
    } else {
      enabled.addAll(words.isEmpty() ? INCLUDE_CHECKS : List.of("read"));
    }
    boolean remove = false;
    for (ConfigToken word : words) {
      String text = word.text();
      boolean signed = text.startsWith("+") || text.startsWith("-");
      remove = signed ? text.startsWith("-") : remove;
      String name = signed ? text.substring(1) : text;
      if (INCLUDE_CHECKS.contains(name) && remove) {
        enabled.remove(name);
      } else if (INCLUDE_CHECKS.contains(name)) {
        enabled.add(name);
      } else if (!name.isEmpty()) {
        args.invalid(
            word,
            "unknown-value",
            "include_check does not know '" + name + "'",
            SpellingSuggestions.forConfigKeyword(name, INCLUDE_CHECKS)
                .map(near -> "did you mean '" + near + "'?")
                .orElse(String.join(", ", INCLUDE_CHECKS)));
      }
    }
    args.context()
        .reader()
        .includeCheck(
            enabled.contains("read"),
            enabled.contains("match"),
            enabled.contains("wildcard_match"),
            enabled.contains("brace_match"));
    return enabled;
  }
}
