package dev.sluice.cli.status;

import static dev.sluice.cli.status.StatusReportFormatter.LINE_WIDTH;
import static dev.sluice.cli.status.StatusReportFormatter.NONE;

import dev.sluice.api.override.DrainedMachine;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.status.ClientRates;
import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceProblemFormatter;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.Check;
import dev.sluice.api.status.StatusReport.CheckDetail;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.api.status.StatusReport.Symptom;
import dev.sluice.api.why.WhyService;
import dev.sluice.cli.text.ClientRatesFormatter;
import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.text.ProblemAndSymptomFormatter;
import dev.sluice.cli.text.TextTable;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.LegacySentences;
import dev.sluice.linux.ObjectNames;
import dev.sluice.linux.Wording;
import java.io.PrintStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Formats the services, real servers, health checks and runtime overrides of one status report, for
 * {@code sluice status} and {@code sluice get}. A runtime override is a change that a command has
 * made, such as a drain or a new weight.
 *
 * <p>{@link StatusReportFormatter} creates one instance per report and uses it on one thread.
 * {@link #print} collects the object names that {@link #overrides} shows, so it must be called
 * first.
 */
public final class ServiceStatusFormatter {
  private final StatusReport report;
  private @Nullable Set<String> overdueSubjects;
  private final Instant now;
  private final boolean wide;

  /**
   * Returns the symptoms that concern a service. A symptom is evidence that clients are not served.
   */
  private final Function<Service, List<Symptom>> symptomsOf;

  /**
   * The start time of each drain and maintenance. The key is {@code SERVICE} for a whole service,
   * or {@code SERVICE SERVER}.
   */
  private final Map<String, String> drainedSince = new HashMap<>();

  /**
   * The configured names of overridden services and servers, with the same keys as {@link
   * #drainedSince}. They are collected while the services are printed.
   */
  private final Map<String, @Nullable String> names = new HashMap<>();

  ServiceStatusFormatter(StatusReport report, Instant now, boolean wide) {
    this.report = report;
    this.now = now;
    this.wide = wide;
    this.symptomsOf = WhyService.signs(report.signs());
    for (ServiceOverride o : report.overrides()) {
      names.put(o.service(), null);
      names.put(o.service() + " " + o.real(), o.name());
      if (o.admin() != null) {
        drainedSince.put(o.real() == null ? o.service() : o.service() + " " + o.real(), o.since());
      }
    }
  }

  /** Prints each service, followed by its real servers. */
  void print(PrintStream to) {
    boolean hasServices = false;
    var out = new StringBuilder();
    for (Service s : report.services()) {
      hasServices = true;
      collectNames(s);
      out.append("  ").append(serviceLine(s)).append('\n');
      out.append(clientRatesLine(s));
      if (s.sorryServer() != null) {
        out.append("      sorry server ")
            .append(s.sorryServer())
            .append(s.sorryServerActive() ? " takes all traffic now\n" : " is not in use\n");
      }
      if (s.failOpenActive()) {
        out.append("      ").append(ServiceProblemFormatter.FAILS_OPEN).append('\n');
      }
      var reals = new TextTable("      ");
      List<Symptom> symptoms = symptomsOf.apply(s);
      for (Real real : s.reals()) {
        realRow(reals, s, real, symptoms);
      }
      to.print(out.append(reals.text()));
      out.setLength(0);
    }
    if (!hasServices) {
      to.print(NONE);
    } else {
      to.print(ClientRatesFormatter.incompleteRatesNote(report.ratesLack()));
    }
  }

  /**
   * Returns the line with the service's client rates across all directors, or an empty string if no
   * client has tried to connect for a minute.
   */
  private static String clientRatesLine(Service s) {
    ClientRates rates = s.clients();
    return rates == null
        ? ""
        : "      clients: " + ClientRatesFormatter.rates(rates.recent()) + "\n";
  }

  private void collectNames(Service s) {
    String service = s.vip().startsWith("fwmark ") ? s.vip() : serviceName(s);
    if (names.containsKey(service)) {
      names.put(service, s.name());
      s.reals()
          .forEach(r -> names.replace(service + " " + endpoint(r.address(), r.port()), r.name()));
    }
  }

  private static String describeOverride(ServiceOverride o) {
    var words = new ArrayList<String>();
    if (o.added() || o.removed()) {
      words.add(o.added() ? "added" : "removed");
    }
    if (o.weight() != null) {
      words.add("weight " + o.weight() + (o.fileWeight() == null ? "" : " by ipvsadm"));
    }
    if (o.admin() != null) {
      ServiceChange.Then then = o.then();
      words.add(
          o.admin()
              + (then == null
                  ? ""
                  : " (deadline " + o.deadline() + ", then " + then.wireName() + ")"));
    }
    return String.join(", ", words);
  }

  private String label(String service) {
    return ObjectNames.label(names.get(service), service);
  }

  /** Returns the drained real servers that are also directors, keyed by address and port. */
  private Map<String, DrainedMachine> drainedHosts() {
    Map<String, DrainedMachine> hosts = new HashMap<>();
    if (!drainedSince.isEmpty()) {
      for (Service service : report.services()) {
        for (StatusReport.Real real : service.reals()) {
          DrainedMachine drainedHost = real.drainedMachine();
          if (drainedHost != null) {
            hosts.put(Addresses.endpoint(real.address(), real.port()), drainedHost);
          }
        }
      }
    }
    return hosts;
  }

  /** Returns one line per runtime override, with its age and the command that ends it. */
  String overrides() {
    Map<String, DrainedMachine> hosts = drainedHosts();
    var table = new TextTable("  ");
    for (ServiceOverride o : report.overrides()) {
      String real = o.real();
      table.row(
          o.service().equals(ServiceOverride.ALL_SERVICES)
              ? o.labelInAllServices()
              : real == null
                  ? label(o.service())
                  : ObjectNames.label(names.get(o.service() + " " + real), real)
                      + " of "
                      + label(o.service()),
          describeOverride(o),
          "for " + HumanUnits.since(o.since(), now),
          howToEnd(o, hosts.get(real)));
    }
    return table.text();
  }

  private static String howToEnd(ServiceOverride o, @Nullable DrainedMachine drainedHost) {
    return drainedHost == null || o.admin() == null
        ? "ends with: " + endCommand(o)
        : "to end the drain, " + drainedHost.remedy();
  }

  /**
   * Returns the command that ends an override. For a drain this is {@code undrain}, because {@code
   * reset} would also undo a weight and remove an added server.
   */
  private static String endCommand(ServiceOverride o) {
    if (o.admin() == null) {
      return "sluice reset " + o.commandArguments();
    }
    boolean more = o.weight() != null || o.added();
    return "sluice undrain "
        + o.commandArguments()
        + (more ? " ('reset' also removes its other overrides)" : "");
  }

  /** Returns one line per service, without its servers. */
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
        + (hasOverdueCheck(s) ? " at the last check, now unknown" : "")
        + (s.expectedServers() == null ? "" : ", " + s.expectedServers() + " expected")
        + (paused == 0 ? "" : ", " + paused + " paused")
        + (ProblemAndSymptomFormatter.forwardsNothing(report.plane())
            ? ", clients not served"
            : s.notForwarded() != null && report.plane().kind() != PlaneType.NONE
                ? ", not forwarded"
                : ProblemAndSymptomFormatter.serviceNote(symptomsOf.apply(s)))
        + (wide || s.quorum() > 1 ? "  quorum " + s.quorum() : "")
        + "  connections "
        + HumanUnits.amount(active)
        + (wide
            ? "  total " + HumanUnits.amount(s.connections()) + traffic(s.inPackets(), s.inBytes())
            : "")
        + (s.persistence() == 0 ? "" : "  persistent " + persistence(s))
        + localAddressNote(s)
        + (s.synProxy() ? "  SYN proxy on" : "")
        + (report.plane().kind() == PlaneType.IPVS
                && s.reals().stream().anyMatch(r -> r.redispatched() != null)
            ? "  no redispatch with IPVS"
            : "")
        + (s.byHand() ? "  added with ipvsadm" : "");
  }

  /**
   * Returns whether a server has asked for its own drain. That includes a server that stays in use
   * because it is the last one.
   */
  public static boolean requestsDrain(Real r) {
    String source = r.weightSource();
    return r.drainsItself()
        || (r.keptServing() != null
            ? r.keptServing()
            : source != null && LegacySentences.isKeptServing(source));
  }

  /**
   * Returns why a server is paused, as a prefix for the last result of its check. Returns an empty
   * string if the server is not paused, or if that result already gives the reason.
   */
  public static String pauseReasonPrefix(Real r) {
    String reason = r.pauseReason();
    if (reason == null || (r.check() != null && reason.equals(r.check().evidence()))) {
      return "";
    }
    return reason + (r.silent() ? "; " : "; before: ");
  }

  /**
   * Returns a note with the source address that the servers see with full NAT. Of several
   * addresses, only the first is named.
   */
  private static String localAddressNote(Service s) {
    List<String> seen = s.localAddresses();
    return seen == null
        ? ""
        : "  servers see " + seen.getFirst() + Wording.andMore(seen.size() - 1);
  }

  /**
   * Formats the persistence timeout, such as {@code 300 s}, or {@code 300 s by /24} if clients are
   * grouped by network.
   */
  public static String persistence(Service s) {
    return s.persistence() + " s" + (isPersistencePerAddress(s) ? "" : " by /" + s.clientPrefix());
  }

  /** Returns whether persistence applies per client address rather than per network. */
  public static boolean isPersistencePerAddress(Service s) {
    return s.clientPrefix() == 128 || (s.clientPrefix() == 32 && s.vip().indexOf(':') < 0);
  }

  /**
   * Returns the service's key, such as {@code 192.0.2.10:443/tcp} or {@code [2001:db8::10]:53/udp}.
   */
  public static String serviceName(Service s) {
    return endpoint(s.vip(), s.port()) + "/" + s.protocol().toLowerCase(Locale.ROOT);
  }

  private boolean hasOverdueCheck(Service s) {
    if (overdueSubjects == null) {
      overdueSubjects =
          report.problems().stream()
              .filter(p -> p.is(ProblemCode.CHECK_OVERDUE))
              .map(p -> p.subject().id())
              .collect(Collectors.toSet());
    }
    return overdueSubjects.contains(serviceName(s));
  }

  private static String endpoint(String address, int port) {
    return (address.indexOf(':') < 0 ? address : "[" + address + "]") + ":" + port;
  }

  /** Returns how long a server has been in its state, or an empty string if that is unknown. */
  private String timeInState(Service s, Real r) {
    if (r.drain() != null) {
      return HumanUnits.since(r.drain().since(), now);
    }
    if (r.state().isTakenOut()) {
      // The key of an override includes a firewall mark's address family. The report lacks it, so
      // it is inferred from the server's address.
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

  private void realRow(TextTable table, Service s, Real r, List<Symptom> symptoms) {
    Check check = r.check();
    String weight =
        r.weight() == r.configuredWeight()
            ? "weight " + r.weight()
            : "weight " + r.weight() + " of " + r.configuredWeight();
    String since = timeInState(s, r);
    String state =
        r.displayState().toUpperCase(Locale.ROOT)
            + (since.isEmpty() || r.paused() != null ? "" : " " + since);
    String active = "active " + HumanUnits.amount(r.active());
    // A reserve server belongs to another site, and is used only if too few local servers are up.
    String notes =
        ProblemAndSymptomFormatter.serverNote(symptoms, endpoint(r.address(), r.port()))
            + (ServiceProblemFormatter.awaitsFirstCheck(r) ? "waits for a check to pass; " : "")
            + lastResortNote(r)
            + (r.leavesAt() == null
                ? ""
                : "no longer listed, keeps its connections until " + r.leavesAt() + "; ")
            + (r.reserve() ? "at another site, in reserve; " : "")
            + (requestsDrain(r) ? r.weightSource() + "; " : "")
            + pauseReasonPrefix(r);
    String seen = check == null ? "not checked" : lastCheckResult(check);
    if (wide) {
      table.row(
          r.label(),
          state,
          weight,
          active,
          "inactive " + HumanUnits.amount(r.inactive()),
          "total " + HumanUnits.amount(r.connections()) + traffic(r.inPackets(), r.inBytes()),
          notes + seen);
    } else if (check != null
        && !check.isIgnored()
        && notes.isEmpty()
        && r.state() == ServerCondition.UP) {
      table.rowWithin(LINE_WIDTH, r.label(), state, weight, active, result(check));
    } else {
      table.row(r.label(), state, weight, active, notes + seen);
    }
  }

  private static String lastResortNote(Real r) {
    if (r.drain() == null || r.drain().lastResort() == null) {
      return "";
    }
    return r.weight() > 0
        ? "serves all clients as the last resort; "
        : "last resort if the others fail ('sluice maintenance server %s' rules that out); "
            .formatted(r.address());
  }

  /** Formats a health check's type, its last result, and how long the check took. */
  public static String lastCheckResult(Check check) {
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

  /** Returns one line per real server, with the server's service. */
  String reals() {
    var table = new TextTable("  ");
    for (Service s : report.services()) {
      for (Real r : s.reals()) {
        Check check = wide ? r.check() : null;
        table.row(
            r.label(),
            "of " + s.label(),
            r.displayState().toUpperCase(Locale.ROOT),
            "weight " + r.weight(),
            "active " + HumanUnits.amount(r.active()),
            "inactive " + HumanUnits.amount(r.inactive()),
            "total "
                + HumanUnits.amount(r.connections())
                + (wide ? traffic(r.inPackets(), r.inBytes()) : ""),
            check == null ? "" : HumanUnits.since(check.since(), now),
            check == null ? "" : lastCheckResult(check));
      }
    }
    return table.text();
  }

  /** Returns one line per checked server or, in wide output, per health check. */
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
              lastCheckResult(check));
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
        c.ofAgent() ? "" : c.phase().wireName(),
        HumanUnits.since(c.since(), now),
        c.ofAgent() ? "" : (c.passed() ? "passed " : "failed ") + c.inARow() + " in a row",
        c.failed() == 0 ? "" : "failed " + c.failed() + " of " + c.runs(),
        c.downtimeSeconds() < 0.5 ? "" : "down " + Math.round(c.downtimeSeconds()) + " s in total",
        c.evidence() + (c.at() == null ? "" : " (" + c.durationMs() + " ms)"));
  }
}
