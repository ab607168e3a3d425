package dev.sluice.cli.status;

import static dev.sluice.cli.status.StatusReportFormatter.LINE_WIDTH;
import static dev.sluice.cli.status.StatusReportFormatter.counters;

import dev.sluice.api.override.DrainedMachine;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.VrrpLoop;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.api.status.VrrpReport.Tracker;
import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.text.ProblemAndSymptomFormatter;
import dev.sluice.cli.text.TextTable;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Formats the VRRP instances, sync groups, trackers and VIPs of one status report, for {@code
 * sluice status} and {@code sluice get}. {@link StatusReportFormatter} creates one instance per
 * report.
 */
final class VrrpStatusFormatter {
  private final StatusReport report;
  private final Instant now;
  private final boolean wide;

  /**
   * This host, if one of its instances is on standby after a switchover and the host is also
   * drained as a real server.
   */
  private final Optional<DrainedMachine> drainedLocalHost;

  VrrpStatusFormatter(StatusReport report, Instant now, boolean wide) {
    this.report = report;
    this.now = now;
    this.wide = wide;
    this.drainedLocalHost = findDrainedLocalHost(report);
  }

  /**
   * Returns the instances, each with its faults and deviations from the configuration, followed by
   * the sync groups.
   */
  String instancesAndGroups() {
    var table = new TextTable("  ");
    instanceRows(table);
    groupRows(table);
    return table.text();
  }

  /**
   * Returns the VRRP section of the status. Unless the output is wide, it omits the faults, which
   * {@link ProblemAndSymptomFormatter} lists above it.
   */
  String section() {
    var table = new TextTable("  ");
    if (wide) {
      instanceRows(table);
    } else {
      report.vrrp().forEach(v -> briefRows(table, v));
    }
    groupRows(table);
    return table.text() + timerLatencyLine();
  }

  /**
   * Returns a line on how late VRRP's timers have fired. It is empty without {@code -o wide}, or if
   * no timer has run yet.
   */
  private String timerLatencyLine() {
    VrrpLoop loop = report.vrrpLoop();
    if (!wide || loop.timers() == 0) {
      return "";
    }
    return "  timers late by "
        + millis(loop.lateP99Micros())
        + " (p99), "
        + millis(loop.lateWorstMicros())
        + " at worst"
        + (loop.realTime() ? "" : "; without real-time priority")
        + (counters(loop.unmatched()).isEmpty() ? "" : "; " + counters(loop.unmatched()))
        + "\n";
  }

  private static String millis(long micros) {
    return String.format(Locale.ROOT, "%.1f ms", micros / 1000.0);
  }

  /** Returns the lines of the instances, without the sync groups. */
  String instances() {
    var table = new TextTable("  ");
    instanceRows(table);
    return table.text();
  }

  /** Returns one line per sync group. */
  String groups() {
    var table = new TextTable("  ");
    groupRows(table);
    return table.text();
  }

  private void instanceRows(TextTable table) {
    for (VrrpReport v : report.vrrp()) {
      table.row(
          v.name(),
          v.state().wireName(),
          HumanUnits.since(v.since(), now),
          "vrid " + v.vrid(),
          "v" + v.version(),
          v.interfaceName() == null ? "-" : v.interfaceName(),
          "priority " + priority(v),
          "master " + (v.master() == null ? "unknown" : v.master()),
          v.vips().isEmpty() ? "-" : String.join(" ", v.vips()));
      deviations(table, v);
      v.faults().forEach(fault -> table.row("    fault: " + fault));
      if (wide && !v.cause().isEmpty()) {
        table.row("    why: " + v.cause());
      }
      if (wide) {
        table.row("    " + lease(v));
      }
      if (wide && !counters(v.counters()).isEmpty()) {
        table.row("    " + counters(v.counters()));
      }
    }
  }

