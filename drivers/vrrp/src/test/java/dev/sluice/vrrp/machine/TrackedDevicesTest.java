package dev.sluice.vrrp.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import java.util.List;
import org.junit.jupiter.api.Test;

/** An address on a dead link serves nobody: the devices of an instance's objects are tracked. */
class TrackedDevicesTest {
  private static final TrackerSpec ETH4 = new TrackerSpec(Source.INTERFACE, "eth4", 0, false);

  private static List<TrackerSpec> tracked(String lines) {
    Configuration configuration =
        ConfigLoader.parse(
                "test.conf",
                """
                global_defs {
                  dynamic_interfaces
                }
                vrrp_instance VI_1 {
                  interface eth0
                  virtual_router_id 51
                  %s
                }
                """
                    .formatted(lines),
                ConfigEnvironment.ofThisHost("test"))
            .configuration();
    return TrackerRules.trackersOf(
        configuration.vrrpInstances().getFirst(),
        configuration.syncGroups().stream().findFirst().orElse(null));
  }

  private static String addresses(String line) {
    return "virtual_ipaddress {\n 10.0.0.1/24\n " + line + "\n}\n";
  }

  @Test
  void theDevicesOfAddressesRoutesAndRulesAreTracked() {
    assertThat(tracked(addresses("10.1.0.1/24 dev eth4"))).containsExactly(ETH4);
    assertThat(tracked(addresses("") + "virtual_ipaddress_excluded {\n 10.1.0.1/24 dev eth4\n}\n"))
        .containsExactly(ETH4);
    assertThat(tracked(addresses("") + "virtual_routes {\n 10.9.0.0/24 dev eth4\n}\n"))
        .containsExactly(ETH4);
    assertThat(tracked(addresses("") + "virtual_rules {\n iif eth4 lookup 77 priority 5\n}\n"))
        .containsExactly(ETH4);
  }

  @Test
  void noTrackAndTheOwnInterfaceAreNot() {
    assertThat(tracked(addresses("10.1.0.1/24 dev eth4 no_track"))).isEmpty();
    assertThat(tracked(addresses("") + "virtual_routes {\n 10.9.0.0/24 dev eth4 no_track\n}\n"))
        .isEmpty();
    // dont_track_primary decides about that one.
    assertThat(tracked("dont_track_primary\n" + addresses("10.1.0.1/24 dev eth0"))).isEmpty();
  }

  @Test
  void aRouteWithSeveralNextHopsOutlivesOneOfThem() {
    String hops = "nexthop via 10.1.0.9 dev eth4 nexthop via 10.2.0.9 dev eth5";
    assertThat(tracked(addresses("") + "virtual_routes {\n 10.9.0.0/24 " + hops + "\n}\n"))
        .isEmpty();
  }

  @Test
  void aWeightDoesNotHelpAnAddressThatNobodyCanReach() {
    String weights = "track_interface {\n eth4 weight -20\n eth5 weight -20\n}\n";
    assertThat(tracked(weights + addresses("10.1.0.1/24 dev eth4")))
        .containsExactly(ETH4, new TrackerSpec(Source.INTERFACE, "eth5", -20, false));
  }
}
