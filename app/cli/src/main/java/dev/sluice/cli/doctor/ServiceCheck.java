package dev.sluice.cli.doctor;

import dev.sluice.api.control.StuckDaemon;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.ConnectionTable;
import dev.sluice.linux.process.ProgramOutput;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Whether the installed service runs, and has the file that it runs by. */
public final class ServiceCheck {
  private static final Path FILE = Path.of("/etc/sluice/sluice.conf");

  private ServiceCheck() {}

  /** The daemon that is asked for, as far as one gets to see it. */
  public enum Daemon {
    /** It answers. */
    RUNS,
    /** Nothing answers. */
    ABSENT,
    /** It answers others, not this user. */
    FORBIDDEN,
    /** The daemon's process stands still: {@link #still} says why. */
    STILL,
    /** It answers in its own network namespace, which is not ours. */
    ELSEWHERE
  }

  /**
   * Judges them.
   *
   * @param installed whether the daemon is that of the installed service
   * @param file what it runs by, or would; null: nothing
   */
  public static List<Finding> examine(Daemon daemon, boolean installed, @Nullable Path file) {
    var findings = new ArrayList<Finding>();
    boolean there = file == null || Files.exists(file);
    if (!there) {
      findings.add(
          Finding.fail(
              "file",
              file
                  + " is missing: the daemon cannot start"
                  + (daemon == Daemon.RUNS ? " again" : ""),
              "restore it, or create an empty one with 'touch " + file + "'"));
    }
    switch (daemon) {
      case RUNS -> findings.add(Finding.ok("daemon", "runs"));
      case FORBIDDEN ->
          findings.add(
              Finding.warn(
                  "daemon", "is running, but this user may not query it", "run this as root"));
      case ABSENT -> {
        if (installed) {
          findings.add(
              Finding.fail(
                  "daemon",
                  "the service is not running: nothing is balanced, and no VIP is held",
                  "systemctl enable --now sluice; 'journalctl -u sluice' says why it ended"));
        }
      }
      case ELSEWHERE, STILL -> {}
    }
    return findings;
  }

  /** Judges a daemon that does not answer. */
  public static Finding still(StuckDaemon what) {
    return Finding.fail(
        "daemon", "process " + what.pid() + " does not answer: " + what.fact(), what.remedy());
  }

  /**
   * Judges whether the newest file is in force.
   *
   * @param report null: no daemon answers
   */
  public static List<Finding> examineFile(@Nullable StatusReport report) {
    return report == null || report.refusal() == null
        ? List.of()
        : List.of(
            Finding.fail(
                "file",
                report.refusal(),
                report.problems(),
                ProblemCode.CONFIG_REFUSED,
                ProblemCode.CONFIG_ON_TRIAL));
  }

  /**
   * Judges whether connections have to give way to newer ones.
   *
   * @param table null: nobody knows
   */
  public static List<Finding> examineTable(@Nullable ConnectionTable table) {
    return table == null || !table.full()
        ? List.of()
        : List.of(
            Finding.warn("connections", table.fact(), table.remedy())
                .covering(ProblemCode.TABLE_FULL));
  }

  /** The configuration of the installed service, as its unit and what was changed there say. */
  public static Path file() {
    List<String> lines =
        ProgramOutput.lines("systemctl", "show", "--property=Environment", "--value", "sluice");
    return lines == null ? FILE : file(lines);
  }

  static Path file(List<String> environment) {
    return environment.stream()
        .flatMap(line -> List.of(line.split(" ", -1)).stream())
        .filter(word -> word.startsWith("CONFIG=/"))
        .map(word -> Path.of(word.substring("CONFIG=".length())))
        .findFirst()
        .orElse(FILE);
  }
}
