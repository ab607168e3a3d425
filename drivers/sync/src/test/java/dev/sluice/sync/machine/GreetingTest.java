package dev.sluice.sync.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sync.codec.Message.Hello;
import org.junit.jupiter.api.Test;

class GreetingTest {
  private static final Hello OLD = new Hello(1, 1, 10);
  private static final Hello BOTH = new Hello(3, 1, 20);
  private static final Hello NEW = new Hello(3, 2, 30);

  @Test
  void versionsThatOverlapSpeakWithEachOther() {
    assertThat(Greeting.refusal(OLD, BOTH)).isNull();
    assertThat(Greeting.refusal(BOTH, OLD)).isNull();
    assertThat(Greeting.refusal(NEW, BOTH)).isNull();
  }

  @Test
  void otherVersionsAreRefusedByBothWithTheRemedy() {
    assertThat(Greeting.refusal(OLD, NEW))
        .isEqualTo(
            "it speaks version 2 to 3 of the protocol, this director only 1: upgrade this one");
    assertThat(Greeting.refusal(NEW, OLD))
        .isEqualTo(
            "it speaks only version 1 of the protocol, this director 2 to 3: upgrade the peer");
  }

  @Test
  void nobodyTalksToItself() {
    assertThat(Greeting.refusal(OLD, new Hello(2, 1, 10))).isEqualTo(Greeting.ITSELF);
  }
}
