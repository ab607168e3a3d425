package dev.sluice.vrrp.machine;

import dev.sluice.vrrp.PlannedVipMove;
import dev.sluice.vrrp.Seniority;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * An input to the {@link VrrpMachine} of one instance. Events come from the network, timers,
 * trackers, operator commands, the other members of the instance's sync group, and the rest of the
 * daemon, which can keep the instance from taking over.
 */
public sealed interface VrrpMachineEvent {

  /** A deadline of the current phase may have passed. The state machine checks the time itself. */
  record TimerExpired() implements VrrpMachineEvent {}

  /**
   * A valid advert for this virtual router has arrived.
   *
   * @param intervalNanos the advert interval in the packet, which is never 0
   */
  record AdvertReceived(int priority, long intervalNanos, InetAddress source)
      implements VrrpMachineEvent {}

  /** A reason for FAULT has appeared. */
  record FaultRaised(FaultReason reason) implements VrrpMachineEvent {}

  /** A reason for FAULT has disappeared. */
  record FaultCleared(FaultReason reason) implements VrrpMachineEvent {}

  /** A tracker's contribution to the priority has changed. The value 0 removes the contribution. */
  record PriorityTermSet(EffectivePriority.Source source, String name, int value)
      implements VrrpMachineEvent {}

  /**
   * A BFD session with this neighbor was up, and has timed out. An orderly shutdown of the session
   * (AdminDown) does not cause this event.
   *
   * @param silenceNanos the time since the neighbor's last BFD packet
   */
  record NeighborLost(InetAddress neighbor, long silenceNanos) implements VrrpMachineEvent {}

  /**
   * A peer needs proof that this router is alive, so a MASTER sends an advert at once. Either the
   * peer reports by BFD that it has lost contact, or it has just begun to accept the copies of
   * adverts that are sent over UDP.
   */
  record AdvertRequested() implements VrrpMachineEvent {}

  /**
   * The peers' connections are still being replicated to this host, or have arrived. Until they
   * arrive, the instance does not preempt a live master. The takeover from a dead master is not
   * delayed.
   *
   * @param timeoutNanos the maximum delay, counted from the master's first advert with a lower
   *     priority; 0 if the connections have arrived
   */
  record ConnectionsAwaited(long timeoutNanos) implements VrrpMachineEvent {}

  /**
   * The connections of the instance's addresses have begun or ceased to be replicated between the
   * peers.
   */
  record ConnectionsShared(boolean shared) implements VrrpMachineEvent {}

  /**
   * This host has become unable to forward the traffic of an address of the instance, or can
   * forward all of them again. Such an address makes the instance ineligible: it does not preempt,
   * and is the last backup to take over.
   *
   * @param description the address and the reason, or null if all addresses can be forwarded
   */
  record AddressUnforwarded(@Nullable String description) implements VrrpMachineEvent {}

  /**
   * The daemon forbids the instance to preempt a live master, or allows it again.
   *
   * @param reason why preemption is blocked, or null if it no longer is
   */
  record PreemptionBlocked(@Nullable String reason) implements VrrpMachineEvent {}

  /** The daemon is about to stop, so the instance must no longer take over. */
  record DaemonStopping() implements VrrpMachineEvent {}

  /** The director's {@link Seniority} has changed. */
  record SeniorityChanged(Seniority seniority) implements VrrpMachineEvent {}

  /**
   * A member of the sync group has become ineligible through {@link AddressUnforwarded}, which
   * makes all members ineligible, or no member is ineligible any longer.
   */
  record GroupIneligible(boolean ineligible) implements VrrpMachineEvent {}

  /**
   * The instance takes part in a planned move of addresses, or no longer does if {@code move} is
   * null. The move only changes the cause that is recorded for a state change.
   */
  record MovePlanned(@Nullable PlannedVipMove move) implements VrrpMachineEvent {}

  /**
   * This host cannot forward traffic, so a MASTER should resign without going on standby; see
   * {@link Resignation}.
   */
  record StepDownRequested() implements VrrpMachineEvent {}

  /** The source address of this router's adverts has been set or changed. */
  record SourceAddressChanged(InetAddress address) implements VrrpMachineEvent {}

  /** The sync group becomes MASTER, and this member with it. */
  record Promoted() implements VrrpMachineEvent {}

  /**
   * The sync group makes this member leave MASTER, because another member has left MASTER or
   * follows another master.
   *
   * @param sendPriorityZero whether to resign with priority 0, which is needed if no other router
   *     has taken over this instance yet
   */
  record Demoted(String cause, boolean sendPriorityZero) implements VrrpMachineEvent {
    /** Creates the event for a demotion without priority 0. */
    public Demoted(String cause) {
      this(cause, false);
    }
  }

  /** Another member of the sync group, as MASTER, has received an advert with a lower priority. */
  record GroupSawLowerPriority() implements VrrpMachineEvent {}

  /** The master of another member of the sync group has resigned with priority 0. */
  record GroupMasterResigned() implements VrrpMachineEvent {}

  /**
   * This router has not run for a significant part of the master's advert interval. Adverts may be
   * lost, not merely queued: a socket buffer holds only a few dozen seconds of them, and a paused
   * host receives nothing at all.
   *
   * @param lateNanos how long after its deadline the instance ran again
   */
  record Stalled(long lateNanos) implements VrrpMachineEvent {}

  /**
   * The state machine has been given new settings.
   *
   * @param before the previous settings
   */
  record SettingsReplaced(InstanceSettings before) implements VrrpMachineEvent {}

  /**
   * The Master_Down_Timer has expired, but adverts may have been lost while it ran, as when the
   * socket buffer has overflowed. An overflow causes this event at most once until the next advert,
   * so that a packet flood cannot prevent a takeover.
   */
  record AdvertsLost() implements VrrpMachineEvent {}

  /**
   * The previous daemon was killed as MASTER less than a Master_Down_Interval ago, and its
   * addresses are still in the kernel. The instance continues as MASTER instead of starting.
   *
   * @param priority the last priority of the previous daemon, which applies until all trackers that
   *     affect the priority have reported; 0 to use the instance's own priority at once
   */
  record Resumed(int priority) implements VrrpMachineEvent {}

  /**
   * An operator wants another router to be master, and puts the instance on standby; see {@link
   * Resignation}.
   */
  record StandbyRequested() implements VrrpMachineEvent {}

  /**
   * An operator ends the standby.
   *
   * @param takesOver whether a BACKUP becomes MASTER at once
   */
  record StandbyEnded(boolean takesOver) implements VrrpMachineEvent {}

  /** The instance is being removed, or the daemon is stopping. */
  record Stopped() implements VrrpMachineEvent {}
}
