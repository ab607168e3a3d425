package dev.sluice.config.read.script;

import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.text.Diagnostics;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Scripts that ask whether keepalived runs. The daemon's program is java: {@code process_name}
 * gives it another name for killall, pgrep and pkill, and not for pidof, which goes by the program,
 * nor for a path.
 */
final class ProcessSearchLint {
  private static final Pattern SEARCH =
      Pattern.compile(
          "(?:\\S*sh -c )?(?:\\S*/)?(killall|pkill|pgrep|pidof)((?: -\\S+| \\d+)*)"
              + " (\\S*/)?(keepalived|sluice)(?:[ ;].*)?");

  private ProcessSearchLint() {}

  /**
   * Names a script that never finds it, with the lines that work.
   *
   * @param processName {@code process_name}; null: none
   */
  static void warn(ScriptCommand command, @Nullable String processName, Diagnostics diagnostics) {
    Matcher search = SEARCH.matcher(String.join(" ", command.command()));
    if (!search.matches()) {
      return;
    }
    String tool = search.group(1);
    String name = search.group(4);
    boolean byName = !tool.equals("pidof") && search.group(3) == null;
    boolean byCommandLine = tool.startsWith("p") && search.group(2).matches(".* -\\w*f\\w*.*");
    if (byCommandLine || (byName && name.equals(processName))) {
      return;
    }
    List<String> remedy = new ArrayList<>();
    if (!byName) {
      remedy.add("script \"pgrep -x " + name + "\"");
    }
    if (!name.equals(processName)) {
      remedy.add("process_name " + name + " in global_defs");
    }
    diagnostics.lint(
        command.word().at(),
        "own-process",
        tool + " never finds " + name + ": the program of this daemon is java",
        "the script always fails; without a weight that is a permanent FAULT",
        String.join(", and ", remedy));
  }
}
