package dev.sluice.api;

import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The runtime directory and the state directory of one daemon, and the paths of the files in them.
 * Several daemons can run on one host if each has its own directories. A command uses the same
 * paths to find the daemon's control socket.
 *
 * @param directory the runtime directory, by default {@code /run/sluice}; contains the control
 *     sockets and the pid file
 * @param state the directory for persistent files: {@code DIR/state} if the user has named a
 *     runtime directory, otherwise {@code /var/lib/sluice}
 */
public record RuntimeDir(Path directory, Path state) {
  /** The environment variable that has the same effect as {@code --runtime-dir}. */
  public static final String VARIABLE = "SLUICE_RUNTIME_DIR";

  private static final Path DEFAULT = Path.of("/run/sluice");
  private static final Path DEFAULT_STATE = Path.of("/var/lib/sluice");

  /**
   * The parent of the runtime directories of those daemons that were started with keepalived's
   * command line and their own pid file.
   */
  public static final Path DAEMONS = DEFAULT.resolve("daemons");

  /**
   * Selects the directories from the command-line option, or else from the environment, or else the
   * defaults.
   *
   * @param option the value of {@code --runtime-dir}, or null if the option was not given
   */
  public static RuntimeDir of(@Nullable String option, Map<String, String> environment) {
    String requested = option != null ? option : environment.get(VARIABLE);
    if (requested == null || requested.isEmpty()) {
      return new RuntimeDir(DEFAULT, DEFAULT_STATE);
    }
    Path directory = Path.of(requested).toAbsolutePath().normalize();
    return new RuntimeDir(
        directory,
        DAEMONS.equals(directory.getParent())
            ? DEFAULT_STATE.resolve(DEFAULT.relativize(directory))
            : directory.resolve("state"));
  }

  /** Returns whether the directory was chosen explicitly, rather than being the host's default. */
  public boolean isExplicit() {
    return state.startsWith(directory) || directory.startsWith(DAEMONS);
  }

  /** Returns the path of the control socket. */
  public Path controlSocket() {
    return directory.resolve("control.sock");
  }

  /**
   * Returns the path of the read-only socket for the group {@code sluice-monitor}. The socket
   * exists only if that group does.
   */
  public Path monitorSocket() {
    return directory.resolve("monitor.sock");
  }

  /**
   * Returns the file that records the last VRRP adverts and their times, for the daemon that starts
   * after this one is killed.
   */
  public Path lastAdverts() {
    return directory.resolve("adverts");
  }

  /**
   * Returns the file that lists the VRRP instances that are on standby after {@code sluice
   * switchover}, and so do not preempt.
   */
  public Path standbyFile() {
    return directory.resolve("standing-back");
  }

  /** Returns the file that {@code drain director --until-restart} leaves for the next daemon. */
  public Path untilRestart() {
    return directory.resolve("until-restart");
  }

  /**
   * Returns the file that records since when {@code sluice drain director} applies to announced
   * addresses.
   */
  public Path drained() {
    return directory.resolve("drained");
  }

  /**
   * Returns the file that records the standby of {@code sluice drain machine}, which survives a
   * reboot.
   */
  public Path machineDrain() {
    return state.resolve("machine-drain");
  }

  /** Returns the file that stores the commands that drain and undrain sites. */
  public Path siteCommandsFile() {
    return state.resolve("sites");
  }

  /** Returns the location of {@link #siteCommandsFile} in releases up to b0b6032a. */
  public Path legacySiteCommandsFile() {
    return directory.resolve("sites");
  }

  /**
   * Returns the file that lists the running notify scripts, for the daemon that starts after this
   * one is killed.
   */
  public Path runningScriptsFile() {
    return directory.resolve("scripts");
  }

  /**
   * Returns the file that records the sysctl values from before the daemon changed them, for the
   * next daemon.
   */
  public Path sysctls() {
    return directory.resolve("sysctls");
  }

  /**
   * Returns the file that lists the VIPs which the daemon has put on the loopback interface because
   * this host is also a real server.
   */
  public Path loopbackVips() {
    return directory.resolve("loopback-vips");
  }

  /**
   * Returns the name of the nftables table for VRRP. The name depends on the runtime directory,
   * because daemons in one network namespace must not share a table.
   */
  public String firewallTable() {
    return table("sluice_vrrp");
  }

  /**
   * Returns the name of the nftables table that closes the other ports on the addresses of
   * Kubernetes Services.
   */
  public String kubernetesTable() {
    return table("sluice_kubernetes");
  }

  private String table(String common) {
    return directory.equals(DEFAULT)
        ? common
        : common + "_" + Integer.toHexString(directory.toString().hashCode());
  }

  /**
   * Returns the file that exists while the directors' configuration files may differ, and that says
   * why.
   */
  public Path rolloutWarning() {
    return state.resolve("rollout-incomplete");
  }

  /** Returns the file that a command locks while it changes all directors. */
  public Path rolloutLock() {
    return directory.resolve("rollout.lock");
  }

  /** Returns the copy of the configuration file that was applied last. */
  public Path runningFile() {
    return state.resolve("running.conf");
  }

  /** Returns the copy of the configuration file that was active before {@link #runningFile}. */
  public Path previousFile() {
    return state.resolve("previous.conf");
  }

  /** Returns the directory in which the event log is stored. */
  public Path events() {
    return state.resolve("events");
  }

  public Path pidFile() {
    return directory.resolve("sluice.pid");
  }
}
