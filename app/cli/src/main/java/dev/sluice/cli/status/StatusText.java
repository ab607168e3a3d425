package dev.sluice.cli.status;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServerTrouble;
import dev.sluice.api.status.SourceReport;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.Bfd;
import dev.sluice.api.status.StatusReport.Check;
import dev.sluice.api.status.StatusReport.CheckDetail;
import dev.sluice.api.status.StatusReport.ConnectionTable;
import dev.sluice.api.status.StatusReport.Interface;
import dev.sluice.api.status.StatusReport.Plane;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.api.status.StatusReport.Symptom;
import dev.sluice.api.status.StatusReport.VrrpLoop;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.api.status.VrrpReport.Tracker;
import dev.sluice.api.why.WhyService;
import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.text.TextTable;
import dev.sluice.cli.text.TroubleText;
import dev.sluice.linux.ObjectNames;
import java.io.PrintStream;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A status report as one screen of text: first what is wrong, then how everything stands. */
public final class StatusText {
  private static final String NONE = "  none\n";

  /** Lines about what is healthy fit into this width; {@code -o wide} has the details. */
  private static final int COLUMNS = 80;

  private final StatusReport report;
  private final Instant now;
  private final boolean wide;

  /** The signs that concern a service. */
  private final Function<Service, List<Symptom>> signsOf;

  /** The start of each drain and maintenance, by {@code SERVICE} or {@code SERVICE SERVER}. */
  private final Map<String, String> drainedSince = new HashMap<>();

  /** The names of overridden objects, by the same keys; noted while the services are printed. */
  private final Map<String, @Nullable String> names = new HashMap<>();

  /**
   * @param now for "since" as lengths of time
   * @param wide with counters, and with every problem
   */
  public StatusText(StatusReport report, Instant now, boolean wide) {
    this.report = report;
    this.now = now;
    this.wide = wide;
    this.signsOf = WhyService.signs(report.signs());
    for (ServiceOverride o : report.overrides()) {
      names.put(o.service(), null);
      names.put(o.service() + " " + o.real(), o.name());
      if (o.admin() != null) {
        drainedSince.put(o.real() == null ? o.service() : o.service() + " " + o.real(), o.since());
      }
    }
  }

  /** Prints the whole screen, the services one by one: there may be ten thousand. */
  public void print(PrintStream to) {
    var out = new StringBuilder();
    out.append(head());
    String trouble = TroubleText.of(report, now, wide);
    if (!trouble.isEmpty()) {
      section(out, "Trouble", trouble);
    }
    if (report.announce() == null || !report.vrrp().isEmpty()) {
      section(out, "VRRP", vrrpTold());
    }
    String programs = ProgramText.of(report);
    if (!programs.isEmpty()) {
      section(out, "Programs", programs);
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
      section(out, "Peers", PeerText.of(report.peers(), now, wide));
    }
    to.print(out.append("\nServices\n"));
    services(to);
    out.setLength(0);
    if (!report.sources().isEmpty()) {
      section(out, "Server discovery", sources());
    }
    if (!report.overrides().isEmpty()) {
      section(out, "Runtime overrides", overrides());
    }
    section(out, "Forwarding", plane());
    if (!report.scripts().isEmpty()) {
      section(out, "Scripts", scripts());
    }
    to.print(out);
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

  /** The instances; below one that is not as configured, why; then the groups. */
  String vrrp() {
    var table = new TextTable("  ");
    instanceRows(table);
    groupRows(table);
    return table.text();
  }

  /** Instances and groups without their faults, which {@link TroubleText} shows above. */
  private String vrrpTold() {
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
          "    on standby for "
              + HumanUnits.since(v.standsBackSince(), now)
              + " after a switchover or drain; to end it: 'sluice switchover "
              + v.name()
              + " --back', or 'sluice undrain director' for all instances");
    }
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

  private static String priority(VrrpReport v) {
    return v.priority() == v.effectivePriority()
        ? Integer.toString(v.priority())
        : v.effectivePriority() + " of " + v.priority();
  }

  /** Each service with its real servers. */
  private void services(PrintStream to) {
    boolean some = false;
    var out = new StringBuilder();
    for (Service s : report.services()) {
      some = true;
      noteNames(s);
      out.append("  ").append(serviceLine(s)).append('\n');
      if (s.sorryServer() != null) {
        out.append("      sorry server ")
            .append(s.sorryServer())
            .append(s.sorryServerActive() ? " takes all traffic now\n" : " is on standby\n");
      }
      if (s.failOpenActive()) {
        out.append("      ").append(ServerTrouble.FAILS_OPEN).append('\n');
      }
      var reals = new TextTable("      ");
      List<Symptom> signs = signsOf.apply(s);
      for (Real real : s.reals()) {
        realRow(reals, s, real, signs);
      }
      to.print(out.append(reals.text()));
      out.setLength(0);
    }
    if (!some) {
      to.print(NONE);
    }
  }

