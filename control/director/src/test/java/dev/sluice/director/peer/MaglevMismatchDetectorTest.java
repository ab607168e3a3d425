package dev.sluice.director.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.SamplePeers;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.MaglevSummary;
import dev.sluice.sync.SiteDrainCommands;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What is said when two directors would give a client different servers. */
class MaglevMismatchDetectorTest {
  private static final InetAddress PEER = InetAddress.ofLiteral("192.0.2.12");
  private static final List<Real> THREE = reals(1, 1, 1);
  private static final MaglevDigest WHOLE = digest(THREE, THREE);

  /** Servers 192.0.2.21 and so on, with these weights. */
  private static List<Real> reals(int... weights) {
    List<Real> reals = new ArrayList<>();
    for (int weight : weights) {
      var key =
          new ServiceTable.RealKey(InetAddress.ofLiteral("192.0.2." + (21 + reals.size())), 80);
      reals.add(new Real(key, weight, ForwardingMethod.DR));
    }
    return reals;
  }

  private static MaglevDigest digest(List<Real> configured, List<Real> inTable) {
    return digest(configured, inTable, false, true);
  }

  private static MaglevDigest digest(
      List<Real> configured, List<Real> inTable, boolean byPort, boolean checked) {
    return MaglevDigest.of(
        new ServiceTable.Service(
            new VirtualServer.Key(InetAddress.ofLiteral("198.51.100.10"), 80, Protocol.TCP),
            new ServiceTable.Scheduling("maglev", false, byPort),
            ServiceTable.Persistence.NONE,
            ServiceTable.Features.NONE,
            inTable),
        configured,
        checked,
        new MaglevSyncExemption(Set.of(InetAddress.ofLiteral("198.51.100.10"))));
  }

  private static @Nullable String difference(MaglevDigest ours, @Nullable MaglevSummary theirs) {
    Diagnosis found = ours.difference(theirs, Blocks.noNames());
    return found == null ? null : found.fact();
  }

  @Test
  void whatChangesNoChoiceIsNoDifference() {
    assertThat(difference(WHOLE, digest(THREE.reversed(), THREE.reversed()).summary())).isNull();
    assertThat(difference(WHOLE, digest(reals(5, 5, 5), reals(5, 5, 5)).summary())).isNull();
    assertThat(difference(WHOLE, digest(reals(1, 1, 1, 1), reals(1, 1, 1, 0)).summary())).isNull();
    assertThat(difference(WHOLE, digest(THREE, reals(1), false, false).summary()))
        .as("ha_suspend on a backup")
        .isNull();
  }

  @Test
  void eachCauseIsNamed() {
    MaglevDigest less = digest(THREE, reals(1, 1));
    assertThat(difference(WHOLE, less.summary()))
        .contains("192.0.2.23:80 gets clients here and not");
    assertThat(difference(less, WHOLE.summary()))
        .contains("192.0.2.23:80 gets clients there and not");
    assertThat(difference(WHOLE, digest(THREE, reals(1)).summary())).contains(": 3 here, 1 there");
    assertThat(difference(WHOLE, digest(THREE, reals(1, 1, 2)).summary()))
        .contains("other weights");
    assertThat(difference(WHOLE, digest(reals(1, 1), reals(1, 1)).summary()))
        .contains("configured");
    assertThat(difference(WHOLE, digest(THREE, THREE, true, true).summary()))
        .contains("configured");
    assertThat(difference(WHOLE, null)).contains("no such service");
  }

  @Test
  void otherReleasesComputeTheSameNumbers() {
    assertThat(WHOLE.summary())
        .isEqualTo(
            new MaglevSummary(
                "198.51.100.10:80/tcp",
                0xb7553c82cee5de50L,
                0xb7553c82cee5de50L,
                0xda3d6aa0c39a805bL,
                3,
                true,
                true));
  }

  private static List<SyncSnapshot.Peer> peer(@Nullable List<MaglevSummary> tables) {
    var way = new SyncSnapshot.Direction(SyncSnapshot.Stage.IN_STEP, "", 0, null);
    var summary =
        new DirectorSummary(
            "lb2",
            false,
            false,
            DirectorSummary.SyncDaemon.UNKNOWN,
            List.of(),
            Set.of(),
            tables,
            null,
            SiteDrainCommands.NONE,
            null,
            null,
            null,
            null,
            null,
            null,
            ClientArrivalReport.NONE,
            List.of(),
            List.of(),
            null);
    return List.of(SamplePeers.peer(PEER, true, way, way, 0, 0, summary));
  }

