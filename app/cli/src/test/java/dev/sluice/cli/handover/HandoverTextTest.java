package dev.sluice.cli.handover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import java.util.List;
import org.junit.jupiter.api.Test;

class HandoverTextTest {
  private static final String LOSS = "lb2 (192.0.2.2) cannot forward 192.0.2.10:80/tcp";
  private static final String BREAKS = "clients will fail: " + LOSS;
  private static final SwitchoverAnswer DONE =
      new SwitchoverAnswer("done", List.of("web"), "192.0.2.2", 600.0, null);

  @Test
  void aForcedOrderSaysWhatBreaksOnALineOfItsOwn() {
    String plain = SwitchoverVerb.text(DONE, false);
    assertThat(plain).hasLineCount(1);
    assertThat(SwitchoverVerb.text(DONE.with(BREAKS), false)).isEqualTo(plain + "\n" + BREAKS);

    var drained = new DirectorAnswer("done", List.of(DONE), null, BREAKS);
    assertThat(DirectorCall.text(drained, false, null).lines()).contains(BREAKS);
    assertThat(DirectorCall.text(drained, false, "north").lines()).contains(BREAKS);
  }

  @Test
  void aRefusalHasItsReasonWhereverTheDaemonPutsIt() {
    var move = new SwitchoverAnswer("refused", List.of("web"), null, null, LOSS);
    var address = new DirectorAnswer.Announced("192.0.2.10", "drain", List.of(), LOSS);
    assertThat(SwitchoverVerb.text(move, false)).isEqualTo("no switchover of web: " + LOSS);
    assertThat(
            DirectorCall.text(
                new DirectorAnswer("refused", List.of(move), null, null), false, null))
        .contains("web cannot go: " + LOSS);
    assertThat(
            DirectorCall.text(
                new DirectorAnswer("refused", List.of(), null, null, List.of(address)),
                false,
                null))
        .contains("192.0.2.10 cannot go: " + LOSS);
    assertThat(
            DirectorCall.text(new DirectorAnswer("refused", List.of(), LOSS, null), false, "north"))
        .isEqualTo(LOSS);
  }
}
