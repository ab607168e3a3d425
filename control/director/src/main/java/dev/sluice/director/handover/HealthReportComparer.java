package dev.sluice.director.handover;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.cluster.PeerServingAbility;
import dev.sluice.director.handover.DirectorServingState.Election;
import dev.sluice.director.handover.SuccessorShortcoming.Kind;
import dev.sluice.director.override.DrainedDirectorHosts;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.readiness.VipServiceFinder;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.DirectorHealthReport;
import dev.sluice.sync.DirectorHealthReport.Service;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares two directors by their health reports, to find out what clients would lose if VIPs moved
 * from one to the other. A health report lists the services and servers that a director can serve.
 * Directors continuously publish a <em>summary</em> of their state over connection sync, and a peer
 * adds its report to its summary after this director has published a request ID.
 *
 * <p>This class builds a {@link DirectorServingState}, here also called a <em>capability</em>, for
 * each side: from the report for a peer, and from local state for this director. It passes both to
 * {@link DirectorComparison}. It caches indexes of the services, so an object is valid for one
 * round of the director only, on the core thread.
 */
final class HealthReportComparer {
  private final HandoverContext context;
  private final VipServiceFinder addressServices;
  private final ServiceNameLookup names;

  /**
   * Returns the peer's summary that contains an acceptable health report, or null if none has
   * arrived.
   */
  private final Function<Peer, @Nullable DirectorSummary> reportOf;

  private final IdentityHashMap<List<Service>, HealthReportIndex> indexes = new IdentityHashMap<>();

  /** The side of a move that a director is on. */
  private enum Role {
    SERVING,
    SUCCESSOR
  }

  HealthReportComparer(
      HandoverContext context, Function<Peer, @Nullable DirectorSummary> reportOf) {
    this.context = context;
    this.addressServices = context.readiness().finder();
    this.names = context.sources().names();
    this.reportOf = reportOf;
  }

  /** Uses only the reports that respond to the given request, and so are newer than it. */
  static HealthReportComparer forRequest(long requestId, HandoverContext context) {
    return new HealthReportComparer(
        context, peer -> requestsServedBy(peer).contains(requestId) ? peer.summary() : null);
  }

  /** Uses each peer's current report, whichever request it responds to. */
  static HealthReportComparer forAnyRequest(HandoverContext context) {
    return new HealthReportComparer(
        context, peer -> requestsServedBy(peer).isEmpty() ? null : peer.summary());
  }

  /** Returns the next request ID. It skips 0, which means that no request is open. */
  static long nextRequestId(long previous) {
    return previous == -1 ? 1 : previous + 1;
  }

  /** Returns the IDs of the requests to which the peer's current report responds. */
  static Set<Long> requestsServedBy(Peer peer) {
    DirectorHealthReport health = peer.summary() == null ? null : peer.summary().health();
    return health == null ? Set.of() : health.answeredRequestIds();
  }

  /**
   * Returns whether the peer is connected and supports health reports, but has not sent its report
   * yet.
   */
  boolean isPending(Peer peer) {
    return peer.summary() != null
        && peer.summary().health() != null
        && reportOf.apply(peer) == null;
  }

  /** Compares two directors for a move of the clients of announced addresses. */
  DirectorComparison compare(
      ComparedDirector from, ComparedDirector to, Set<InetAddress> addresses) {
    return DirectorComparison.of(
        capability(from, to, addresses), capability(to, from, addresses), names);
  }

  /**
   * Compares a peer and this director for a move of announced addresses to here, but ignores what
   * their different files explain.
   */
  DirectorComparison compareCommonServices(Peer peer, Set<InetAddress> addresses) {
    DirectorServingState from =
        capability(ComparedDirector.of(peer), ComparedDirector.LOCAL, addresses);
    DirectorServingState to =
        capability(ComparedDirector.LOCAL, ComparedDirector.of(peer), addresses);
    return DirectorComparison.of(from.inCommonWith(to), to.inCommonWith(from), names);
  }

