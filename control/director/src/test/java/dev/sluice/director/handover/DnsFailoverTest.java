package dev.sluice.director.handover;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestPair;
import java.net.InetAddress;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** {@code drain site north} where each site has its own address, and one server. */
class DnsFailoverTest {
  private static final String NORTH =
      "site north {\n network 192.0.2.21/32\n}\n" + Blocks.service("192.0.2.10", "", ONE, TWO);
  private static final String SOUTH = "site south {\n network 192.0.2.22/31\n}\n";
  private static final String SERVICE = Blocks.service("192.0.2.20", "", ONE, TWO);

  private static TestPair sites() {
    var pair = new TestPair(NORTH + Blocks.instance(150), SOUTH + SERVICE);
    Set<InetAddress> vip = Set.of(Blocks.ip("192.0.2.20"));
    pair.b.addresses = new HostAddresses(vip, vip, Set.of());
    pair.b.give(new DirectorInput.LocalAddresses(pair.b.addresses));
    return pair;
  }

  private static DirectorAnswer drain(TestPair pair, boolean force) {
    var order =
        new HandoverCommand.DrainSite("north", new DirectorOrder(false, force, false, false));
    return ((HandoverCommand.Drained) pair.order(order)).response();
  }

  private static void assertRefused(TestPair pair) {
    DirectorAnswer answer = drain(pair, false);
    assertThat(answer.result()).isEqualTo(MoveResult.REFUSED);
    assertThat(answer.reason()).contains("no other site has a master", "--force");
  }

  private static void assertGoesAhead(TestPair pair) {
    DirectorAnswer answer = drain(pair, false);
    assertThat(answer.result()).as(answer.reason()).isEqualTo(MoveResult.DONE);
    assertThat(answer.connections()).isNull();
  }

  @Test
  void aSiteThatOnlyBorrowsIsDownForNameServers() {
    var pair = sites();
    pair.b.check(false, TWO);
    assertRefused(pair);
    pair.b.check(true, TWO);
    assertGoesAhead(pair);
  }

  @Test
  void forceSaysThatClientsWillFail() {
    var pair = sites();
    pair.b.check(false, ONE, TWO);
    assertThat(drain(pair, true).connections()).startsWith("clients will fail: no other site");
  }

  @Test
  void aSiteThatServesNobodyMayGo() {
    var pair = sites();
    pair.a.check(false, ONE, TWO);
    pair.b.check(false, ONE, TWO);
    assertGoesAhead(pair);
  }

  @Test
  void theOtherSiteNeedsAMaster() {
    String backup = Blocks.instance("web", 52, "", "192.0.2.20");
    assertRefused(new TestPair(NORTH + Blocks.instance(150), SOUTH + SERVICE + backup));
  }

  @Test
  void aVersionThatDoesNotSayIsTrusted() {
    var pair = sites();
    pair.b.check(false, TWO);
    pair.fromB = its -> TestPair.with(its, null);
    assertGoesAhead(pair);
  }
}
