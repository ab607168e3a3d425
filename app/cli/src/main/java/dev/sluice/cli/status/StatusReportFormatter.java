package dev.sluice.cli.status;

import dev.sluice.api.command.CommandWording;
import dev.sluice.api.status.HookOrigin;
import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.SourceReport;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.Bfd;
import dev.sluice.api.status.StatusReport.ConnectionTable;
import dev.sluice.api.status.StatusReport.Interface;
import dev.sluice.api.status.StatusReport.Plane;
import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.text.ProblemAndSymptomFormatter;
import dev.sluice.cli.text.RemedyDeduplicator;
import dev.sluice.cli.text.TextTable;
import dev.sluice.linux.Wording;
import java.io.PrintStream;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Formats a status report as the output of {@code sluice status}: problems first, and then one
 * section per subsystem. Most sections are delegated to classes such as {@link VrrpStatusFormatter}
 * and {@link ServiceStatusFormatter}. {@code sluice get} prints single parts through {@link
 * #lines}.
 *
 * <p>An instance formats one report, on one thread. For {@code status}, the daemon normally runs
 * this class itself and sends the finished text.
 */
public final class StatusReportFormatter {
  static final String NONE = "  none\n";

  /**
   * The width into which lines about healthy objects must fit. {@code -o wide} shows the details
   * that are left out.
   */
  static final int LINE_WIDTH = 80;

  private final StatusReport report;
  private final Instant now;
  private final boolean wide;
  private final VrrpStatusFormatter vrrp;
  private final ServiceStatusFormatter services;

  /**
   * Creates a formatter for one report.
   *
   * @param now the time from which the ages of states are computed
   * @param wide whether to include counters and every problem
   */
  public StatusReportFormatter(StatusReport report, Instant now, boolean wide) {
    this.report = report;
    this.now = now;
    this.wide = wide;
    this.vrrp = new VrrpStatusFormatter(report, now, wide);
    this.services = new ServiceStatusFormatter(report, now, wide);
  }

  /**
   * Prints the complete status. The services are printed one by one instead of being buffered,
   * because there may be ten thousand.
   */
  public void print(PrintStream to, CommandWording wording) {
    var out = new StringBuilder();
    out.append(headerLine());
    var remedies = new RemedyDeduplicator(wording);
    String trouble = ProblemAndSymptomFormatter.problemList(report, now, wide, remedies);
    if (!trouble.isEmpty()) {
      section(out, "Trouble", trouble);
    }
    String programs = TrackedProgramFormatter.of(report);
    if (!programs.isEmpty()) {
      section(out, "Programs", programs);
    }
    if (report.announce() == null || !report.vrrp().isEmpty()) {
      section(out, "VRRP", vrrp.section());
    }
    if (report.announce() != null) {
      section(out, "Announced", AnnouncedAddressFormatter.status(report.announce(), now));
    }
    if (!report.floatingAddresses().isEmpty()) {
      section(
          out,
          "Floating addresses",
          FloatingAddressFormatter.status(report.floatingAddresses(), now));
    }
    if (report.site() != null) {
      section(out, "Sites", SiteStatusFormatter.status(report.site()));
    }
    if (report.kubernetes() != null) {
      section(out, "Kubernetes", KubernetesStatusFormatter.status(report.kubernetes(), now));
    }
    if (!report.bfd().isEmpty()) {
      section(out, "BFD", bfd());
    }
    if (report.cluster() != null) {
      section(out, "Directors", ClusterStatusFormatter.of(report.cluster()));
    }
    if (!report.peers().isEmpty()) {
      section(out, "Peers", PeerStatusFormatter.of(report, now, wide, remedies));
    }
    boolean forwards = !isVrrpOnly(report);
    if (forwards) {
      to.print(out.append("\nServices\n"));
      services.print(to);
      out.setLength(0);
    }
    if (!report.sources().isEmpty()) {
      section(out, "Server discovery", sources());
    }
    if (!report.overrides().isEmpty() || report.blockCount() > 0) {
      section(
          out,
          "Runtime overrides",
          services.overrides() + BlockedClientsFormatter.count(report.blockCount()));
    }
    if (forwards) {
      section(out, "Forwarding", plane());
    }
    if (!report.scripts().isEmpty()) {
      section(out, "Scripts", scripts());
    }
    to.print(out);
  }

  /**
   * Returns whether the director has VRRP instances but nothing to forward, as when it only
   * provides the VIP for a local proxy.
   */
  static boolean isVrrpOnly(StatusReport report) {
    return !report.vrrp().isEmpty()
        && report.plane().kind() == PlaneType.NONE
        && !report.plane().failed()
        && report.kubernetes() == null
        && report.services().isEmpty();
  }

  /**
   * Returns the lines that {@code sluice get} prints for one of the kinds in {@link
   * GetCommand#OBJECTS}.
   */
  String lines(String object) {
    return switch (object) {
      case "services" -> services.serviceLines();
      case "reals" -> services.reals();
      case "vrrp" -> vrrp.instancesAndGroups();
      case "instances" -> vrrp.instances();
      case "groups" -> vrrp.groups();
      case "scripts" -> scripts();
      case "trackers" -> vrrp.trackers();
      case "vips" -> vrrp.vips();
      case "bfd" -> bfd();
      case "peers" -> peers();
      case "directors" ->
          report.cluster() == null ? "" : ClusterStatusFormatter.of(report.cluster());
      default -> services.checks();
    };
  }

  private static void section(StringBuilder out, String title, String body) {
    out.append('\n').append(title).append('\n').append(body.isEmpty() ? NONE : body);
  }

  private String headerLine() {
    String file = report.configFile() == null ? "no configuration file" : report.configFile();
    String daemon =
        "sluice "
            + report.version()
            + "  pid "
            + report.pid()
            + "  up "
            + HumanUnits.since(report.startedAt(), now)
            + "  generation "
            + report.generation()
            + (report.revision() == 0 ? "" : "  revision " + report.revision());
    return daemon + (daemon.length() + 2 + file.length() > LINE_WIDTH ? "\n" : "  ") + file + "\n";
  }

  private String sources() {
    var table = new TextTable("  ");
    for (SourceReport s : report.sources()) {
      table.row(
          s.source(),
          Wording.count(s.servers(), "server"),
          s.answeredAt() == null
              ? "no valid answer since startup"
              : "last valid answer " + HumanUnits.since(s.answeredAt(), now) + " ago");
    }
    return table.text();
  }

  /** Returns one line per BFD session. */
  String bfd() {
    var table = new TextTable("  ");
    for (Bfd b : report.bfd()) {
      table.row(
          b.name(),
          b.state().name(),
          HumanUnits.since(b.since(), now),
          "with " + b.neighbour(),
          b.reason().isEmpty()
              ? "interval " + amount(b.txMs()) + " ms, timeout " + amount(b.detectionMs()) + " ms"
              : b.reason(),
          failed(b.flaps()));
      if (wide && !counters(b.counters()).isEmpty()) {
        table.row("    " + counters(b.counters()));
      }
    }
    return table.text();
  }

  private static String amount(double millis) {
    return new DecimalFormat("0.###", DecimalFormatSymbols.getInstance(Locale.ROOT)).format(millis);
  }

  /**
   * Describes where the data plane is attached. The configured mode is shown only while the plane
   * is not attached to any interface.
   */
  private static String attachment(Plane plane) {
    long attached = plane.interfaces().stream().filter(i -> i.hook() != null).count();
    return attached == 0
        ? "not attached (mode " + plane.mode() + ")"
        : "attached to " + Wording.count(attached, "interface");
  }

  private String plane() {
    Plane plane = report.plane();
    var table = new TextTable("  ");
    boolean bpf = plane.kind() == PlaneType.XDP;
    table.row(
        (bpf ? "eBPF, " + attachment(plane) : plane.kind().wireName())
            + (plane.reason() == null || (bpf && !wide) ? "" : ", as " + plane.reason())
            + (plane.adopted() ? ", adopted from the previous daemon" : "")
            + (plane.note() == null || plane.failed() ? "" : ": " + plane.note()));
    for (Interface i : plane.interfaces()) {
      String hook = i.hook();
      table.rowWithin(
          wide || plane.failed() ? Integer.MAX_VALUE : LINE_WIDTH,
          "  " + i.name(),
          hook == null ? "not attached" : hook,
          wide || hook == null || i.is(HookOrigin.FALLBACK)
              ? i.reason()
              : "(the kernel hook for incoming packets)");
    }
    ConnectionTable connections = plane.table();
    if (wide && connections != null && connections.entries() > 0) {
      table.row(
          "  connection table: %,d of %,d entries used"
              .formatted(connections.entries(), connections.places()));
    }
    if (wide && !counters(plane.verdicts()).isEmpty()) {
      table.row("  " + counters(plane.verdicts()));
    }
    Long trimmedPackets = plane.untold();
    if (trimmedPackets != null && trimmedPackets > 0) {
      table.row(
          "  packets trimmed or dropped to prevent a forged client address: " + trimmedPackets);
    }
    return table.text();
  }

  /** Returns one line per tracked script. */
  String scripts() {
    var table = new TextTable("  ");
    report
        .scripts()
        .forEach(s -> table.row(s.name(), s.result().wireName(), s.evidence(), failed(s.flaps())));
    return table.text();
  }

  private static String failed(long times) {
    return times == 0 ? "" : "failed " + Wording.count(times, "time");
  }

  /** Formats the counters that are not zero, sorted by name. */
  static String counters(Map<String, Long> counters) {
    return new TreeMap<>(counters)
        .entrySet().stream()
            .filter(c -> c.getValue() != 0)
            .map(c -> c.getKey() + " " + c.getValue())
            .collect(Collectors.joining("  "));
  }

  /** Returns the arguments with which {@code sluice status} requests this text from the daemon. */
  public static List<String> textRequest(boolean wide, boolean sudo) {
    var words = new ArrayList<>(wide ? List.of("status", "wide") : List.of("status"));
    if (sudo) {
      words.add("sudo");
    }
    return words;
  }

  /** Returns one line per peer director. */
  String peers() {
    return PeerStatusFormatter.table(report.peers(), now, wide);
  }
}
