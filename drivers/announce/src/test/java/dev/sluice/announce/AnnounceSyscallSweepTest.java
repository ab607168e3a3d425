package dev.sluice.announce;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.address.Announce;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.linux.testing.KernelState;
import dev.sluice.linux.testing.SyscallSweep;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The announcer starts, moves an address to another class and stops while its system calls fail.
 */
@Tag("netns")
class AnnounceSyscallSweepTest {
  private static final InetAddress IPV4 = InetAddress.ofLiteral("192.0.2.10");
  private static final InetAddress IPV6 = InetAddress.ofLiteral("2001:db8::10");

  private final SyscallSweep sweep = new SyscallSweep(6, this::lifeCycle);

  @TempDir private Path files;

  @Test
  @Tag("rest")
  @Timeout(300)
  void someFailingCalls() {
    sweep.slice(10);
  }

  @Test
  @Tag("long")
  @Timeout(3600)
  void everyFailingCall() {
    sweep.all();
  }

  private void lifeCycle(SyscallSweep.Run run) {
    String text =
        "announce {\nrouting_daemon frr\ncontrol_socket %s\nvirtual_ipaddress {\n192.0.2.10\n}\n}\n"
            .formatted(files.resolve("absent"));
    Announce settings =
        ConfigLoader.parse("test.conf", text, ConfigEnvironment.simulated())
            .configuration()
            .announce();
    run.expect("stopped", () -> true, AnnounceSyscallSweepTest::state);
    AtomicReference<RouteAnnouncer> announcer = new AtomicReference<>();
    try {
      run.step("start");
      var both =
          new RouteAnnouncer.Desired(settings, Map.of(IPV4, RouteClass.UP, IPV6, RouteClass.UP));
      run.perform(() -> announcer.set(RouteAnnouncer.start(both, () -> {}, () -> {}, _ -> {})));
      run.expect(
          "started", () -> announcer.get().refusals().isEmpty(), AnnounceSyscallSweepTest::state);
      run.step("reload");
      run.perform(() ->
          announcer
              .get()
              .apply(new RouteAnnouncer.Desired(settings, Map.of(IPV4, RouteClass.BACKUP))));
      run.expect(
          "reloaded", () -> announcer.get().refusals().isEmpty(), AnnounceSyscallSweepTest::state);
      run.step("stop");
    } finally {
      if (announcer.get() != null) {
        run.perform(announcer.get()::close);
        run.perform(TemporarySysctls::revertAll);
      }
    }
    run.expect("stopped", () -> true, AnnounceSyscallSweepTest::state);
  }

  /** Leaves out what derives from the devices' random MAC addresses. */
  private static String state() {
    return KernelState.network()
        .replaceAll("fe80::[0-9a-f:]+|ff02::1:ff[0-9a-f:]+|(\\p{XDigit}{2}:){5}\\p{XDigit}{2}", "");
  }
}
