package dev.sluice.plane.xdp.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.plane.xdp.service.LocalPortUsage.Usage;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Two services have 90 and 4 connections to one server. Each local address has 100 ports. */
class LocalPortUsageTest {
  private static final InetAddress A = InetAddress.ofLiteral("192.0.2.10");
  private static final InetAddress B = InetAddress.ofLiteral("192.0.2.50");
  private static final VirtualServer.Key BUSY = new VirtualServer.Key(A, 80, Protocol.TCP, 0);
  private static final VirtualServer.Key QUIET = new VirtualServer.Key(B, 80, Protocol.TCP, 0);

  private static Usage usage(List<InetAddress> ofBusy, List<InetAddress> ofQuiet) {
    return LocalPortUsage.fullest(
        Map.of(BUSY, 90L, QUIET, 4L), Map.of(BUSY, ofBusy, QUIET, ofQuiet), 100);
  }

  @Test
  void servicesWithTheSameAddressesShareTheirPorts() {
    assertThat(usage(List.of(A, B), List.of(A, B))).isEqualTo(new Usage(94, 200));
  }

  @Test
  void theFreePortsOfAnotherServiceDoNotHideAShortage() {
    assertThat(usage(List.of(A), List.of(B))).isEqualTo(new Usage(90, 100));
  }

  @Test
  void aServiceWithoutALocalAddressHidesNothing() {
    assertThat(usage(List.of(A), List.of())).isEqualTo(new Usage(94, 100));
  }
}
