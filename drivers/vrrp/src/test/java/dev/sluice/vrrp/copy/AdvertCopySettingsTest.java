package dev.sluice.vrrp.copy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.linux.Addresses;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** V-90, for director a of two sites that share a subnet and a router ID. */
class AdvertCopySettingsTest {
  @ParameterizedTest
  @CsvSource({
    "'', true, 192.0.2.2",
    "mcast_dst_ip 224.0.0.19, true, 192.0.2.2",
    "mcast_dst_ip 224.0.0.19, false, ''",
    "unicast_peer {;192.0.2.2;192.0.2.3;192.0.2.9;}, false, 192.0.2.2",
    "unicast_peer {;198.51.100.2;}, true, ''",
    "use_vmac, true, ''",
    "use_vmac;vmac_xmit_base, true, 192.0.2.2"
  })
  void copiesGoToTheInstancesOwnPeersInItsSite(String lines, boolean onLink, String peers) {
    String text =
        """
        cluster {
          director a 192.0.2.1 site north
          director b 192.0.2.2 site north
          director c 192.0.2.3 site south
          director d 192.0.2.4 site south
        }
        vrrp_instance web {
          virtual_router_id 51
          %s
          virtual_ipaddress {
            192.0.2.10/24
          }
        }
        """
            .formatted(lines.replace(';', '\n'));
    Configuration file =
        ConfigLoader.parse("test.conf", text, ConfigEnvironment.ofDirector("a")).configuration();
    assertThat(
            AdvertCopySettings.of(file)
                .peersOf(file.vrrpInstances().getFirst(), _ -> onLink)
                .stream()
                .map(Addresses::text)
                .filter(address -> !address.equals("192.0.2.1"))
                .collect(Collectors.joining(" ")))
        .isEqualTo(peers);
  }
}