  /**
   * Appends the short form of an instance: one row, followed by its VIPs and its master, wrapped to
   * the line width.
   */
  private void briefRows(TextTable table, VrrpReport v) {
    table.row(
        v.name(),
        v.state().wireName(),
        "for " + HumanUnits.since(v.since(), now),
        "priority " + priority(v),
        v.interfaceName() == null ? "" : "on " + v.interfaceName());
    var line = new StringBuilder("   ");
    for (String vip : v.vips()) {
      if (line.length() + vip.length() + 3 > LINE_WIDTH) {
        table.row(line.toString());
        line.setLength(3);
      }
      line.append(' ').append(vip);
    }
    String master =
        v.state() == InstanceState.MASTER
            ? ""
            : v.master() == null ? " no master is known" : " master is " + v.master();
    if (line.length() + master.length() + 3 > LINE_WIDTH && !master.isEmpty()) {
      table.row(line.toString());
      line.setLength(3);
    }
    line.append(line.length() == 3 || master.isEmpty() ? master : " " + master);
    if (line.length() > 3) {
      table.row(line.toString());
    }
    deviations(table, v);
  }

  /** Appends rows that explain a changed priority, or a standby after a switchover or drain. */
  private void deviations(TextTable table, VrrpReport v) {
    if (v.priority() != v.effectivePriority() && !v.priorityTerms().isEmpty()) {
      table.row("    priority " + v.effectivePriority() + ": " + list(v.priorityTerms()));
    }
    if (v.standsBackSince() != null) {
      table.row(
          "    drained for "
              + HumanUnits.since(v.standsBackSince(), now)
              + " after a switchover or drain; to end it: "
              + howToEndStandby(v));
    }
  }

  private String howToEndStandby(VrrpReport v) {
    return drainedLocalHost
        .map(DrainedMachine::remedy)
        .orElse(
            "'sluice switchover "
                + v.name()
                + " --back', or 'sluice undrain director' for all instances");
  }

  private static Optional<DrainedMachine> findDrainedLocalHost(StatusReport report) {
    if (report.overrides().isEmpty()
        || report.vrrp().stream().allMatch(v -> v.standsBackSince() == null)) {
      return Optional.empty(); // Skip the slow scan of all services.
    }
    return report.services().stream()
        .flatMap(service -> service.reals().stream())
        .flatMap(real -> Stream.ofNullable(real.drainedMachine()))
        .filter(DrainedMachine::here)
        .findFirst();
  }

  /**
   * Describes the VIP lease, which makes the instance's addresses expire if the daemon stops
   * renewing them.
   */
  private static String lease(VrrpReport v) {
    int seconds = v.lease().seconds();
    return seconds == 0
        ? "addresses never expire (vip_lease 0)"
        : "addresses expire after "
            + seconds
            + " s without a running daemon"
            + (v.lease().runs()
                ? ""
                : v.state() == InstanceState.MASTER
                    ? ", once another router has been seen"
                    : ", when MASTER");
  }

  private void groupRows(TextTable table) {
    report
        .syncGroups()
        .forEach(
            g -> table.row(g.name(), g.state().wireName(), "", "group of " + list(g.members())));
  }

  /** Returns one line for each object that an instance tracks. */
  String trackers() {
    var table = new TextTable("  ");
    for (VrrpReport v : report.vrrp()) {
      for (Tracker t : v.trackers()) {
        table.row(
            t.kind().wireName() + " " + t.name(),
            "of " + v.name(),
            t.standing(),
            t.weight() != 0
                ? "weight " + t.weight()
                : t.fused() ? "triggers immediate takeover" : "FAULT while it fails",
            t.term() == 0 ? "adds nothing" : (t.term() > 0 ? "adds +" : "adds ") + t.term(),
            t.evidence());
      }
    }
    return table.text();
  }

  /** Returns one line per VIP, including the announced addresses. */
  String vips() {
    var table = new TextTable("  ");
    for (VrrpReport v : report.vrrp()) {
      for (String vip : v.vips()) {
        table.row(
            vip,
            "of " + v.name(),
            v.state().wireName(),
            "master " + (v.master() == null ? "unknown" : v.master()),
            wide ? "for " + HumanUnits.since(v.since(), now) : "",
            wide && v.interfaceName() != null ? "on " + v.interfaceName() : "");
      }
    }
    return table.text() + AnnouncedAddressFormatter.addresses(report.announce(), now);
  }

  private static String priority(VrrpReport v) {
    return v.priority() == v.effectivePriority()
        ? Integer.toString(v.priority())
        : v.effectivePriority() + " of " + v.priority();
  }

  private static String list(Iterable<String> words) {
    return String.join(", ", words);
  }
}
