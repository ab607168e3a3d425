package dev.sluice.vrrp.machine;

import dev.sluice.vrrp.VrrpState;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The complete, immutable protocol state of one VRRP instance. {@link VrrpMachine} computes a new
 * state from the previous one for each event. The {@link VrrpPhase} holds the data that is specific
 * to INIT, BACKUP, MASTER or FAULT, and the other components persist across state changes.
 *
 * @param sourceAddress the source address of this router's adverts, or null while the interface has
 *     none
 * @param faults the current reasons why the instance cannot be MASTER
 * @param decisions the recent decisions that led to the current state, oldest first
 * @param holds the conditions outside VRRP that keep the instance from preempting
 * @param resignation set while a MASTER hands its role to another router by sending priority 0, or
 *     while an operator keeps the instance from preempting (standby); null otherwise
 */
public record InstanceState(
    @Nullable InetAddress sourceAddress,
    EffectivePriority priority,
    SortedSet<FaultReason> faults,
    VrrpPhase phase,
    List<ElectionDecision> decisions,
    InstanceTakeoverHolds holds,
    @Nullable Resignation resignation) {

  /** How many decisions the state keeps. */
  static final int MAX_DECISIONS = 12;

  /** Returns the INIT state of a new instance that starts at {@code startAtNanos}. */
  public static InstanceState initial(InstanceSettings settings, long startAtNanos) {
    return new InstanceState(
        null,
        EffectivePriority.of(settings.priority()),
        Collections.emptySortedSet(),
        new VrrpPhase.Init(startAtNanos),
        List.of(),
        InstanceTakeoverHolds.NONE,
        null);
  }

  /** Returns the VRRP state of the current phase. */
  public VrrpState kind() {
    return phase.kind();
  }

  /**
   * Returns the priority that currently counts in elections. An address owner that has yielded to
   * another owner counts as 254.
   */
  public int effectivePriority() {
    return phase instanceof VrrpPhase.Backup b && b.yieldsToOwner() ? 254 : priority.value();
  }

  /**
   * Returns whether the instance is ready for its sync group to become MASTER: its own timer has
   * expired, or it is MASTER already.
   */
  public boolean wantsMaster() {
    return switch (phase) {
      case VrrpPhase.Master _ -> true;
      case VrrpPhase.Backup b -> b.wantsMaster();
      case VrrpPhase.Init _, VrrpPhase.Fault _ -> false;
    };
  }

  /**
   * Returns whether the instance has a fault of its own, not just one passed on by its sync group.
   */
  public boolean hasOwnFault() {
    if (faults.isEmpty()) {
      return false;
    }
    for (FaultReason reason : faults) {
      if (reason.isOwnFault()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the data plane (the kernel's forwarding code) that the instance needs is still
   * loading.
   */
  public boolean awaitsPlane() {
    return !faults.isEmpty()
        && faults.stream().anyMatch(f -> f.kind() == FaultReason.Kind.PLANE_PENDING);
  }

  /** Returns whether the peers' connections are still being replicated to this host. */
  public boolean awaitsConnections() {
    return connectionsWaitNanos() != 0;
  }

  /**
   * Returns how long at most a preemption waits for the peers' connections, or 0 if they have
   * arrived.
   */
  public long connectionsWaitNanos() {
    return holds.connectionsWaitNanos();
  }

  /**
   * Returns whether the instance must not preempt, because this host cannot forward the traffic of
   * an address of the instance or of its sync group. The address owner (priority 255) is never
   * ineligible.
   */
  public boolean isIneligible() {
    return (holds.unforwardedAddress() != null || holds.groupIneligible()) && !isOwner();
  }

  /**
   * Returns whether one of the instance's own addresses makes it ineligible, and with it the whole
   * sync group.
   */
  boolean makesGroupIneligible() {
    return holds.unforwardedAddress() != null && !isOwner();
  }

  boolean isOwner() {
    return priority.base() == EffectivePriority.OWNER;
  }

  /**
   * Returns the priority from which the timers are computed. An ineligible instance uses 1, so that
   * every other backup takes over first.
   */
  int timerPriority() {
    return isIneligible() ? 1 : effectivePriority();
  }

  /**
   * Returns the address of the master: this router, the sender of the last advert, or null if
   * unknown.
   */
  public @Nullable InetAddress master() {
    return switch (phase) {
      case VrrpPhase.Master _ -> sourceAddress;
      case VrrpPhase.Backup backup -> backup.master();
      case VrrpPhase.Init _, VrrpPhase.Fault _ -> null;
    };
  }

  /** Returns the priority of the {@link #master}, or 0 if the master has resigned or is unknown. */
  public int masterPriority() {
    return switch (phase) {
      case VrrpPhase.Master _ -> effectivePriority();
      case VrrpPhase.Backup backup -> backup.masterPriority();
      case VrrpPhase.Init _, VrrpPhase.Fault _ -> 0;
    };
  }

  /** Returns whether the instance is in FAULT because its interface does not exist. */
  public boolean interfaceGone() {
    return phase instanceof VrrpPhase.Fault
        && faults.stream().anyMatch(f -> f.kind() == FaultReason.Kind.INTERFACE_MISSING);
  }

  /**
   * Returns whether the instance went from MASTER to BACKUP before the given time, and has received
   * no advert since. The routers on its link may then never have noticed that it was MASTER.
   */
  boolean leftMasterUnnoticedBefore(long nanos) {
    if (!(phase instanceof VrrpPhase.Backup backup) || backup.lastAdvert() != null) {
      return false;
    }
    // Walk back through the trailing BACKUP decisions. The oldest of them is the transition.
    long leftMasterAt = nanos;
    for (ElectionDecision decision : decisions.reversed()) {
      if (decision.state() != VrrpState.BACKUP) {
        return decision.state() == VrrpState.MASTER && leftMasterAt < nanos;
      }
      leftMasterAt = decision.atNanos();
    }
    return false;
  }

  /**
   * Returns whether an operator has put the instance on standby, in which it does not preempt a
   * live master.
   */
  public boolean isStandby() {
    return resignation != null && resignation.commanded();
  }

  /**
   * Returns whether the instance is a MASTER that has sent priority 0 and waits for a successor.
   */
  public boolean isResigning() {
    return resignation != null && phase instanceof VrrpPhase.Master;
  }

  InstanceState withResignation(@Nullable Resignation next) {
    return new InstanceState(sourceAddress, priority, faults, phase, decisions, holds, next);
  }

  InstanceState with(InstanceTakeoverHolds next) {
    return new InstanceState(sourceAddress, priority, faults, phase, decisions, next, resignation);
  }

  InstanceState withPhase(VrrpPhase next) {
    return new InstanceState(sourceAddress, priority, faults, next, decisions, holds, resignation);
  }

  InstanceState with(EffectivePriority next) {
    return new InstanceState(sourceAddress, next, faults, phase, decisions, holds, resignation);
  }

  InstanceState with(FaultReason reason) {
    SortedSet<FaultReason> next = new TreeSet<>(faults);
    next.add(reason);
    return new InstanceState(
        sourceAddress,
        priority,
        Collections.unmodifiableSortedSet(next),
        phase,
        decisions,
        holds,
        resignation);
  }

  InstanceState without(FaultReason reason) {
    SortedSet<FaultReason> next = new TreeSet<>(faults);
    next.remove(reason);
    return new InstanceState(
        sourceAddress,
        priority,
        Collections.unmodifiableSortedSet(next),
        phase,
        decisions,
        holds,
        resignation);
  }

  /**
   * Returns a copy in which the faults passed on by the sync group refer to the members' new names.
   */
  InstanceState withRenamedMembers(Map<String, String> names) {
    if (faults.stream().noneMatch(reason -> reason.kind() == FaultReason.Kind.SYNC_GROUP)) {
      return this;
    }
    SortedSet<FaultReason> next = new TreeSet<>();
    for (FaultReason reason : faults) {
      next.add(
          reason.kind() == FaultReason.Kind.SYNC_GROUP
              ? new FaultReason(
                  reason.kind(), names.getOrDefault(reason.subject(), reason.subject()))
              : reason);
    }
    return new InstanceState(
        sourceAddress,
        priority,
        Collections.unmodifiableSortedSet(next),
        phase,
        decisions,
        holds,
        resignation);
  }

  InstanceState withoutFaults() {
    return new InstanceState(
        sourceAddress,
        priority,
        Collections.emptySortedSet(),
        phase,
        decisions,
        holds,
        resignation);
  }

  InstanceState withSourceAddress(InetAddress address) {
    return new InstanceState(address, priority, faults, phase, decisions, holds, resignation);
  }

  /**
   * Returns a copy with one more decision, and drops the oldest one if the list is full. A decision
   * that repeats the last one is not added.
   */
  InstanceState withDecision(ElectionDecision decision) {
    if (!decisions.isEmpty() && decisions.getLast().isRepeatedBy(decision)) {
      return this;
    }
    List<ElectionDecision> next =
        new ArrayList<>(
            decisions.size() < MAX_DECISIONS ? decisions : decisions.subList(1, decisions.size()));
    next.add(decision);
    return new InstanceState(
        sourceAddress, priority, faults, phase, List.copyOf(next), holds, resignation);
  }
}
