package dev.sluice.daemon.reload;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Reports an incomplete rollout as a problem. A rollout is a run of {@code apply --all}, which
 * installs a configuration on all directors. The command writes a warning file on every director
 * before it installs the first configuration file, and removes the warning after the last one. If
 * the warning remains, the directors' files may differ.
 *
 * <p>{@link EditedFileMonitor} calls {@link #poll} on its disk executor. {@link #problems} may be
 * called on any thread.
 */
final class RolloutWarningMonitor {
  private final Path file;
  private String lastText = "";
  private volatile List<Problem> problems = List.of();

  RolloutWarningMonitor(Path file) {
    this.file = file;
  }

  /**
   * Reads the warning file. The warning is reported only when two consecutive polls find the same
   * text, because a successful rollout usually removes it at once.
   */
  void poll() {
    String previousText = lastText;
    try {
      lastText = Files.isRegularFile(file) ? Files.readString(file).strip() : "";
    } catch (IOException _) {
      lastText = "";
    }
    if (lastText.isEmpty()) {
      problems = List.of();
    } else if (lastText.equals(previousText)) {
      ProblemCode code = ProblemCode.ROLLOUT_INCOMPLETE;
      String remedy = code.remedy() + "; if you have copied the files yourself, remove " + file;
      problems = List.of(code.of(Subject.DIRECTOR, lastText, remedy));
    }
  }

  List<Problem> problems() {
    return problems;
  }
}
