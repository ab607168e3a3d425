package dev.sluice.daemon.reload;

import dev.sluice.config.Confinement;
import dev.sluice.config.Confinement.Access;
import dev.sluice.config.Confinement.Fault;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.script.Script;
import java.util.ArrayList;
import java.util.List;

/** Relates the files and scripts that a configuration names to a daemon without root. */
public final class ConfinedFiles {
  private ConfinedFiles() {}

  /** Returns a fault for each file that such a daemon could not read. */
  public static List<Fault> unreadable(LoadResult loaded, Confinement rights) {
    List<Fault> faults = new ArrayList<>();
    Configuration configuration = loaded.configuration();
    if (configuration.connectionSync() != null) {
      rights.need(Access.READ, "the sync key", configuration.connectionSync().key(), faults);
    }
    for (ReferencedFile file : ReferencedFileCollector.collect(configuration)) {
      if (file.name().startsWith("/")) {
        boolean runs =
            scripts(configuration).stream()
                .anyMatch(s -> s.command().getFirst().equals(file.name()));
        String what = "the " + file.kind().description;
        rights.need(runs ? Access.EXECUTE : Access.READ, what, file.name(), faults);
      }
    }
    return faults;
  }

  /** Returns the distinct commands that a configuration runs. */
  public static List<Script> scripts(Configuration configuration) {
    return ReferencedFileCollector.scripts(configuration);
  }
}
