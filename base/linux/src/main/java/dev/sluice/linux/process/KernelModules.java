package dev.sluice.linux.process;

import dev.sluice.linux.Sysctl;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** Loads modules that the kernel does not load on demand, as keepalived's modprobe does. */
public final class KernelModules {
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  /** Callers retry each second, and in a container the answer never changes. */
  private static final long PAUSE_NANOS = Duration.ofSeconds(10).toNanos();

  private static final Map<String, Long> TRIED_NANOS = new HashMap<>();

  private KernelModules() {}

  /**
   * Runs the program that {@code kernel.modprobe} names, and waits for it. Where that is missing or
   * may not load modules, nothing happens: the caller asks the kernel again.
   */
  public static synchronized void load(String module) {
    String modprobe = Sysctl.read("kernel.modprobe").orElse("");
    Long tried = TRIED_NANOS.get(module);
    if (modprobe.isBlank() || (tried != null && System.nanoTime() - tried < PAUSE_NANOS)) {
      return;
    }
    // The daemon has given up CAP_SYS_MODULE. Only this thread's child gets it back.
    Runnable asRoot =
        () -> {
          RootPrivileges.restore();
          var _ = ProgramOutput.lines(PATIENCE, modprobe, "-q", "--", module);
        };
    try {
      Thread.ofPlatform().name("sluice-modprobe").daemon().start(asRoot).join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    TRIED_NANOS.put(module, System.nanoTime());
  }
}
