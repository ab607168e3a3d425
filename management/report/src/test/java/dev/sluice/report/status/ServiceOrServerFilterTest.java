package dev.sluice.report.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServiceOrServerFilterTest {
  /** Mark 7: port 443 of 192.0.2.10 by TCP, and all of 203.0.113.0/26. */
  private static final List<MarkRule> RULES =
      List.of(
          rule("192.0.2.10", 32, Protocol.TCP, new Ports(443, 443)),
          rule("203.0.113.0", 26, null, Ports.ALL));

  private static MarkRule rule(String network, int bits, @Nullable Protocol protocol, Ports ports) {
    return new MarkRule(
        7, 4, "", null, new Prefix(address(network), bits), protocol, Ports.ALL, ports);
  }

  private static InetAddress address(String text) {
    return InetAddress.ofLiteral(text);
  }

  @ParameterizedTest
  @CsvSource({
    "192.0.2.10,        true",
    "192.0.2.10:80,     true",
    "192.0.2.10:80/tcp, true",
    "192.0.2.10:80/udp, false",
    "192.0.2.10:81,     false",
    "192.0.2.1,         false",
    "192.0.2,           false",
    "web,               false",
    "'',                false"
  })
  void aServiceHasAnAddress(String name, boolean meant) {
    var service = new VirtualServer.Key(address("192.0.2.10"), 80, Protocol.TCP);
    assertThat(ServiceOrServerFilter.of(name).matches(service, RULES)).isEqualTo(meant);
  }

  @ParameterizedTest
  @CsvSource({
    "fwmark 7,           true",
    "fwmark 7:0/tcp,     true",
    "fwmark 8,           false",
    "192.0.2.10,         true",
    "192.0.2.10:443/tcp, true",
    "192.0.2.10:80,      false",
    "192.0.2.10:443/udp, false",
    "203.0.113.63:53,    true",
    "203.0.113.64,       false",
    "2001:db8::1,        false"
  })
  void aFirewallMarkHasThoseOfItsRules(String name, boolean meant) {
    assertThat(ServiceOrServerFilter.of(name).matches(VirtualServer.Key.ofMark(7, 4), RULES))
        .isEqualTo(meant);
  }

  @Test
  void aServerMayBeNamedWithoutItsPort() {
    var server = new RealKey(address("2001:db8::1"), 80);
    for (String name : List.of("2001:db8::1", "2001:DB8:0::1", "[2001:db8::1]:80")) {
      assertThat(ServiceOrServerFilter.of(name).matches(server)).as(name).isTrue();
    }
    assertThat(ServiceOrServerFilter.of("[2001:db8::1]:81").matches(server)).isFalse();
    assertThat(ServiceOrServerFilter.of("2001:DB8:0::1").text()).isEqualTo("2001:db8::1");
    assertThat(ServiceOrServerFilter.of("[2001:db8::1]:80").text()).isEqualTo("[2001:db8::1]:80");
  }
}
