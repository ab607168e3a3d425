package dev.sluice.cli.doctor;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.SymptomKind;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.diagnose.otherdaemons.OtherDaemons;
import dev.sluice.diagnose.symptom.LinkProbe;
import dev.sluice.diagnose.symptom.NetworkContext;
import dev.sluice.diagnose.symptom.SymptomText;
import dev.sluice.director.event.Explanation;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.lvs.symptom.Symptom;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Whether clients are served: what the running daemon has seen of them, and what the links say
 * about a configuration before any client comes.
 */
public final class ClientsCheck {
  private ClientsCheck() {}

  /**
   * Judges by the daemon's status, and asks the links.
   *
   * @param report null: no daemon runs
   * @param configuration null: none was named
   */
  public static List<Finding> examine(
      @Nullable StatusReport report, @Nullable Configuration configuration) {
    var findings = new ArrayList<Finding>();
    Set<String> known = new HashSet<>();
    if (report != null) {
      for (StatusReport.Symptom s : report.signs()) {
        String id = String.valueOf(s.service() == null ? s.vip() : s.service());
        known.add(id);
        findings.add(
            new Finding(
                    s.kind() == SymptomKind.BEHIND_ROUTER ? Finding.Level.WARN : Finding.Level.FAIL,
                    "clients",
                    s.subject() + ": " + s.fact() + "; probably " + s.likely(),
                    s.remedy())
                .covering(code(s, report), s.vip() == null ? null : id));
      }
    }
    if (configuration != null) {
      for (Explanation e : beforehand(configuration, report, known)) {
        findings.add(
            Finding.warn(
                "clients", e.subject() + ": " + e.fact() + "; probably " + e.likely(), e.remedy()));
      }
    }
    if (findings.isEmpty()
        && report != null
        && !report.services().isEmpty()
        && report.problems().stream().noneMatch(p -> p.is(ProblemCode.CLIENTS_UNANSWERED))) {
      findings.add(Finding.ok("clients", "no sign of unserved clients"));
    }
    return findings;
  }

  /**
   * Findings from the links.
   *
   * @param report of the daemon, which will find out more; null: none runs
   * @param known the services and addresses that it has signs of
   */
  private static List<Explanation> beforehand(
      Configuration configuration, @Nullable StatusReport report, Set<String> known) {
    boolean runs = report != null;
    NameLookup names = NameLookup.of(configuration);
    var found = new ArrayList<Explanation>();
    RoutedServers.signs(configuration).stream()
        .filter(s -> !known.contains(s.scope().service().toString()))
        .forEach(s -> found.add(SymptomText.of(s, NetworkContext.UNKNOWN, names)));
    Set<InetAddress> servers = new HashSet<>();
    configuration.virtualServers().stream()
        .flatMap(s -> s.realServers().stream())
        .map(RealServer::address)
        .forEach(servers::add);
    var question = new LinkProbe.Question(Set.of(), servers, OtherDaemons.vips(configuration));
    try {
      for (Symptom.AddressTaken s : new LinkProbe().look(question).taken()) {
        if (known.contains(Addresses.text(s.vip()))) {
          continue;
        }
        if (isOfDirector(s, configuration)) {
          // The master has to answer for the VIP, also if it is a real server.
          if (report != null && isMaster(report, s.vip())) {
            found.add(perhapsMaster(s));
          }
          continue;
        }
        found.add(
            runs && !s.server() && ofInstance(configuration, s.vip())
                ? perhapsMaster(s)
                : SymptomText.of(s, NetworkContext.UNKNOWN, names));
      }
    } catch (SyscallException e) {
      return found; // the links cannot be asked
    }
    return found;
  }

  private static ProblemCode code(StatusReport.Symptom sign, StatusReport report) {
    return switch (sign.kind()) {
      case RETURNING -> ProblemCode.SERVER_LOOPS;
      case NO_PORT -> ProblemCode.LOCAL_PORTS_EXHAUSTED;
      case BEHIND_ROUTER -> ProblemCode.SERVER_BEHIND_ROUTER;
      case ADDRESS_TAKEN ->
          report.problems().stream()
                  .anyMatch(
                      p -> p.is(ProblemCode.SPLIT_BRAIN) && p.subject().id().equals(sign.vip()))
              ? ProblemCode.SPLIT_BRAIN
              : ProblemCode.ADDRESS_TAKEN;
      default -> ProblemCode.CLIENTS_UNANSWERED;
    };
  }

  /** Whether a director that is also a real server claims the address of a VRRP instance. */
  private static boolean isOfDirector(Symptom.AddressTaken claim, Configuration configuration) {
    var cluster = configuration.cluster();
    InetAddress host = claim.host();
    return claim.server()
        && host != null
        && cluster != null
        && cluster.entryOf(host, null).isPresent()
        && ofInstance(configuration, claim.vip());
  }

  private static boolean isMaster(StatusReport report, InetAddress vip) {
    return report.vrrp().stream()
        .filter(instance -> instance.state() == InstanceState.MASTER)
        .flatMap(instance -> instance.vips().stream())
        .anyMatch(held -> held.replaceFirst("/.*", "").equals(Addresses.text(vip)));
  }

  private static boolean ofInstance(Configuration configuration, InetAddress vip) {
    return configuration.vrrpInstances().stream()
        .flatMap(i ->
            Stream.concat(i.held().addresses().stream(), i.held().excludedAddresses().stream()))
        .anyMatch(a -> a.address().equals(vip));
  }

  /** The daemon listens for the other one's adverts, and is not done yet. */
  private static Explanation perhapsMaster(Symptom.AddressTaken s) {
    String who = s.host() == null ? "another machine (" + s.mac() + ")" : Addresses.text(s.host());
    String vip = Addresses.text(s.vip());
    return new Explanation(
        SymptomKind.ADDRESS_TAKEN,
        vip,
        who + " has the address, too",
        "it is MASTER as well, or its daemon has just died and the address has not expired yet",
        "sluice why vip " + vip,
        "run 'sluice status' in half a minute: it names the cause if the conflict lasts");
  }
}