  @Test
  void connectionsAreWithheldOnlyWhileEveryPeerHasTheSameTable() {
    var same = peer(List.of(WHOLE.summary()));
    assertThat(MaglevSyncExemption.exemptServices(List.of(WHOLE), same))
        .containsExactly(WHOLE.key());
    List<Real> limited =
        THREE.stream()
            .map(r ->
                new Real(
                    r.key(),
                    1,
                    ForwardingMethod.DR,
                    100,
                    0,
                    Tunnel.ipip(),
                    FullNat.PLAIN,
                    Exclusion.NONE))
            .toList();
    List<Real> nat = THREE.stream().map(r -> new Real(r.key(), 1, ForwardingMethod.NAT)).toList();
    for (MaglevDigest other :
        List.of(
            digest(THREE, reals(1, 1)),
            digest(THREE, THREE, false, false),
            digest(limited, limited),
            digest(nat, nat))) {
      var both = List.of(same.getFirst(), peer(List.of(other.summary())).getFirst());
      assertThat(MaglevSyncExemption.exemptServices(List.of(WHOLE), both)).isEmpty();
      assertThat(MaglevSyncExemption.exemptServices(List.of(other), same)).isEmpty();
    }
    assertThat(MaglevSyncExemption.exemptServices(List.of(WHOLE), peer(List.of()))).isEmpty();
    assertThat(MaglevSyncExemption.exemptServices(List.of(WHOLE), peer(null)))
        .as("a release without digests")
        .isEmpty();
  }

  @Test
  void logsWhichPeerNeedsAllConnections() {
    List<MaglevDigest> ours = List.of(WHOLE);
    assertThat(MaglevSyncExemption.findBlocker(ours, peer(List.of(WHOLE.summary())))).isNull();
    assertThat(
            MaglevSyncExemption.findBlocker(ours, peer(List.of(digest(THREE, reals(1)).summary()))))
        .startsWith(PEER.getHostAddress() + " has another maglev table");
    var apart = new SyncSnapshot.Direction(SyncSnapshot.Stage.APART, "", 0, null);
    var away = SamplePeers.peer(PEER, true, apart, apart, 0, 0, null);
    assertThat(MaglevSyncExemption.findBlocker(ours, List.of(away)))
        .isEqualTo(PEER.getHostAddress() + " is not connected");
    assertThat(MaglevSyncExemption.findBlocker(List.of(), List.of(away))).contains("this director");
  }

  @Test
  void onlyADifferenceThatLastsIsReportedAndOnlyOnce() {
    List<SyncEvent> events = new ArrayList<>();
    var agreement = new MaglevMismatchDetector(events::add);
    List<MaglevSummary> other = List.of(digest(THREE, reals(1, 1)).summary());
    long second = 1_000_000_000L;
    for (int i = 0; i < 20; i++) {
      agreement.compare(
          List.of(WHOLE),
          peer(i % 5 == 4 ? List.of(WHOLE.summary()) : other),
          Blocks.noNames(),
          i * second);
    }
    for (int i = 20; i < 40; i++) {
      agreement.compare(List.of(WHOLE), peer(null), Blocks.noNames(), i * second);
    }
    assertThat(events).isEmpty();
    for (int i = 40; i < 60; i++) {
      agreement.compare(List.of(WHOLE), peer(other), Blocks.noNames(), i * second);
    }
    var life = ProblemLifecycle.raised(ProblemCode.PEER_TABLES_DIFFER, agreement::problems);
    assertThat(life.problem().summary()).startsWith("connection_sync: 192.0.2.12 gives some");
    agreement.compare(
        List.of(WHOLE), peer(List.of(WHOLE.summary())), Blocks.noNames(), 60 * second);
    life.assertEnded();
    assertThat(events).hasSize(2).endsWith(new SyncEvent.TablesAgree(PEER));
  }
}
