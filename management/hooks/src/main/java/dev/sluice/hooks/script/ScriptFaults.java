package dev.sluice.hooks.script;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Scripts that the daemon does not run although the configuration has them, in sentences. */
public final class ScriptFaults {
  private ScriptFaults() {}

  /**
   * The scripts that reading the configuration left out or found defective; each once, however many
   * events name it.
   */
  public static List<String> of(LoadResult loaded) {
    Set<String> known = new HashSet<>();
    List<String> faults = new ArrayList<>();
    List<Diagnostic> all = new ArrayList<>(loaded.scriptsNotRun());
    // Track scripts and checks report a defect with each run; a notify script may not run for
    // months.
    loaded.defectiveScripts().stream()
        .filter(d -> d.code().equals(LoadResult.DEFECTIVE_NOTIFY_SCRIPT))
        .forEach(all::add);
    for (Diagnostic d : all) {
      String text = d.message() + "; " + d.consequence();
      if (known.add(text)) {
        String place = d.position() == null ? "" : d.position() + ": ";
        faults.add(place + text + "; remedy: " + d.remedy() + ", then reload");
      }
    }
    return List.copyOf(faults);
  }

  /**
   * The scripts whose last run could not begin.
   *
   * @param reasons by the name of the {@code vrrp_script}
   */
  public static List<String> of(Map<String, String> reasons) {
    return reasons.entrySet().stream()
        .map(e ->
            "vrrp_script "
                + e.getKey()
                + " cannot be run: "
                + e.getValue()
                + "; it is tried again by itself")
        .toList();
  }

  /** Why a run could not begin, and how to fix that. */
  static String withRemedy(ScriptRunner.Outcome outcome) {
    return outcome.evidence()
        + "; remedy: "
        + (outcome instanceof ScriptRunner.Outcome.Defective(var defect)
            ? defect.remedy()
            : "fix its path, mode or user");
  }
}
