package dev.sluice.daemon.reload;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.hooks.script.ScriptFaults;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lists the parts of the file in force that the daemon does not run. */
public final class FileFaults {
  private static final int MOST = 10;

  private FileFaults() {}

  /**
   * The problems: errors first, then lines that IPVS ignores, then scripts.
   *
   * @param file the file's name, for the command that shows everything
   */
  public static List<Problem> of(LoadResult loaded, String file) {
    List<Diagnostic> errors =
        Stream.concat(
                loaded.losses().stream().filter(d -> !ReloadRule.breaksStructure(d)),
                loaded.diagnostics().stream()
                    .filter(d -> d.code().equals(LoadResult.IGNORED_BY_IPVS)))
            .toList();
    List<Problem> faults = new ArrayList<>();
    errors.stream().limit(MOST).map(FileFaults::problem).forEach(faults::add);
    if (errors.size() > MOST) {
      faults.add(
          ProblemCode.CONFIG_IGNORED.of(
              Subject.of(Subject.Kind.FILE, file),
              (errors.size() - MOST) + " more errors",
              "'sluice check " + file + "' shows all"));
    }
    faults.addAll(ProblemCode.SCRIPT_NOT_RUN.ofEach(Subject.Kind.SETTING, ScriptFaults.of(loaded)));
    return List.copyOf(faults);
  }

  /**
   * A line for each warning that the running file does not have, wherever it is in the file. A
   * missing key is left out, because {@code apply --all} sends the key or refuses the change.
   */
  static List<String> newWarnings(LoadResult running, LoadResult next) {
    Set<String> known =
        running.diagnostics().stream().map(Diagnostic::message).collect(Collectors.toSet());
    List<String> all =
        next.diagnostics().stream()
            .filter(d -> d.severity() == Diagnostic.Severity.WARNING)
            .filter(
                d -> !d.code().equals(LoadResult.IGNORED_BY_IPVS) && !known.contains(d.message()))
            .filter(d -> !d.code().equals(LoadResult.NO_SYNC_KEY))
            .map(d -> "warning: " + problem(d).sentence())
            .toList();
    return all.size() <= MOST
        ? all
        : Stream.concat(
                all.stream().limit(MOST),
                Stream.of((all.size() - MOST) + " more warnings; 'sluice check' shows all"))
            .toList();
  }

  private static Problem problem(Diagnostic d) {
    return ProblemCode.CONFIG_IGNORED.of(

        // Not its position, which changes with every line that is inserted above.
        Subject.of(Subject.Kind.SETTING, d.message()),
        (d.position() == null ? "" : d.position() + ": ")
            + d.message()
            + (d.consequence().isEmpty() ? "" : "; " + d.consequence()),
        d.remedy());
  }
}
