package dev.sluice.cli.status;

import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.SourceReport;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.Bfd;
import dev.sluice.api.status.StatusReport.ConnectionTable;
import dev.sluice.api.status.StatusReport.Interface;
import dev.sluice.api.status.StatusReport.Plane;
import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.text.ShownRemedies;
import dev.sluice.cli.text.TextTable;
import dev.sluice.cli.text.TroubleText;
import dev.sluice.lvs.Plane.Attachment;
import java.io.PrintStream;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** A status report as one screen of text: first what is wrong, then how everything stands. */
public final class StatusText {
  static final String NONE = "  none\n";

  /** Lines about what is healthy fit into this width; {@code -o wide} has the details. */
  static final int COLUMNS = 80;

  private final StatusReport report;
  private final Instant now;
  private final boolean wide;
  private final VrrpText vrrp;
  private final ServiceText services;

  /**
   * @param now for "since" as lengths of time
   * @param wide with counters, and with every problem
   */
  public StatusText(StatusReport report, Instant now, boolean wide) {
    this.report = report;
    this.now = now;
    this.wide = wide;
    this.vrrp = new VrrpText(report, now, wide);
    this.services = new ServiceText(report, now, wide);
  }

  /** Prints the whole screen, the services one by one: there may be ten thousand. */
  public void print(PrintStream to) {
    var out = new StringBuilder();
    out.append(head());
    var remedies = new ShownRemedies();
    String trouble = TroubleText.of(report, now, wide, remedies);
    if (!trouble.isEmpty()) {
      section(out, "Trouble", trouble);
    }
    String programs = ProgramText.of(report);
    if (!programs.isEmpty()) {
      section(out, "Programs", programs);
    }
    if (report.announce() == null || !report.vrrp().isEmpty()) {
      section(out, "VRRP", vrrp.section());
    }
    if (report.announce() != null) {
      section(out, "Announced", AnnounceText.status(report.announce(), now));
    }
    if (!report.floatingAddresses().isEmpty()) {
      section(out, "Floating addresses", FloatingText.status(report.floatingAddresses(), now));
    }
    if (report.site() != null) {
      section(out, "Sites", SiteText.status(report.site()));
    }
    if (report.kubernetes() != null) {
      section(out, "Kubernetes", KubernetesText.status(report.kubernetes(), now));
    }
    if (!report.bfd().isEmpty()) {
      section(out, "BFD", bfd());
    }
    if (!report.peers().isEmpty()) {
      section(out, "Peers", PeerText.of(report, now, wide, remedies));
    }
    boolean forwards = !onlyMovesAddresses(report);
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
          out, "Runtime overrides", services.overrides() + BlockText.count(report.blockCount()));
    }
    if (forwards) {
      section(out, "Forwarding", plane());
    }
    if (!report.scripts().isEmpty()) {
      section(out, "Scripts", scripts());
    }
    to.print(out);
  }

  /** Whether the director has VRRP instances and nothing to forward, as in front of a proxy. */
  static boolean onlyMovesAddresses(StatusReport report) {
    return !report.vrrp().isEmpty()
        && report.plane().kind() == PlaneType.NONE
        && !report.plane().failed()
        && report.kubernetes() == null
        && report.services().isEmpty();
  }

  /** The lines of one of {@link GetVerb#OBJECTS}. */
  String lines(String object) {
    return switch (object) {
      case "services" -> services.serviceLines();
      case "reals" -> services.reals();
      case "vrrp" -> vrrp.vrrp();
      case "instances" -> vrrp.instances();
      case "groups" -> vrrp.groups();
      case "scripts" -> scripts();
      case "trackers" -> vrrp.trackers();
      case "vips" -> vrrp.vips();
      case "bfd" -> bfd();
      case "peers" -> peers();
      default -> services.checks();
    };
  }

  private static void section(StringBuilder out, String title, String body) {
    out.append('\n').append(title).append('\n').append(body.isEmpty() ? NONE : body);
  }

  private String head() {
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
    return daemon + (daemon.length() + 2 + file.length() > COLUMNS ? "\n" : "  ") + file + "\n";
  }

  private String sources() {
    var table = new TextTable("  ");
    for (SourceReport s : report.sources()) {
      table.row(
          s.source(),
          s.servers() == 1 ? "1 server" : s.servers() + " servers",
          s.answeredAt() == null
              ? "no valid answer since startup"
              : "last valid answer " + HumanUnits.since(s.answeredAt(), now) + " ago");
    }
    return table.text();
  }

  /** The BFD sessions, a line each. */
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

  /** Names the mode that was asked for only while the plane is attached nowhere. */
  private static String attachment(Plane plane) {
    long attached = plane.interfaces().stream().filter(i -> i.hook() != null).count();
    return attached == 0
        ? "not attached (mode " + plane.mode() + ")"
        : "attached to " + attached + (attached == 1 ? " interface" : " interfaces");
  }

  private String plane() {
    Plane plane = report.plane();
    var table = new TextTable("  ");
    boolean bpf = plane.kind() == PlaneType.XDP;
    table.row(
        (bpf ? "eBPF, " + attachment(plane) : plane.kind().word())
            + (plane.reason() == null || (bpf && !wide) ? "" : ", as " + plane.reason())
            + (plane.adopted() ? ", adopted from the previous daemon" : "")
            + (plane.note() == null || plane.failed() ? "" : ": " + plane.note()));
    for (Interface i : plane.interfaces()) {
      String hook = i.hook();
      table.rowWithin(
          wide || plane.failed() ? Integer.MAX_VALUE : COLUMNS,
          "  " + i.name(),
          hook == null ? "not attached" : hook,
          wide || hook == null || i.reason().startsWith(Attachment.INSTEAD_OF)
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
    Long untold = plane.untold();
    if (untold != null && untold > 0) {
      table.row("  packets trimmed or dropped to prevent a forged client address: " + untold);
    }
    return table.text();
  }

  /** The scripts, a line each. */
  String scripts() {
    var table = new TextTable("  ");
    report
        .scripts()
        .forEach(s -> table.row(s.name(), s.result().word(), s.evidence(), failed(s.flaps())));
    return table.text();
  }

  private static String failed(long times) {
    return times == 0 ? "" : "failed " + times + (times == 1 ? " time" : " times");
  }

  /** Those that count something. */
  static String counters(Map<String, Long> counters) {
    return new TreeMap<>(counters)
        .entrySet().stream()
            .filter(c -> c.getValue() != 0)
            .map(c -> c.getKey() + " " + c.getValue())
            .collect(Collectors.joining("  "));
  }

  /** The words by which {@code sluice status} asks the daemon for this text. */
  public static List<String> words(boolean wide) {
    return wide ? List.of("status", "wide") : List.of("status");
  }

  /** The other directors, a line each. */
  String peers() {
    return PeerText.table(report.peers(), now, wide);
  }
}
