package dev.sluice.cli.doctor;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.SymptomKind;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.diagnose.otherdaemons.ConflictingDaemonFinder;
import dev.sluice.diagnose.symptom.LinkFaultProbe;
import dev.sluice.diagnose.symptom.SymptomExplainer;
import dev.sluice.diagnose.symptom.SymptomNetworkContext;
import dev.sluice.director.event.SymptomExplanation;
import dev.sluice.director.plan.ServiceNameLookup;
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
 * The check of {@code sluice doctor} for whether clients are served. It reports the
 * <em>symptoms</em> that the running daemon has observed: traffic patterns that point to a fault,
 * such as connections that get no reply. The status report calls them {@code signs}. The check also
 * probes the local networks for faults that show before any client comes: a direct-routing server
 * behind a router, or another host that claims a VIP.
 */
public final class ClientTrafficCheck {
  private ClientTrafficCheck() {}

  /**
   * Returns the findings from the daemon's status and from probing the links.
   *
   * @param report the daemon's status, or null if no daemon runs
   * @param configuration the configuration, or null if none was named
   */
  public static List<DoctorFinding> examine(
      @Nullable StatusReport report, @Nullable Configuration configuration) {
    var findings = new ArrayList<DoctorFinding>();
    Set<String> known = new HashSet<>();
    if (report != null) {
      for (StatusReport.Symptom s : report.signs()) {
        String id = String.valueOf(s.service() == null ? s.vip() : s.service());
        known.add(id);
        findings.add(
            new DoctorFinding(
                    s.kind() == SymptomKind.BEHIND_ROUTER
                        ? DoctorFinding.Level.WARN
                        : DoctorFinding.Level.FAIL,
                    "clients",
                    s.subject() + ": " + s.fact() + "; probably " + s.likely(),
                    s.remedy())
                .covering(code(s, report), s.vip() == null ? null : id));
      }
    }
    if (configuration != null) {
      for (SymptomExplanation e : probeLinks(configuration, report, known)) {
        findings.add(
            DoctorFinding.warn(
                "clients", e.subject() + ": " + e.fact() + "; probably " + e.likely(), e.remedy()));
      }
    }
    if (findings.isEmpty()
        && report != null
        && !report.services().isEmpty()
        && report.problems().stream().noneMatch(p -> p.is(ProblemCode.CLIENTS_UNANSWERED))) {
      findings.add(DoctorFinding.ok("clients", "no sign of unserved clients"));
    }
    return findings;
  }

  /**
   * Finds direct-routing servers behind a router, and other hosts that claim a VIP.
   *
   * @param report the status of the daemon, which will find out more, or null if no daemon runs
   * @param known the services and addresses for which the daemon already reports symptoms
   */
  private static List<SymptomExplanation> probeLinks(
      Configuration configuration, @Nullable StatusReport report, Set<String> known) {
    boolean runs = report != null;
    ServiceNameLookup names = ServiceNameLookup.of(configuration);
    var found = new ArrayList<SymptomExplanation>();
    ServerBehindRouterCheck.findSymptoms(configuration).stream()
        .filter(s -> !known.contains(s.scope().service().toString()))
        .forEach(s -> found.add(SymptomExplainer.of(s, SymptomNetworkContext.UNKNOWN, names)));
    Set<InetAddress> servers = new HashSet<>();
    configuration.virtualServers().stream()
        .flatMap(s -> s.realServers().stream())
        .map(RealServer::address)
        .forEach(servers::add);
    var probeRequest =
        new LinkFaultProbe.Request(Set.of(), servers, ConflictingDaemonFinder.vips(configuration));
    try {
      for (Symptom.AddressTaken s : new LinkFaultProbe().probe(probeRequest).taken()) {
        if (known.contains(Addresses.text(s.vip()))) {
          continue;
        }
        if (isClaimedByDirector(s, configuration)) {
          // A director that is also a real server rightly answers for the VIP while it is master.
          // Its claim is a conflict only if this director is master too.
          if (report != null && isMaster(report, s.vip())) {
            found.add(possibleSecondMaster(s));
          }
          continue;
        }
        found.add(
            runs && !s.server() && isVrrpAddress(configuration, s.vip())
                ? possibleSecondMaster(s)
                : SymptomExplainer.of(s, SymptomNetworkContext.UNKNOWN, names));
      }
    } catch (SyscallException e) {
      return found; // the links cannot be probed
    }
    return found;
  }

  private static ProblemCode code(StatusReport.Symptom symptom, StatusReport report) {
    return switch (symptom.kind()) {
      case RETURNING -> ProblemCode.SERVER_LOOPS;
      case NO_PORT -> ProblemCode.LOCAL_PORTS_EXHAUSTED;
      case BEHIND_ROUTER -> ProblemCode.SERVER_BEHIND_ROUTER;
      case ADDRESS_TAKEN ->
          report.problems().stream()
                  .anyMatch(
                      p -> p.is(ProblemCode.SPLIT_BRAIN) && p.subject().id().equals(symptom.vip()))
              ? ProblemCode.SPLIT_BRAIN
              : ProblemCode.ADDRESS_TAKEN;
      default -> ProblemCode.CLIENTS_UNANSWERED;
    };
  }

  /**
   * Returns whether the host that claims a VRRP instance's address is a director that is also a
   * real server.
   */
  private static boolean isClaimedByDirector(
      Symptom.AddressTaken claim, Configuration configuration) {
    var cluster = configuration.cluster();
    InetAddress host = claim.host();
    return claim.server()
        && host != null
        && cluster != null
        && cluster.entryOf(host, null).isPresent()
        && isVrrpAddress(configuration, claim.vip());
  }

  private static boolean isMaster(StatusReport report, InetAddress vip) {
    return report.vrrp().stream()
        .filter(instance -> instance.state() == InstanceState.MASTER)
        .flatMap(instance -> instance.vips().stream())
        .anyMatch(held -> held.replaceFirst("/.*", "").equals(Addresses.text(vip)));
  }

  private static boolean isVrrpAddress(Configuration configuration, InetAddress vip) {
    return configuration.vrrpInstances().stream()
        .flatMap(i ->
            Stream.concat(i.held().addresses().stream(), i.held().excludedAddresses().stream()))
        .anyMatch(a -> a.address().equals(vip));
  }

  /**
   * Explains an address conflict whose cause is still open, because the daemon is still listening
   * for the other host's adverts.
   */
  private static SymptomExplanation possibleSecondMaster(Symptom.AddressTaken s) {
    String who = s.host() == null ? "another machine (" + s.mac() + ")" : Addresses.text(s.host());
    String vip = Addresses.text(s.vip());
    return new SymptomExplanation(
        SymptomKind.ADDRESS_TAKEN,
        vip,
        who + " has the address, too",
        "it is MASTER as well, or its daemon has just died and the address has not expired yet",
        "sluice why vip " + vip,
        "run 'sluice status' in half a minute: it names the cause if the conflict lasts");
  }
}
