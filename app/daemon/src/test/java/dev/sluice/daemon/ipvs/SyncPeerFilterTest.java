package dev.sluice.daemon.ipvs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.sync.ipvs.SyncSettings;
import dev.sluice.vrrp.VrrpEvent;
import java.net.InetAddress;
import org.junit.jupiter.api.Test;

/** The machines whose connections the sync daemon accepts. */
class SyncPeerFilterTest {
  private static final InetAddress OTHER = InetAddress.ofLiteral("10.0.0.2");
  private static final InetAddress STRANGER = InetAddress.ofLiteral("10.0.0.66");
  private final SyncPeerFilter peers = new SyncPeerFilter();

  private static Configuration instance(String name, String device, String lines) {
    String text =
        """
        vrrp_instance %s {
          interface %s
          virtual_router_id 51
          %s
          virtual_ipaddress {
            10.0.0.9
          }
        }
        """
            .formatted(name, device, lines);
    return ConfigLoader.parse("test.conf", text, ConfigEnvironment.withEveryInterface("test"))
        .configuration();
  }

  private static SyncSettings by(String device, String group) {
    return new SyncSettings(device, 0, 1472, InetAddress.ofLiteral(group), 8848, 1);
  }

  private static SyncSettings by(String device) {
    return by(device, "224.0.0.81");
  }

  @Test
  void aRouterThatSentAnAdvertIsTrusted() {
    peers.apply(instance("web", "eth0", ""));
    assertThat(peers.test(by("eth0"), OTHER)).isFalse();
    peers.onVrrpEvent(new VrrpEvent.MasterSeen("web", OTHER, 100));
    assertThat(peers.test(by("eth0"), OTHER)).isTrue();
    assertThat(peers.problems(by("eth0"))).as("it spoke too early").isEmpty();
    assertThat(peers.test(by("eth0"), STRANGER)).isFalse();
    var rejected =
        ProblemLifecycle.raised(ProblemCode.IPVS_SYNC_REJECTED, () -> peers.problems(by("eth0")));
    assertThat(rejected.problem().summary())
        .startsWith("lvs_sync_daemon: connections that 10.0.0.66 sends on eth0 are rejected");
    peers.onVrrpEvent(new VrrpEvent.MasterSeen("web", STRANGER, 100));
    rejected.assertEnded();
    peers.apply(instance("renamed", "eth0", "priority 90"));
    assertThat(peers.test(by("eth0"), OTHER)).as("after a reload").isTrue();
  }

  @Test
  void aUnicastPeerIsTrustedBeforeItsFirstAdvert() {
    peers.apply(instance("web", "eth0", "unicast_peer {\n10.0.0.2\n}"));
    assertThat(peers.test(by("eth0"), OTHER)).isTrue();
    assertThat(peers.test(by("eth0"), STRANGER)).isFalse();
  }

  @Test
  void allSendersAreTrustedWithoutVrrp() {
    peers.apply(instance("web", "eth0", ""));
    for (SyncSettings elsewhere : new SyncSettings[] {by("eth1"), by("eth0", "ff02::81")}) {
      assertThat(peers.test(elsewhere, STRANGER)).isTrue();
      assertThat(peers.problems(elsewhere))
          .map(Problem::summary)
          .singleElement()
          .asString()
          .startsWith("lvs_sync_daemon: connections are accepted from any machine on ");
    }
    var open =
        ProblemLifecycle.raised(ProblemCode.IPVS_SYNC_OPEN, () -> peers.problems(by("eth1")));
    peers.apply(instance("web", "eth1", ""));
    open.assertEnded();
  }

  @Test
  void theNumberOfRememberedRoutersIsBounded() {
    peers.apply(instance("web", "eth0", ""));
    for (int i = 1; i < 200; i++) {
      peers.onVrrpEvent(new VrrpEvent.MasterSeen("web", InetAddress.ofLiteral("10.0.1." + i), 100));
    }
    assertThat(peers.test(by("eth0"), InetAddress.ofLiteral("10.0.1.64"))).isTrue();
    assertThat(peers.test(by("eth0"), InetAddress.ofLiteral("10.0.1.65"))).isFalse();
  }
}
