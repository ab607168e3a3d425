package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How an agent runs the drain of another director's operator. */
class AgentDrainTest {
  private static AgentDrain start(String script, String... words) {
    return new AgentDrain(
        List.of("/bin/sh", "-c", script, "sluice"),
        new Step.Drain(List.of(words), "ann"),
        RuntimeDir.of("/nonexistent", Map.of()));
  }

  @Test
  void theWordsStayTextAndAllOutputComesBeforeTheStatus() {
    AgentDrain drain =
        start(
            "echo \"$SUDO_USER\" >&2; printf '%s\\n' \"$@\"; exit 3",
            "drain", "director", "::1", "--deadline=$(id); x");
    List<String> out = new ArrayList<>();
    List<String> err = new ArrayList<>();
    Step.Output output;
    do {
      output = drain.poll();
      out.addAll(output.out());
      err.addAll(output.err());
    } while (output.exitStatus() == null);
    assertThat(output.exitStatus()).isEqualTo(3);
    assertThat(out).containsExactly("drain", "director", "::1", "--deadline=$(id); x");
    assertThat(err).containsExactly("ann");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "stop",
        "drain",
        "drain server ::1",
        "reload director ::1",
        "drain director @file",
        "drain director ::1 --remote --ssh=id"
      })
  void noOtherCommandRuns(String line) {
    assertThatThrownBy(() -> start("exit 0", line.split(" ", -1)))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("only drains");
  }
}
