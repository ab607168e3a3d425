package dev.sluice.cli.run;

import dev.sluice.cli.command.ProcessCommandLine;
import dev.sluice.config.KeepalivedCompat;
import dev.sluice.daemon.Daemon;
import dev.sluice.daemon.process.DaemonSignal;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.linux.process.ProcfsProcesses;

/**
 * Runs the daemon in this process, for {@code sluice run} and for keepalived's command line. It
 * prepares the signals and the process name, and then blocks the calling thread until the daemon
 * stops.
 */
public final class DaemonProcess {
  private static volatile boolean hasRun;

  private DaemonProcess() {}

  /** Returns whether this process has run the daemon. */
  public static boolean hasRun() {
    return hasRun;
  }

  /** Runs the daemon in the foreground, and returns its exit code. */
  public static int run(RunOptions options) {
    hasRun = true;
    if (ProcessCommandLine.isSluiceProcess()) {
      DaemonSignal.ensureBlocked();
    }
    if (ProcessCommandLine.calledKeepalived()) {
      ProcfsProcesses.rename(KeepalivedCompat.NAME);
    }
    return Daemon.run(options, new DaemonOutputRenderers());
  }
}
