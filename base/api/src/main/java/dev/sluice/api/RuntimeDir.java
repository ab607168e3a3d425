package dev.sluice.api;

import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The directories of one daemon, by which several daemons on one machine differ.
 *
 * @param directory holds the control sockets and the pid file
 * @param state persistent: {@code DIR/state} where a directory was asked for, else {@code
 *     /var/lib/sluice}
 */
public record RuntimeDir(Path directory, Path state) {
  /** The environment's name for {@code --runtime-dir}. */
  public static final String VARIABLE = "SLUICE_RUNTIME_DIR";

  private static final Path DEFAULT = Path.of("/run/sluice");
  private static final Path DEFAULT_STATE = Path.of("/var/lib/sluice");

  /** Holds a directory for each daemon that keepalived's command line gave its own pid file. */
  public static final Path DAEMONS = DEFAULT.resolve("daemons");

  /**
   * The directory of the option, else of the environment, else the default.
   *
   * @param option value of {@code --runtime-dir}; null: not given
   */
  public static RuntimeDir of(@Nullable String option, Map<String, String> environment) {
    String asked = option != null ? option : environment.get(VARIABLE);
    if (asked == null || asked.isEmpty()) {
      return new RuntimeDir(DEFAULT, DEFAULT_STATE);
    }
    Path directory = Path.of(asked).toAbsolutePath().normalize();
    return new RuntimeDir(
        directory,
        DAEMONS.equals(directory.getParent())
            ? DEFAULT_STATE.resolve(DEFAULT.relativize(directory))
            : directory.resolve("state"));
  }

  /** Whether it was asked for, and is not the machine's own. */
  public boolean asked() {
    return state.startsWith(directory) || directory.startsWith(DAEMONS);
  }

  /** The control socket. */
  public Path controlSocket() {
    return directory.resolve("control.sock");
  }

  /** The socket of group {@code sluice-monitor}; without that group there is none. */
  public Path monitorSocket() {
    return directory.resolve("monitor.sock");
  }

  /** When and how VRRP spoke last, for the successor of a killed daemon. */
  public Path lastAdverts() {
    return directory.resolve("adverts");
  }

  /** The VRRP instances that leave the mastership to others by {@code sluice switchover}. */
  public Path standingBack() {
    return directory.resolve("standing-back");
  }

  /** What {@code drain director --until-restart} leaves for the next daemon. */
  public Path untilRestart() {
    return directory.resolve("until-restart");
  }

  /** Since when {@code sluice drain director} holds for announced addresses. */
  public Path drained() {
    return directory.resolve("drained");
  }

  /** The standby of {@code sluice drain machine}, which a reboot does not end. */
  public Path machineDrain() {
    return state.resolve("machine-drain");
  }

  /** The file with the orders about sites. */
  public Path siteOrders() {
    return state.resolve("sites");
  }

  /** The same where the releases up to b0b6032a keep it. */
  public Path releasedSiteOrders() {
    return directory.resolve("sites");
  }

  /** The file with the notify scripts that run, for the successor of a killed daemon. */
  public Path standingScripts() {
    return directory.resolve("scripts");
  }

  /** The file with the kernel's settings from before a daemon changed them, for its successor. */
  public Path sysctls() {
    return directory.resolve("sysctls");
  }

  /** The VIPs that a daemon has put on the loopback for this machine's own server. */
  public Path loopbackVips() {
    return directory.resolve("loopback-vips");
  }

  /** The nftables table of VRRP: daemons of one network namespace must not share it. */
  public String firewallTable() {
    return table("sluice_vrrp");
  }

  /** The nftables table that closes the other ports of Kubernetes Services. */
  public String kubernetesTable() {
    return table("sluice_kubernetes");
  }

  private String table(String common) {
    return directory.equals(DEFAULT)
        ? common
        : common + "_" + Integer.toHexString(directory.toString().hashCode());
  }

  /** Says why the directors' files may differ, while they may. */
  public Path rolloutWarning() {
    return state.resolve("rollout-incomplete");
  }

  /** The text of the daemon's configuration file as it came into force last. */
  public Path runningFile() {
    return state.resolve("running.conf");
  }

  /** The text that was in force before {@link #runningFile}. */
  public Path previousFile() {
    return state.resolve("previous.conf");
  }

  /** The folder of the stored events. */
  public Path events() {
    return state.resolve("events");
  }

  /** The pid file. */
  public Path pidFile() {
    return directory.resolve("sluice.pid");
  }
}
