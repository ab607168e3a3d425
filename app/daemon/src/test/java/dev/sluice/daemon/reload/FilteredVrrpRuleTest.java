package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class FilteredVrrpRuleTest {
  private static final Map<String, Integer> FILTERED = Map.of("web", 8849);
  private static final String SYNC =
      "connection_sync {\nkey /etc/sluice/sync.key\npeer 10.0.0.2\n}\n";
  private static final String INSTANCE =
      """
      vrrp_instance web {
        interface eth0
        virtual_router_id 1
        virtual_ipaddress { 10.0.0.9/24 }
      }
      """;
  private static final String OTHER_PORT = SYNC.replace("peer", "port 8850\npeer") + INSTANCE;

  private static String refusal(Map<String, Integer> copyPorts, String text) {
    var next = ConfigLoader.parse("x", text, ConfigEnvironment.ofDirector("a")).configuration();
    return Objects.toString(FilteredVrrpRule.refusal(copyPorts, next, "reload"), "");
  }

  @Test
  void changesThatStopTheCopiesAreRefusedWhileOnlyCopiesArrive() {
    assertThat(refusal(FILTERED, OTHER_PORT))
        .contains("vrrp_instance web", "changes the sync port", "protocol 112", "--force");
    assertThat(refusal(FILTERED, INSTANCE)).contains("turns off connection sync");
    assertThat(refusal(FILTERED, SYNC + INSTANCE.replace("eth0", "eth0\nuse_vmac")))
        .contains("adds use_vmac");
  }

  @Test
  void aFileThatKeepsTheCopiesIsAccepted() {
    assertThat(refusal(FILTERED, SYNC + INSTANCE)).isEmpty();
    assertThat(refusal(FILTERED, SYNC + INSTANCE.replace("eth0", "eth0\nuse_vmac\nvmac_xmit_base")))
        .isEmpty();
  }

  @Test
  void theSyncPortMayChangeWhileVrrpArrives() {
    assertThat(refusal(Map.of(), OTHER_PORT)).isEmpty();
  }
}
