package dev.sluice.vrrp.machine;

import static dev.sluice.vrrp.machine.SampleInstances.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import org.junit.jupiter.api.Test;

/** The keywords of an election reach the state machine. */
class InstanceSettingsTest {

  private static InstanceSettings settings(String lines) {
    String text =
        """
        vrrp_instance web {
          interface eth0
          virtual_router_id 51
          %s
          virtual_ipaddress {
            10.77.0.100
          }
        }
        """
            .formatted(lines);
    LoadResult result =
        ConfigLoader.parse("test.conf", text, ConfigEnvironment.withEveryInterface("test"));
    return InstanceSettings.of(result.configuration().vrrpInstances().getFirst(), false);
  }

  @Test
  void preemptionCanBeDisabledOrDelayed() {
    assertThat(settings("").preempt()).isTrue();
    assertThat(settings("nopreempt").preempt()).isFalse();
    assertThat(settings("").preemptDelayNanos()).isZero();
    assertThat(settings("preempt_delay 4").preemptDelayNanos()).isEqualTo(4 * SECOND);
  }

  @Test
  void anOwnerStartsAsMasterOnlyWithStateMaster() {
    assertThat(settings("priority 255\nstate MASTER").startAsMaster()).isTrue();
    assertThat(settings("priority 255\nstate BACKUP").startAsMaster()).isFalse();
  }

  @Test
  void onlyAUnicastPairSkipsTheSkewByDefault() {
    assertThat(settings("unicast_peer {\n10.77.0.2\n}").fastRelease()).isTrue();
    assertThat(settings("unicast_peer {\n10.77.0.2\n10.77.0.3\n}").fastRelease()).isFalse();
    assertThat(settings("").fastRelease()).isFalse();
  }
}
