package dev.sluice.director.handover;

import dev.sluice.api.rollout.KnownRevisions.OfDirector;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.election.MasterTracker;
import dev.sluice.director.handover.SuccessorShortcoming.Kind;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Advice;
import dev.sluice.sync.DirectorHealthReport.Service;
import dev.sluice.sync.DirectorSummary.Impairment;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What clients would lose and gain if they moved from one director (load balancer host) to another,
 * the successor.
 *
 * <p>{@link #of} is a pure function of the two directors' {@link DirectorServingState}s. It
 * compares services and servers by identity rather than by count, and a fault that both directors
 * have is not a difference. A {@link VipMovePolicy} then decides which of the differences block a
 * particular kind of move.
 *
 * @param differences what clients would lose, and what is not known yet
 * @param gains for each service that works only at the successor, the reason why it fails at the
 *     current director; also {@code REVISION} if the successor has the newer configuration, and
 *     {@code IMPAIRED} if it is less impaired
 */
record DirectorComparison(List<SuccessorShortcoming> differences, Set<Kind> gains) {

  static DirectorComparison of(
      DirectorServingState from, DirectorServingState to, ServiceNameLookup names) {
    List<SuccessorShortcoming> differences = new ArrayList<>();
    Set<Kind> gains = EnumSet.noneOf(Kind.class);
    Map<VirtualServer.Key, Service> fromServices = from.services();
    Map<VirtualServer.Key, Service> toServices = to.services();
    if (fromServices != null && toServices != null) {
      for (Service service : fromServices.values()) {
        differences.addAll(ServiceComparison.compare(service, from, to, names));
      }
      toServices.values().stream()
          .filter(service ->
              DirectorServingState.isWorking(service)
                  && DirectorServingState.hasVerifiedServer(service))
          .flatMap(service -> Stream.ofNullable(failureOf(fromServices.get(service.key()))))
          .forEach(gains::add);
      if (fromServices.values().stream().anyMatch(DirectorServingState::isWorking)
          && toServices.values().stream().noneMatch(DirectorServingState::isWorking)) {
        differences.add(
            new SuccessorShortcoming(Kind.ALL_SERVICES, to.name() + " has no working service"));
      }
    } else if (from.reportPending()
        || (to.reportPending() && fromServices != null && !fromServices.isEmpty())) {
      String name = from.reportPending() ? from.name() : to.name();
      String text = name + " did not report the health of its services in time";
      differences.add(new SuccessorShortcoming(Kind.NO_REPORT, text, Advice.plain("")));
    }
    for (InetAddress vip : unreachableOnlyAt(to, from)) {
      String text = to.name() + " cannot forward " + Addresses.text(vip);
      Advice remedy = Advice.plain("; 'sluice status' on that director says why");
      differences.add(new SuccessorShortcoming(Kind.FORWARDING, text, remedy));
    }
    if (!unreachableOnlyAt(from, to).isEmpty()) {
      gains.add(Kind.FORWARDING);
    }
    OfDirector fromConfig = from.configRevision();
    OfDirector toConfig = to.configRevision();
    if (fromConfig != null
        && toConfig != null
        && toConfig.revision().lacks(fromConfig.revision())) {
      String text =
          to.name() + " has missed revision " + fromConfig.revision().number() + " of the file";
      Advice remedy =
          Advice.of(": run '{%s}' on %s", fromConfig.command(), toConfig.director().name());
      differences.add(new SuccessorShortcoming(Kind.REVISION, text, remedy));
    } else if (fromConfig != null
        && toConfig != null
        && fromConfig.revision().lacks(toConfig.revision())) {
      gains.add(Kind.REVISION);
    }
    if (to.syncShortfall() != null) {
      differences.add(
          new SuccessorShortcoming(Kind.CONNECTIONS, to.name() + " " + to.syncShortfall()));
    }
    if (to.election().floatingBlocker() != null) {
      Advice remedy = Advice.plain("; 'sluice status' says what to do");
      differences.add(
          new SuccessorShortcoming(Kind.FLOATING, to.election().floatingBlocker(), remedy));
    }
    String program = to.election().failedProgram();
    if (program != null && from.election().failedProgram() == null) {
      String text = "the priority of " + to.name() + " shows that " + program + " is down there";
      differences.add(new SuccessorShortcoming(Kind.PROGRAM, text));
    }
    if (to.election().standbyKind() != null) {
      Advice remedy = Advice.plain(": " + to.election().undrainRemedy());
      Kind kind = to.election().standbyKind();
      String state = kind == Kind.DRAINED ? " is drained" : " is drained after a switchover";
      differences.add(new SuccessorShortcoming(kind, to.name() + state, remedy));
    }
    if (to.election().routers().stream()
        .anyMatch(router -> MasterTracker.isDegraded(router, from.election().routers()))) {
      differences.add(
          new SuccessorShortcoming(
              Kind.DEGRADED, "a tracker has lowered the priority of " + to.name()));
    }
    Impairment impairment = impairmentOf(to);
    if (impairment.compareTo(impairmentOf(from)) > 0) {
      String text =
          impairment == Impairment.STALE_CHECKS
              ? "the health checks of " + to.name() + " do not run"
              : to.name() + " could not restore an address or a route as master";
      differences.add(new SuccessorShortcoming(Kind.IMPAIRED, text));
    } else if (impairment != impairmentOf(from)) {
      gains.add(Kind.IMPAIRED);
    }
    return new DirectorComparison(differences, gains);
  }

  /** Returns the VIPs in no service's key whose clients can reach only the other director. */
  private static List<InetAddress> unreachableOnlyAt(
      DirectorServingState director, DirectorServingState other) {
    // Without services, nobody waits for a peer's report of them.
    Map<VirtualServer.Key, Service> services =
        director.services() != null ? director.services() : other.services();
    return services == null
        ? List.of()
        : director.election().unforwarded().stream()
            .filter(vip -> !other.election().unforwarded().contains(vip))
            .filter(vip -> services.keySet().stream().noneMatch(s -> s.address().equals(vip)))
            .toList();
  }

  private static Impairment impairmentOf(DirectorServingState director) {
    return director.election().routers().stream()
        .map(router -> router.impairment())
        .max(Comparator.naturalOrder())
        .orElse(Impairment.NONE);
  }

  /**
   * Returns why a service does not work, or null if it works. A null argument is a service that the
   * director lacks.
   */
  private static @Nullable Kind failureOf(@Nullable Service service) {
    if (service == null) {
      return Kind.SERVICE;
    }
    return !service.forwarded() ? Kind.FORWARDING : service.quorum() ? null : Kind.QUORUM;
  }

  List<SuccessorShortcoming> differencesOf(List<Kind> kinds) {
    return differences.stream().filter(difference -> kinds.contains(difference.kind())).toList();
  }
}
