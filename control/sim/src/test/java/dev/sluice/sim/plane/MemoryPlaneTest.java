package dev.sluice.sim.plane;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.contract.PlaneContract;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.lvs.contract.SharingContract;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** The contracts of the real planes, and the faults that only this one has. */
class MemoryPlaneTest {
  private static final InetAddress VIP = InetAddress.ofLiteral("192.0.2.10");
  private static final InetAddress CLIENT = InetAddress.ofLiteral("198.51.100.1");
  private static final VirtualServer.Key WEB = new VirtualServer.Key(VIP, 80, Protocol.TCP);
  private static final VirtualServer.Key DNS = new VirtualServer.Key(VIP, 53, Protocol.UDP);
  private static final ServiceTable.RealKey SERVER =
      new ServiceTable.RealKey(InetAddress.ofLiteral("10.2.0.11"), 80);
  private static final ServiceTable.Service SERVICE =
      SampleServices.of(WEB, "rr", List.of(new ServiceTable.Real(SERVER, 1, ForwardingMethod.DR)));

  private final MemoryPlane plane = new MemoryPlane(() -> 0, List.of("eth0"), 1);

  @Nested
  class Forwarding extends PlaneContract {
    @Override
    protected Subject open() {
      return new InMemory();
    }
  }

  @Nested
  class Sharing extends SharingContract {
    @Override
    protected PlaneContract.Subject open() {
      return new InMemory();
    }
  }

  @Test
  void aRefusedTableLeavesTheOldOneAndARefusedHookGetsNoPacket() {
    var _ = plane.apply(new ServiceTable(List.of(SERVICE)));
    plane.refuseTables(true);
    assertThatThrownBy(() -> plane.apply(ServiceTable.empty())).isInstanceOf(PlaneException.class);
    assertThat(plane.packet(WEB, CLIENT, 1, TcpSegmentKind.SYN))
        .isEqualTo(new MemoryPlaneVerdict.Forwarded(SERVER));

    plane.refuseHooks(true);
    assertThat(plane.packet(WEB, CLIENT, 1, TcpSegmentKind.DATA))
        .isEqualTo(new MemoryPlaneVerdict.Passed());
    assertThat(plane.attachmentStatus().interfaces())
        .singleElement()
        .matches(DataPlane.Attachment::refused);
  }

  @Test
  void aStaleHandshakeWithNatCountsAsUnknownWhileConnectionsAreAwaited() {
    var now = new AtomicLong();
    var winner = new MemoryPlane(now::get, List.of("eth0"), 1);
    var server = new ServiceTable.Real(SERVER, 1, ForwardingMethod.NAT);
    var _ = winner.apply(new ServiceTable(List.of(SampleServices.of(WEB, "rr", List.of(server)))));
    var _ = winner.packet(WEB, CLIENT, 1, TcpSegmentKind.SYN);
    now.set(1_000_000_000L);
    var _ = winner.packet(WEB, CLIENT, 2, TcpSegmentKind.SYN);

    winner.awaitConnections(true);
    assertThat(winner.packet(WEB, CLIENT, 1, TcpSegmentKind.DATA))
        .isEqualTo(new MemoryPlaneVerdict.Dropped());
    assertThat(winner.packet(WEB, CLIENT, 2, TcpSegmentKind.DATA))
        .isEqualTo(new MemoryPlaneVerdict.Forwarded(SERVER));
    winner.awaitConnections(false);
    assertThat(winner.packet(WEB, CLIENT, 1, TcpSegmentKind.DATA))
        .isEqualTo(new MemoryPlaneVerdict.Forwarded(SERVER));
  }

  @Test
  void aServiceByRouteIsActiveWhileItsAddressIsLocal() {
    var _ =
        plane.apply(
            new ServiceTable(List.of(SERVICE.withActivation(ServiceTable.Activation.BY_ROUTE))));
    assertThat(plane.packet(WEB, CLIENT, 1, TcpSegmentKind.SYN))
        .isEqualTo(new MemoryPlaneVerdict.Passed());
    plane.local(VIP::equals);
    assertThat(plane.packet(WEB, CLIENT, 1, TcpSegmentKind.SYN))
        .isEqualTo(new MemoryPlaneVerdict.Forwarded(SERVER));
  }

