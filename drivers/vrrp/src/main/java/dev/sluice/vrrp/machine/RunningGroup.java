package dev.sluice.vrrp.machine;

import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.SyncGroupMachine.Directive;
import dev.sluice.vrrp.machine.SyncGroupMachine.Trigger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** A sync group in a {@link VrrpRouter}: turns one member's step into events for the others. */
final class RunningGroup {
  String name;
  List<String> members;
  VrrpState state = VrrpState.INIT;

  /** Members that are MASTER. */
  int masters;

  /** Members whose own addresses bar the group. */
  int barring;

  /** All instances of the router, by name. */
  private final Map<String, InstanceSlot> slots;

  /** Until then all have announced their addresses for a lower advert of this interval. */
  private long announcedUntilNanos = Long.MIN_VALUE;

  /** The router's turn in which all members heard that a master leaves. */
  private long releasedIn = -1;

  RunningGroup(String name, List<String> members, Map<String, InstanceSlot> slots) {
    this.name = name;
    this.members = members;
    this.slots = slots;
  }

  /** Keeps {@link #masters} and {@link #barring} over a member's step. */
  void count(InstanceState before, InstanceState after) {
    masters += Boolean.compare(after.kind() == VrrpState.MASTER, before.kind() == VrrpState.MASTER);
    barring += Boolean.compare(after.barsGroup(), before.barsGroup());
  }

  /** Adds what follows from a step that a member made by itself, not at the group's direction. */
  void onActions(
      InstanceSlot by,
      InstanceState before,
      List<Action> actions,
      long turn,
      long nowNanos,
      Queue<Directive> out) {
    for (Action action : actions) {
      Trigger trigger = trigger(by.name(), action);
      if (trigger != null && isNews(by, trigger, turn, nowNanos)) {
        out.addAll(SyncGroupMachine.on(memberStates(), trigger));
      }
    }
    if (by.state.offering() && !before.offering() && !by.state.standsBack()) {
      toAll(new MachineEvent.GiveWay(), out);
    }
  }

  /** Adds what follows from any step of a member, once it is counted. */
  void onStep(InstanceSlot by, InstanceState before, MachineEvent event, Queue<Directive> out) {
    if (event instanceof MachineEvent.AdvertSeen && torn(by)) {
      out.addAll(SyncGroupMachine.on(memberStates(), new Trigger.Follows(by.name())));
    }
    if (before.ownFault() != by.state.ownFault() && !othersFail(by)) {
      out.addAll(SyncGroupMachine.on(memberStates(), new Trigger.FaultsMoved(by.name())));
    }
    // All members share the bar: one that wanted to preempt would pull the others along as soon as
    // their link was silent.
    boolean bars = by.state.barsGroup();
    if (bars != before.barsGroup() && barring == (bars ? 1 : 0)) {
      toAll(new MachineEvent.GroupBarred(bars), out);
    }
  }

  private void toAll(MachineEvent event, Queue<Directive> out) {
    for (String member : members) {
      if (slots.containsKey(member)) {
        out.add(new Directive(member, event));
      }
    }
  }

  /**
   * Whether a member follows a living master while others are MASTER: it has joined a group that
   * was formed without it.
   */
  private boolean torn(InstanceSlot follower) {
    return follower.state.phase() instanceof Phase.Backup backup && backup.follows() && masters > 0;
  }

  /**
   * Whether the others have to hear of it. A thousand members may hear the same of one router, each
   * on its own link: if each heard of it each time, they would send a million announcements.
   */
  private boolean isNews(InstanceSlot by, Trigger trigger, long turn, long nowNanos) {
    return switch (trigger) {
      case Trigger.LowerPriorityHeard _ -> {
        boolean news = nowNanos >= announcedUntilNanos;
        if (news) {
          announcedUntilNanos = nowNanos + by.machine.settings().advertIntervalNanos();
        }
        yield news;
      }
      case Trigger.MasterReleased _ -> {
        boolean news = releasedIn != turn;
        releasedIn = turn;
        yield news;
      }
      case Trigger.MasterWanted _, Trigger.LeftMaster _, Trigger.FaultsMoved _, Trigger.Follows _ ->
          true;
    };
  }

  /**
   * Whether two others have faults, which keep all members down, with or without a fault of this
   * one.
   */
  private boolean othersFail(InstanceSlot but) {
    int failing = 0;
    for (int i = 0; i < members.size() && failing < 2; i++) {
      InstanceSlot slot = slots.get(members.get(i));
      failing += slot != null && !slot.equals(but) && slot.state.ownFault() ? 1 : 0;
    }
    return failing == 2;
  }

  private static @Nullable Trigger trigger(String name, Action action) {
    return switch (action) {
      case Action.AskGroup _ -> new Trigger.MasterWanted(name);
      case Action.MasterReleased _ -> new Trigger.MasterReleased(name);
      case Action.LowerPrioritySeen _ -> new Trigger.LowerPriorityHeard(name);
      case Action.StateChanged(VrrpState from, VrrpState to, String _)
          when from == VrrpState.MASTER && to == VrrpState.BACKUP ->
          new Trigger.LeftMaster(name);
      case Action _ -> null;
    };
  }

  List<SyncGroupMachine.Member> memberStates() {
    List<SyncGroupMachine.Member> states = new ArrayList<>(members.size());
    for (String name : members) {
      InstanceSlot slot = slots.get(name);
      if (slot != null) {
        states.add(
            new SyncGroupMachine.Member(
                name,
                slot.state.kind(),
                slot.state.wantsMaster(),
                slot.state.ownFault(),
                passedOn(slot.state.faults())));
      }
    }
    return states;
  }

  private static List<FaultReason> passedOn(Collection<FaultReason> faults) {
    List<FaultReason> found = List.of();
    for (FaultReason reason : faults) {
      if (reason.kind() == FaultReason.Kind.SYNC_GROUP) {
        found = found.isEmpty() ? new ArrayList<>(1) : found;
        found.add(reason);
      }
    }
    return found;
  }
}
