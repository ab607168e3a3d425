package dev.sluice.daemon.reload;

import dev.sluice.config.Confinement;
import dev.sluice.config.Confinement.Access;
import dev.sluice.config.Confinement.Fault;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.script.Script;
import java.util.ArrayList;
import java.util.List;

/**
 * Relates the files and scripts that a configuration names to a daemon without root.
 *
 * @param scripts the distinct commands that the configuration runs
 * @param unreadable a fault for each file that such a daemon could not read or run
 */
public record ConfinedFiles(List<Script> scripts, List<Fault> unreadable) {
  /** Examines the files on this host. */
  public static ConfinedFiles of(Configuration configuration, Confinement rights) {
    List<Script> scripts = ReferencedFileCollector.scripts(configuration);
    List<String> programs = scripts.stream().map(script -> script.command().getFirst()).toList();
    List<Fault> faults = new ArrayList<>();
    if (configuration.connectionSync() != null) {
      rights.need(Access.READ, "the sync key", configuration.connectionSync().key(), faults);
    }
    for (ReferencedFile file : ReferencedFileCollector.collect(configuration)) {
      if (file.name().startsWith("/")) {
        Access access = programs.contains(file.name()) ? Access.EXECUTE : Access.READ;
        rights.need(access, "the " + file.kind().description, file.name(), faults);
      }
    }
    return new ConfinedFiles(scripts, faults);
  }
}
