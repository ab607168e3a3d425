package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.global.GlobalDefs.SyncDaemon;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@code lvs_sync_daemon}. */
class SyncDaemonTest {
  private static LoadResult load(String line) {
    String text =
        """
        global_defs {
          lvs_sync_daemon %s
        }
        vrrp_instance VI_1 {
          interface eth0
          virtual_router_id 51
          priority 100
          virtual_ipaddress {
            10.0.0.1/24
          }
        }
        """
            .formatted(line);
    return ConfigLoader.parse("test.conf", text, new FakeEnvironment());
  }

  private static List<String> complaints(String line) {
    return load(line).diagnostics().stream().map(Diagnostic::message).toList();
  }

  @Test
  void takesKeepalivedsWords() {
    String line = "eth0 inst VI_1 id 7 maxlen 1400 port 9000 ttl 3 group 224.0.0.90";
    assertThat(load(line).configuration().global().lvs().syncDaemon())
        .isEqualTo(
            new SyncDaemon("eth0", "VI_1", 7, 1400, 9000, 3, InetAddress.ofLiteral("224.0.0.90")));
    assertThat(complaints(line)).isEmpty();
    assertThat(complaints("eth0 VI_1")).isEmpty();
    assertThat(complaints("eth0")).isEmpty();
  }

  /** There only VRRP tells who the other director is. */
  @Test
  void warnsWhereAnybodyIsBelieved() {
    assertThat(complaints("eth1 VI_1"))
        .containsExactly("lvs_sync_daemon accepts sync datagrams from any machine on eth1");
    assertThat(complaints("eth0 group ff02::81"))
        .containsExactly("lvs_sync_daemon accepts sync datagrams from any machine on eth0");
    assertThat(load("eth1").verdict().exitStatus()).isZero(); // keepalived says nothing
  }

  @Test
  void followsAnInstanceThatThereIs() {
    assertThat(complaints("eth0 VI_2"))
        .containsExactly("lvs_sync_daemon follows vrrp_instance VI_2, which does not exist");
  }
}
