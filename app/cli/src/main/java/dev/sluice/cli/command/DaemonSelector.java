package dev.sluice.cli.command;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.config.KeepalivedCompat;
import dev.sluice.diagnose.otherdaemons.DaemonDirectories;
import dev.sluice.diagnose.otherdaemons.OtherDaemon;
import dev.sluice.linux.process.ProcfsProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Selects the daemon that a subcommand talks to, on a host that runs several.
 *
 * <p>A daemon is identified by its runtime directory, which contains its control socket. The
 * <em>main</em> daemon uses the default directory. Further daemons are started in keepalived's way,
 * each with a pid file of its own. {@code Main} calls this class before it runs a subcommand.
 */
public final class DaemonSelector {
  private DaemonSelector() {}

  /** Returns the runtime directory of the daemon that {@code --pid-file} names. */
  public static RuntimeDir byPidFile(String name, RuntimeDir main) {
    Path file = OptionParsers.path("--pid-file", name);
    try {
      // A daemon that the system service or 'sluice run' has started uses the main directories,
      // whatever its pid file is called. It is recognized by the content of the pid file.
      if (Files.isRegularFile(file) && Files.mismatch(file, main.pidFile()) < 0) {
        return main;
      }
    } catch (IOException _) {
      // The main daemon has no pid file, so it is not running.
    }
    RuntimeDir runtime = DaemonDirectories.of(file);
    if (!Files.exists(file) && !Files.exists(runtime.state())) {
      String others = describeOthers(runtime);
      throw CommandException.failed(
          "there is no pid file "
              + file
              + (others.isEmpty() ? "" : "; 'sluice status' lists the daemons"));
    }
    return runtime;
  }

  /**
   * Returns the runtime directory to use when no option names a daemon. This is the main daemon's
   * directory, whether or not that daemon runs. On a host that never had a main daemon, the only
   * daemon in this network namespace is selected, or else the only daemon on the host.
   */
  public static RuntimeDir selectDefault(String subcommand, RuntimeDir main) {
    List<RuntimeDir> additional = DaemonDirectories.additionalDaemons();
    if (additional.isEmpty()
        || subcommand.equals("run")
        || DaemonDirectories.hasMain()
        || DaemonDirectories.pid(main) != 0) {
      return main;
    }
    List<RuntimeDir> here = additional.stream().filter(DaemonSelector::isInThisNamespace).toList();
    // ipvsadm works on the table of the caller's namespace, so it never selects a daemon elsewhere.
    List<RuntimeDir> candidates =
        here.isEmpty() && !subcommand.equals("ipvsadm") ? additional : here;
    return candidates.size() == 1 ? candidates.getFirst() : main;
  }

  /**
   * Returns a hint that lists the other daemons and how to select them, or an empty string if there
   * are none.
   */
  public static String describeOthers(RuntimeDir chosen) {
    var lines = new StringBuilder();
    for (RuntimeDir candidate : DaemonDirectories.additionalDaemons()) {
      OtherDaemon daemon =
          candidate.equals(chosen) ? null : OtherDaemon.of(DaemonDirectories.pid(candidate));
      if (daemon != null) {
        lines.append(
            "\n  --runtime-dir %s  (process %d, %s)"
                .formatted(candidate.directory(), daemon.pid(), daemon.file()));
      }
    }
    return lines.isEmpty()
        ? ""
        : "other daemons run here; choose one with --pid-file and the FILE of its -p, or with"
            + lines;
  }

  /**
   * Returns whether the daemon was started under the name {@code keepalived}. If the daemon is not
   * running, returns whether sluice is installed under that name.
   */
  public static boolean startsAsKeepalived(RuntimeDir runtime) {
    return ProcfsProcesses.of(DaemonDirectories.pid(runtime))
        .map(process -> process.commandLine().contains("-Dsluice.called=" + KeepalivedCompat.NAME))
        .orElseGet(KeepalivedCompat::isInstalled);
  }

  private static boolean isInThisNamespace(RuntimeDir runtime) {
    int pid = DaemonDirectories.pid(runtime);
    try {
      return pid != 0
          && Files.isSameFile(Path.of("/proc/self/ns/net"), Path.of("/proc/" + pid + "/ns/net"));
    } catch (IOException _) {
      return false; // only root may inspect another user's process
    }
  }
}
