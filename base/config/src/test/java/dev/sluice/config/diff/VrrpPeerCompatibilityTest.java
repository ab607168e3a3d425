package dev.sluice.config.diff;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.vrrp.VrrpInstance;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VrrpPeerCompatibilityTest {
  private static List<VrrpInstance> instance(String name, String lines, String addresses) {
    String text =
        "vrrp_instance %s {;interface eth0;virtual_router_id 51;%s;virtual_ipaddress {;%s;};};"
            .formatted(name, lines, addresses);
    return ConfigLoader.parse(
            "test.conf", text.replace(';', '\n'), ConfigEnvironment.ofDirector("lb1"))
        .configuration()
        .vrrpInstances();
  }

  @ParameterizedTest
  @CsvSource({
    "'',priority 7,192.0.2.10;192.0.2.9,",
    "version 3,version 3;advert_int 2,192.0.2.10,",
    "'',advert_int 2,192.0.2.10,advert_int",
    "'',version 3,192.0.2.10,version",
    "'',virtual_router_id 52,192.0.2.10,virtual_router_id",
    "'',unicast_peer {;192.0.2.2;},192.0.2.10,unicast or multicast",
    "'',authentication {;auth_type PASS;auth_pass x;},192.0.2.10,authentication",
    "use_vmac,use_vmac;vmac_xmit_base,192.0.2.10,vmac_xmit_base",
    "'','',192.0.2.9,at least one address"
  })
  void findsWhatBothRoutersMustAgreeOn(
      String before, String after, String addresses, String setting) {
    assertThat(
            VrrpPeerCompatibility.incompatibleChanges(
                instance("old", before, "192.0.2.10"), instance("web", after, addresses)))
        .isEqualTo(setting == null ? List.of() : List.of(setting + " of vrrp_instance web"));
  }
}
