package dev.sluice.vrrp.driver;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.linux.testing.KernelState;
import dev.sluice.linux.testing.SyscallSweep;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.VrrpState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** VRRP starts, takes over, reloads, steps down and stops while its system calls fail. */
@Tag("netns")
@Isolated
class VrrpSyscallSweepTest {
  private static final String SHARED =
      """
      connection_sync {
        key /etc/sluice/sync.key
        peer 10.77.0.2
      }
      """
          + instance(52, "fd77::100", "")
          + instance(53, "10.77.0.103", "fast_failover on\nunicast_peer {\n10.77.0.2\n}");

  private static final String BEFORE =
      SHARED
          + """
          global_defs {
            disable_local_igmp
          }
          static_ipaddress {
            10.66.0.1/24 dev eth0
          }
          """
          + instance(
              51,
              "10.77.0.101",
              """
              use_vmac
              no_accept
              promote_secondaries
              virtual_routes {
                10.88.0.0/24 dev eth0
              }
              virtual_rules {
                from 10.77.0.101 table 7 priority 100
              }
              """);

  private static final String AFTER =
      SHARED
          + """
          global_defs {
            nftables other
          }
          """
          + instance(
              51,
              "10.77.0.111",
              """
              use_vmac second
              no_accept
              kernel_rx_buf_size 100000
              virtual_routes {
                10.89.0.0/24 dev eth0
              }
              """);

  private static String instance(int vrid, String vip, String more) {
    return """
    vrrp_instance VI_%d {
      interface eth0
      virtual_router_id %d
      version 3
      advert_int 0.2
      %s
      virtual_ipaddress {
        %s
      }
    }
    """
        .formatted(vrid, vrid, more, vip);
  }

  /** The peer owns the addresses, so that it becomes MASTER without a wait. */
  private static String peer(String vip) {
    String owner = "state MASTER\npriority 255\n";
    return instance(51, vip, owner)
        + instance(52, "fd77::100", owner)
        + instance(53, "10.77.0.103", owner + "unicast_peer {\n10.77.0.1\n}");
  }

  private final SyscallSweep sweep = new SyscallSweep(12, this::lifeCycle);
  private final Map<String, DesiredVrrpConfig> parsed = new ConcurrentHashMap<>();

  @TempDir private Path files;

  @Test
  @Tag("rest")
  @Timeout(300)
  void someFailingCalls() {
    sweep.slice(48);
  }

  @Test
  @Tag("long")
  @Timeout(3600)
  void everyFailingCall() {
    sweep.all();
  }

  private void lifeCycle(SyscallSweep.Run run) {
    run.expect("stopped", () -> true, KernelState::networkAndFirewall);
    AtomicReference<VrrpDriver> driver = new AtomicReference<>();
    try (TestRouter peer = new TestRouter(run.peer)) {
      try {
        apply(peer.driver, peer("10.77.0.101"));
        Path lastAdverts = Files.createDirectory(files.resolve(run.host)).resolve("last-adverts");
        run.step("start");
        run.attemptTwice(() -> driver.set(start(lastAdverts)));
        expect(run, "backup", driver.get(), VrrpState.BACKUP);

        run.step("takeover");
        apply(peer.driver, "");
        expect(run, "master", driver.get(), VrrpState.MASTER);

        run.step("reload");
        if (!run.attempt(() -> apply(driver.get(), AFTER))) {
          // The daemon goes back to the previous configuration, which may fail too.
          run.attempt(() -> apply(driver.get(), BEFORE));
          expect(run, "master", driver.get(), VrrpState.MASTER);
          apply(driver.get(), AFTER);
        }
        expect(run, "reloaded", driver.get(), VrrpState.MASTER);

        run.step("step-down");
        apply(peer.driver, peer("10.77.0.111"));
        expect(run, "stepped down", driver.get(), VrrpState.BACKUP);

        run.step(null);
        apply(peer.driver, "");
        expect(run, "reloaded", driver.get(), VrrpState.MASTER);

        run.step("stop");
        driver.get().beginGracefulStop(Duration.ZERO).orTimeout(10, TimeUnit.SECONDS).join();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } finally {
        if (driver.get() != null) {
          run.perform(driver.get()::close);
        }
      }
    }
    run.expect("stopped", () -> true, KernelState::networkAndFirewall);
  }

  private VrrpDriver start(Path lastAdverts) {
    VrrpDriver driver = VrrpDriver.start(_ -> {}, lastAdverts, VrrpNftablesFirewall.DEFAULT_TABLE);
    try {
      driver.setCopyKeys(List.of(new byte[32]));
      apply(driver, BEFORE);
      return driver;
    } catch (RuntimeException e) {
      driver.close();
      throw e;
    }
  }

  private void apply(VrrpDriver driver, String text) {
    TestRouter.submit(driver, parsed.computeIfAbsent(text, VrrpSyscallSweepTest::parse)).join();
  }

  private static DesiredVrrpConfig parse(String text) {
    var file = ConfigLoader.parse("test.conf", text, ConfigEnvironment.ofThisHost("test"));
    return DesiredVrrpConfig.of(file.configuration(), Map.of());
  }

  private static void expect(
      SyscallSweep.Run run, String name, VrrpDriver driver, VrrpState state) {
    run.expect(
        name,
        () -> driver.snapshot().instances().stream().filter(i -> i.state() == state).count() == 3,
        KernelState::networkAndFirewall);
  }
}
