package dev.sluice.daemon.ipvs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.sync.ipvs.SyncSettings;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class IpvsSyncDaemonPlanTest {
  private static final InetAddress GROUP = InetAddress.ofLiteral("224.0.0.81");

  private static @Nullable IpvsSyncDaemonPlan plan(String global, String instance) {
    String text =
        """
        global_defs {
          %s
        }
        vrrp_instance first {
          interface eth0
          virtual_router_id 50
        }
        vrrp_instance web {
          interface eth0
          virtual_router_id 51
          %s
        }
        """
            .formatted(global, instance);
    return IpvsSyncDaemonPlan.of(ConfigLoader.parse("test.conf", text, machine()).configuration());
  }

  /** This machine, with every interface that a test names. */
  private static ConfigEnvironment machine() {
    ConfigEnvironment real = ConfigEnvironment.ofThisHost();
    return (ConfigEnvironment)
        Proxy.newProxyInstance(
            ConfigEnvironment.class.getClassLoader(),
            new Class<?>[] {ConfigEnvironment.class},
            (_, method, arguments) ->
                method.getName().equals("interfaceExists")
                    ? (Object) true
                    : method.invoke(real, arguments));
  }

  @Test
  void followsItsInstanceWithThatOnesId() {
    var plan = new IpvsSyncDaemonPlan(new SyncSettings("eth1", 51, 1472, GROUP, 8848, 1), "web");
    assertThat(plan("lvs_sync_daemon eth1 inst web", "")).isEqualTo(plan);
    assertThat(plan("", "lvs_sync_daemon_interface eth1")).isEqualTo(plan);
  }

  @Test
  void withoutAnInstanceBothRolesRun() {
    assertThat(plan("lvs_sync_daemon eth1 group ff02::81 port 9000 ttl 3", ""))
        .isEqualTo(
            new IpvsSyncDaemonPlan(
                new SyncSettings("eth1", 0, 1452, InetAddress.ofLiteral("ff02::81"), 9000, 3),
                null));
  }

  @Test
  void followsNoInstanceThatThereIsNot() {
    assertThat(plan("lvs_sync_daemon eth1 inst mail", "")).isNull();
    assertThat(plan("", "")).isNull();
  }

  @Test
  void aRequestMayHoldAnything() {
    for (String group : new String[] {"10.0.0.1", "", "x"}) {
      assertThatThrownBy(() ->
              IpvsSyncDaemonPlan.settings(
                  new IpvsDaemon(IpvsDaemon.Role.MASTER, "eth0", 0, 0, group, 8848, 1)))
          .isInstanceOf(IllegalArgumentException.class);
    }
    assertThatThrownBy(() ->
            IpvsSyncDaemonPlan.settings(
                new IpvsDaemon(IpvsDaemon.Role.MASTER, "eth0", 256, 0, "224.0.0.81", 8848, 1)))
        .hasMessage("a sync id is 0 to 255, not 256");
  }
}
