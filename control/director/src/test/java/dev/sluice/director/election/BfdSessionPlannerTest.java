package dev.sluice.director.election;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bfd.BfdDesiredState;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.director.election.BfdSessionPlanner.RouterKey;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The sessions of {@code fast_failover}. */
class BfdSessionPlannerTest {
  private static final InetAddress MASTER = InetAddress.ofLiteral("192.0.2.2");

  private static String instance(String name, int id, String lines) {
    return """
    vrrp_instance %s {
      interface eth0
      virtual_router_id %d
      %s
      virtual_ipaddress {
        192.0.2.1%d
      }
    }
    """
        .formatted(name, id, lines, id);
  }

  private static Configuration configuration(String... blocks) {
    return ConfigLoader.parse(
            "test.conf", String.join("", blocks), ConfigEnvironment.withEveryInterface("test"))
        .configuration();
  }

  private static BfdDesiredState of(Configuration configuration) {
    return BfdSessionPlanner.desiredSessions(
        configuration, Map.of(new RouterKey("eth0", 1, false), MASTER));
  }

  private static List<String> names(BfdDesiredState desired) {
    return desired.sessions().stream().map(BfdSettings::name).toList();
  }

  @Test
  void eachUnicastPeerHasOneOfFiftyMillisecondsTimesThree() {
    BfdDesiredState desired =
        of(
            configuration(
                instance("web", 1, "fast_failover on\nunicast_peer {\n192.0.2.2\n192.0.2.3\n}")));
    assertThat(names(desired)).containsExactly("web/192.0.2.2", "web/192.0.2.3");
    assertThat(desired.sessions().getFirst().timing())
        .isEqualTo(BfdSettings.Timing.every(Duration.ofMillis(50), 3));
    assertThat(desired.callers().devices()).isEmpty();
  }

  @Test
  void eachVrfHasItsOwn() {
    String lines = "fast_failover on\nunicast_src_ip 192.0.2.1\nunicast_peer {\n192.0.2.2\n}";
    BfdDesiredState desired =
        of(
            configuration(
                instance("a", 1, lines).replace("interface eth0", "vrf red"),
                instance("b", 2, lines).replace("interface eth0", "vrf blue")));
    assertThat(desired.sessions())
        .extracting(one -> one.ends().vrf())
        .containsExactly("red", "blue");
  }

  @Test
  void withMulticastTheMasterIsCalledAndCallersAreAnswered() {
    Configuration configuration = configuration(instance("web", 1, "fast_failover on"));
    BfdDesiredState desired = of(configuration);
    assertThat(BfdSessionPlanner.dependOnMasters(configuration)).isTrue();
    assertThat(names(desired)).containsExactly("web/192.0.2.2");
    assertThat(desired.callers().devices()).containsExactly("eth0");
    assertThat(names(BfdSessionPlanner.desiredSessions(configuration, Map.of()))).isEmpty();
  }

  @Test
  void instancesWithTheSameNeighbourShareIt() {
    String peer = "fast_failover on\nunicast_peer {\n192.0.2.2\n}";
    assertThat(
            names(
                of(
                    configuration(
                        instance("web", 1, "fast_failover on"),
                        instance("mail", 2, peer),
                        instance("news", 3, peer)))))
        .containsExactly("web/192.0.2.2");
  }

  @Test
  void aConfiguredSessionIsNotDoubled() {
    assertThat(
            names(
                of(
                    configuration(
                        "bfd_instance own {\nneighbor_ip 192.0.2.2\n}\n",
                        instance("web", 1, "fast_failover on")))))
        .containsExactly("own");
  }

  /** A multihop session has another port, and says nothing about the link. */
  @Test
  void besideAMultihopSessionThereIsOneOfItsOwn() {
    assertThat(
            names(
                of(
                    configuration(
                        "bfd_instance far {\nneighbor_ip 192.0.2.2\nmultihop\n}\n",
                        instance("web", 1, "fast_failover on")))))
        .containsExactly("far", "web/192.0.2.2");
  }

  @Test
  void withoutTheLineThereIsNone() {
    Configuration configuration =
        configuration(instance("web", 1, "unicast_peer {\n192.0.2.2\n}"), instance("b", 2, ""));
    BfdDesiredState desired = of(configuration);
    assertThat(BfdSessionPlanner.dependOnMasters(configuration)).isFalse();
    assertThat(desired.sessions()).isEmpty();
    assertThat(desired.callers().devices()).isEmpty();
  }
}
