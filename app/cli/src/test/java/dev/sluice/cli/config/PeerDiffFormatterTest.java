package dev.sluice.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.config.DriftAnswer;
import dev.sluice.api.config.DriftState;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeerDiffFormatterTest {
  private static final DriftAnswer.Peer SAME =
      new DriftAnswer.Peer("192.0.2.2", "lb2", DriftState.SAME, null, List.of(), false);
  private static final DriftAnswer.Peer AWAY =
      new DriftAnswer.Peer(
          "192.0.2.3", null, DriftState.UNKNOWN, "it does not answer", List.of(), false);
  private static final DriftAnswer.Peer OTHER =
      new DriftAnswer.Peer(
          "192.0.2.4",
          "lb4",
          DriftState.DIFFERENT,
          null,
          List.of(
              new DriftAnswer.Difference("192.0.2.10:80/tcp", null, "lb_algo", "rr", "wlc"),
              new DriftAnswer.Difference(
                  "192.0.2.10:80/tcp", "10.0.0.1:80", "real_server", null, "weight 1")),
          true);

  private static int exitStatus(DriftAnswer.Peer... peers) {
    return PeerDiffFormatter.exitStatus(new DriftAnswer(List.of(peers)));
  }

  @Test
  void eachPeerHasItsResult() {
    var out = new ByteArrayOutputStream();
    List<String> complaints = new ArrayList<>();
    PeerDiffFormatter.print(
        new DriftAnswer(List.of(SAME, AWAY, OTHER)),
        new PrintStream(out, true, StandardCharsets.UTF_8),
        complaints::add);

    assertThat(out.toString(StandardCharsets.UTF_8))
        .isEqualTo(
            """
            lb2 (192.0.2.2) has the same services
            lb4 (192.0.2.4) differs:
              SERVICE            SETTING                  HERE  THERE
              192.0.2.10:80/tcp  lb_algo                  rr    wlc
              192.0.2.10:80/tcp  real_server 10.0.0.1:80  -     weight 1
              and more
            """);
    assertThat(complaints).containsExactly("cannot compare with 192.0.2.3: it does not answer");
  }

  @Test
  void successNeedsAnAnswerOfEveryPeer() {
    assertThat(
            List.of(
                exitStatus(SAME), exitStatus(), exitStatus(SAME, AWAY), exitStatus(AWAY, OTHER)))
        .containsExactly(0, 1, 1, 3);
  }
}
