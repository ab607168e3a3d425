package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class LoopbackNetworkRuleTest {
  private static final String STATIC = "static_ipaddress {\n%s\n}\n";
  private static final String COVERING = "192.0.2.10/24 dev lo";

  private static Configuration cluster(String blocks) {
    String text = "cluster {\ndirector lb1 192.0.2.11\ndirector lb2 192.0.2.12\n}\n" + blocks;
    return ConfigLoader.parse("x", text, ConfigEnvironment.ofDirector("lb1")).configuration();
  }

  private static String refusal(String running, String next) {
    return Objects.toString(
        LoopbackNetworkRule.refusal(cluster(running), cluster(next), "apply"), "");
  }

  @Test
  void aNewNetworkOnLoopbackThatCoversAPeerIsRefused() {
    assertThat(refusal("", STATIC.formatted(COVERING)))
        .contains("192.0.2.10/24 on lo", "peer 192.0.2.12", "write 192.0.2.10/32", "--force");
    String instance =
        "vrrp_instance web {\nvirtual_router_id 51\nvirtual_ipaddress {\n" + COVERING + "\n}\n}\n";
    assertThat(refusal("", instance)).contains("peer 192.0.2.12");
  }

  @Test
  void otherAddressesAndANetworkThatAlreadyRunsAreAccepted() {
    assertThat(refusal("", STATIC.formatted("192.0.2.10/32 dev lo"))).isEmpty();
    assertThat(refusal("", STATIC.formatted(COVERING + " noprefixroute"))).isEmpty();
    assertThat(refusal("", STATIC.formatted("192.0.2.10/24 dev eth0"))).isEmpty();
    assertThat(refusal("", STATIC.formatted("198.51.100.1/24 dev lo"))).isEmpty();
    assertThat(refusal(STATIC.formatted(COVERING), STATIC.formatted(COVERING))).isEmpty();
  }
}
