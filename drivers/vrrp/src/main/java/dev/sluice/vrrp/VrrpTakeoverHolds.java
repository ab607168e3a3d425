package dev.sluice.vrrp;

import dev.sluice.vrrp.machine.TrackerReading;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The conditions outside VRRP, called holds, that keep instances from preempting or from becoming
 * MASTER. For example, a host that has just rebooted must not take the addresses back before it can
 * forward packets and has the current master's connections.
 *
 * <p>VRRP runs its elections on a thread of its own, and cannot wait for the rest of the daemon.
 * The daemon therefore sends these conditions in advance, and each value replaces the previous one.
 *
 * @param plane the state of the data plane (the kernel's forwarding code), which matters to
 *     instances with a {@link PlaneDependency}. Such instances wait while the state is {@code
 *     Pending}, which means that the plane is loading.
 * @param planeEvidence why the data plane is not up
 * @param connectionsWait how long at most an instance that needs the data plane delays preempting a
 *     live master while the peers' connections are still being received; zero for no delay
 * @param sharesConnections whether the peers replicate their connections to each other (connection
 *     sync), and wait for them before they preempt
 * @param unforwardedAddresses the addresses whose services this host cannot forward or, with {@code
 *     track_quorum}, cannot serve, each with the reason as a phrase. An instance with such an
 *     address is ineligible: neither it nor its sync group preempts, unless it is the address owner
 *     (priority 255).
 * @param preemptionBlockers the instances, by name, that must not preempt a live master, each with
 *     the reason. They keep their normal timers, whereas ineligible instances use the long timers
 *     of priority 1.
 * @param keptAddresses the floating IPs that stay in the kernel when their instance leaves MASTER,
 *     because a cloud provider may still deliver their traffic to this host
 * @param move the planned move of addresses (handover) that is in progress, or null if there is
 *     none
 * @param stopping whether the daemon is about to stop, in which case no backup takes over, even if
 *     there is no master
 * @param seniority what breaks the tie with another master that has the same priority
 * @param backedUp the instances, by name, that a connected peer also runs. That peer could take
 *     over, so their addresses get a lease.
 */
public record VrrpTakeoverHolds(
    TrackerReading plane,
    String planeEvidence,
    Duration connectionsWait,
    boolean sharesConnections,
    Map<InetAddress, String> unforwardedAddresses,
    Map<String, String> preemptionBlockers,
    Set<InetAddress> keptAddresses,
    @Nullable PlannedVipMove move,
    boolean stopping,
    Seniority seniority,
    Set<String> backedUp) {
  /** The value in which no instance is held back. */
  public static final VrrpTakeoverHolds NONE =
      new VrrpTakeoverHolds(new TrackerReading.Unknown(), "", Duration.ZERO, Map.of());

  public VrrpTakeoverHolds {
    unforwardedAddresses = Map.copyOf(unforwardedAddresses);
    preemptionBlockers = Map.copyOf(preemptionBlockers);
    keptAddresses = Set.copyOf(keptAddresses);
    backedUp = Set.copyOf(backedUp);
  }

  /** Creates holds without connection sync, preemption blockers, kept addresses or a handover. */
  public VrrpTakeoverHolds(
      TrackerReading plane,
      String planeEvidence,
      Duration connectionsWait,
      Map<InetAddress, String> unforwardedAddresses) {
    this(
        plane,
        planeEvidence,
        connectionsWait,
        /* sharesConnections= */ false,
        unforwardedAddresses,
        Map.of(),
        Set.of(),
        /* move= */ null,
        /* stopping= */ false,
        Seniority.NONE,
        Set.of());
  }

  /** Returns a copy with connection sync turned on or off. */
  public VrrpTakeoverHolds withSharesConnections(boolean shares) {
    return new VrrpTakeoverHolds(
        plane,
        planeEvidence,
        connectionsWait,
        shares,
        unforwardedAddresses,
        preemptionBlockers,
        keptAddresses,
        move,
        stopping,
        seniority,
        backedUp);
  }

  /** Returns a copy with the given handover in progress, or with none if the argument is null. */
  public VrrpTakeoverHolds withMove(@Nullable PlannedVipMove handover) {
    return new VrrpTakeoverHolds(
        plane,
        planeEvidence,
        connectionsWait,
        sharesConnections,
        unforwardedAddresses,
        preemptionBlockers,
        keptAddresses,
        handover,
        stopping,
        seniority,
        backedUp);
  }

  /** Returns a copy with the given reasons not to preempt, by instance name. */
  public VrrpTakeoverHolds withPreemptionBlockers(Map<String, String> reasons) {
    return new VrrpTakeoverHolds(
        plane,
        planeEvidence,
        connectionsWait,
        sharesConnections,
        unforwardedAddresses,
        reasons,
        keptAddresses,
        move,
        stopping,
        seniority,
        backedUp);
  }

  /** Returns a copy with the given addresses to keep after leaving MASTER. */
  public VrrpTakeoverHolds withKeptAddresses(Set<InetAddress> addresses) {
    return new VrrpTakeoverHolds(
        plane,
        planeEvidence,
        connectionsWait,
        sharesConnections,
        unforwardedAddresses,
        preemptionBlockers,
        addresses,
        move,
        stopping,
        seniority,
        backedUp);
  }

  /** Returns a copy for a daemon that is about to stop. */
  public VrrpTakeoverHolds withStopping() {
    return new VrrpTakeoverHolds(
        plane,
        planeEvidence,
        connectionsWait,
        sharesConnections,
        unforwardedAddresses,
        preemptionBlockers,
        keptAddresses,
        move,
        true,
        seniority,
        backedUp);
  }

  /** Returns a copy with the given seniority, and the instances that a peer also runs. */
  public VrrpTakeoverHolds withPeers(Seniority next, Set<String> instances) {
    return new VrrpTakeoverHolds(
        plane,
        planeEvidence,
        connectionsWait,
        sharesConnections,
        unforwardedAddresses,
        preemptionBlockers,
        keptAddresses,
        move,
        stopping,
        next,
        instances);
  }
}