  private void noteNames(Service s) {
    String service = s.vip().startsWith("fwmark ") ? s.vip() : serviceName(s);
    if (names.containsKey(service)) {
      names.put(service, s.name());
      s.reals()
          .forEach(r -> names.replace(service + " " + endpoint(r.address(), r.port()), r.name()));
    }
  }

  private static String words(ServiceOverride o) {
    var words = new ArrayList<String>();
    if (o.added() || o.removed()) {
      words.add(o.added() ? "added" : "removed");
    }
    if (o.weight() != null) {
      words.add("weight " + o.weight());
    }
    if (o.admin() != null) {
      ServiceChange.Then then = o.then();
      words.add(
          o.admin()
              + (then == null ? "" : " (deadline " + o.deadline() + ", then " + then.word() + ")"));
    }
    return String.join(", ", words);
  }

  private String label(String service) {
    return ObjectNames.label(names.get(service), service);
  }

  private String overrides() {
    var table = new TextTable("  ");
    for (ServiceOverride o : report.overrides()) {
      String real = o.real();
      table.row(
          real == null
              ? label(o.service())
              : ObjectNames.label(names.get(o.service() + " " + real), real)
                  + " of "
                  + label(o.service()),
          words(o),
          "for " + HumanUnits.since(o.since(), now),
          "ends with: " + endCommand(o));
    }
    return table.text();
  }

  /** A reset would also undo weights, and remove what was added. */
  private static String endCommand(ServiceOverride o) {
    if (o.admin() == null) {
      return "sluice reset " + o.words();
    }
    boolean more = o.weight() != null || o.added();
    return "sluice undrain " + o.words() + (more ? " ('reset' undoes the rest too)" : "");
  }

  /** The services alone, a line each. */
  String serviceLines() {
    var text = new StringBuilder();
    report.services().forEach(s -> text.append("  ").append(serviceLine(s)).append('\n'));
    return text.toString();
  }

  private String serviceLine(Service s) {
    int up = 0;
    long active = 0;
    for (Real real : s.reals()) {
      up += real.carriesTraffic() ? 1 : 0;
      active += real.active();
    }
    long paused = s.reals().stream().filter(Real::showsPause).count();
    return s.label()
        + "  "
        + s.scheduler()
        + " "
        + s.mode()
        + "  "
        + s.state().name()
        + " "
        + up
        + "/"
        + s.reals().size()
        + (paused == 0 ? "" : ", " + paused + " paused")
        + (TroubleText.forwardsNothing(report.plane())
            ? ", clients not served"
            : s.notForwarded() != null && report.plane().kind() != PlaneType.NONE
                ? ", not forwarded"
                : TroubleText.ofService(signsOf.apply(s)))
        + (wide || s.quorum() > 1 ? "  quorum " + s.quorum() : "")
        + "  connections "
        + HumanUnits.amount(active)
        + (wide
            ? "  total " + HumanUnits.amount(s.connections()) + traffic(s.inPackets(), s.inBytes())
            : "")
        + (s.persistence() == 0 ? "" : "  persistent " + persistence(s))
        + seen(s)
        + (s.synProxy() ? "  SYN proxy on" : "")
        + (report.plane().kind() == PlaneType.IPVS
                && s.reals().stream().anyMatch(r -> r.redispatched() != null)
            ? "  no redispatch with IPVS"
            : "")
        + (s.byHand() ? "  added with ipvsadm" : "");
  }

  /** Why a server is paused, before the last result of its check; empty if that says it. */
  public static String pause(Real r) {
    String reason = r.pauseReason();
    if (reason == null || (r.check() != null && reason.equals(r.check().evidence()))) {
      return "";
    }
    return reason + (r.silent() ? "; " : "; before: ");
  }

  /** What the servers see with full NAT; of many addresses the first. */
  private static String seen(Service s) {
    List<String> seen = s.localAddresses();
    return seen == null
        ? ""
        : "  servers see "
            + seen.getFirst()
            + (seen.size() == 1 ? "" : " and " + (seen.size() - 1) + " more");
  }

  /** {@code 300 s}, or {@code 300 s by /24} where a client is a network. */
  public static String persistence(Service s) {
    return s.persistence() + " s" + (isByHost(s) ? "" : " by /" + s.clientPrefix());
  }

  /** Whether persistence tells each address from all others. */
  public static boolean isByHost(Service s) {
    return s.clientPrefix() == 128 || (s.clientPrefix() == 32 && s.vip().indexOf(':') < 0);
  }

  /** {@code 192.0.2.10:443/tcp}, {@code [2001:db8::10]:53/udp}. */
  public static String serviceName(Service s) {
    return endpoint(s.vip(), s.port()) + "/" + s.protocol().toLowerCase(Locale.ROOT);
  }

  private static String endpoint(String address, int port) {
    return (address.indexOf(':') < 0 ? address : "[" + address + "]") + ":" + port;
  }

