package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.PredictedServerChoice;
import dev.sluice.lvs.PredictedServerChoice.Reason;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.contract.SampleServers;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The server that is named is the one that the packet gets, and asking changes nothing. */
@Tag("xdp")
class ServerQuestionTest {
  private static final String CLIENT = "198.51.100.1";

  /** Asks, and looks whether anything is another than before. */
  static PredictedServerChoice ask(Rig rig, PredictedServerChoice.Packet packet) {
    List<byte[]> before = tables(rig);
    PredictedServerChoice choice = rig.plane.predictServer(packet);
    List<byte[]> after = tables(rig);
    for (int i = 0; i < before.size(); i++) {
      assertThat(after.get(i)).as("table %d", i).isEqualTo(before.get(i));
    }
    return choice;
  }

  /** All that the plane's programs write and others read. */
  private static List<byte[]> tables(Rig rig) {
    PlaneMaps maps = rig.plane.maps();
    return Stream.concat(
            Stream.of(
                    maps.services,
                    maps.schedulePool,
                    maps.reals,
                    maps.loads,
                    maps.perCpuSlots,
                    maps.traffic,
                    maps.connections,
                    maps.clients6,
                    maps.halfOpenConnections,
                    maps.halfOpenClients6,
                    maps.connectionFilters,
                    maps.config,
                    maps.map("hints").mmap())
                .map(segment -> segment.toArray(JAVA_BYTE)),
            Stream.of(rig.plane.status().verdicts().toString(), rig.plane.events().toString())
                .map(String::getBytes))
        .toList();
  }

  private static PredictedServerChoice ask(Rig rig, String client, int port) {
    return ask(
        rig,
        new PredictedServerChoice.Packet(
            Rig.ip(client), port, Rig.WEB.address(), Rig.WEB.port(), Protocol.TCP, 0));
  }

  private static PredictedServerChoice ask(Rig rig, int port) {
    return ask(rig, CLIENT, port);
  }

  private static int send(Rig rig, int port, int flags) {
    var outcome = rig.send(Hook.XDP, Frame.tcp().from(CLIENT, port).flags(flags));
    return outcome.forwarded(Hook.XDP) && !outcome.refused() ? outcome.server() : 0;
  }

  /** The last byte of the server's address; 0: none. */
  static int server(PredictedServerChoice choice) {
    RealKey real = choice.real();
    byte[] address = real == null ? new byte[1] : real.address().getAddress();
    return choice.isServed() ? address[address.length - 1] & 0xff : 0;
  }

  private static ServiceTable web(Persistence persistence, List<Real> reals) {
    return new ServiceTable(
        List.of(
            new ServiceTable.Service(
                Rig.WEB, Scheduling.of("rr"), persistence, Features.NONE, reals)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "rr", "wrr", "lc", "wlc", "sed", "nq", "fo", "ovf", "sh", "dh", "mh", "maglev", "lblc",
        "lblcr"
      })
  void theNextConnectionGetsTheServerThatWasNamed(String scheduler) {
    try (Rig rig = Rig.open()) {
      Real limited = SampleServers.of(Rig.real(14, 1).key(), 4, ForwardingMethod.DR, 3, 0);
      for (List<Real> reals : List.of(Rig.reals(3, 1, 2), List.of(Rig.real(11, 1), limited))) {
        rig.apply(Rig.table(Rig.WEB, scheduler, reals));
        for (int port = 20000 + 100 * reals.size(); port % 100 < 20; port++) {
          PredictedServerChoice first = ask(rig, port);
          for (int i = 0; i < 10; i++) {
            assertThat(ask(rig, port)).isEqualTo(first);
          }
          assertThat(server(first)).isEqualTo(send(rig, port, Frame.SYN));
          assertThat(first.reason()).isEqualTo(first.isServed() ? new Reason.Scheduled() : null);
        }
      }
    }
  }

  @Test
  void anOpenConnectionHasItsServerAlsoWhereThatIsDrained() {
    try (Rig rig = Rig.open()) {
      rig.apply(web(Persistence.NONE, Rig.reals(1, 1)));
      int server = send(rig, 20000, Frame.SYN);
      assertThat(ask(rig, 20000).reason()).isEqualTo(new Reason.Connection("SYN_RECV", 60));
      assertThat(send(rig, 20000, Frame.ACK)).isEqualTo(server);
      List<Real> reals = new ArrayList<>(Rig.reals(1, 1));
      reals.replaceAll(r ->
          r.key().address().getAddress()[3] == server
              ? r.withExclusion(ServiceTable.Exclusion.DRAINED)
              : r);
      rig.apply(web(Persistence.NONE, reals));
      rig.plane.setClock(1100);
      PredictedServerChoice choice = ask(rig, 20000);
      assertThat(choice.reason()).isEqualTo(new Reason.Connection("ESTABLISHED", 800));
      assertThat(server(choice)).isEqualTo(server).isEqualTo(send(rig, 20000, Frame.ACK));
      // Without a port it is one without a connection.
      assertThat(server(ask(rig, 0))).isNotEqualTo(server);
    }
  }

  @Test
  void persistentClientsAreTheirWholeNetwork() {
    try (Rig rig = Rig.open()) {
      rig.apply(web(new Persistence(300, 24), Rig.reals(1, 1)));
      int server = send(rig, 20000, Frame.SYN);
      rig.plane.setClock(1100);
      for (String client : List.of(CLIENT, "198.51.100.200")) {
        PredictedServerChoice choice = ask(rig, client, 0);
        assertThat(choice.reason()).isEqualTo(new Reason.Persistence(200));
        assertThat(server(choice)).isEqualTo(server);
      }
      PredictedServerChoice stranger = ask(rig, "198.51.101.1", 0);
      assertThat(stranger.reason()).isEqualTo(new Reason.Scheduled());
      assertThat(server(stranger)).isNotEqualTo(server);
    }
  }
}
