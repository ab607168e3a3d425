package dev.sluice.lab.vrrp;

import static dev.sluice.lab.vrrp.Pairing.SLUICE_SLUICE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Lab;
import dev.sluice.scenarios.IcmpProbe;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;

/** Clients notice nothing of a master that leaves in order. */
@Isolated("it promises milliseconds")
@Tag("rest")
class HandoverTest {
  /**
   * With fast_release a master that is stopped answers until its successor speaks, whose skew would
   * be 1 s here: the client misses nothing but what a busy machine does not do in time.
   */
  @Scenario(SLUICE_SLUICE)
  void sigtermCostsAClientNothing(Lab lab, Pairing pairing) {
    RouterConfig conf = RouterConfig.v3("1").line("fast_release on");
    RouterPair pair = new RouterPair(lab, pairing, conf.priority(150), conf.priority(1)).start();
    pair.awaitAdverts(pair.preferred, 1); // whose priority 0 the other one heeds
    IcmpProbe client = pair.client();
    pair.preferred.process().signal("TERM");
    pair.await("the other to take over, and it alone", pair::otherAlone);
    int seen = client.sent();
    pair.await("the client to reach it", () -> client.isResponding() && client.sent() > seen + 300);
    client.close();
    assertThat(client.maxGapMillis()).isLessThan(500);
  }
}
