package dev.sluice.config.read.global;

import dev.sluice.config.RouteDirectories;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Suggestion;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** {@code global_defs}: includes, dump files and reloads. */
final class FileKeywords {
  private static final List<String> INCLUDE_CHECKS =
      List.of("read", "match", "wildcard_match", "brace_match");

  static final Block<Values> ROWS = Block.part();

  private static final Setting<Set<String>> INCLUDE_CHECK =
      ROWS.value(
              "include_check",
              Types.samples(
                  Types.optional(Types.text("[+|-]read|match|wildcard_match|brace_match …"), ""),
                  List.of("", "+match -read", "+ read match", "brace_match"),
                  List.of("readable")),
              FileKeywords::includeCheck)
          .meaning("Which errors a plain include reports; without arguments, all.");

  static {
    ROWS.value("config_save_dir", Types.text("DIRECTORY"))
        .noEffect()
        .meaning(
            "Where copies of the configuration are kept; sluice keeps running.conf and"
                + " previous.conf in its state directory.");
    ROWS.value("tmp_config_directory", Types.text("DIRECTORY"))
        .noEffect()
        .meaning("Where a copy is stored for the child processes; sluice has none.");
  }

  private static final Setting<Boolean> DATA_USE_INSTANCE =
      ROWS.value("data_use_instance", Types.optionalBool())
          .byDefault(false)
          .meaning("Include the instance and the namespace in the names of dump files.");

  private static final Setting<Integer> JSON_VERSION =
      ROWS.value("json_version", Types.integer(1, 2))
          .byDefault(1)
          .since("2.3")
          .meaning("Format of the JSON dump.");

  private static final Setting<String> STATE_DUMP_FILE =
      ROWS.value("state_dump_file", Types.text("FILE"))
          .since("2.3")
          .meaning("File for the data dump.");

  static {
    ROWS.value("stats_dump_file", Types.text("FILE"))
        .since("2.3")
        .noEffect()
        .meaning("Read by keepalived and never used.");
    ROWS.value("json_dump_file", Types.text("FILE"))
        .since("2.3")
        .noEffect()
        .meaning("Read by keepalived and never used.");
    ROWS.value("iproute_usr_dir", Types.text("DIRECTORY"), FileKeywords::usrDirectory)
        .standard("/usr/share/iproute2")
        .since("2.3")
        .meaning(
            "Directory that is searched for names that are not in iproute_etc_dir. It applies to the lines below it.");
    ROWS.value("iproute_etc_dir", Types.text("DIRECTORY"), FileKeywords::etcDirectory)
        .standard("/etc/iproute2")
        .since("2.3")
        .meaning(
            "Directory with the names of routing tables, protocols, scopes, realms, TOS values and interface groups. It applies to the lines below it.");
  }

  private static final Setting<String> RELOAD_CHECK_CONFIG =
      ROWS.value("reload_check_config", Types.optional(Types.text("LOG"), ""))
          .standard("off")
          .meaning("Check the configuration before a reload; sluice always does.");

  private static final Setting<String> RELOAD_TIME_FILE =
      ROWS.value("reload_time_file", Types.text("FILE"))
          .meaning(
              "Reload at the time in this file, and delete it: [[YY]YY-MM-DD ]HH:MM:SS, with Z at"
                  + " the end for UTC.");

  private static final Setting<Boolean> RELOAD_REPEAT =
      ROWS.flag("reload_repeat")
          .meaning("Keep a reload_time_file that has no date, and reload at its time every day.");

  private static final Setting<String> RELOAD_FILE =
      ROWS.value("reload_file", Types.optional(Types.text("FILE"), ""))
          .meaning(
              "A file that is emptied or created when a reload begins, and deleted when it ends;"
                  + " without FILE, /run/keepalived.reload.");

  private static final Setting<Boolean> ALLOW_EMPTY_RELOAD =
      ROWS.flag("allow_empty_reload")
          .since("sluice")
          .meaning(
              "Allow a reload that removes everything. Without this line it is refused,"
                  + " because the file may be half written.");

  private FileKeywords() {}

  static GlobalDefs.Files build(Values global) {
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

  private static @Nullable String usrDirectory(Values global, String directory, Args args) {
    Path etc = args.context().routeDirectories().etc();
    return routeDirectory(directory, args, usr -> new RouteDirectories(etc, List.of(usr)));
  }

  private static @Nullable String etcDirectory(Values global, String directory, Args args) {
    List<Path> usr = args.context().routeDirectories().usr();
    return routeDirectory(directory, args, etc -> new RouteDirectories(etc, usr));
  }

  private static @Nullable String routeDirectory(
      String directory, Args args, Function<Path, RouteDirectories> with) {
    try {
      args.context().routeDirectories(with.apply(Path.of(directory)));
    } catch (InvalidPathException e) {
      args.invalid(args.words().get(1), "unknown-value", "this is not a path", e.getReason());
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

  /** The checks from this line on. With a sign, it changes those of the line before. */
  private static Set<String> includeCheck(Values global, String first, Args args) {
    List<Word> words = args.words().subList(1, args.words().size());
    args.rest();
    Set<String> on = new HashSet<>();
    if (first.startsWith("+") || first.startsWith("-")) {
      on.addAll(global.get(INCLUDE_CHECK, Set.of()));
    } else {
      on.addAll(words.isEmpty() ? INCLUDE_CHECKS : List.of("read"));
    }
    boolean remove = false;
    for (Word word : words) {
      String text = word.text();
      boolean signed = text.startsWith("+") || text.startsWith("-");
      remove = signed ? text.startsWith("-") : remove;
      String name = signed ? text.substring(1) : text;
      if (INCLUDE_CHECKS.contains(name) && remove) {
        on.remove(name);
      } else if (INCLUDE_CHECKS.contains(name)) {
        on.add(name);
      } else if (!name.isEmpty()) {
        args.invalid(
            word,
            "unknown-value",
            "include_check does not know '" + name + "'",
            Suggestion.inFile(name, INCLUDE_CHECKS)
                .map(near -> "did you mean '" + near + "'?")
                .orElse(String.join(", ", INCLUDE_CHECKS)));
      }
    }
    args.context()
        .reader()
        .includeCheck(
            on.contains("read"),
            on.contains("match"),
            on.contains("wildcard_match"),
            on.contains("brace_match"));
    return on;
  }
}
