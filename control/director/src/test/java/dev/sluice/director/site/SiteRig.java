package dev.sluice.director.site;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.SamplePeers;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot;
import java.util.ArrayList;
import java.util.List;

/** Directors of up to three sites, which hear each other. */
abstract class SiteRig {
  static final RealKey SOUTHERN = new RealKey(Blocks.ip("10.2.0.21"), 80);
  static final RealKey EAST_ONE = new RealKey(Blocks.ip("10.3.0.21"), 80);
  static final RealKey EAST_TWO = new RealKey(Blocks.ip("10.3.0.22"), 80);
  static final RealKey[] SERVERS = {ONE, TWO, SOUTHERN, EAST_ONE, EAST_TWO};

  final List<TestDirector> all = new ArrayList<>();
  String announce = Blocks.ANNOUNCE_BLOCK;
  String services = Blocks.service("192.0.2.10", "", SERVERS);

  /** The directors from which the others get no summary. */
  final List<TestDirector> silent = new ArrayList<>();

  /** The directors whose summary lacks what 0.4.0 does not send about routes. */
  final List<TestDirector> old = new ArrayList<>();

  private TestDirector start(String site) {
    TestDirector director = TestDirector.of(Blocks.SYNC + site + announce + services);
    director.hear(all.stream().map(this::asPeer).toArray(SyncSnapshot.Peer[]::new));
    director.check(true, SERVERS);
    all.add(director);
    return director;
  }

  TestDirector north() {
    return start(Blocks.site("north", "quorum 2"));
  }

  TestDirector south() {
    return start("site south {\n network 10.2.0.0/16\n}\n");
  }

  TestDirector east(String option) {
    return start("site east {\n network 10.3.0.0/16\n quorum 100%\n " + option + "\n}\n");
  }

  void settle() {
    pass(30);
  }

  /** Lets the directors exchange their summaries for this many seconds. */
  void pass(int seconds) {
    for (int step = 0; step < 5 * seconds; step++) {
      for (TestDirector director : all) {
        director.hear(
            all.stream()
                .filter(other -> !other.equals(director))
                .map(this::asPeer)
                .toArray(SyncSnapshot.Peer[]::new));
        director.pass(200);
      }
    }
  }

  private SyncSnapshot.Peer asPeer(TestDirector director) {
    DirectorSummary told = director.told();
    SyncSnapshot.Peer peer =
        silent.contains(director)
            ? TestDirector.peer(SyncSnapshot.Stage.APART, null)
            : TestDirector.peer(
                SyncSnapshot.Stage.IN_STEP,
                old.contains(director) ? TestPair.with(told, told.health()) : told);
    return SamplePeers.peer(
        Blocks.ip("10.9.0." + (1 + all.indexOf(director))),
        true,
        peer.inbound(),
        peer.outbound(),
        0,
        0,
        peer.summary());
  }

  void drain(String site, boolean back) {
    var order = new HandoverCommand.DrainSite(site, new DirectorOrder(back, true, false, false));
    var _ = all.getFirst().order(order);
    settle();
  }
}
