package dev.sluice.cli.rollout;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.rollout.Step;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** ssh gets a second attempt, which may ask questions, only if a question can help. */
class SshAgentSessionTest {
  private static List<String> failing(String message) {
    return List.of("/bin/sh", "-c", "echo \"$0\" >&2; exit 255", message);
  }

  @ParameterizedTest
  @CsvSource({
    "root@lb2: Permission denied (password)., second attempt",
    "Host key verification failed., second attempt",
    "ssh: connect to host lb2 port 22: Connection timed out, timed out"
  })
  void onlyARefusedLoginIsRepeated(String first, String reported) {
    try (var session = new SshAgentSession(failing(first), failing("second attempt"))) {
      assertThatThrownBy(() -> session.request(Step.Plain.OPEN, Step.State.class))
          .hasMessageContaining(reported);
    }
  }
}
