package dev.sluice.daemon.reload;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.hooks.script.ScriptFaultDiagnoses;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Converts the parser's diagnostics into problems that name the parts of a configuration file that
 * the daemon does not run: lines with errors, settings that IPVS ignores, and scripts that cannot
 * be executed. The status shows them for the active file, and {@link RolloutPreview} for a
 * candidate file.
 */
public final class ConfigFileProblems {
  private static final int MAX_LISTED = 10;

  private ConfigFileProblems() {}

  /**
   * Returns the problems of a file: first the errors, then the lines that IPVS ignores, then the
   * scripts.
   *
   * @param file the file's name, for the hint that {@code sluice check} shows all errors
   */
  public static List<Problem> of(LoadResult loaded, String file) {
    List<Diagnostic> errors =
        Stream.concat(
                loaded.losses().stream().filter(d -> !BrokenConfigReloadGuard.breaksStructure(d)),
                loaded.diagnostics().stream()
                    .filter(d -> d.code().equals(LoadResult.IGNORED_BY_IPVS)))
            .toList();
    List<Problem> faults = new ArrayList<>();
    errors.stream().limit(MAX_LISTED).map(ConfigFileProblems::problem).forEach(faults::add);
    if (errors.size() > MAX_LISTED) {
      faults.add(
          ProblemCode.CONFIG_IGNORED.of(
              Subject.of(Subject.Kind.FILE, file),
              (errors.size() - MAX_LISTED) + " more errors",
              "'sluice check " + file + "' shows all"));
    }
    faults.addAll(
        ProblemCode.SCRIPT_NOT_RUN.ofEach(Subject.Kind.SETTING, ScriptFaultDiagnoses.of(loaded)));
    return List.copyOf(faults);
  }

  /**
   * Returns a line for each warning that the running file does not have. Warnings are compared by
   * message, so a warning that has only moved is not new. The warning about a missing sync key is
   * omitted, because {@code apply --all} either sends the key or refuses the change.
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
    return all.size() <= MAX_LISTED
        ? all
        : Stream.concat(
                all.stream().limit(MAX_LISTED),
                Stream.of((all.size() - MAX_LISTED) + " more warnings; 'sluice check' shows all"))
            .toList();
  }

  private static Problem problem(Diagnostic d) {
    return ProblemCode.CONFIG_IGNORED.of(

        // The message identifies the problem. The position would change with every line that is
        // inserted above it.
        Subject.of(Subject.Kind.SETTING, d.message()),
        (d.position() == null ? "" : d.position() + ": ")
            + d.message()
            + (d.consequence().isEmpty() ? "" : "; " + d.consequence()),
        d.remedy());
  }
}
