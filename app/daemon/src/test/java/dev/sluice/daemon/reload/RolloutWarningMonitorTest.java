package dev.sluice.daemon.reload;

import static dev.sluice.api.testing.ProblemLifecycle.raised;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.ProblemCode;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RolloutWarningMonitorTest {
  @Test
  void aWarningThatStaysIsAProblemUntilItIsRemoved(@TempDir Path folder) throws IOException {
    Path file = Files.writeString(folder.resolve("warning"), "lb2 may have another file\n");
    var warning = new RolloutWarningMonitor(file, folder.resolve("lock"));
    warning.poll();
    assertThat(warning.problems()).isEmpty();

    warning.poll();
    var problem = raised(ProblemCode.ROLLOUT_INCOMPLETE, warning::problems);
    assertThat(problem.problem().summary()).contains("lb2");

    Files.delete(file);
    warning.poll();
    problem.assertEnded();
  }

  @Test
  void aCommandThatStillRunsHasNotLeftAnythingIncomplete(@TempDir Path folder) throws IOException {
    Path lock = folder.resolve("lock");
    var warning =
        new RolloutWarningMonitor(Files.writeString(folder.resolve("warning"), "lb2"), lock);
    try (var command =
        FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      command.lock();
      warning.poll();
      warning.poll();
      assertThat(warning.problems()).isEmpty();
    }
    warning.poll();
    assertThat(warning.problems()).hasSize(1);
  }
}