  /** Compares this director and a peer, in either direction, for a move of a VRRP group. */
  DirectorComparison compare(ComparedDirector from, ComparedDirector to, VrrpFailoverGroup group) {
    Set<InetAddress> addresses = new HashSet<>(group.addresses());
    addresses.addAll(addressesMissingLocally(group, from));
    return DirectorComparison.of(
        groupCapability(from, to, Role.SERVING, addresses, group),
        groupCapability(to, from, Role.SUCCESSOR, addresses, group),
        names);
  }

  /**
   * Returns what blocks a command that ends a group's standby, the state after a switchover or
   * drain in which it does not preempt. Nothing does if the group's priority is too low to preempt
   * anyway.
   */
  VipMoveBlockers blockersOfReturn(VrrpFailoverGroup group) {
    if (!group.outranksMaster()) {
      return VipMoveBlockers.NONE;
    }
    List<Peer> masters =
        context.peers().electionPeers().stream().filter(group::isMasteredBy).toList();
    if (masters.isEmpty() && group.masterAddress() != null) {
      // There is a master, but no peer reports itself as that master. A peer may have only just
      // taken over, so compare with every peer whose report is still to arrive.
      masters = context.peers().electionPeers().stream().filter(this::isPending).toList();
    }
    if (masters.isEmpty()) {
      // No peer is the master, so only blockers of this director itself can be found.
      DirectorServingState local =
          localCapability(
              ComparedDirector.LOCAL, Set.of(), localElection(group, ComparedDirector.LOCAL));
      return VipMovePolicy.SWITCHOVER.blockers(
          Stream.of(DirectorComparison.of(DirectorServingState.FOREIGN_ROUTER, local, names)));
    }
    return VipMovePolicy.SWITCHOVER.blockers(
        masters.stream()
            .map(master -> compare(ComparedDirector.of(master), ComparedDirector.LOCAL, group)));
  }

  /**
   * Returns what a director can do for the clients of announced addresses.
   *
   * @param other the director on the other side of the move
   */
  DirectorServingState capability(
      ComparedDirector director, ComparedDirector other, Set<InetAddress> addresses) {
    return switch (director) {
      case ComparedDirector.Local _ -> localCapability(other, addresses, Election.NONE);
      case ComparedDirector.Remote(Peer peer) ->
          peerCapability(peer, all -> servicesOf(all, addresses), Election.NONE);
    };
  }

  private DirectorServingState groupCapability(
      ComparedDirector director,
      ComparedDirector other,
      Role role,
      Set<InetAddress> addresses,
      VrrpFailoverGroup group) {
    return switch (director) {
      case ComparedDirector.Local _ ->
          localCapability(other, addresses, localElection(group, other));
      case ComparedDirector.Remote(Peer peer) ->
          peerCapability(
              peer,
              all ->
                  role == Role.SERVING
                      ? servicesWithUnknownMarks(all, addresses)
                      : servicesOf(all, addresses),
              peerElection(group, peer));
    };
  }

  private DirectorServingState localCapability(
      ComparedDirector other, Set<InetAddress> addresses, Election election) {
    return new DirectorServingState(
        DirectorServingState.Location.LOCAL,
        DirectorServingState.LOCAL_NAME,
        context.drains().siteName(),
        servicesOf(context.localHealth().report(), addresses),
        /* reportPending= */ false,
        other instanceof ComparedDirector.Remote(Peer peer)
            ? peer.inbound().describeShortfall()
            : null,
        election,
        context.revisions().local());
  }

