package dev.sluice.director.handover;

import dev.sluice.api.problem.Subject;
import dev.sluice.director.election.VrrpController;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A move of clients from a peer to this director that would happen without an operator's command.
 * Either this director's VRRP backup would preempt the peer's master, or this director would start
 * to announce a route (through BIRD or FRR) to an address that the peer already announces.
 *
 * <p>The code also calls such a pending takeover a <em>claim</em>. {@link PreemptionGuard}
 * evaluates each claim, and holds back those that would harm clients.
 *
 * @param rule the rule that decides whether the takeover may happen
 * @param peer the director that currently serves the clients
 * @param addresses the VIPs whose clients would move here
 * @param group the VRRP instances that would preempt, or null if the claim is for one announced
 *     address
 */
record AutomaticTakeover(
    VipMovePolicy rule,
    InetAddress peer,
    Set<InetAddress> addresses,
    @Nullable VrrpFailoverGroup group) {
  /**
   * Returns all takeovers that this director would currently perform. A preemption is omitted if
   * its master is not known to be a peer, or if the group contains the address owner (priority
   * 255), which must always preempt.
   */
  static List<AutomaticTakeover> findAll(HandoverContext context) {
    List<AutomaticTakeover> claims = new ArrayList<>();
    VrrpController instances = context.instances();
    if (instances.all().stream().anyMatch(instances::wouldPreempt)) {
      for (VrrpFailoverGroup group : context.groups()) {
        boolean masterDegraded = group.members().stream().anyMatch(instances.masters()::isDegraded);
        // A master is degraded if a failed tracker has reduced its priority. The lenient rule for
        // that case, PREEMPT_DEGRADED, stops a takeover only if this director cannot forward a
        // service. If it forwards all services of the group's addresses, the rule can find nothing,
        // so no claim is made and the group preempts without waiting for the master's health
        // report.
        boolean exempt =
            masterDegraded
                && Collections.disjoint(
                    group.addresses(), context.readiness().unforwardedAddresses().keySet());
        if (!group.hasAddressOwner() && !exempt) {
          VipMovePolicy rule =
              masterDegraded ? VipMovePolicy.PREEMPT_DEGRADED : VipMovePolicy.PREEMPT;
          group.members().stream()
              .filter(instances::wouldPreempt)
              .flatMap(member -> Stream.ofNullable(instances.masters().peerOf(member)))
              .findFirst()
              .ifPresent(master ->
                  claims.add(new AutomaticTakeover(rule, master, group.addresses(), group)));
        }
      }
    }
    for (InetAddress address : context.announcements().pendingAddresses()) {
      List<Peer> announcers =
          context
              .peersMatching(
                  summary -> summary.health() != null && summary.announced().contains(address))
              .stream()
              .flatMap(peer -> context.findPeer(peer).stream())
              .toList();
      context
          .peers()
          .nearest(announcers)
          .forEach(peer -> claims.add(ofAnnouncement(peer.address(), address)));
    }
    return claims;
  }

  private static AutomaticTakeover ofAnnouncement(InetAddress peer, InetAddress address) {
    return new AutomaticTakeover(VipMovePolicy.ANNOUNCE, peer, Set.of(address), null);
  }

  /** Returns the only address of a claim for an announcement. */
  InetAddress announcedAddress() {
    return addresses.iterator().next();
  }

  /** Returns the address or instance that a problem about this claim names. */
  Subject subject() {
    return group == null
        ? Subject.address(announcedAddress())
        : Subject.of(Subject.Kind.INSTANCE, group.first().name());
  }

  /** Returns what blocks the move of the clients from the serving peer to this director. */
  VipMoveBlockers blockers(HealthReportComparer reports, Peer servingPeer) {
    ComparedDirector from = ComparedDirector.of(servingPeer);
    return rule.blockers(
        group == null
            ? reports.compare(from, ComparedDirector.LOCAL, addresses)
            : reports.compare(from, ComparedDirector.LOCAL, group));
  }
}
