package dev.sluice.daemon.reload;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.hooks.script.ScriptFaults;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Lists the parts of the file in force that the daemon does not run, in sentences. */
public final class FileFaults {
  private static final int MOST = 10;

  private FileFaults() {}

  /**
   * The sentences: errors first, then lines that IPVS ignores, then scripts.
   *
   * @param file the file's name, for the command that shows everything
   */
  public static List<String> of(LoadResult loaded, String file) {
    List<Diagnostic> errors =
        Stream.concat(
                loaded.losses().stream().filter(d -> !ReloadRule.breaksStructure(d)),
                loaded.diagnostics().stream()
                    .filter(d -> d.code().equals(LoadResult.IGNORED_BY_IPVS)))
            .toList();
    List<String> faults = new ArrayList<>();
    errors.stream().limit(MOST).map(FileFaults::sentence).forEach(faults::add);
    if (errors.size() > MOST) {
      faults.add((errors.size() - MOST) + " more errors: 'sluice check " + file + "' shows all");
    }
    faults.addAll(ScriptFaults.of(loaded));
    return List.copyOf(faults);
  }

  private static String sentence(Diagnostic d) {
    return (d.position() == null ? "" : d.position() + ": ")
        + d.message()
        + (d.consequence().isEmpty() ? "" : "; " + d.consequence())
        + (d.remedy().isEmpty() ? "" : "; remedy: " + d.remedy());
  }
}
