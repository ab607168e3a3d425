package dev.sluice.lvs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.contract.SampleServices;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which changes of a table need a new look at the network. */
class ServiceTableTest {
  private static final VirtualServer.Key WEB =
      new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.10"), 80, Protocol.TCP);

  private static ServiceTable.Service service(String server, int weight, ForwardingMethod method) {
    var key = new ServiceTable.RealKey(InetAddress.ofLiteral(server), 80);
    return SampleServices.of(WEB, "rr", List.of(new ServiceTable.Real(key, weight, method)));
  }

  private static boolean hasSameRoutes(ServiceTable.Service... services) {
    var before = new ServiceTable(List.of(service("192.0.2.21", 1, ForwardingMethod.DR)));
    return new ServiceTable(List.of(services)).hasSameRoutes(before);
  }

  @Test
  void aWeightChangesNoRoute() {
    assertThat(hasSameRoutes(service("192.0.2.21", 0, ForwardingMethod.DR))).isTrue();
  }

  @Test
  void serversMethodsAndFeaturesDo() {
    assertThat(hasSameRoutes()).isFalse();
    assertThat(hasSameRoutes(SampleServices.of(WEB, "rr", List.of()))).isFalse();
    assertThat(hasSameRoutes(service("192.0.2.22", 1, ForwardingMethod.DR))).isFalse();
    assertThat(hasSameRoutes(service("192.0.2.21", 1, ForwardingMethod.NAT))).isFalse();
    assertThat(
            hasSameRoutes(
                service("192.0.2.21", 1, ForwardingMethod.DR)
                    .withActivation(ServiceTable.Activation.NEVER)))
        .isFalse();
  }
}
