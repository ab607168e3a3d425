package dev.sluice.cli.doctor;

import dev.sluice.config.Confinement;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.daemon.reload.ConfinedFiles;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The check of {@code sluice doctor} for whether a configuration works in the confined mode. */
final class ConfinementCheck {
  private static final String SUBJECT = "confined";

  private ConfinementCheck() {}

  static List<DoctorFinding> examine(LoadResult loaded, Confinement rights) {
    List<DoctorFinding> findings = new ArrayList<>();
    Stream.concat(
            rights.faults(loaded.configuration()).stream(),
            ConfinedFiles.unreadable(loaded, rights).stream())
        .forEach(fault -> findings.add(DoctorFinding.fail(SUBJECT, fault.fact(), fault.remedy())));
    if (findings.isEmpty()) {
      findings.add(DoctorFinding.ok(SUBJECT, "no built-in feature of this file needs root"));
    }
    ScriptUser common = loaded.configuration().global().scripts().user();
    for (Script script : ConfinedFiles.scripts(loaded.configuration())) {
      // The arguments may hold secrets.
      String program = script.command().getFirst();
      ScriptUser user = script.user() == null ? common : script.user();
      findings.add(
          user == null || isOwn(user, rights.user())
              ? DoctorFinding.warn(
                  SUBJECT,
                  "not judged: the script " + program + ", which has no rights in the sandbox",
                  "make sure that it needs no root, no capability and no other folders")
              : DoctorFinding.fail(
                  SUBJECT,
                  "the script "
                      + program
                      + " cannot run as "
                      + user.user()
                      + (user.group() == null ? "" : " " + user.group()),
                  "remove that user, or name " + rights.user()));
    }
    return findings.stream().distinct().toList();
  }

  private static boolean isOwn(ScriptUser user, String own) {
    return user.user().equals(own) && (user.group() == null || user.group().equals(own));
  }
}
