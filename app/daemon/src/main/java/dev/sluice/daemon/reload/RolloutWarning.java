package dev.sluice.daemon.reload;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Reports the warning that {@code apply --all} stores on every director before it installs the
 * first file, and removes after the last.
 */
final class RolloutWarning {
  private final Path file;
  private String seen = "";
  private volatile List<Problem> problems = List.of();

  RolloutWarning(Path file) {
    this.file = file;
  }

  /** Only a warning that is read twice counts: usually the command removes it at once. */
  void poll() {
    String before = seen;
    try {
      seen = Files.isRegularFile(file) ? Files.readString(file).strip() : "";
    } catch (IOException _) {
      seen = "";
    }
    if (seen.isEmpty()) {
      problems = List.of();
    } else if (seen.equals(before)) {
      ProblemCode code = ProblemCode.ROLLOUT_INCOMPLETE;
      String remedy = code.remedy() + "; if you have copied the files yourself, remove " + file;
      problems = List.of(code.of(Subject.DIRECTOR, seen, remedy));
    }
  }

  List<Problem> problems() {
    return problems;
  }
}
