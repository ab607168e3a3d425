package dev.sluice.linux.process;

import dev.sluice.linux.Sysctl;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Runs modprobe for kernel modules that the kernel does not load on demand, as keepalived does. The
 * IPVS data plane uses it for {@code ip_vs}. Thread-safe; the caller blocks until modprobe has
 * finished.
 */
public final class KernelModules {
  private static final Duration MODPROBE_TIMEOUT = Duration.ofSeconds(10);

  /**
   * The minimum time between two attempts for one module. Callers retry every second, and in a
   * container the result never changes.
   */
  private static final long RETRY_INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

  private static final Map<String, Long> TRIED_NANOS = new HashMap<>();

  private KernelModules() {}

  /**
   * Runs the program that {@code kernel.modprobe} names, and waits for it. A failure is ignored,
   * because the caller finds out when it retries its request to the kernel.
   */
  public static synchronized void load(String module) {
    String modprobe = Sysctl.read("kernel.modprobe").orElse("");
    Long tried = TRIED_NANOS.get(module);
    if (modprobe.isBlank() || (tried != null && System.nanoTime() - tried < RETRY_INTERVAL_NANOS)) {
      return;
    }
    // The daemon has dropped CAP_SYS_MODULE. A separate thread restores root's privileges only for
    // its own child.
    Runnable asRoot =
        () -> {
          RootPrivileges.restore();
          var _ = HostToolRunner.lines(MODPROBE_TIMEOUT, modprobe, "-q", "--", module);
        };
    try {
      Thread.ofPlatform().name("sluice-modprobe").daemon().start(asRoot).join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    TRIED_NANOS.put(module, System.nanoTime());
  }
}
