package dev.sluice.lab.vrrp;

import static dev.sluice.lab.vrrp.Pairing.FRR_SLUICE;
import static dev.sluice.lab.vrrp.Pairing.KEEPALIVED_KEEPALIVED;
import static dev.sluice.lab.vrrp.Pairing.KEEPALIVED_SLUICE;
import static dev.sluice.lab.vrrp.Pairing.SLUICE_FRR;
import static dev.sluice.lab.vrrp.Pairing.SLUICE_KEEPALIVED;
import static dev.sluice.lab.vrrp.Pairing.SLUICE_SLUICE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Lab;
import dev.sluice.scenarios.Capture;
import org.junit.jupiter.api.Tag;

/** The election of the MASTER, and preemption. */
@Tag("rest")
class ElectionTest {
  /**
   * More adverts than the down interval holds: a router that wanted to preempt would have done so.
   */
  private static final int WELL_PAST_DOWN = 6;

  /** V-59. The driver's own tests preempt a real keepalived, and are preempted by it. */
  @Scenario(
      value = {FRR_SLUICE, SLUICE_FRR, SLUICE_SLUICE},
      ordinary = 2)
  void theHigherPriorityPreempts(Lab lab, Pairing pairing) {
    RouterPair pair = RouterPair.of(lab, pairing, RouterConfig.v3("0.5")).startOther();
    pair.preferred.start();
    pair.await("the higher priority to preempt", pair::preferredAlone);
    pair.awaitAdverts(pair.preferred, WELL_PAST_DOWN);
    assertThat(pair.preferredAlone()).isTrue();
  }

  @Scenario({SLUICE_FRR, FRR_SLUICE})
  void version2WithoutAuthenticationTheHigherPriorityPreempts(Lab lab, Pairing pairing) {
    RouterPair pair = RouterPair.of(lab, pairing, RouterConfig.v2("1")).startOther();
    pair.preferred.start();
    pair.await("the higher priority to preempt", pair::preferredAlone);
  }

  /** V-54, V-55: addresses are compared between two masters only. */
  @Scenario({
    SLUICE_KEEPALIVED,
    KEEPALIVED_SLUICE,
    SLUICE_FRR,
    FRR_SLUICE,
    SLUICE_SLUICE,
    KEEPALIVED_KEEPALIVED
  })
  void atEqualPrioritiesNobodyPreemptsAndOfTwoMastersTheHigherAddressStays(
      Lab lab, Pairing pairing) {
    RouterConfig conf = RouterConfig.v3("0.5");
    RouterPair pair = new RouterPair(lab, pairing, conf, conf);
    Capture wire = pair.wire();
    pair.start();
    long both = System.nanoTime();
    pair.awaitAdverts(pair.preferred, WELL_PAST_DOWN);
    assertThat(pair.preferredAlone()).isTrue();
    assertThat(wire.adverts(both, RouterPair.OTHER)).isEmpty();

    pair.segment.isolate(pair.other.host());
    pair.await("the separated router to become MASTER too", pair::bothHold);
    pair.segment.readmit(pair.other.host());
    pair.await("the lower address to yield", pair::otherAlone);
  }
}
