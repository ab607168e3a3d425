package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Step;
import dev.sluice.linux.UnixAccounts;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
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
    try (var session = new SshAgentSession(List.of(failing(first)), failing("second attempt"))) {
      assertThatThrownBy(() -> session.request(Step.Plain.OPEN, Step.State.class))
          .hasMessageContaining(reported);
    }
  }

  @Test
  void underSudoTheUserLogsInIfRootMayNot() {
    assumeTrue(UnixAccounts.effectiveUid() == 0, "needs root");
    var lb2 = new Member("lb2", "192.0.2.2");
    Map<String, String> sudo = Map.of("SUDO_UID", "1000", "SUDO_GID", "1000");
    assertThat(new SshLogin(null, false, sudo).attempts("ssh", lb2))
        .map(command -> String.join(" ", command))
        .satisfiesExactly(
            root -> assertThat(root).doesNotContain("setpriv", "sudo"),
            user ->
                assertThat(user)
                    .startsWith("setpriv --reuid=1000")
                    .contains("192.0.2.2 sudo -n sluice"));
    assertThat(new SshLogin("ssh -l root", false, sudo).attempts("ssh -l root", lb2)).hasSize(1);
    assertThat(new SshLogin(null, false, sudo).wording().rollout("sluice rollback --all"))
        .isEqualTo("sudo sluice rollback --all");
  }
}