  @Test
  void anAdoptedPlaneReportsItsConnectionsAgainUnderAnotherNumber() {
    var _ = plane.apply(new ServiceTable(List.of(SERVICE)));
    List<String> calls = new ArrayList<>();
    plane.onChange(() -> calls.add("changed"));
    var _ = plane.packet(WEB, CLIENT, 1, TcpSegmentKind.SYN);
    var _ = plane.packet(WEB, CLIENT, 1, TcpSegmentKind.DATA);
    long before = plane.connectionStore().table();
    long _ = plane.connectionStore().scan();
    var _ = plane.packet(WEB, CLIENT, 1, TcpSegmentKind.DATA);
    assertThat(calls).hasSize(2);

    plane.adopt();
    assertThat(plane.connectionStore().table()).isNotEqualTo(before);
    assertThat(plane.connectionStore().scan()).isEqualTo(1);
    assertThat(plane.connectionStore().readChanges(0, 0).connections()).hasSize(1);
  }

  private static final class InMemory implements PlaneContract.Subject {
    private long now;
    private final MemoryPlane plane = new MemoryPlane(() -> now, List.of("eth0"), 1);

    InMemory() {
      // The contract speaks of the kernel's defaults.
      plane.configure(new PlaneSpec(List.of(new LvsSetting("expire_nodest_conn", 0)), 0, 0, 0));
    }

    @Override
    public MemoryPlane plane() {
      return plane;
    }

    @Override
    public List<DataPlane.Connection> connections(int limit) {
      MemoryConnectionTable table = plane.entries();
      return table.all().stream()
          .limit(limit)
          .map(e ->
              new DataPlane.Connection(
                  e.flow.service(),
                  CLIENT,
                  e.flow.port(),
                  e.server.real.key(),
                  e.state.displayName(),
                  (e.lastSeenNanos + table.idleTimeoutNanos(e) - now) / 1_000_000_000,
                  null))
          .toList();
    }

    @Override
    public void apply(ServiceTable table) {
      var _ = plane.apply(table);
    }

    @Override
    public int tcp(int clientPort, int flags) {
      TcpSegmentKind segment =
          switch (flags & 7) {
            case 0 -> TcpSegmentKind.DATA;
            case 1 -> TcpSegmentKind.FIN;
            case 2 -> TcpSegmentKind.SYN;
            default -> TcpSegmentKind.RST;
          };
      return send(WEB, clientPort, segment);
    }

    @Override
    public int udp(int clientPort) {
      return send(DNS, clientPort, TcpSegmentKind.SYN);
    }

    private int send(VirtualServer.Key service, int port, TcpSegmentKind segment) {
      return switch (plane.packet(service, CLIENT, port, segment)) {
        case MemoryPlaneVerdict.Forwarded(var server) -> server.address().getAddress()[3];
        case MemoryPlaneVerdict.Dropped _ -> PlaneContract.DROPPED;
        case MemoryPlaneVerdict.Passed _ -> PlaneContract.PASSED;
        // A real plane leaves the reset of an unknown segment to the machine.
        case MemoryPlaneVerdict.Reset _ ->
            segment == TcpSegmentKind.SYN ? PlaneContract.REFUSED : PlaneContract.PASSED;
      };
    }

    @Override
    public void advance(double seconds) {
      for (int second = 0; second < seconds; second++) {
        now += 1_000_000_000L;
        plane.tick();
      }
    }

    @Override
    public void needs(PlaneContract.Ability ability) {
      Assumptions.assumeTrue(
          ability != PlaneContract.Ability.TELLS_ITS_CHOICE, "it is not inspected");
    }

    @Override
    public void close() {
      plane.remove();
    }
  }
}
