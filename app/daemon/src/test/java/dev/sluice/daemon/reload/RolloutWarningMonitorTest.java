package dev.sluice.daemon.reload;

import static dev.sluice.api.testing.ProblemLifecycle.raised;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.ProblemCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RolloutWarningMonitorTest {
  @Test
  void aWarningThatStaysIsAProblemUntilItIsRemoved(@TempDir Path folder) throws IOException {
    Path file = Files.writeString(folder.resolve("warning"), "lb2 may have another file\n");
    var warning = new RolloutWarningMonitor(file);
    warning.poll();
    assertThat(warning.problems()).isEmpty();

    warning.poll();
    var problem = raised(ProblemCode.ROLLOUT_INCOMPLETE, warning::problems);
    assertThat(problem.problem().summary()).contains("lb2");

    Files.delete(file);
    warning.poll();
    problem.assertEnded();
  }
}
