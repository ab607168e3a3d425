package dev.sluice.cli.rollout;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Problems;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.InstanceState;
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
 * The part of a director's status that decides on a trial.
 *
 * @param overridden whether an operator may have removed servers at runtime
 * @param site what its site tells DNS and routers of each address; empty: it has none, or is
 *     drained
 */
record Health(
    boolean serves,
    List<String> livePeers,
    List<StatusReport.Service> services,
    List<Problem> problems,
    boolean overridden,
    List<SiteReport.Address> site) {
  static Health of(StatusReport status) {
    return new Health(
        status.vrrp().stream().anyMatch(instance -> instance.state() == InstanceState.MASTER)
            || status.services().stream().anyMatch(service -> !service.clientsStayAway()),
        status.peers().stream()
            .filter(peer -> peer.taking().state() != WayState.APART)
            .map(StatusReport.Peer::address)
            .toList(),
        status.services(),
        Problems.distinct(
            Stream.of(status.problems().stream(), unreachable(status), undecided(status))
                .flatMap(problems -> problems)
                .toList()),
        !status.overrides().isEmpty(),
        status.site() == null || status.site().state() == SiteRole.DRAINED
            ? List.of()
            : status.site().addresses());
  }

  /** A service as {@code ChangePreview} names it. */
  static String nameOf(StatusReport.Service service) {
    return Addresses.endpoint(service.vip(), service.port()) + "/" + service.protocol();
  }

  /** A trial must not pass before a new script or check of a program has run. */
  private static Stream<Problem> undecided(StatusReport status) {
    return status.vrrp().stream()
        .flatMap(instance -> Stream.ofNullable(instance.trackers()).flatMap(List::stream))
        .filter(
            tracker -> List.of(TrackerKind.SCRIPT, TrackerKind.PROGRAM).contains(tracker.kind()))
        .filter(tracker -> tracker.isPending())
        .map(tracker -> Subject.tracker(tracker.kind().word(), tracker.name()))
        .map(subject ->
            ProblemCode.TRACKER_FAILED.of(
                subject,
                subject.id() + " has no result yet",
                "make the script or check end sooner"));
  }

  /** Only a master reports these by itself, and then its clients have failed already. */
  private static Stream<Problem> unreachable(StatusReport status) {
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
