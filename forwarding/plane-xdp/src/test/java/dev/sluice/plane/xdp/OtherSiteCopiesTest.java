package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore.InsertResult;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.sync.CopyAdmission;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The connections of other sites get only the spare room of a director's tables. */
@Tag("xdp")
class OtherSiteCopiesTest {
  private static final int CONNECTIONS = 1 << 10;
  private static final int BATCH = CONNECTIONS / 4;
  private static final int FLOOD = 8 * CONNECTIONS;
  private static final List<ServiceTable.Real> SERVERS = Rig.reals(1, 1, 1);
  private static final CopyAdmission OTHER_SITE = new CopyAdmission.OtherSite();

  private final Rig rig = Rig.open(Rig.options().withTables(CONNECTIONS, CONNECTIONS));

  OtherSiteCopiesTest() {
    rig.apply(Rig.table(Rig.WEB, "rr", SERVERS));
  }

  @AfterEach
  void close() {
    rig.close();
  }

  /** Sends a segment of each of these local clients, and returns how many are forwarded. */
  private long send(int from, int to, int flags) {
    return IntStream.range(from, to)
        .mapToObj(i -> Frame.tcp().from(0x0a000000 + i, 1024).at("192.0.2.10", 80).flags(flags))
        .filter(frame -> rig.send(Hook.XDP, frame.bytes()).forwarded(Hook.XDP))
        .count();
  }

  /** Opens a batch at a time, because the half-open table evicts once it is more than half full. */
  private void open(int from, int to) {
    for (int first = from; first < to; first += BATCH) {
      int end = first + BATCH;
      assertThat(send(first, end, Frame.SYN) + send(first, end, Frame.ACK)).isEqualTo(2L * BATCH);
    }
  }

  /** Inserts copies of connections to the first server, which are newer than all local packets. */
  private InsertResult copy(CopyAdmission admission, int count, ConnectionState state) {
    var server =
        new SyncedConnection.Server(Rig.WEB, SERVERS.getFirst().key(), ForwardingMethod.DR);
    return admission.insert(
        rig.plane.connectionStore(),
        IntStream.range(0, count)
            .mapToObj(i -> new SyncedConnection(server, 0, 0x0b000000 + i, 2000, state, -10, null))
            .toList());
  }

  private List<String> statesOfCopies() {
    return rig.plane.connections(FLOOD).stream()
        .filter(connection -> connection.clientPort() == 2000)
        .map(DataPlane.Connection::state)
        .toList();
  }

  @Test
  void aFloodOfCopiesLeavesEarlierAndLaterClientsAlone() {
    open(0, CONNECTIONS / 4);
    rig.plane.tick();

    InsertResult result = copy(OTHER_SITE, FLOOD, ConnectionState.ESTABLISHED);
    open(CONNECTIONS / 4, CONNECTIONS);

    assertThat(send(0, CONNECTIONS, Frame.ACK)).isEqualTo(CONNECTIONS);
    assertThat(result.inserted()).isEqualTo(CONNECTIONS / 4);
    assertThat(result.tableFull()).isEqualTo(FLOOD - result.inserted());
  }

  @Test
  void theCopiesThatCameFirstLeaveRoomForAllClientsAndAskForALargerTable() {
    var _ = copy(OTHER_SITE, CONNECTIONS / 2, ConnectionState.ESTABLISHED);
    assertThat(rig.plane.pollNeedsRoom()).isFalse();
    var _ = copy(OTHER_SITE, FLOOD, ConnectionState.ESTABLISHED);
    assertThat(rig.plane.pollNeedsRoom()).isTrue();

    open(0, CONNECTIONS);

    assertThat(send(0, CONNECTIONS, Frame.ACK)).isEqualTo(CONNECTIONS);
  }

  @Test
  void withoutTheRuleTheSameCopiesEvictClients() {
    open(0, CONNECTIONS / 4);

    var _ = copy(new CopyAdmission.OwnSite(), FLOOD, ConnectionState.ESTABLISHED);

    assertThat(send(0, CONNECTIONS / 4, Frame.ACK)).isLessThan(CONNECTIONS / 4);
  }

  @Test
  void admittedConnectionsStillEndWhenThereIsNoRoom() {
    var _ = copy(OTHER_SITE, FLOOD, ConnectionState.ESTABLISHED);

    assertThat(copy(OTHER_SITE, CONNECTIONS / 2, ConnectionState.FIN_WAIT).tableFull()).isZero();

    assertThat(statesOfCopies()).hasSize(CONNECTIONS / 2).containsOnly("FIN_WAIT");
  }

  @Test
  void aSnapshotOfTheOwnSiteRelaysNoFloodAndStaysInSync() {
    open(0, CONNECTIONS / 4);
    var relayed =
        new CopyAdmission.Relayed(List.of(Net.around(SERVERS.getFirst().key().address(), 32)));

    assertThat(copy(relayed, FLOOD, ConnectionState.ESTABLISHED).tableFull()).isZero();

    assertThat(send(0, CONNECTIONS / 4, Frame.ACK)).isEqualTo(CONNECTIONS / 4);
  }

  @Test
  void theOwnSiteGetsTheRoomThatOtherSitesDoNot() {
    var _ = copy(OTHER_SITE, FLOOD, ConnectionState.ESTABLISHED);
    int more = CONNECTIONS * 5 / 4;

    var _ = copy(new CopyAdmission.Relayed(List.of()), more, ConnectionState.ESTABLISHED);

    assertThat(statesOfCopies()).hasSize(more);
  }

  @Test
  void handshakesOfOtherSitesEvictNoHandshake() {
    int clients = CONNECTIONS / 16;
    assertThat(send(0, clients, Frame.SYN)).isEqualTo(clients);

    // Repetitions, as in each round of a handover, take no further room.
    for (int round = 0; round < 20; round++) {
      var _ = copy(OTHER_SITE, clients, ConnectionState.SYN_RECV);
    }
    assertThat(copy(OTHER_SITE, FLOOD, ConnectionState.SYN_RECV).tableFull()).isZero();

    assertThat(statesOfCopies()).hasSizeGreaterThan(2 * clients);
    assertThat(send(0, clients, Frame.ACK)).isEqualTo(clients);
  }
}
