package dev.sluice.cli.status;

import static dev.sluice.cli.status.StatusText.COLUMNS;
import static dev.sluice.cli.status.StatusText.counters;

import dev.sluice.api.override.DrainedMachine;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.VrrpLoop;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.api.status.VrrpReport.Tracker;
import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.text.TextTable;
import dev.sluice.cli.text.TroubleText;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** The VRRP instances and sync groups in {@code status} and {@code get}. */
final class VrrpText {
  private final StatusReport report;
  private final Instant now;
  private final boolean wide;

  /** This machine, if it is on standby and also drained as a server. */
  private final Optional<DrainedMachine> ownMachine;

  VrrpText(StatusReport report, Instant now, boolean wide) {
    this.report = report;
    this.now = now;
    this.wide = wide;
    this.ownMachine = findOwnMachine(report);
  }

  /** The instances; below one that is not as configured, why; then the groups. */
  String vrrp() {
    var table = new TextTable("  ");
    instanceRows(table);
    groupRows(table);
    return table.text();
  }

  /** Instances and groups without their faults, which {@link TroubleText} shows above. */
  String section() {
    var table = new TextTable("  ");
    if (wide) {
      instanceRows(table);
    } else {
      report.vrrp().forEach(v -> briefRows(table, v));
    }
    groupRows(table);
    return table.text() + loop();
  }

  /** How punctual VRRP is; nothing where no timer ever ran. */
  private String loop() {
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

  /** The instances alone. */
  String instances() {
    var table = new TextTable("  ");
    instanceRows(table);
    return table.text();
  }

  /** The sync groups alone. */
  String groups() {
    var table = new TextTable("  ");
    groupRows(table);
    return table.text();
  }

  private void instanceRows(TextTable table) {
    for (VrrpReport v : report.vrrp()) {
      table.row(
          v.name(),
          v.state().word(),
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

  /** An instance, and below it its addresses. */
  private void briefRows(TextTable table, VrrpReport v) {
    table.row(
        v.name(),
        v.state().word(),
        "for " + HumanUnits.since(v.since(), now),
        "priority " + priority(v),
        v.interfaceName() == null ? "" : "on " + v.interfaceName());
    var line = new StringBuilder("   ");
    for (String vip : v.vips()) {
      if (line.length() + vip.length() + 3 > COLUMNS) {
        table.row(line.toString());
        line.setLength(3);
      }
      line.append(' ').append(vip);
    }
    String master =
        v.state() == InstanceState.MASTER
            ? ""
            : v.master() == null ? " no master is known" : " master is " + v.master();
    if (line.length() + master.length() + 3 > COLUMNS && !master.isEmpty()) {
      table.row(line.toString());
      line.setLength(3);
    }
    line.append(line.length() == 3 || master.isEmpty() ? master : " " + master);
    if (line.length() > 3) {
      table.row(line.toString());
    }
    deviations(table, v);
  }

  /** Why an instance is not as configured. */
  private void deviations(TextTable table, VrrpReport v) {
    if (v.priority() != v.effectivePriority() && !v.priorityTerms().isEmpty()) {
      table.row("    priority " + v.effectivePriority() + ": " + list(v.priorityTerms()));
    }
    if (v.standsBackSince() != null) {
      table.row(
          "    drained for "
              + HumanUnits.since(v.standsBackSince(), now)
              + " after a switchover or drain; to end it: "
              + endOfStandby(v));
    }
  }

  private String endOfStandby(VrrpReport v) {
    return ownMachine
        .map(DrainedMachine::remedy)
        .orElse(
            "'sluice switchover "
                + v.name()
                + " --back', or 'sluice undrain director' for all instances");
  }

  private static Optional<DrainedMachine> findOwnMachine(StatusReport report) {
    if (report.overrides().isEmpty()
        || report.vrrp().stream().allMatch(v -> v.standsBackSince() == null)) {
      return Optional.empty(); // Reading all services takes long.
    }
    return report.services().stream()
        .flatMap(service -> service.reals().stream())
        .flatMap(real -> Stream.ofNullable(real.drainedMachine()))
        .filter(DrainedMachine::here)
        .findFirst();
  }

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
        .forEach(g -> table.row(g.name(), g.state().word(), "", "group of " + list(g.members())));
  }

  /** The tracked objects of every instance, a line each. */
  String trackers() {
    var table = new TextTable("  ");
    for (VrrpReport v : report.vrrp()) {
      for (Tracker t : v.trackers()) {
        table.row(
            t.kind().word() + " " + t.name(),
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

  /** Every virtual address, a line each. */
  String vips() {
    var table = new TextTable("  ");
    for (VrrpReport v : report.vrrp()) {
      for (String vip : v.vips()) {
        table.row(
            vip,
            "of " + v.name(),
            v.state().word(),
            "master " + (v.master() == null ? "unknown" : v.master()),
            wide ? "for " + HumanUnits.since(v.since(), now) : "",
            wide && v.interfaceName() != null ? "on " + v.interfaceName() : "");
      }
    }
    return table.text() + AnnounceText.addresses(report.announce(), now);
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