  /** How long a server has been in its state; empty: that is not known. */
  private String age(Service s, Real r) {
    if (r.drain() != null) {
      return HumanUnits.since(r.drain().since(), now);
    }
    if (r.state().isTakenOut()) {
      // The report does not have the family of a firewall mark, but overrides are named with it.
      String service =
          s.vip().startsWith("fwmark ")
              ? s.vip() + (r.address().contains(":") ? " inet6" : "")
              : serviceName(s);
      String since =
          drainedSince.getOrDefault(
              service + " " + endpoint(r.address(), r.port()), drainedSince.get(service));
      return since == null ? "" : HumanUnits.since(since, now);
    }
    Check check = r.check();
    return check == null ? "" : HumanUnits.since(check.since(), now);
  }

  private void realRow(TextTable table, Service s, Real r, List<Symptom> signs) {
    Check check = r.check();
    String weight =
        r.weight() == r.configuredWeight()
            ? "weight " + r.weight()
            : "weight " + r.weight() + " of " + r.configuredWeight();
    String since = age(s, r);
    String state =
        r.shownState().toUpperCase(Locale.ROOT)
            + (since.isEmpty() || r.paused() != null ? "" : " " + since);
    String active = "active " + HumanUnits.amount(r.active());
    String notes =
        TroubleText.ofReal(signs, endpoint(r.address(), r.port()))
            + (ServerTrouble.awaitsFirstCheck(r) ? "waits for a check to pass; " : "")
            + (r.reserve() ? "at another site, in reserve; " : "")
            + pause(r);
    String seen = check == null ? "not checked" : evidence(check);
    if (wide) {
      table.row(
          r.label(),
          state,
          weight,
          active,
          "inactive " + HumanUnits.amount(r.inactive()),
          "total " + HumanUnits.amount(r.connections()) + traffic(r.inPackets(), r.inBytes()),
          notes + seen);
    } else if (check != null && notes.isEmpty() && r.state() == ServerCondition.UP) {
      table.rowWithin(COLUMNS, r.label(), state, weight, active, result(check));
    } else {
      table.row(r.label(), state, weight, active, notes + seen);
    }
  }

  /** What a check saw the last time. */
  public static String evidence(Check check) {
    return result(check)
        + (check.durationMs() > 0 ? " (" + HumanUnits.millis(check.durationMs()) + ")" : "");
  }

  private static String result(Check check) {
    return check.type() + ": " + (check.evidence().isEmpty() ? "not yet" : check.evidence());
  }

  private static String traffic(long packets, long bytes) {
    return packets == 0
        ? ""
        : "  packets " + HumanUnits.amount(packets) + "  bytes " + HumanUnits.amount(bytes);
  }

  /** Every real server, a line each, with its service. */
  public String reals() {
    var table = new TextTable("  ");
    for (Service s : report.services()) {
      for (Real r : s.reals()) {
        Check check = wide ? r.check() : null;
        table.row(
            r.label(),
            "of " + s.label(),
            r.shownState().toUpperCase(Locale.ROOT),
            "weight " + r.weight(),
            "active " + HumanUnits.amount(r.active()),
            "inactive " + HumanUnits.amount(r.inactive()),
            "total "
                + HumanUnits.amount(r.connections())
                + (wide ? traffic(r.inPackets(), r.inBytes()) : ""),
            check == null ? "" : HumanUnits.since(check.since(), now),
            check == null ? "" : evidence(check));
      }
    }
    return table.text();
  }

  /** Every check, a line each. */
  String checks() {
    var table = new TextTable("  ");
    for (Service s : report.services()) {
      for (Real r : s.reals()) {
        Check check = r.check();
        if (wide && !r.checks().isEmpty()) {
          r.checks().forEach(c -> checkRow(table, s, r, c));
        } else if (check != null) {
          table.row(
              r.label(),
              "of " + s.label(),
              check.up() ? "passes" : "fails",
              HumanUnits.since(check.since(), now),
              evidence(check));
        }
      }
    }
    return table.text();
  }

  private void checkRow(TextTable table, Service s, Real r, CheckDetail c) {
    table.row(
        r.label(),
        "of " + s.label(),
        c.type() + " " + c.target(),
        c.phase().word(),
        HumanUnits.since(c.since(), now),
        (c.passed() ? "passed " : "failed ") + c.inARow() + " in a row",
        c.failed() == 0 ? "" : "failed " + c.failed() + " of " + c.runs(),
        c.downtimeSeconds() < 0.5 ? "" : "down " + Math.round(c.downtimeSeconds()) + " s in total",
        c.evidence() + (c.at() == null ? "" : " (" + c.durationMs() + " ms)"));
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
          wide || hook == null || i.reason().startsWith("instead of")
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
      table.row(
          "  untold " + untold + " (packets trimmed or dropped to protect the client's address)");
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
  private static String counters(Map<String, Long> counters) {
    return new TreeMap<>(counters)
        .entrySet().stream()
            .filter(c -> c.getValue() != 0)
            .map(c -> c.getKey() + " " + c.getValue())
            .collect(Collectors.joining("  "));
  }

  private static String list(Iterable<String> words) {
    return String.join(", ", words);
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
