package dev.sluice.plane.xdp.growth;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.XdpPlane;
import dev.sluice.plane.xdp.options.Compatibility;
import dev.sluice.plane.xdp.options.Options;
import dev.sluice.plane.xdp.options.XdpMode;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whether a plane awaits connections, while it is configured, replaced, adopted and closed. */
@Tag("xdp")
class AwaitingPlaneTest {
  private static final int XDP_DROP = 1;

  /** An ACK from 198.51.100.1 to 192.0.2.10:80. */
  private static final byte[] ACK =
      HexFormat.of()
          .parseHex(
              "0000000000000200000000090800"
                  + "450000281234400040060000c6336401c000020a"
                  + "9c4000500000000100000001501003e800000000");

  private final Options small =
      new Options(
          "await" + ProcessHandle.current().pid(),
          XdpMode.AUTO,
          List.of(),
          1 << 12,
          1 << 10,
          64,
          100,
          1 << 14,
          16384,
          Compatibility.IPVS);

  @BeforeEach
  void needs() {
    Assumptions.assumeTrue(XdpPlane.lacking().isEmpty(), "needs BPF");
  }

  private static ServiceTable table(ForwardingMethod method) {
    var key = new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.10"), 80, Protocol.TCP);
    var server = new Real(new RealKey(InetAddress.ofLiteral("10.2.0.11"), 80), 1, method);
    return new ServiceTable(List.of(new ServiceTable.Service(key, "rr", List.of(server))));
  }

  private static boolean dropsUnknown(BpfProgram xdp) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment frame = arena.allocateFrom(ValueLayout.JAVA_BYTE, ACK);
      return xdp.testRun(frame, MemorySegment.NULL, MemorySegment.NULL, 1).returned() == XDP_DROP;
    }
  }

  @Test
  void itSurvivesSettingsAndGrowthAndIsHarmlessAfterTheEnd() {
    List<DetachedPlane> planes = new ArrayList<>(List.of(DetachedPlane.pinned(small)));
    var plane =
        new GrowingPlane(
            planes.getFirst().plane(),
            Sizing.of(PlaneSpec.NONE),
            (_, _) -> {
              planes.add(DetachedPlane.pinned(small.withFullNat(true)));
              return planes.getLast().plane();
            },
            Runnable::run);
    try {
      var _ = plane.apply(table(ForwardingMethod.DR));
      var stop = new AtomicBoolean();
      var other =
          CompletableFuture.runAsync(() -> {
            while (!stop.get()) {
              plane.awaitConnections(false);
              plane.awaitConnections(true);
            }
            plane.awaitConnections(true);
          });
      for (int i = 0; i < 100; i++) {
        plane.configure(PlaneSpec.NONE);
      }
      stop.set(true);
      other.join();
      plane.configure(PlaneSpec.NONE);
      assertThat(dropsUnknown(planes.getLast().xdp())).isTrue();

      var _ = plane.apply(table(ForwardingMethod.FULLNAT));
      assertThat(planes).hasSize(2);
      assertThat(dropsUnknown(planes.getLast().xdp())).isTrue();
      plane.awaitConnections(false);
      assertThat(dropsUnknown(planes.getLast().xdp())).isFalse();
    } finally {
      plane.remove();
    }
    plane.awaitConnections(true);
  }

  @Test
  void aDaemonThatWasKilledWhileItWaitedLeavesNoWait() {
    DetachedPlane killed = DetachedPlane.pinned(small);
    killed.apply(table(ForwardingMethod.DR));
    killed.plane().awaitConnections(true);
    killed.close();
    DetachedPlane next = DetachedPlane.pinned(small);
    try {
      assertThat(next.plane().status().adopted()).isTrue();
      assertThat(dropsUnknown(next.xdp())).isFalse();
    } finally {
      next.plane().remove();
    }
  }
}
