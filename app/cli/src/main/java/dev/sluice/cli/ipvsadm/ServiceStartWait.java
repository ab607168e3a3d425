package dev.sluice.cli.ipvsadm;

import dev.sluice.linux.process.HostToolRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;

/**
 * Lets a command wait while systemd starts or restarts the daemon. The kernel's table is always
 * there, so programs such as ldirectord never repeat a call that has failed.
 */
final class ServiceStartWait {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final Duration PAUSE = Duration.ofMillis(250);

  private final long startNanos = System.nanoTime();

  private boolean starting;

  /** Returns whether another attempt can succeed, after a pause if it needs one. */
  boolean awaitNextAttempt() {
    if (System.nanoTime() - startNanos > LIMIT.toNanos() || !mayWait()) {
      return false;
    }
    List<String> unit =
        Objects.requireNonNullElse(
            HostToolRunner.lines("systemctl", "show", "--property=ActiveState,Job", "sluice"),
            List.of());
    boolean before = starting;
    // At a boot, a job that is only queued may be waiting for the caller, such as a hook of ifup.
    starting =
        unit.contains("ActiveState=activating")
            || (unit.stream().anyMatch(line -> line.matches("Job=[1-9].*"))
                && (before || !unit.contains("ActiveState=inactive")));
    if (starting) {
      LockSupport.parkNanos(PAUSE.toNanos());
    }
    // The start may have ended since the last attempt.
    return starting || before;
  }

  /** The start itself may be waiting for a script of the service. */
  private static boolean mayWait() {
    try {
      return Files.isDirectory(Path.of("/run/systemd/system"))
          && !Files.readString(Path.of("/proc/self/cgroup")).contains("/sluice.service");
    } catch (IOException _) {
      return false;
    }
  }
}