  private Election localElection(VrrpFailoverGroup group, ComparedDirector other) {
    List<DirectorSummary.Router> routers = group.matchingRouters(context.instances().routers());
    Diagnosis missingBlock = FloatingIpHandoverRules.missingBlock(context, group);
    // This director's standby is no blocker, because a command that brings addresses here ends it.
    return new Election(
        routers,
        addressesMissingLocally(group, other),
        group.addresses().stream()
            .filter(context.readiness().unforwardedAddresses()::containsKey)
            .toList(),
        missingBlock != null
            ? missingBlock.fact()
            : context.floating().groupOf(group.names()).preemptionBlocker(),
        TrackedProgramRules.failedProgram(context, group, routers),
        /* standbyKind= */ null,
        /* undrainRemedy= */ "");
  }

  private DirectorServingState peerCapability(
      Peer peer,
      Function<List<Service>, Map<VirtualServer.Key, Service>> selectServices,
      Election election) {
    DirectorSummary report = reportOf.apply(peer);
    DirectorSummary summary = report == null ? peer.summary() : report;
    DirectorHealthReport health = report == null ? null : report.health();
    boolean reportPending = report == null && (summary == null || summary.health() != null);
    return new DirectorServingState(
        DirectorServingState.Location.REMOTE,
        peer.label(),
        summary == null ? peer.site() : summary.site(),
        health == null ? null : selectServices.apply(health.services()),
        reportPending,
        peer.outbound().describeShortfall(),
        election,
        context.revisions().revisionOf(peer));
  }

  private Election peerElection(VrrpFailoverGroup group, Peer peer) {
    DirectorSummary report = reportOf.apply(peer);
    DirectorSummary summary = report == null ? peer.summary() : report;
    if (summary == null) {
      return Election.NONE;
    }
    List<DirectorSummary.Router> routers = group.matchingRouters(summary.routers());
    Kind standbyKind = context.peers().hasSwitchedOver(peer) ? Kind.STANDBY : Kind.DRAINED;
    return new Election(
        routers,
        group.addressesMissingAt(summary),
        group.addresses().stream()
            .filter(vip ->
                PeerServingAbility.of(summary, List.of(vip)) == PeerServingAbility.CANNOT_FORWARD)
            .toList(),
        context.floating().groupOf(group.names()).blockerAtPeer(peer),
        TrackedProgramRules.failedProgram(context, group, routers),
        HandoverContext.isDrained(peer) ? standbyKind : null,
        DrainedDirectorHosts.undrainAdvice(
            context.configuration().get(), context.sources().overrides(), peer));
  }

  /**
   * Returns the addresses that a peer serves as the group's master, but that no local instance has.
   */
  private Set<InetAddress> addressesMissingLocally(
      VrrpFailoverGroup group, ComparedDirector master) {
    DirectorSummary report =
        master instanceof ComparedDirector.Remote(Peer peer) ? reportOf.apply(peer) : null;
    return report == null ? Set.of() : group.addressesOnlyAt(report, context.instances().all());
  }

  /** Selects from a director's services those that receive the clients of the given addresses. */
  private Map<VirtualServer.Key, Service> servicesOf(
      List<Service> all, Set<InetAddress> addresses) {
    Map<VirtualServer.Key, Service> selected = new LinkedHashMap<>();
    index(all)
        .servicesOf(addresses, addressServices)
        .forEach(service -> selected.put(service.key(), service));
    return selected;
  }

  /**
   * Like {@link #servicesOf}, but adds a peer's firewall-mark services that this director lacks.
   * Only the {@code match} lines of the peer's configuration say which addresses such a service
   * covers, so it may belong to the addresses that move.
   */
  private Map<VirtualServer.Key, Service> servicesWithUnknownMarks(
      List<Service> all, Set<InetAddress> addresses) {
    Map<VirtualServer.Key, Service> selected = servicesOf(all, addresses);
    index(all)
        .markServicesMissingFrom(index(context.localHealth().report()))
        .forEach(service -> selected.put(service.key(), service));
    return selected;
  }

  private HealthReportIndex index(List<Service> services) {
    return indexes.computeIfAbsent(services, HealthReportIndex::new);
  }
}
