package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane.Connection;
import dev.sluice.lvs.DataPlane.RealCounters;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Somebody sends packets in the name of a client. He knows its address and port, and not the
 * sequence numbers, so that the server ignores what he sends; the director must not lose the
 * connection by it.
 */
@Tag("xdp")
class ForgedPacketsTest {
  private static final VirtualServer.Key SIGNALS = Rig.key(Protocol.SCTP, "192.0.2.10", 3868);

  private static final int[] FORGED = {
    Frame.RST, Frame.SYN, Frame.FIN | Frame.ACK, Frame.PSH, Frame.RST | Frame.ACK
  };

  static Stream<Arguments> ways() {
    return Stream.of(Hook.values())
        .flatMap(hook ->
            Stream.of(ForwardingMethod.DR, ForwardingMethod.NAT)
                .flatMap(
                    method -> Stream.of(0, 3).map(secure -> Arguments.of(hook, method, secure))));
  }

  /** Two servers; a new connection goes to the one whose turn it is. */
  private static void serve(Rig rig, ForwardingMethod method, VirtualServer.Key key, int... w) {
    List<Real> reals =
        Rig.reals(w).stream().map(r -> new Real(r.key(), r.weight(), method)).toList();
    rig.apply(Rig.table(key, "rr", reals));
  }

  /** Every forged row of up to four packets, and then the client goes on. */
  @ParameterizedTest
  @MethodSource("ways")
  void noPacketsInAClientsNameMoveItToAnotherServer(
      Hook hook, ForwardingMethod method, int secure) {
    try (Rig rig = Rig.open()) {
      IpvsSysctls.Builder knobs = IpvsSysctls.SLUICE.toBuilder();
      assertThat(knobs.set("secure_tcp", secure)).isTrue();
      rig.plane.setSysctls(knobs.build());
      serve(rig, method, Rig.WEB, 1, 1);
      int port = 1000;
      for (List<Integer> row : rows(4)) {
        port++;
        int server = rig.send(hook, packet(port, Frame.SYN)).server();
        if (method == ForwardingMethod.NAT) {
          var _ = rig.send(hook, answer(server, port, Frame.SYN | Frame.ACK));
          var _ = rig.send(hook, packet(port, Frame.ACK));
          var _ = rig.send(hook, answer(server, port, Frame.ACK));
        }
        assertThat(rig.send(hook, packet(port, Frame.ACK)).server()).isEqualTo(server);
        for (int flags : row) {
          var _ = rig.send(hook, packet(port, flags));
        }
        assertThat(rig.send(hook, packet(port, Frame.ACK)).server())
            .as("%s", row)
            .isEqualTo(server);
      }
    }
  }

  /** All rows of so many packets. */
  private static List<List<Integer>> rows(int length) {
    List<List<Integer>> rows = new ArrayList<>(List.of(List.of()));
    for (int i = 0; i < length; i++) {
      rows =
          rows.stream()
              .flatMap(row ->
                  Stream.of(0, 1, 2, 3, 4)
                      .map(n -> {
                        List<Integer> longer = new ArrayList<>(row);
                        longer.add(FORGED[n]);
                        return longer;
                      }))
              .collect(java.util.stream.Collectors.toList());
    }
    return rows;
  }

  private static Frame packet(int port, int flags) {
    return Frame.tcp().from("198.51.100.7", port).flags(flags);
  }

  private static Frame answer(int server, int port, int flags) {
    return Frame.tcp().from("10.2.0." + server, 80).at("198.51.100.7", port).flags(flags);
  }

  @ParameterizedTest
  @EnumSource
  void aLivingConnectionIsEstablishedAgainAndCountsSo(Hook hook) {
    for (ForwardingMethod method : List.of(ForwardingMethod.DR, ForwardingMethod.NAT)) {
      try (Rig rig = Rig.open()) {
        serve(rig, method, Rig.WEB, 1);
        var _ = rig.send(hook, packet(1000, Frame.SYN));
        var _ = rig.send(hook, packet(1000, Frame.ACK));
        var _ = rig.send(hook, packet(1000, Frame.RST));
        assertThat(connection(rig).state()).isEqualTo("CLOSE");
        assertThat(load(rig)).isEqualTo(List.of(0L, 1L));
        var _ = rig.send(hook, packet(1000, Frame.ACK));
        assertThat(connection(rig).state()).isEqualTo("ESTABLISHED");
        assertThat(connection(rig).expiresInSeconds()).isEqualTo(900);
        assertThat(load(rig)).isEqualTo(List.of(1L, 0L));
      }
    }
  }

  /** Else the client would be reset after a takeover. */
  @Test
  void thePeerIsNotifiedThatTheConnectionIsAlive() {
    try (Rig rig = Rig.open()) {
      serve(rig, ForwardingMethod.DR, Rig.WEB, 1);
      ConnectionStore store = rig.plane.connectionStore();
      var _ = rig.send(Hook.XDP, packet(1000, Frame.SYN));
      var _ = rig.send(Hook.XDP, packet(1000, Frame.ACK));
      long before = store.scan();
      var _ = rig.send(Hook.XDP, packet(1000, Frame.RST));
      long closed = store.scan();
      assertThat(changes(store, before)).containsExactly("CLOSE");
      var _ = rig.send(Hook.XDP, packet(1000, Frame.ACK));
      long _ = store.scan();
      assertThat(changes(store, closed)).containsExactly("ESTABLISHED");
    }
  }

  private static List<String> changes(ConnectionStore store, long after) {
    return store.readChanges(after, 0).connections().stream()
        .map(c -> c.state().displayName())
        .toList();
  }

  private static Connection connection(Rig rig) {
    List<Connection> all = rig.plane.connections(2);
    assertThat(all).hasSize(1);
    return all.getFirst();
  }

  /** Active and inactive connections of the only server. */
  private static List<Long> load(Rig rig) {
    RealCounters counters = rig.plane.counters().getFirst().reals().getFirst();
    return List.of((long) counters.active(), (long) counters.inactive());
  }

  /** A client that really has reset its connection, and uses the port again. */
  @ParameterizedTest
  @EnumSource
  void afterAnRstADrainedServerGetsNoNewConnection(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.plane.setSysctls(IpvsSysctls.IPVS);
      serve(rig, ForwardingMethod.DR, Rig.WEB, 1, 0);
      assertThat(rig.send(hook, packet(1000, Frame.SYN)).server()).isEqualTo(11);
      var _ = rig.send(hook, packet(1000, Frame.ACK));
      var _ = rig.send(hook, packet(1000, Frame.RST));
      serve(rig, ForwardingMethod.DR, Rig.WEB, 0, 1);
      assertThat(rig.send(hook, packet(1000, Frame.SYN)).server()).isEqualTo(12);
    }
  }

  /** With SCTP a server ignores an ABORT without the right tag (RFC 9260, 8.5). */
  @ParameterizedTest
  @EnumSource
  void anAbortEndsNoLivingAssociation(Hook hook) {
    int init = 1;
    int abort = 6;
    int cookieEcho = 10;
    try (Rig rig = Rig.open()) {
      serve(rig, ForwardingMethod.DR, SIGNALS, 1, 1);
      int server = rig.send(hook, Frame.sctp(init).at("192.0.2.10", 3868)).server();
      for (int chunk : new int[] {cookieEcho, 0, abort, init, abort, 0}) {
        assertThat(rig.send(hook, Frame.sctp(chunk).at("192.0.2.10", 3868)).server())
            .as("chunk %s", chunk)
            .isEqualTo(server);
      }
      assertThat(connection(rig).state()).isEqualTo("ESTABLISHED");
    }
  }
}
