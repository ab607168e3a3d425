package dev.sluice.lvs.contract;

import static dev.sluice.lvs.contract.PlaneContract.ACK;
import static dev.sluice.lvs.contract.PlaneContract.DROPPED;
import static dev.sluice.lvs.contract.PlaneContract.FIN;
import static dev.sluice.lvs.contract.PlaneContract.PASSED;
import static dev.sluice.lvs.contract.PlaneContract.SYN;
import static dev.sluice.lvs.contract.PlaneContract.WEB;
import static dev.sluice.lvs.contract.PlaneContract.real;
import static dev.sluice.lvs.contract.PlaneContract.web;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.lvs.ConnectionSyncPlane;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Activation;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.LostServer;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.contract.PlaneContract.Subject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The tests for a plane that shares its connections: what peers are told, and what ends a
 * connection. They keep the simulator's plane true to the eBPF plane.
 */
public abstract class SharingContract {
  /** 198.51.100.1. */
  private static final long CLIENT = 0xc6336401L;

  /** A plane's own test says what is tested. */
  protected SharingContract() {}

  /** A fresh one, without services. */
  protected abstract Subject open();

  private static ConnectionSyncPlane sharing(Subject s) {
    return (ConnectionSyncPlane) s.plane();
  }

  private static ConnectionStore store(Subject s) {
    return Objects.requireNonNull(sharing(s).connectionStore());
  }

  private static int connect(Subject s, int port) {
    int server = s.tcp(port, SYN);
    assertThat(s.tcp(port, ACK)).isEqualTo(server);
    return server;
  }

  /** The client ports of the connections that changed after a look. */
  private static List<Integer> changed(Subject s, long after) {
    var ports = new ArrayList<Integer>();
    for (long from = 0; from >= 0; ) {
      ConnectionStore.Page page = store(s).readChanges(after, from);
      page.connections().forEach(c -> ports.add(c.clientPort()));
      from = page.next();
    }
    return ports;
  }

  private static List<SyncedConnection> foreign(int port, int server, int idle) {
    Real real = real(server, 1);
    var its = new SyncedConnection.Server(WEB, real.key(), real.method());
    return List.of(
        new SyncedConnection(its, 0, CLIENT, port, ConnectionState.ESTABLISHED, idle, null));
  }

  private static ServiceTable table(LostServer policy, Real... reals) {
    var features =
        new Features(
            false,
            null,
            ServiceTable.Timeouts.PLANE_DEFAULTS,
            policy,
            ServiceTable.Access.EVERYBODY,
            0,
            SynProxy.OFF,
            Activation.ALWAYS);
    return new ServiceTable(
        List.of(SampleServices.of(WEB, "rr", List.of(reals)).withFeatures(features)));
  }

  @Test
  void aConnectionIsAChangeWhenItIsEstablishedAndWhenItCloses() {
    try (Subject s = open()) {
      s.apply(web("rr", 1));
      int _ = s.tcp(20000, SYN);
      long halfOpen = store(s).scan();
      assertThat(changed(s, 0)).isEmpty();
      assertThat(store(s).halfOpen())
          .extracting(SyncedConnection::clientLow)
          .containsExactly(CLIENT);

      int _ = s.tcp(20000, ACK);
      long established = store(s).scan();
      assertThat(changed(s, halfOpen)).containsExactly(20000);
      assertThat(store(s).halfOpen()).isEmpty();

      int _ = s.tcp(20000, ACK);
      long _ = store(s).scan();
      assertThat(changed(s, established)).isEmpty();

      int _ = s.tcp(20000, FIN | ACK);
      long _ = store(s).scan();
      assertThat(changed(s, established)).containsExactly(20000);
    }
  }

  @Test
  void aPeersConnectionIsNoChangeUntilItHasHadPacketsHere() {
    try (Subject s = open()) {
      s.apply(web("rr", 1, 1));
      long first = store(s).scan();
      assertThat(store(s).insert(foreign(20000, 11, 0)).inserted()).isEqualTo(1);
      long _ = store(s).scan();
      assertThat(changed(s, first)).isEmpty();
      assertThat(changed(s, 0)).containsExactly(20000);

      s.advance(120);
      assertThat(s.tcp(20000, ACK)).isEqualTo(11);
      long _ = store(s).scan();
      assertThat(changed(s, first)).containsExactly(20000);
    }
  }

  @Test
  void theEntryWithTheNewerPacketWins() {
    try (Subject s = open()) {
      s.apply(web("rr", 1, 1));
      assertThat(connect(s, 20000)).isEqualTo(12);
      var _ = store(s).insert(foreign(20000, 11, 100));
      assertThat(s.tcp(20000, ACK)).isEqualTo(12);
      var _ = store(s).insert(foreign(20000, 11, 0));
      assertThat(s.tcp(20000, ACK)).isEqualTo(11);
    }
  }

  @Test
  void aHandshakeThatAPeerRepeatsLateDoesNotUndoItsConnection() {
    try (Subject s = open()) {
      s.apply(web("rr", 1));
      int _ = s.tcp(20000, SYN);
      List<SyncedConnection> handshake = store(s).halfOpen();
      int _ = s.tcp(20000, ACK);
      s.advance(1);

      var _ = store(s).insert(handshake);

      long _ = store(s).scan();
      assertThat(store(s).halfOpen()).isEmpty();
      assertThat(changed(s, 0)).containsExactly(20000);
    }
  }

