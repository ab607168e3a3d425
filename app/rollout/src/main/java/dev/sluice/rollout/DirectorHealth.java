package dev.sluice.rollout;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.ProblemListSorter;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.Serving;
import dev.sluice.api.status.SiteReport;
import dev.sluice.api.status.SiteRole;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.TrackerKind;
import dev.sluice.api.status.WayState;
import dev.sluice.linux.Addresses;
import java.util.List;
import java.util.stream.Stream;

/**
 * The part of a daemon's status by which a rollout's {@link RolloutAgent} decides whether a new
 * configuration is healthy.
 *
 * @param serves whether the director is a VRRP master or gets clients in another way
 * @param livePeers the addresses of the peers from which it receives connection sync
 * @param problems the daemon's problems, plus unreachable services and trackers without a result
 * @param overridden whether an operator may have removed servers at runtime
 * @param site what the director's site reports to DNS and routers about each address; empty if it
 *     has no site, or the site is drained
 * @param usesIpvs whether the kernel's IPVS forwards, whose packets pass through the firewall
 */
record DirectorHealth(
    boolean serves,
    List<String> livePeers,
    List<StatusReport.Service> services,
    List<Problem> problems,
    boolean overridden,
    List<SiteReport.Address> site,
    boolean usesIpvs) {
  static DirectorHealth of(StatusReport status) {
    return new DirectorHealth(
        status.vrrp().stream().anyMatch(instance -> instance.state() == InstanceState.MASTER)
            || status.services().stream().anyMatch(service -> !service.clientsStayAway()),
        status.peers().stream()
            .filter(peer -> peer.taking().state() != WayState.APART)
            .map(StatusReport.Peer::address)
            .toList(),
        status.services(),
        ProblemListSorter.distinct(
            Stream.of(
                    status.problems().stream(),
                    unreachableServiceProblems(status),
                    pendingTrackerProblems(status))
                .flatMap(problems -> problems)
                .toList()),
        !status.overrides().isEmpty(),
        status.site() == null || status.site().state() == SiteRole.DRAINED
            ? List.of()
            : status.site().addresses(),
        status.plane() != null && status.plane().kind() == PlaneType.IPVS);
  }

  /**
   * Returns the service's name as {@code ChangePreview} writes it, such as {@code
   * 192.0.2.10:80/tcp}.
   */
  static String nameOf(StatusReport.Service service) {
    return Addresses.endpoint(service.vip(), service.port()) + "/" + service.protocol();
  }

  /**
   * Returns a problem for each script or program tracker without a result, so that a new
   * configuration is not accepted before its trackers have run.
   */
  private static Stream<Problem> pendingTrackerProblems(StatusReport status) {
    return status.vrrp().stream()
        .flatMap(instance -> Stream.ofNullable(instance.trackers()).flatMap(List::stream))
        .filter(
            tracker -> List.of(TrackerKind.SCRIPT, TrackerKind.PROGRAM).contains(tracker.kind()))
        .filter(tracker -> tracker.isPending())
        .map(tracker -> Subject.tracker(tracker.kind().wireName(), tracker.name()))
        .map(subject ->
            ProblemCode.TRACKER_FAILED.of(
                subject,
                subject.id() + " has no result yet",
                "make the script or check end sooner"));
  }

  /**
   * Returns a problem for each service whose VIP no instance or interface has. Only a master
   * reports this by itself, and by then its clients have already failed.
   */
  private static Stream<Problem> unreachableServiceProblems(StatusReport status) {
    return status.services().stream()
        .filter(s ->
            !status.vrrp().isEmpty()
                && (s.serving() == Serving.ABSENT || s.serving() == Serving.UNROUTED))
        .map(s ->
            ProblemCode.SERVICE_UNREACHABLE
                .of(
                    Subject.of(Subject.Kind.ADDRESS, s.vip()),
                    "no client could reach "
                        + s.label()
                        + ": neither a vrrp_instance nor an interface has that address")
                .criticalIf(false));
  }
}
