package dev.sluice.cli.doctor;

import dev.sluice.api.control.StuckDaemon;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.ConnectionTable;
import dev.sluice.linux.process.HostToolRunner;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The checks of {@code sluice doctor} for sluice as a system service: whether the daemon runs and
 * responds, whether its configuration file exists and is active, and whether its connection table
 * is full.
 */
public final class SystemServiceCheck {
  private static final Path DEFAULT_CONFIG_FILE = Path.of("/etc/sluice/sluice.conf");

  private SystemServiceCheck() {}

  /** The state of the daemon, as far as this process can see it. */
  public enum DaemonReachability {
    /** The daemon responds. */
    RUNS,
    /** No daemon responds. */
    ABSENT,
    /** The daemon runs, but this user may not query it. */
    FORBIDDEN,
    /** The daemon's process exists but is stuck; {@link #examineStuck} says why. */
    STUCK,
    /** The daemon runs in another network namespace. */
    ELSEWHERE
  }

  /**
   * Checks that the daemon runs and that its file exists.
   *
   * @param installed whether the daemon is that of the installed service
   * @param file the daemon's configuration file, or null if it has none
   */
  public static List<DoctorFinding> examine(
      DaemonReachability daemon, boolean installed, @Nullable Path file) {
    var findings = new ArrayList<DoctorFinding>();
    boolean there = file == null || Files.exists(file);
    if (!there) {
      findings.add(
          DoctorFinding.fail(
              "file",
              file
                  + " is missing: the daemon cannot start"
                  + (daemon == DaemonReachability.RUNS ? " again" : ""),
              "restore it, or create an empty one with 'touch " + file + "'"));
    }
    switch (daemon) {
      case RUNS -> findings.add(DoctorFinding.ok("daemon", "runs"));
      case FORBIDDEN ->
          findings.add(
              DoctorFinding.warn(
                  "daemon", "is running, but this user may not query it", "run this as root"));
      case ABSENT -> {
        if (installed) {
          findings.add(
              DoctorFinding.fail(
                  "daemon",
                  "the service is not running: nothing is balanced, and no VIP is held",
                  "systemctl enable --now sluice; 'journalctl -u sluice' says why it ended"));
        }
      }
      case ELSEWHERE, STUCK -> {}
    }
    return findings;
  }

  /** Returns the failure for a daemon that does not respond. */
  public static DoctorFinding examineStuck(StuckDaemon what) {
    return DoctorFinding.fail(
        "daemon", "process " + what.pid() + " does not answer: " + what.fact(), what.remedy());
  }

  /**
   * Reports a configuration file that was refused, or that is only on trial, so that the daemon
   * will revert it after a timeout.
   *
   * @param report the daemon's status, or null if no daemon responds
   */
  public static List<DoctorFinding> examineFile(@Nullable StatusReport report) {
    return report == null || report.refusal() == null
        ? List.of()
        : List.of(
            DoctorFinding.fail(
                "file",
                report.refusal(),
                report.problems(),
                ProblemCode.CONFIG_REFUSED,
                ProblemCode.CONFIG_ON_TRIAL));
  }

  /**
   * Warns if the connection table is full, so that new connections evict older ones.
   *
   * @param table the table's state, or null if it is unknown
   */
  public static List<DoctorFinding> examineTable(@Nullable ConnectionTable table) {
    return table == null || !table.full()
        ? List.of()
        : List.of(
            DoctorFinding.warn("connections", table.fact(), table.remedy())
                .covering(ProblemCode.TABLE_FULL));
  }

  /**
   * Returns the configuration file of the installed service, from the environment of its systemd
   * unit, including overrides.
   */
  public static Path file() {
    List<String> lines =
        HostToolRunner.lines("systemctl", "show", "--property=Environment", "--value", "sluice");
    return lines == null ? DEFAULT_CONFIG_FILE : file(lines);
  }

  static Path file(List<String> environment) {
    return environment.stream()
        .flatMap(line -> List.of(line.split(" ", -1)).stream())
        .filter(word -> word.startsWith("CONFIG=/"))
        .map(word -> Path.of(word.substring("CONFIG=".length())))
        .findFirst()
        .orElse(DEFAULT_CONFIG_FILE);
  }
}
