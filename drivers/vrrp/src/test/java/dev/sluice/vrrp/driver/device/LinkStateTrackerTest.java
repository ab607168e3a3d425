package dev.sluice.vrrp.driver.device;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkEvent;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.lang.reflect.Proxy;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code interface_up_down_delays}, as keepalived 2.2.7 was seen to count them. */
class LinkStateTrackerTest {
  private static final long SECOND = 1_000_000_000L;

  private final EventLoop loop = EventLoop.open("test");
  private final InterfaceTable interfaces = new InterfaceTable();
  private final LinkStateTracker carriers =
      new LinkStateTracker(interfaces, loop, _ -> {}, () -> {});

  @BeforeEach
  void wholeCable() {
    cable(true);
  }

  @AfterEach
  void end() {
    carriers.close();
    loop.close();
  }

  private void cable(boolean whole) {
    int flags = Link.IFF_UP | (whole ? Link.IFF_RUNNING : 0);
    boolean _ =
        interfaces.update(
            new RtnetlinkEvent.LinkChanged(
                Link.of(2).name("eth0").flags(flags).operationalState(whole ? 6 : 2).build()));
  }

  private void configure(String delays, String interval) {
    String text =
        """
        interface_up_down_delays {
          %s
        }
        vrrp_instance VI_1 {
          interface eth0
          virtual_router_id 51
          version 3
          advert_int %s
          virtual_ipaddress {
            10.0.0.1
          }
        }
        """
            .formatted(delays, interval);
    var configuration = ConfigLoader.parse("test.conf", text, machine()).configuration();
    carriers.configure(
        new DesiredVrrpConfig(
            configuration.vrrpInstances(),
            configuration.syncGroups(),
            configuration.trackers().scripts(),
            Duration.ZERO,
            configuration.global(),
            configuration.process(),
            configuration.garpGroups(),
            configuration.statics()));
  }

  private static ConfigEnvironment machine() {
    ConfigEnvironment real = ConfigEnvironment.ofThisHost("test");
    return (ConfigEnvironment)
        Proxy.newProxyInstance(
            ConfigEnvironment.class.getClassLoader(),
            new Class<?>[] {ConfigEnvironment.class},
            (_, method, arguments) ->
                method.getName().equals("interfaceExists") ? true : method.invoke(real, arguments));
  }

  @Test
  void aShortLossDoesNotCount() {
    configure("eth0 1 2", "1");
    cable(false);
    assertThat(carriers.evaluate(0)).isFalse();
    assertThat(carriers.deadlineNanos()).isEqualTo(SECOND);
    cable(true);
    assertThat(carriers.evaluate(SECOND / 2)).isFalse();
    assertThat(carriers.deadlineNanos()).isEqualTo(VrrpTimers.NONE);
    assertThat(interfaces.isRunning("eth0")).isTrue();
  }

  @Test
  void aLastingLossCountsAndSoDoesALastingReturn() {
    configure("eth0 1 2", "1");
    cable(false);
    assertThat(carriers.evaluate(0)).isFalse();
    assertThat(interfaces.isRunning("eth0")).isTrue();
    assertThat(carriers.evaluate(SECOND)).isTrue();
    assertThat(interfaces.isRunning("eth0")).isFalse();
    cable(true);
    assertThat(carriers.evaluate(10 * SECOND)).isTrue();
    assertThat(interfaces.isInUpDelay("eth0")).isTrue();
    assertThat(interfaces.isRunning("eth0")).isFalse();
    assertThat(carriers.evaluate(12 * SECOND)).isTrue();
    assertThat(interfaces.isInUpDelay("eth0")).isFalse();
    assertThat(interfaces.isRunning("eth0")).isTrue();
  }

  @Test
  void upLeftOutIsAtOnce() {
    configure("eth0 1", "1");
    cable(false);
    assertThat(carriers.evaluate(0)).isFalse();
    assertThat(carriers.evaluate(SECOND)).isTrue();
    cable(true);
    assertThat(carriers.evaluate(2 * SECOND)).isTrue();
  }

  /** Longer than that, the others would have taken over before we let go. */
  @Test
  void aDownDelayStaysUnderTwoAdverts() {
    configure("eth0 5", "0.5");
    cable(false);
    assertThat(carriers.evaluate(0)).isFalse();
    assertThat(carriers.deadlineNanos()).isEqualTo(SECOND - 1_000_000);
  }

  @Test
  void withoutADelayTheKernelsStateApplies() {
    configure("eth0 1 2", "1");
    cable(false);
    assertThat(carriers.evaluate(0)).isFalse();
    carriers.configure(DesiredVrrpConfig.empty());
    assertThat(interfaces.isRunning("eth0")).isFalse();
    assertThat(carriers.deadlineNanos()).isEqualTo(VrrpTimers.NONE);
  }
}
