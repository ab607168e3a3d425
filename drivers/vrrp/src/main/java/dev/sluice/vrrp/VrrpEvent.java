package dev.sluice.vrrp;

import java.net.InetAddress;
import java.util.Map;

/** An event that the VRRP thread reports. */
public sealed interface VrrpEvent {

  /**
   * An instance changed its state.
   *
   * @param cause a sentence part: "interface eth0 is down"
   * @param priority the effective one
   * @param interfaceGone whether it is in FAULT because its interface does not exist
   */
  record StateChanged(
      String instance,
      VrrpState from,
      VrrpState to,
      String cause,
      int priority,
      boolean interfaceGone)
      implements VrrpEvent {
    /** How the cause begins where an instance becomes MASTER without replacing anybody. */
    public static final String NO_MASTER_HEARD = "no master heard";

    /** With its interface there. */
    public StateChanged(String instance, VrrpState from, VrrpState to, String cause, int priority) {
      this(instance, from, to, cause, priority, false);
    }
  }

  /**
   * An instance goes on as MASTER where a killed predecessor left off: the other routers have not
   * noticed, so only what died with the predecessor has to hear of it.
   */
  record Resumed(String instance, String cause, int priority) implements VrrpEvent {}

  /** As {@link Resumed}, of a sync group; comes after its members' events. */
  record GroupResumed(String group) implements VrrpEvent {}

  /** A sync group changed its state; comes after its members' events. */
  record GroupStateChanged(String group, VrrpState from, VrrpState to) implements VrrpEvent {}

  /**
   * The instance ended.
   *
   * @param from the state it ended in; addresses are gone when this comes
   * @param removed the configuration has lost it (reported as FAULT or DELETED); else the daemon
   *     stops
   */
  record InstanceStopped(String instance, VrrpState from, int priority, boolean removed)
      implements VrrpEvent {
    /** With the daemon. */
    public InstanceStopped(String instance, VrrpState from, int priority) {
      this(instance, from, priority, false);
    }
  }

  /**
   * Instances with new names; state, addresses and counters stay. All at once, as two may have
   * exchanged their names.
   *
   * @param names the new ones by the old ones
   */
  record InstancesRenamed(Map<String, String> names) implements VrrpEvent {
    public InstancesRenamed {
      names = Map.copyOf(names);
    }
  }

  /** Sync groups with new names; they keep their states. */
  record GroupsRenamed(Map<String, String> names) implements VrrpEvent {
    public GroupsRenamed {
      names = Map.copyOf(names);
    }
  }

  /**
   * A sync group ended with its last member.
   *
   * @param from its last state
   */
  record GroupStopped(String group, VrrpState from) implements VrrpEvent {}

  /**
   * The effective priority moved.
   *
   * @param state the state it moved in
   * @param terms the sum in words: "base 100 −20 chk"
   */
  record PriorityChanged(String instance, VrrpState state, int from, int to, String terms)
      implements VrrpEvent {}

  /**
   * A packet was dropped, or accepted with a remark. Reported once per instance, reason and state
   * period; the counters count all.
   *
   * @param instance empty where none could be found
   * @param dropped false: accepted all the same
   * @param text what is wrong with it
   */
  record PacketRejected(
      String instance, VrrpCounter reason, boolean dropped, InetAddress sender, String text)
      implements VrrpEvent {}

  /** A router was heard, or has another priority than before; reported in BACKUP. */
  record MasterSeen(String instance, InetAddress master, int priority) implements VrrpEvent {}

  /**
   * We are MASTER and heard a router that loses against us (notify_master_rx_lower_pri).
   *
   * @param takeover we are MASTER for a moment only: it was, and yields now
   */
  record LowerPrioritySeen(
      String instance, InetAddress sender, int priority, int ours, boolean takeover)
      implements VrrpEvent {}

  /**
   * Another master met us and loses (split brain, or a preemption): our advert went out at once,
   * and the addresses are announced now and again after 1 s and 10 s.
   *
   * @param takeover we are MASTER for a moment only: it was, and yields now
   */
  record ConflictWon(String instance, InetAddress loser, int priority, int ours, boolean takeover)
      implements VrrpEvent {}

  /** A virtual address was added to an interface. */
  record AddressAdded(String instance, InetAddress address, String device) implements VrrpEvent {}

  /** A virtual address was removed; {@code cause}: by whom or why. */
  record AddressRemoved(String instance, InetAddress address, String device, String cause)
      implements VrrpEvent {}

  /** A virtual address could not be added or removed. */
  record AddressFailed(String instance, InetAddress address, String device, String text)
      implements VrrpEvent {}

  /**
   * A route or rule was added or removed.
   *
   * @param instance empty: the whole daemon's
   * @param object in iproute2's words: "route 10.1.0.0/16 via 10.0.0.1"
   * @param present false: removed
   * @param cause by whom or why
   */
  record ObjectChanged(String instance, String object, boolean present, String cause)
      implements VrrpEvent {}

  /** A route or rule could not be added or removed. */
  record ObjectFailed(String instance, String object, String text) implements VrrpEvent {}

  /**
   * Someone took an address, route or rule of ours away, and we put it back.
   *
   * @param object in iproute2's words: "address 10.0.0.1/24 on eth0"
   * @param times how often so far
   */
  record Restored(String instance, String object, long times) implements VrrpEvent {}

  /** A script's standing changed. */
  record ScriptChanged(String script, boolean up, String evidence) implements VrrpEvent {}

  /** A tracked program has its first result, or has gone up or down. */
  record ProgramChanged(String program, boolean up, String evidence) implements VrrpEvent {}

  /**
   * Something an operator should know.
   *
   * @param instance empty: the whole daemon
   */
  record Warning(String instance, String text) implements VrrpEvent {}
}
