package dev.sluice.hooks.script;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.linux.Diagnosis;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Scripts that the daemon does not run although the configuration has them. */
public final class ScriptFaults {
  private ScriptFaults() {}

  /**
   * The scripts that reading the configuration left out or found defective; each once, however many
   * events name it. The key is what is wrong, without the line's number.
   */
  public static Map<String, Diagnosis> of(LoadResult loaded) {
    Set<String> known = new HashSet<>();
    Map<String, Diagnosis> faults = new LinkedHashMap<>();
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
        faults.put(text, new Diagnosis(place + text, d.remedy() + ", then reload"));
      }
    }
    return faults;
  }

  /** Why a run of a {@code vrrp_script} could not begin. */
  static Diagnosis of(String name, ScriptRunner.Outcome outcome) {
    String remedy =
        outcome instanceof ScriptRunner.Outcome.Defective(var defect)
            ? defect.remedy()
            : "fix its path, mode or user";
    return new Diagnosis(
        "vrrp_script " + name + " cannot be run: " + outcome.evidence(),
        remedy + "; it is retried automatically");
  }
}
