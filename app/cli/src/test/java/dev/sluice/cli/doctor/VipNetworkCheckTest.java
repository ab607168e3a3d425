package dev.sluice.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.netlink.Link;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VipNetworkCheckTest {
  @ParameterizedTest
  @CsvSource({
    "192.0.2.10/24,",
    "198.51.100.10, a router must send",
    "198.51.100.10/24, a router must send",
    "198.51.100.10/24 dev eth1,",
    "2001:db8::10/64, preferred_lft",
    "2001:db8::10/64 preferred_lft 0,",
    "2001:db8::10,",
    "fe80::10/64,"
  })
  void aHintIsOnlyAWarning(String vip, String hint) {
    HealthyHost host =
        new HealthyHost()
            .address("eth0", "192.0.2.11", 24)
            .address("eth0", "2001:db8::11", 64)
            .file(
                "vrrp_instance web {\n interface eth0\n virtual_router_id 51\n virtual_ipaddress {\n %s\n }\n}\n"
                    .formatted(vip));

    List<String> hints = host.complaints().stream().filter(c -> c.contains(" vip: ")).toList();
    if (hint == null) {
      assertThat(hints).isEmpty();
    } else {
      assertThat(hints).singleElement().asString().startsWith("WARN").contains(hint);
    }
  }

  @Test
  void twoCardsInTheSubnetOfAVipAnswerArpUntilTheOtherIgnoresIt() {
    HealthyHost host =
        new HealthyHost()
            .address("eth1", "192.0.2.12", 24)
            .address("eth0", "192.0.2.11", 24)
            .file(HealthyHost.instance(51, "192.0.2.10"));
    assertThat(host.complaints()).as("the cards are down").noneMatch(c -> c.contains(" vip: "));

    host.links =
        List.of(
            Link.of(2).name("eth0").flags(Link.IFF_UP).build(),
            Link.of(3).name("eth1").flags(Link.IFF_UP).build());
    assertThat(host.complaints())
        .filteredOn(c -> c.contains(" vip: "))
        .singleElement()
        .asString()
        .contains("WARN", "eth0 and eth1", "ARP for 192.0.2.10", "conf.eth1.arp_ignore=1");

    host.sysctls.put("net.ipv4.conf.eth1.arp_ignore", "1");
    assertThat(host.complaints()).noneMatch(c -> c.contains(" vip: "));
  }
}
