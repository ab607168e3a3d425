package dev.sluice.director.drain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.SamplePeers;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import java.util.Set;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Test;

/** What a drained site means for its own clients, for the other sites and for Trouble. */
class SiteDrainsTest {
  private static final RealKey SOUTHERN = new RealKey(Blocks.ip("10.2.0.21"), 80);
  private static final RealKey EASTERN = new RealKey(Blocks.ip("10.3.0.21"), 80);
  private static final String NORTH = Blocks.site("north", "borrow_below 100%");
  private static final String SOUTH = "site south {\n network 10.2.0.0/16\n}\n";
  private static final String EAST = "site east {\n network 10.3.0.0/16\n}\n";
  private static final String SERVICE =
      Blocks.service("192.0.2.10", "", Blocks.ONE, Blocks.TWO, SOUTHERN, EASTERN);

  private static HandoverCommand order(String site, boolean back) {
    return new HandoverCommand.DrainSite(site, new DirectorOrder(back, true, false, false));
  }

  private static DirectorAnswer answer(HandoverCommand.Outcome outcome) {
    return ((HandoverCommand.Drained) outcome).response();
  }

  private static List<RealKey> used(TestDirector director) {
    return director.view().activeTable().services().getFirst().reals().stream()
        .filter(real -> real.weight() > 0)
        .map(ServiceTable.Real::key)
        .toList();
  }

  private static SyncSnapshot.Peer peer(String address, String site) {
    SyncSnapshot.Peer peer =
        TestDirector.peer(
            SyncSnapshot.Stage.IN_STEP, TestDirector.of(Blocks.SYNC + site + SERVICE).told());
    return SamplePeers.peer(
        Blocks.ip(address), true, peer.inbound(), peer.outbound(), 0, 0, peer.summary());
  }

  @Test
  void theServersOfADrainedSiteAreBorrowedLast() {
    TestDirector north = TestDirector.of(Blocks.SYNC + NORTH + SERVICE);
    north.hear(peer("10.2.0.1", SOUTH), peer("10.3.0.1", EAST));
    north.check(false, Blocks.ONE);
    assertThat(used(north)).containsExactly(Blocks.TWO, SOUTHERN, EASTERN);
    var _ = north.order(order("south", false));
    north.pass(15_000);
    assertThat(used(north)).containsExactly(Blocks.TWO, EASTERN);
    north.check(false, Blocks.TWO);
    assertThat(used(north)).containsExactly(EASTERN);
    north.check(false, EASTERN);
    assertThat(used(north)).as("better than none").containsExactly(SOUTHERN);
    north.check(true, Blocks.TWO);
    assertThat(used(north)).containsExactly(Blocks.TWO);
    var _ = north.order(order("south", true));
    north.pass(15_000);
    assertThat(used(north)).containsExactly(Blocks.TWO, SOUTHERN);
  }

  @Test
  void everySiteDrainedIsTrouble() {
    var pair = new TestPair(NORTH + SERVICE, SOUTH + SERVICE);
    pair.order(order("north", false));
    assertThat(pair.a.warnings()).noneMatch(w -> w.contains("every site"));
    pair.order(order("south", false));
    for (TestDirector director : List.of(pair.a, pair.b)) {
      assertThat(director.warnings()).anyMatch(w -> w.startsWith("every site is drained"));
    }
    var life = ProblemLifecycle.raised(ProblemCode.ALL_SITES_DRAINED, pair.a.view()::problems);
    pair.order(order("north", true));
    life.assertEnded();
  }

  private static HostAddresses at(String address) {
    return new HostAddresses(Set.of(Blocks.ip(address)), Set.of(), Set.of());
  }

  @Test
  void aCopiedSiteBlockIsTroubleOnBoth() {
    var pair = new TestPair(NORTH + SERVICE, NORTH + SERVICE);
    pair.a.addresses = at("192.0.2.1");
    pair.b.addresses = at("10.2.0.1");
    pair.pass(2_000);
    assertThat(pair.a.warnings()).anyMatch(w -> w.startsWith("192.0.2.2 names site north"));
    assertThat(pair.b.warnings()).anyMatch(w -> w.startsWith("this director names site north"));
    var life = ProblemLifecycle.raised(ProblemCode.SITE_MISMATCH, pair.a.view()::problems);
    pair.a.addresses = at("10.2.0.2");
    pair.pass(2_000);
    life.assertEnded();
    assertThat(pair.a.warnings())
        .as("both in a network of their own")
        .noneMatch(w -> w.contains("names site"));
  }

  @Test
  void anotherSiteWaitsForTheClientsOfAnAddressOfVrrp() {
    String file = Blocks.instance(150) + SERVICE;
    TestDirector north = TestDirector.of(Blocks.SYNC + NORTH + file);
    TestDirector south = TestDirector.of(Blocks.SYNC + SOUTH + SERVICE);
    north.become(VrrpState.MASTER);
    north.busy = Set.of(Blocks.ONE);
    north.traffic = true;
    IntConsumer seconds =
        count -> {
          for (int i = 0; i < 10 * count; i++) {
            north.hear(TestDirector.peer(SyncSnapshot.Stage.IN_STEP, south.told()));
            south.hear(TestDirector.peer(SyncSnapshot.Stage.IN_STEP, north.told()));
            north.pass(100);
            south.pass(100);
          }
        };
    assertThat(south.view().siteWaitStatus("north").futile()).isTrue();
    var _ = south.order(order("north", false));
    seconds.accept(90);
    assertThat(south.view().siteWaitStatus("north").waitingFor())
        .containsExactly("lb1 of site north still has 1 connection");
    north.busy = Set.of();
    seconds.accept(10);
    assertThat(south.view().siteWaitStatus("north").done())
        .as("short connections still come")
        .isFalse();
    north.traffic = false;
    seconds.accept(5);
    assertThat(south.view().siteWaitStatus("north").done()).isTrue();
    assertThat(north.view().siteWaitStatus("north").done()).isTrue();
  }

  @Test
  void undrainSaysWhichConnectionsBreak() {
    String both = Blocks.ANNOUNCE_BLOCK + Blocks.service("192.0.2.10", "", Blocks.ONE, SOUTHERN);
    var pair =
        new TestPair(
            NORTH + both.replace("10.2.0.21 80 {", "10.2.0.21 80 {\nlvs_method FNAT"),
            SOUTH + both);
    pair.b.check(true, SOUTHERN);
    pair.b.busy = Set.of(SOUTHERN);
    pair.pass(15_000);
    pair.order(order("north", false));
    pair.a.check(false, SOUTHERN);
    assertThat(answer(pair.order(order("north", true))).connections())
        .contains("would break connections of 192.0.2.10:80/tcp: 10.2.0.21:80 is down here");
    pair.a.check(true, SOUTHERN);
    pair.order(order("north", false));
    assertThat(answer(pair.order(order("north", true))).connections())
        .isEqualTo(
            "connections to 10.2.0.21:80 of 192.0.2.10:80/tcp break when their clients return to site north, which reaches these servers by full NAT only");
  }
}
