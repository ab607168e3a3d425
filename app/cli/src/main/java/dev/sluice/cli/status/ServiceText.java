package dev.sluice.cli.status;

import static dev.sluice.cli.status.StatusText.COLUMNS;
import static dev.sluice.cli.status.StatusText.NONE;

import dev.sluice.api.override.DrainedMachine;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.status.ClientRates;
import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServerTrouble;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.Check;
import dev.sluice.api.status.StatusReport.CheckDetail;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.api.status.StatusReport.Symptom;
import dev.sluice.api.why.WhyService;
import dev.sluice.cli.text.ClientRatesText;
import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.text.TextTable;
import dev.sluice.cli.text.TroubleText;
import dev.sluice.config.model.check.WeightReport;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import java.io.PrintStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The services, their servers and their runtime overrides in {@code status} and {@code get}. */
public final class ServiceText {
  private final StatusReport report;
  private final Instant now;
  private final boolean wide;

  /** The signs that concern a service. */
  private final Function<Service, List<Symptom>> signsOf;

  /** The start of each drain and maintenance, by {@code SERVICE} or {@code SERVICE SERVER}. */
  private final Map<String, String> drainedSince = new HashMap<>();

  /** The names of overridden objects, by the same keys; noted while the services are printed. */
  private final Map<String, @Nullable String> names = new HashMap<>();

  ServiceText(StatusReport report, Instant now, boolean wide) {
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

  /** Each service with its real servers. */
  void print(PrintStream to) {
    boolean some = false;
    var out = new StringBuilder();
    for (Service s : report.services()) {
      some = true;
      noteNames(s);
      out.append("  ").append(serviceLine(s)).append('\n');
      out.append(clients(s));
      if (s.sorryServer() != null) {
        out.append("      sorry server ")
            .append(s.sorryServer())
            .append(s.sorryServerActive() ? " takes all traffic now\n" : " is not in use\n");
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
    } else {
      to.print(ClientRatesText.lacking(report.ratesLack()));
    }
  }

  /** The rates of the whole cluster; empty if the service has had no attempt for a minute. */
  private static String clients(Service s) {
    ClientRates rates = s.clients();
    return rates == null ? "" : "      clients: " + ClientRatesText.rates(rates.recent()) + "\n";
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

  /** The drained servers that are directors, by their addresses and ports. */
  private Map<String, DrainedMachine> drainedMachines() {
    Map<String, DrainedMachine> machines = new HashMap<>();
    if (!drainedSince.isEmpty()) {
      for (Service service : report.services()) {
        for (StatusReport.Real real : service.reals()) {
          DrainedMachine machine = real.drainedMachine();
          if (machine != null) {
            machines.put(Addresses.endpoint(real.address(), real.port()), machine);
          }
        }
      }
    }
    return machines;
  }

  String overrides() {
    Map<String, DrainedMachine> machines = drainedMachines();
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
          endOf(o, machines.get(real)));
    }
    return table.text();
  }

  private static String endOf(ServiceOverride o, @Nullable DrainedMachine machine) {
    return machine == null || o.admin() == null
        ? "ends with: " + endCommand(o)
        : "to end the drain, " + machine.remedy();
  }

  /** A reset would also undo weights, and remove what was added. */
  private static String endCommand(ServiceOverride o) {
    if (o.admin() == null) {
      return "sluice reset " + o.words();
    }
    boolean more = o.weight() != null || o.added();
    return "sluice undrain "
        + o.words()
        + (more ? " ('reset' also removes its other overrides)" : "");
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

  /** Whether a server has drained itself, or would have if it were not the last one. */
  public static boolean asksForDrain(Real r) {
    String source = r.weightSource();
    return r.drainsItself() || (source != null && source.endsWith(WeightReport.SPARED));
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
            + (asksForDrain(r) ? r.weightSource() + "; " : "")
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
  String reals() {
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
        c.ofAgent() ? "" : c.phase().word(),
        HumanUnits.since(c.since(), now),
        c.ofAgent() ? "" : (c.passed() ? "passed " : "failed ") + c.inARow() + " in a row",
        c.failed() == 0 ? "" : "failed " + c.failed() + " of " + c.runs(),
        c.downtimeSeconds() < 0.5 ? "" : "down " + Math.round(c.downtimeSeconds()) + " s in total",
        c.evidence() + (c.at() == null ? "" : " (" + c.durationMs() + " ms)"));
  }
}