  @Test
  void aLostPeersHandshakeKeepsItsTimeAtAThirdDirectorAndYieldsToUpdates() {
    List<SyncedConnection> orphans;
    try (Subject s = open()) {
      s.apply(web("rr", 1, 1));
      assertThat(s.tcp(20000, SYN)).isEqualTo(12);
      assertThat(s.tcp(20001, SYN)).isEqualTo(11);
      s.advance(10);
      store(s).keepOrphans(Duration.ofSeconds(9), Duration.ofSeconds(11));
      long _ = store(s).scan();
      orphans = store(s).readChanges(0, 0).connections();
    }
    try (Subject s = open()) {
      s.apply(web("rr", 1, 1));
      assertThat(store(s).insert(orphans).inserted()).isEqualTo(2);
      var _ = store(s).insert(foreign(20001, 12, 0));
      s.advance(120);

      assertThat(s.tcp(20000, ACK)).isEqualTo(12);
      assertThat(s.tcp(20001, ACK)).isEqualTo(12);
    }
  }

  @Test
  void aPeersConnectionWaitsForItsServerAndIsAskedForAgainWithItsService() {
    try (Subject s = open()) {
      long holding = store(s).contentsId();
      assertThat(store(s).insert(foreign(20000, 12, 0)).unknownService()).isEqualTo(1);
      s.apply(table(LostServer.DROP, real(11, 1)));
      assertThat(store(s).contentsId()).isNotEqualTo(holding);

      assertThat(store(s).insert(foreign(20000, 12, 0)).inserted()).isEqualTo(1);
      assertThat(s.tcp(20000, ACK)).isEqualTo(DROPPED);
      s.apply(table(LostServer.DROP, real(11, 1), real(12, 1)));
      assertThat(s.tcp(20000, ACK)).isEqualTo(12);
    }
  }

  @Test
  void aRemovedServerIsNamedOnce() {
    try (Subject s = open()) {
      s.apply(web("rr", 1, 1));
      long before = store(s).scan();
      s.apply(web("rr", 1));
      long after = store(s).scan();
      assertThat(store(s).removedServers(before))
          .extracting(SyncedConnection.Server::real)
          .containsExactly(real(12, 1).key());
      assertThat(store(s).removedServers(after)).isEmpty();
    }
  }

  @Test
  void aConnectionThatMaglevFindsIsWithheldUntilItsSlotChangesHands() {
    try (Subject s = open()) {
      s.apply(web("maglev", 1, 1));
      long _ = store(s).scan(Set.of(WEB));
      int server = connect(s, 20000);
      long withheld = store(s).scan(Set.of(WEB));
      assertThat(changed(s, 0)).isEmpty();

      s.apply(server == 11 ? web("maglev", 0, 1) : web("maglev", 1, 0));
      long _ = store(s).scan(Set.of(WEB));
      assertThat(changed(s, withheld)).containsExactly(20000);
    }
  }

  @Test
  void whileConnectionsAreAwaitedOnlyASynGetsAServer() {
    try (Subject s = open()) {
      s.apply(web("rr", 1));
      s.plane().configure(new PlaneSpec(List.of(new LvsSetting("sloppy_tcp", 1)), 1, 1, 16));
      sharing(s).awaitConnections(true);
      assertThat(s.tcp(20000, ACK)).isEqualTo(DROPPED);
      assertThat(connect(s, 20001)).isEqualTo(11);
      sharing(s).awaitConnections(false);
      assertThat(s.tcp(20000, ACK)).isEqualTo(11);
    }
  }

  /** The result is a server's number, or as {@link Subject#tcp} says: -1 is a reset, -2 a drop. */
  @ParameterizedTest
  @CsvSource({
    "PLANE, FAILED, 12",
    "DROP, FAILED, 12",
    "RESET, FAILED, -1",
    "RESCHEDULE, FAILED, 11",
    "RESET, DRAINED, 12",
    "PLANE, DRAIN_EXPIRED, -1",
    "PLANE, , -1",
    "DROP, , -2",
    "RESET, , -1",
    "RESCHEDULE, , 11"
  })
  void aConnectionWhoseServerIsLostOrRemoved(
      LostServer policy, @Nullable Exclusion lost, int result) {
    try (Subject s = open()) {
      s.plane().configure(PlaneSpec.NONE);
      s.apply(table(policy, real(11, 1), real(12, 1)));
      assertThat(connect(s, 20000)).isEqualTo(12);
      s.apply(
          lost == null
              ? table(policy, real(11, 1))
              : table(policy, real(11, 1), real(12, 1).withExclusion(lost)));
      assertThat(s.tcp(20000, ACK)).isEqualTo(result);
    }
  }

  @Test
  void anInactiveServiceKeepsItsConnections() {
    try (Subject s = open()) {
      ServiceTable active = web("rr", 1);
      s.apply(active);
      assertThat(connect(s, 20000)).isEqualTo(11);
      s.apply(
          new ServiceTable(List.of(active.services().getFirst().withActivation(Activation.NEVER))));
      assertThat(s.tcp(20000, ACK)).isEqualTo(PASSED);
      s.apply(active);
      assertThat(s.tcp(20000, ACK)).isEqualTo(11);
    }
  }
}
