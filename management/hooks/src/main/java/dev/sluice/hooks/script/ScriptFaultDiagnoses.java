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

/**
 * Builds the diagnoses for configured scripts that the daemon does not or cannot run. The daemon
 * reports them as problems.
 */
public final class ScriptFaultDiagnoses {
  private ScriptFaultDiagnoses() {}

  /**
   * Returns a diagnosis for each script that the configuration loader left out or found defective.
   * The key is the fault's text without its line number, so a script that several keywords name
   * appears once.
   */
  public static Map<String, Diagnosis> of(LoadResult loaded) {
    Set<String> known = new HashSet<>();
    Map<String, Diagnosis> faults = new LinkedHashMap<>();
    List<Diagnostic> all = new ArrayList<>(loaded.scriptsNotRun());
    // Include only defective notify scripts, which may not run for months. Track scripts and checks
    // reveal their defects on every run.
    loaded.defectiveScripts().stream()
        .filter(d -> d.code().equals(LoadResult.DEFECTIVE_NOTIFY_SCRIPT))
        .forEach(all::add);
    for (Diagnostic d : all) {
      String text = d.message() + "; " + d.consequence();
      if (known.add(text)) {
        String location = d.position() == null ? "" : d.position() + ": ";
        boolean pickedUp =
            loaded.configuration().cluster() != null && LoadResult.missingProgram(d).isPresent();
        String then =
            pickedUp
                ? "; sluice enables the script once it is there, unless the configuration file was edited"
                : ", then reload";
        faults.put(text, new Diagnosis(location + text, d.remedy() + then));
      }
    }
    return faults;
  }

  /** Returns the diagnosis for a {@code vrrp_script} that could not be started. */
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
