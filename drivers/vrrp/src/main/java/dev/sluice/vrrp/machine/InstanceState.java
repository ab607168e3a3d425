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
 * The whole state of an instance.
 *
 * @param local our source address; null while the interface has none
 * @param decisions what led to the present state, oldest first
 * @param holds what keeps it from preempting
 * @param standBack an offer of the mastership, or an operator's order to leave it; null: none
 */
public record InstanceState(
    @Nullable InetAddress local,
    EffectivePriority priority,
    SortedSet<FaultReason> faults,
    Phase phase,
    List<Decision> decisions,
    InstanceHolds holds,
    @Nullable StandBack standBack) {

  /** Decisions that are remembered. */
  static final int MEMORY = 12;

  /** A state before the start; it starts at {@code startAtNanos}. */
  public static InstanceState initial(InstanceSettings settings, long startAtNanos) {
    return new InstanceState(
        null,
        EffectivePriority.of(settings.priority()),
        Collections.emptySortedSet(),
        new Phase.Init(startAtNanos),
        List.of(),
        InstanceHolds.NONE,
        null);
  }

  /** The state's name. */
  public VrrpState kind() {
    return phase.kind();
  }

  /** The priority that decides elections now: an owner that stepped down counts as 254. */
  public int effectivePriority() {
    return phase instanceof Phase.Backup b && b.steppedDown() ? 254 : priority.value();
  }

  /** Whether its own timer has expired, or it is MASTER already. */
  public boolean wantsMaster() {
    return switch (phase) {
      case Phase.Master _ -> true;
      case Phase.Backup b -> b.wantsMaster();
      case Phase.Init _, Phase.Fault _ -> false;
    };
  }

  /** Whether a fault of its own keeps it down. */
  public boolean ownFault() {
    if (faults.isEmpty()) {
      return false;
    }
    for (FaultReason reason : faults) {
      if (reason.own()) {
        return true;
      }
    }
    return false;
  }

  /** Whether the plane that is to forward is still being loaded. */
  public boolean awaitsPlane() {
    return !faults.isEmpty()
        && faults.stream().anyMatch(f -> f.kind() == FaultReason.Kind.PLANE_PENDING);
  }

  /** Whether the connections of other directors are still on their way here. */
  public boolean awaitsConnections() {
    return connectionsWaitNanos() != 0;
  }

  /** See {@link InstanceHolds#connectionsWaitNanos}. */
  public long connectionsWaitNanos() {
    return holds.connectionsWaitNanos();
  }

  /**
   * Whether it must not preempt because this director cannot forward an address of the instance or
   * of its sync group. The address owner is never barred.
   */
  public boolean barred() {
    return (holds.unforwarded() != null || holds.groupBarred()) && !owner();
  }

  /** Whether an address of its own bars it, and so its sync group. */
  boolean barsGroup() {
    return holds.unforwarded() != null && !owner();
  }

  boolean owner() {
    return priority.base() == EffectivePriority.OWNER;
  }

  /** The priority that its timers go by: a barred instance lets every other backup go first. */
  int timerPriority() {
    return barred() ? 1 : effectivePriority();
  }

  /** Who is master: this router, the router heard last, or null. */
  public @Nullable InetAddress master() {
    return switch (phase) {
      case Phase.Master _ -> local;
      case Phase.Backup backup -> backup.master();
      case Phase.Init _, Phase.Fault _ -> null;
    };
  }

  /** The priority of {@link #master}; 0: it has left, or there is none. */
  public int masterPriority() {
    return switch (phase) {
      case Phase.Master _ -> effectivePriority();
      case Phase.Backup backup -> backup.masterPriority();
      case Phase.Init _, Phase.Fault _ -> 0;
    };
  }

  /** Whether it is in FAULT because its interface does not exist. */
  public boolean interfaceGone() {
    return phase instanceof Phase.Fault
        && faults.stream().anyMatch(f -> f.kind() == FaultReason.Kind.INTERFACE_MISSING);
  }

  /** Whether it was MASTER, left before this moment, and has heard no other router since. */
  boolean leftUnheardBefore(long nanos) {
    if (!(phase instanceof Phase.Backup backup) || backup.heard() != null) {
      return false;
    }
    long left = nanos;
    for (Decision decision : decisions.reversed()) {
      if (decision.state() != VrrpState.BACKUP) {
        return decision.state() == VrrpState.MASTER && left < nanos;
      }
      left = decision.atNanos();
    }
    return false;
  }

  /** Whether it leaves a living master in place by an operator's order. */
  public boolean standsBack() {
    return standBack != null && standBack.ordered();
  }

  /** Whether it is a MASTER that has offered its addresses and waits for a successor. */
  public boolean offering() {
    return standBack != null && phase instanceof Phase.Master;
  }

  InstanceState standingBack(@Nullable StandBack order) {
    return new InstanceState(local, priority, faults, phase, decisions, holds, order);
  }

  InstanceState with(InstanceHolds next) {
    return new InstanceState(local, priority, faults, phase, decisions, next, standBack);
  }

  InstanceState in(Phase next) {
    return new InstanceState(local, priority, faults, next, decisions, holds, standBack);
  }

  InstanceState with(EffectivePriority next) {
    return new InstanceState(local, next, faults, phase, decisions, holds, standBack);
  }

  InstanceState with(FaultReason reason) {
    SortedSet<FaultReason> next = new TreeSet<>(faults);
    next.add(reason);
    return new InstanceState(
        local,
        priority,
        Collections.unmodifiableSortedSet(next),
        phase,
        decisions,
        holds,
        standBack);
  }

  InstanceState without(FaultReason reason) {
    SortedSet<FaultReason> next = new TreeSet<>(faults);
    next.remove(reason);
    return new InstanceState(
        local,
        priority,
        Collections.unmodifiableSortedSet(next),
        phase,
        decisions,
        holds,
        standBack);
  }

  /** Members of its group are called otherwise from now on. */
  InstanceState renamed(Map<String, String> names) {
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
        local,
        priority,
        Collections.unmodifiableSortedSet(next),
        phase,
        decisions,
        holds,
        standBack);
  }

  InstanceState withoutFaults() {
    return new InstanceState(
        local, priority, Collections.emptySortedSet(), phase, decisions, holds, standBack);
  }

  InstanceState at(InetAddress address) {
    return new InstanceState(address, priority, faults, phase, decisions, holds, standBack);
  }

  /** With one more decision; one that only repeats the last is left out. */
  InstanceState because(Decision decision) {
    if (!decisions.isEmpty() && decisions.getLast().repeats(decision)) {
      return this;
    }
    List<Decision> next =
        new ArrayList<>(
            decisions.size() < MEMORY ? decisions : decisions.subList(1, decisions.size()));
    next.add(decision);
    return new InstanceState(local, priority, faults, phase, List.copyOf(next), holds, standBack);
  }
}
