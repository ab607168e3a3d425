package dev.sluice.director.handover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.readiness.VipServiceFinder;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.sync.DirectorHealthReport.Service;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HealthReportIndexTest {
  private static final InetAddress ONE = InetAddress.ofLiteral("192.0.2.1");
  private static final InetAddress TWO = InetAddress.ofLiteral("192.0.2.2");

  @Test
  void findsTheServicesOfAddressesInTheirOrder() {
    var web = new VirtualServer.Key(TWO, 80, Protocol.TCP);
    var dns = new VirtualServer.Key(ONE, 53, Protocol.UDP);
    var tls = new VirtualServer.Key(TWO, 443, Protocol.TCP);
    VirtualServer.Key marked = VirtualServer.Key.ofMark(1, 4);
    VirtualServer.Key withoutRule = VirtualServer.Key.ofMark(2, 4);
    var index =
        new HealthReportIndex(
            Stream.of(web, marked, dns, withoutRule, tls)
                .map(key -> new Service(key, true, true, List.of(), false))
                .toList());
    var rule = new MarkRule(1, 4, "", null, null, null, Ports.ALL, Ports.ALL);
    var finder = new VipServiceFinder(List::of, List.of(rule), _ -> true);

    assertThat(index.servicesOf(Set.of(ONE), finder))
        .map(Service::key)
        .containsExactly(marked, dns);
    assertThat(index.servicesOf(Set.of(ONE, TWO), finder))
        .map(Service::key)
        .containsExactly(web, marked, dns, tls);
    assertThat(index.get(withoutRule)).isNotNull();
    assertThat(index.get(new VirtualServer.Key(ONE, 80, Protocol.TCP))).isNull();
  }
}
