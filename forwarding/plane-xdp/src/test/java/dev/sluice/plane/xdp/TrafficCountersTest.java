package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.layout.Verdict;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Totals never go back: who draws them would see a restart. */
@Tag("xdp")
class TrafficCountersTest {
  @ParameterizedTest
  @EnumSource
  void whatAServerGotStaysCountedWhenItIsForgotten(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(Rig.WEB, "rr", Rig.reals(1, 1)));
      for (int client = 0; client < 10; client++) {
        Frame frame = Frame.tcp().from("198.51.100.1", 1024 + client);
        assertThat(rig.send(hook, frame.flags(Frame.SYN)).forwarded(hook)).isTrue();
        for (int i = 0; i < 4; i++) {
          assertThat(rig.send(hook, frame.flags(Frame.ACK)).forwarded(hook)).isTrue();
        }
      }
      assertThat(rig.verdict(Verdict.FORWARDED)).isEqualTo(50);

      rig.apply(Rig.table(Rig.WEB, "rr", Rig.reals(1)));
      for (double seconds : new double[] {2000, 2200, 2400}) {
        rig.plane.setClock(seconds);
        rig.plane.tick();
        assertThat(rig.verdict(Verdict.FORWARDED)).isEqualTo(50);
      }
      // Another server gets its number.
      rig.apply(Rig.table(Rig.WEB, "rr", Rig.reals(1, 1, 1)));
      assertThat(rig.verdict(Verdict.FORWARDED)).isEqualTo(50);
      assertThat(rig.plane.counters().getFirst().counters().inPackets()).isEqualTo(50);
    }
  }

  @ParameterizedTest
  @EnumSource
  void eachServiceHasItsOwnDrops(Hook hook) {
    try (Rig rig = Rig.open()) {
      VirtualServer.Key other = Rig.key(Protocol.TCP, "192.0.2.10", 81);
      ServiceTable.Service serverless = SampleServices.of(other, "rr", Rig.reals(0));
      ServiceTable.Service web = Rig.table(Rig.WEB, "rr", Rig.reals(1)).services().getFirst();
      rig.apply(new ServiceTable(List.of(web, serverless)));
      for (int client = 0; client < 3; client++) {
        Frame syn = Frame.tcp().from("198.51.100.1", 1024 + client).flags(Frame.SYN);
        assertThat(rig.send(hook, syn).forwarded(hook)).isTrue();
        // The client gets an ICMP error.
        var _ = rig.send(hook, syn.at("192.0.2.10", 81));
      }
      assertThat(drops(rig)).containsExactly(Map.of(), Map.of("no_server", 3L));

      // Like IPVS's totals, these begin again with a service that was removed.
      rig.apply(new ServiceTable(List.of(web)));
      rig.apply(new ServiceTable(List.of(web, serverless)));
      assertThat(drops(rig)).containsExactly(Map.of(), Map.of());
    }
  }

  private static List<Map<String, Long>> drops(Rig rig) {
    return rig.plane.counters().stream().map(DataPlane.ServiceCounters::drops).toList();
  }
}
