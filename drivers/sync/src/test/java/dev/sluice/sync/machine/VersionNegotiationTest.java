package dev.sluice.sync.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sync.codec.SyncMessage.Hello;
import org.junit.jupiter.api.Test;

class VersionNegotiationTest {
  private static final Hello OLD = new Hello(1, 1, 10);
  private static final Hello BOTH = new Hello(3, 1, 20);
  private static final Hello NEW = new Hello(3, 2, 30);

  @Test
  void overlappingVersionsAreCompatible() {
    assertThat(VersionNegotiation.refusalReason(OLD, BOTH)).isNull();
    assertThat(VersionNegotiation.refusalReason(BOTH, OLD)).isNull();
    assertThat(VersionNegotiation.refusalReason(NEW, BOTH)).isNull();
  }

  @Test
  void otherVersionsAreRefusedByBothWithTheRemedy() {
    assertThat(VersionNegotiation.refusalReason(OLD, NEW))
        .isEqualTo(
            "it speaks version 2 to 3 of the protocol, this director only 1: upgrade this one");
    assertThat(VersionNegotiation.refusalReason(NEW, OLD))
        .isEqualTo(
            "it speaks only version 1 of the protocol, this director 2 to 3: upgrade the peer");
  }

  @Test
  void aConnectionToItselfIsRefused() {
    assertThat(VersionNegotiation.refusalReason(OLD, new Hello(2, 1, 10)))
        .isEqualTo(VersionNegotiation.SELF_CONNECTION_REASON);
  }
}
