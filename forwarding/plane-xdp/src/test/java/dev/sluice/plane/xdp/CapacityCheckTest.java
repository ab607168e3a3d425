package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane.ApplyResult;
import dev.sluice.lvs.DataPlane.LeftOut;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.LostServer;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.ServiceTable.Service;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A full table keeps out what is new, and nothing else: a rig has room for 127 services, 1023
 * servers and 65,536 places in schedules.
 */
@Tag("xdp")
class CapacityCheckTest {
  private static Service service(int number, String scheduler, List<Real> reals) {
    return SampleServices.of(Rig.key(Protocol.TCP, "192.0.2." + number, 80), scheduler, reals);
  }

  private static List<Real> many(int network, int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> Rig.ip("10." + network + "." + i / 250 + "." + (i % 250 + 1)))
        .map(a -> new Real(new RealKey(a, 80), 1, ForwardingMethod.DR))
        .toList();
  }

  private static List<VirtualServer.Key> services(ApplyResult result) {
    return result.leftOut().stream().map(LeftOut::service).toList();
  }

  private static int syn(Rig rig, int port) {
    return rig.send(Hook.TC, Frame.tcp().from("198.51.100.1", port).flags(Frame.SYN)).server();
  }

  @Test
  void aServerTooManyWaitsAndADeadOneGoes() {
    try (Rig rig = Rig.open()) {
      Service crowd = service(20, "rr", many(3, 1013));
      rig.apply(new ServiceTable(List.of(service(10, "rr", Rig.reals(1, 1)), crowd)));
      Service late = service(21, "rr", many(4, 20));
      ServiceTable next = new ServiceTable(List.of(late, service(10, "rr", Rig.reals(1)), crowd));
      ApplyResult result = rig.plane.apply(next);
      rig.resolve();
      assertThat(services(result)).containsExactly(late.key());
      LeftOut out = result.leftOut().getFirst();
      assertThat(out.reals()).hasSize(12).endsWith(late.reals().getLast().key());
      assertThat(out.reason()).contains("holds 1,023 real servers");
      assertThat(List.of(syn(rig, 2000), syn(rig, 2001), syn(rig, 2002))).containsOnly(11);
      assertThat(rig.plane.apply(next).isUnchanged()).as("it is as good as it can be").isTrue();

      var _ = rig.plane.apply(new ServiceTable(List.of(late, service(10, "rr", Rig.reals(1)))));
      rig.plane.tick();
      rig.plane.setClock(1121);
      rig.plane.tick();
      assertThat(rig.plane.apply(new ServiceTable(List.of(late))).leftOut()).isEmpty();
      assertThat(rig.plane.counters().getFirst().reals()).hasSize(20);
    }
  }

  @Test
  void aServiceTooManyWaits() {
    try (Rig rig = Rig.open()) {
      List<Service> all = new ArrayList<>();
      for (int i = 0; i < 129; i++) {
        all.add(service(100 + i, "wlc", Rig.reals(1)));
      }
      ApplyResult result = rig.plane.apply(new ServiceTable(all));
      assertThat(services(result)).containsExactly(all.get(127).key(), all.get(128).key());
      assertThat(result.leftOut().getFirst().reason()).contains("holds 127 services");
      assertThat(rig.plane.counters()).hasSize(127);
      assertThat(result.servicesAdded()).isEqualTo(127);
    }
  }

  @Test
  void schedulesThatExceedTheCapacityDoNotAffectOthers() {
    try (Rig rig = Rig.open()) {
      List<Service> all = new ArrayList<>(List.of(service(10, "mh", Rig.reals(1, 1))));
      for (int i = 0; i < 15; i++) {
        all.add(service(100 + i, "mh", Rig.reals(1)));
      }
      assertThat(rig.plane.apply(new ServiceTable(all)).leftOut()).isEmpty();
      // The dead server goes although there is no room for a second table.
      all.set(0, service(10, "mh", Rig.reals(1)));
      all.add(service(200, "mh", Rig.reals(1)));
      all.add(service(201, "rr", Rig.reals(3, 1)));
      ApplyResult result = rig.plane.apply(new ServiceTable(all));
      rig.resolve();
      assertThat(services(result)).containsExactly(all.get(16).key(), all.get(17).key());
      assertThat(result.leftOut().getFirst().reason()).contains("scheduler tables");
      for (int port = 2000; port < 2020; port++) {
        assertThat(syn(rig, port)).isEqualTo(11);
      }
      // A smaller service leaves room for others.
      all.set(1, service(100, "lc", Rig.reals(1)));
      assertThat(services(rig.plane.apply(new ServiceTable(all)))).hasSize(2);
      for (int i = 0; i < 3; i++) {
        rig.plane.tick();
      }
      assertThat(rig.plane.apply(new ServiceTable(all)).leftOut()).hasSize(1);
    }
  }

  @Test
  void rulesAndListsThatAreTooLongConcernTheirServiceOnly() {
    try (Rig rig = Rig.open()) {
      List<Prefix> clients =
          IntStream.range(0, 65_537)
              .mapToObj(i ->
                  new Prefix(
                      Rig.ip("10." + (i >> 16) + "." + (i >> 8 & 255) + "." + (i & 255)), 32))
              .toList();
      Service listed = with(service(30, "rr", Rig.reals(1)), clients);
      VirtualServer.Key mark = VirtualServer.Key.ofMark(7, 4);
      List<MarkRule> rules =
          IntStream.range(0, 65)
              .mapToObj(i ->
                  new MarkRule(
                      7, 4, "", null, null, null, Ports.ALL, new Ports(1000 + i, 1000 + i)))
              .toList();
      Service marked = SampleServices.of(mark, "rr", Rig.reals(1));
      Service web = service(10, "rr", Rig.reals(1));
      ApplyResult result = rig.plane.apply(new ServiceTable(List.of(listed, marked, web), rules));
      rig.resolve();
      assertThat(services(result)).containsExactly(listed.key(), mark);
      assertThat(syn(rig, 2000)).isEqualTo(11);
      assertThat(
              rig.send(Hook.TC, Frame.tcp().from("198.51.100.1", 2000).at("192.0.2.30", 80))
                  .passed(Hook.TC))
          .as("not open to everybody instead")
          .isTrue();
      var shorter = with(listed, clients.subList(0, 100));
      assertThat(rig.plane.apply(new ServiceTable(List.of(shorter, web))).leftOut()).isEmpty();
      assertThat(rig.plane.counters()).hasSize(2);
    }
  }

  private static Service with(Service service, List<Prefix> clients) {
    Features features =
        new Features(
            false,
            null,
            Timeouts.PLANE_DEFAULTS,
            LostServer.PLANE,
            new Access(clients, List.of()),
            0,
            SynProxy.OFF,
            ServiceTable.Activation.ALWAYS);
    return new Service(
        service.key(), Scheduling.of("rr"), Persistence.NONE, features, service.reals());
  }
}
