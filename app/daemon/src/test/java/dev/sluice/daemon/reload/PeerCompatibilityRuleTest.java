package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import java.net.InetAddress;
import org.junit.jupiter.api.Test;

/** Files offered to the machine 10.0.0.1. */
class PeerCompatibilityRuleTest {
  private static final String CLUSTER = "cluster {\ndirector a 10.0.0.1\ndirector b 10.0.0.2\n}\n";
  private static final String FOREIGN = "another director's file";

  private static String instance(String lines) {
    return "vrrp_instance web {\ninterface eth0\nvirtual_router_id 1\n%s\nvirtual_ipaddress { 10.0.0.9/24 }\n}\n"
        .formatted(lines);
  }

  private static String unicast(int source, int peer) {
    return instance("unicast_src_ip 10.0.0.%d\nunicast_peer { 10.0.0.%d }".formatted(source, peer));
  }

  private static Configuration parse(String text) {
    return ConfigLoader.parse("x", text, ConfigEnvironment.ofDirector("a")).configuration();
  }

  private static String refusal(String running, String next) {
    var why =
        PeerCompatibilityRule.checkForeignFile(
            parse(running), parse(next), InetAddress.ofLiteral("10.0.0.1")::equals, "apply");
    why =
        why == null
            ? PeerCompatibilityRule.checkAgreement(parse(running), parse(next), "apply")
            : why;
    return why == null ? "" : why.sentence();
  }

  @Test
  void thePeersFileIsRefused() {
    assertThat(refusal(unicast(1, 2), unicast(2, 1))).contains(FOREIGN, "10.0.0.2", "--force");
    assertThat(refusal("", unicast(2, 1))).contains(FOREIGN);
    assertThat(
            refusal(instance("unicast_peer { 10.0.0.2 }"), instance("unicast_peer { 10.0.0.1 }")))
        .contains(FOREIGN);
    assertThat(refusal(instance("mcast_src_ip 10.0.0.1"), instance("mcast_src_ip 10.0.0.2")))
        .contains(FOREIGN);
    String sync = "connection_sync {\nkey /k\npeer 10.0.0.2\n}\n";
    assertThat(refusal(sync, sync.replace(".2", ".1"))).contains(FOREIGN);
  }

  @Test
  void otherChangesOfAddressesAreAccepted() {
    assertThat(refusal(unicast(2, 1), unicast(1, 2))).isEmpty();
    assertThat(refusal(unicast(2, 1), unicast(2, 1))).isEmpty();
    assertThat(refusal(unicast(1, 2), unicast(1, 3))).isEmpty();
    assertThat(refusal(unicast(1, 2), unicast(5, 2))).isEmpty();
    assertThat(refusal(unicast(1, 2), instance("unicast_peer {\n10.0.0.1\n10.0.0.2\n}"))).isEmpty();
  }

  @Test
  void theBlockDoesNotChangeTheAdvertsOfARunningPairUnasked() {
    assertThat(refusal(instance(""), CLUSTER + instance("")))
        .contains("'version 2' and 'mcast_dst_ip 224.0.0.18'");
    assertThat(refusal(instance(""), CLUSTER + instance("version 2\nmcast_dst_ip 224.0.0.18")))
        .isEmpty();
    assertThat(refusal(CLUSTER + instance(""), unicast(1, 2))).contains("'version 3'");
    String file = CLUSTER + instance("");
    assertThat(refusal(file, file.replace("id 1", "id 2"))).contains("virtual_router_id");
    assertThat(refusal(file, file.replace("eth0", "bond0"))).isEmpty();
    assertThat(refusal(instance(""), instance("version 3"))).isEmpty();
  }
}
