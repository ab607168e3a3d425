package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeepalivedInstanceDefaultsTest {
  private static final String CLUSTER =
      "cluster {\n director director 192.0.2.11\n director lb2 192.0.2.12\n}\n";
  private static final String PEER = "unicast_peer {\n 192.0.2.12\n }\n";
  private static final String GATEWAY = "2001:db8:1::1/64";

  private boolean forwards = true;

  private VrrpInstance instance(String before, String lines, String address) {
    var host =
        new FakeEnvironment() {
          @Override
          public boolean forwardsIpv6() {
            return forwards;
          }
        }.script("/bin/release");
    String text =
        "%svrrp_instance web {\n interface eth0\n virtual_router_id 51\n %s\n virtual_ipaddress {\n %s\n }\n}\n"
            .formatted(before, lines, address);
    return ConfigLoader.parse("test", text, host).configuration().vrrpInstances().getFirst();
  }

  private VrrpInstance.Timing timing(String before, String lines) {
    return instance(before, PEER + lines, "192.0.2.10/24").timing();
  }

  private VirtualAddress address(String before, String lines, String address) {
    return instance(before, lines, address).held().addresses().getFirst();
  }

  @Test
  void theSourceOfAVirtualRouteIsNotDeprecatedUnlessAServiceUsesIt() {
    forwards = false;
    String route = "virtual_routes {\n 2001:db8::/64 dev eth0 src 2001:db8::10\n }";
    String servers = " {\n protocol TCP\n real_server 2001:db8::21 80 {\n }\n}\n";
    String group = "virtual_server_group g {\n 2001:db8::1-20 80\n}\nvirtual_server group g";

    assertThat(address("", route, "2001:db8::10/64").preferredLifetime()).isPositive();
    assertThat(address("", route, "2001:db8::10/64 preferred_lft 0").preferredLifetime()).isZero();
    for (VirtualAddress deprecated :
        List.of(
            address("", route, "2001:db8::11/64"),
            address("", route, "2001:db8::10/128"),
            address("virtual_server 2001:db8::10 80" + servers, route, "2001:db8::10/64"),
            address("virtual_server fwmark 7" + servers, route, "2001:db8::10/64"),
            address(group + servers, route, "2001:db8::10/64"))) {
      assertThat(deprecated.preferredLifetime()).isNull();
    }
  }

  @Test
  void aScriptThatRunsOnResigningKeepsTheSkewTime() {
    for (String keyword : List.of("notify_stop", "notify_fault", "notify")) {
      assertThat(timing("", keyword + " /bin/release").fastRelease()).as(keyword).isFalse();
    }
    String group = "vrrp_sync_group g {\n group {\n web\n }\n notify /bin/release\n}\n";
    assertThat(timing(group, "").fastRelease()).isFalse();
    assertThat(timing("", "notify_master /bin/release").fastRelease()).isNull();
    assertThat(timing("", "notify /bin/release\n fast_release on").fastRelease()).isTrue();
    assertThat(timing(CLUSTER, "notify /bin/release").fastRelease()).isNull();
  }

  @Test
  void aGatewayAddressIsPreferredAndHasNoLease() {
    assertThat(address("", "", GATEWAY).flags().permanent()).isTrue();
    assertThat(address("", "", GATEWAY).preferredLifetime()).isPositive();
    assertThat(address("", "vip_lease 20", GATEWAY).flags().permanent()).isFalse();
  }

  @Test
  void otherAddressesKeepTheDefaults() {
    String service = "virtual_server 2001:db8:1::1 80 {\n}\n";
    for (VirtualAddress other :
        List.of(
            address(CLUSTER, "", GATEWAY),
            address(service, "", GATEWAY),
            address("", "", "2001:db8:1::1/128"),
            address("", "", "fe80::1/64"))) {
      assertThat(other.flags().permanent()).isFalse();
      assertThat(other.preferredLifetime()).isNull();
    }
    forwards = false;
    assertThat(address("", "", GATEWAY).flags().permanent()).isFalse();
  }
}
