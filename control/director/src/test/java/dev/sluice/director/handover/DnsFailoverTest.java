package dev.sluice.director.handover;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.director.port.Order;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestPair;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.ServiceHealth;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** {@code drain site north} where each site has its own address, and one server. */
class DnsFailoverTest {
  private static final String NORTH =
      "site north {\n network 192.0.2.21/32\n}\n" + Blocks.service("192.0.2.10", "", ONE, TWO);
  private static final String SOUTH = "site south {\n network 192.0.2.22/31\n}\n";
  private static final String SERVICE = Blocks.service("192.0.2.20", "", ONE, TWO);
  private static final RealKey THREE = new RealKey(Blocks.ip("192.0.2.23"), 80);

  private static DirectorAnswer drain(TestPair pair, boolean force) {
    var order = new Order.DrainSite("north", new DirectorOrder(false, force, false, false));
    return ((Order.Drained) pair.order(order)).answer();
  }

  private static void assertRefused(TestPair pair, String reason) {
    DirectorAnswer answer = drain(pair, false);
    assertThat(answer.result()).isEqualTo("refused");
    assertThat(answer.reason()).contains(reason, "--force");
  }

  private static void assertGoesAhead(TestPair pair) {
    DirectorAnswer answer = drain(pair, false);
    assertThat(answer.result()).as(answer.reason()).isEqualTo("done");
    assertThat(answer.connections()).isNull();
  }

  @Test
  void aSiteThatOnlyBorrowsIsDownForNameServers() {
    var pair = new TestPair(NORTH, SOUTH + SERVICE);
    pair.b.check(false, TWO);
    assertRefused(pair, "192.0.2.2 has too few healthy servers in 192.0.2.20:80/tcp");
    pair.b.check(true, TWO);
    assertGoesAhead(pair);
  }

  @Test
  void forceSaysThatClientsWillFail() {
    var pair = new TestPair(NORTH, SOUTH + SERVICE);
    pair.b.check(false, ONE, TWO);
    assertThat(drain(pair, true).connections()).startsWith("clients will fail: 192.0.2.2 has");
  }

  @Test
  void aSiteThatServesNobodyMayGo() {
    var pair = new TestPair(NORTH, SOUTH + SERVICE);
    pair.a.check(false, ONE, TWO);
    pair.b.check(false, ONE, TWO);
    assertGoesAhead(pair);
  }

  @Test
  void aServiceWithOtherServersIsNoSubstitute() {
    var pair = new TestPair(NORTH, SOUTH + SERVICE + Blocks.service("192.0.2.30", "", THREE));
    pair.b.check(true, THREE);
    pair.b.check(false, TWO);
    assertRefused(pair, "192.0.2.20:80/tcp");
  }

  @Test
  void withoutACommonServerThePortDecides() {
    var pair = new TestPair(NORTH, SOUTH + Blocks.service("192.0.2.30", "", THREE));
    pair.b.check(false, THREE);
    assertRefused(pair, "192.0.2.30:80/tcp");
    pair.b.check(true, THREE);
    assertGoesAhead(pair);
  }

  @Test
  void someServicesMayBeLocalButNotAll() {
    String local = Blocks.service("192.0.2.11", "", ONE).replace("11 80", "11 81");
    assertGoesAhead(new TestPair(NORTH + local, SOUTH + SERVICE));
    assertRefused(
        new TestPair(NORTH, SOUTH + SERVICE.replace("20 80", "20 81")),
        "no other site has a service like 192.0.2.10:80/tcp");
  }

  @Test
  void theOtherSiteNeedsAMaster() {
    String backup = Blocks.instance("web", 52, "", "192.0.2.20");
    var pair = new TestPair(NORTH + Blocks.instance(150), SOUTH + SERVICE + backup);
    assertRefused(pair, "192.0.2.2 is not MASTER for 192.0.2.20:80/tcp");
  }

  @Test
  void onlyAVersionThatCannotReportIsTrusted() {
    var pair = new TestPair(NORTH, SOUTH + SERVICE);
    pair.fromB = its -> TestPair.with(its, new ServiceHealth(Set.of(), 0, Set.of(), List.of()));
    assertRefused(pair, "did not report the health of its services");
    pair.fromB = its -> TestPair.with(its, null);
    assertGoesAhead(pair);
  }
}
