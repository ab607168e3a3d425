package dev.sluice.vrrp.machine;

import dev.sluice.vrrp.PlannedMove;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/** An event for an instance's machine. */
public sealed interface MachineEvent {

  /** A deadline of the state may have come. */
  record TimerExpired() implements MachineEvent {}

  /**
   * A valid advert of this virtual router.
   *
   * @param intervalNanos as the packet says, never 0
   */
  record AdvertSeen(int priority, long intervalNanos, InetAddress source) implements MachineEvent {}

  /** A reason for FAULT came. */
  record FaultRaised(FaultReason reason) implements MachineEvent {}

  /** A reason for FAULT went. */
  record FaultCleared(FaultReason reason) implements MachineEvent {}

  /** A tracker's contribution is now this; 0: none. */
  record TermSet(EffectivePriority.Source source, String name, int value) implements MachineEvent {}

  /**
   * A BFD session with this neighbour was up, and nothing was heard of it for the detection time.
   * An end that was announced (AdminDown) is none of this.
   *
   * @param silenceNanos since it was heard last
   */
  record NeighbourLost(InetAddress neighbour, long silenceNanos) implements MachineEvent {}

  /** A neighbour says that it no longer hears us by BFD: as MASTER we answer with an advert. */
  record NeighbourAsks() implements MachineEvent {}

  /**
   * The connections of other directors are still on their way here, or have come. Until they have,
   * a living master stays; where nobody speaks it does not matter.
   *
   * @param mostNanos so long it stays at most, from its first lower advert on; 0: they have come
   */
  record ConnectionsAwaited(long mostNanos) implements MachineEvent {}

  /** Connection sync now covers the addresses of the instance, or no longer does. */
  record ConnectionsShared(boolean shared) implements MachineEvent {}

  /**
   * This director cannot forward an address of the instance, or can again.
   *
   * @param what the address and the reason; null: it can forward all of them
   */
  record Unforwarded(@Nullable String what) implements MachineEvent {}

  /** Why a living master stays whatever its priority; null: there is no such reason any more. */
  record Unfit(@Nullable String why) implements MachineEvent {}

  /** The daemon is about to stop: the instance no longer takes over. */
  record StopAhead() implements MachineEvent {}

  /** Whether {@link Unforwarded} bars a member of the sync group, and so all of them. */
  record GroupBarred(boolean barred) implements MachineEvent {}

  /** The instance is part of a handover; null: no longer. */
  record MovePlanned(@Nullable PlannedMove move) implements MachineEvent {}

  /** A MASTER that cannot forward offers its addresses; see {@link StandBack}. */
  record GiveWay() implements MachineEvent {}

  /** Our own source address is now this one. */
  record LocalAddressIs(InetAddress address) implements MachineEvent {}

  /** The sync group moves to MASTER. */
  record Promoted() implements MachineEvent {}

  /**
   * Leave MASTER: another member lost, or someone took our address away.
   *
   * @param announced whether the others hear of it (priority 0): nobody speaks for this router yet
   */
  record Demoted(String cause, boolean announced) implements MachineEvent {
    /** Without an advert of priority 0. */
    public Demoted(String cause) {
      this(cause, false);
    }
  }

  /** Another member of the sync group heard a lower-priority advert. */
  record LowerPriorityElsewhere() implements MachineEvent {}

  /** Another member of the sync group heard its master say that it leaves. */
  record ReleasedElsewhere() implements MachineEvent {}

  /**
   * Nobody looked for a good part of the master's interval, so that adverts may be lost, not only
   * late: a socket's buffer holds few dozen seconds, and a machine that was paused hears nothing at
   * all.
   *
   * @param lateNanos how long after the deadline we looked
   */
  record HeldUp(long lateNanos) implements MachineEvent {}

  /** The machine now has other settings; these are the ones it had. */
  record SettingsReplaced(InstanceSettings before) implements MachineEvent {}

  /**
   * The timer ends, but packets were lost since it began to run: the socket's buffer was full.
   * Given once in a silence, for a flood must not keep us from taking over.
   */
  record AdvertsLost() implements MachineEvent {}

  /**
   * A killed predecessor was MASTER less than a down interval ago, and its addresses are still
   * here: the instance goes on instead of starting.
   *
   * @param priority what the predecessor said last, where it counts until all that moves the
   *     priority has reported; 0: our own counts at once
   */
  record Resumed(int priority) implements MachineEvent {}

  /** An operator wants another router to be MASTER, see {@link StandBack}. */
  record ToldToLeave() implements MachineEvent {}

  /**
   * The end of that.
   *
   * @param takesOver whether to be MASTER at once
   */
  record ToldToReturn(boolean takesOver) implements MachineEvent {}

  /** The instance is removed or the daemon stops. */
  record Stopped() implements MachineEvent {}
}
