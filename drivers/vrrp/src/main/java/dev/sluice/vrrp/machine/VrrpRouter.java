package dev.sluice.vrrp.machine;

import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.SyncGroupMachine.Trigger;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * All instances of one daemon with their sync groups: passes an event to its instance and what
 * follows from it to the other members, until nothing follows. No clock and no socket; driver and
 * simulation both run it.
 */
public final class VrrpRouter {
  private final Map<String, InstanceSlot> slots = new LinkedHashMap<>();
  private final Map<String, RunningGroup> groups = new LinkedHashMap<>();
  private final DeadlineQueue deadlines = new DeadlineQueue();

  /** The results of the present call. */
  private final List<Effect> effects = new ArrayList<>();

  private final Queue<SyncGroupMachine.Directive> queue = new ArrayDeque<>();
  private boolean moved;

  /** Instances whose status has changed since {@link #takeChanged}. */
  private final Set<InstanceSlot> changed = new LinkedHashSet<>();

  private long contests;

  /** Whether the present call has begun a contest; a sync group's takeover is one. */
  private boolean contested;

  /** Counts events; a master that leaves all links says so many times in one. */
  private long turn;

  /** A router without instances. */
  public VrrpRouter() {}

  /** An action or a change of a group, in this order. */
  public sealed interface Effect {
    /** An action of an instance. */
    record OfInstance(String instance, Action action) implements Effect {}

    /**
     * A group changed its state; comes after its members' actions, but before them when it starts
     * as BACKUP, as keepalived's lines do.
     */
    record OfGroup(String group, VrrpState from, VrrpState to) implements Effect {}

    /** A group is MASTER, as before its daemon was killed; comes after its members' actions. */
    record GroupResumed(String group) implements Effect {}
  }

  /** A group by name. */
  public record GroupSpec(String name, List<String> members) {
    public GroupSpec {
      members = List.copyOf(members);
    }
  }

  /** Adds an instance that starts at {@code startAtNanos}. */
  public void add(InstanceSettings settings, long startAtNanos) {
    if (slots.containsKey(settings.name())) {
      throw new IllegalArgumentException("instance " + settings.name() + " twice");
    }
    InstanceSlot slot =
        new InstanceSlot(new VrrpMachine(settings), InstanceState.initial(settings, startAtNanos));
    slots.put(settings.name(), slot);
    deadlines.set(slot, slot.state.phase().deadlineNanos());
  }

  /** Gives a running instance other settings. */
  public List<Effect> replace(InstanceSettings settings, long nowNanos) {
    InstanceSlot slot = slot(settings.name());
    InstanceSettings before = slot.machine.settings();
    if (before.equals(settings)) {
      return List.of();
    }
    slot.machine = new VrrpMachine(settings);
    return on(settings.name(), new MachineEvent.SettingsReplaced(before), nowNanos);
  }

  /** Takes an instance away; give it {@link MachineEvent.Stopped} first. */
  public void remove(String instance) {
    InstanceSlot slot = slots.remove(instance);
    if (slot != null) {
      RunningGroup group = slot.group;
      if (group != null && slot.state.kind() == VrrpState.MASTER) {
        group.masters--;
      }
      deadlines.remove(slot);
      changed.remove(slot);
    }
  }

  /** Gives instances other names, all at once; states and timers stay. */
  public void rename(Map<String, String> names) {
    Map<String, InstanceSlot> before = new LinkedHashMap<>(slots);
    slots.clear();
    before.forEach((old, slot) -> {
      String name = names.getOrDefault(old, old);
      if (!name.equals(old)) {
        slot.rename(name);
      }
      slot.state = slot.state.renamed(names);
      slots.put(name, slot);
    });
    for (RunningGroup group : groups.values()) {
      group.members = group.members.stream().map(m -> names.getOrDefault(m, m)).toList();
    }
  }

  /** Gives groups other names; they keep their states. */
  public void renameGroups(Map<String, String> names) {
    Map<String, RunningGroup> before = new LinkedHashMap<>(groups);
    groups.clear();
    before.forEach((old, group) -> {
      group.name = names.getOrDefault(old, old);
      groups.put(group.name, group);
    });
  }

  /**
   * The groups from now on; members that do not exist are left out. A group that stays keeps its
   * state.
   */
  public List<Effect> groups(Collection<GroupSpec> specs, long nowNanos) {
    Map<String, RunningGroup> before = new LinkedHashMap<>(groups);
    groups.clear();
    slots.values().forEach(slot -> slot.group = null);
    for (GroupSpec spec : specs) {
      List<String> members = spec.members().stream().filter(slots::containsKey).distinct().toList();
      if (members.isEmpty()) {
        continue;
      }
      RunningGroup group = new RunningGroup(spec.name(), members, slots);
      RunningGroup old = before.get(spec.name());
      if (old != null) {
        group.state = old.state;
      }
      groups.put(spec.name(), group);
      for (String member : members) {
        InstanceSlot slot = slot(member);
        slot.group = group;
        group.masters += slot.state.kind() == VrrpState.MASTER ? 1 : 0;
        group.barring += slot.state.barsGroup() ? 1 : 0;
      }
    }
    for (InstanceSlot slot : slots.values()) {
      boolean barred = slot.group != null && slot.group.barring > 0;
      if (barred != slot.state.holds().groupBarred()) {
        step(slot, new MachineEvent.GroupBarred(barred), nowNanos, true);
      }
    }
    List<Effect> all = new ArrayList<>(taken());
    for (InstanceSlot slot : List.copyOf(slots.values())) {
      String name = slot.machine.settings().name();
      RunningGroup group = slot.group;
      forgetStrangers(slot, nowNanos, all);
      if (group != null && group.members.getFirst().equals(name)) {
        all.addAll(settle(group, new Trigger.FaultsMoved(name), nowNanos));
      }
    }
    return all;
  }

  /** The fault of one that is no longer a member keeps nobody down; another member's does. */
  private void forgetStrangers(InstanceSlot slot, long nowNanos, List<Effect> all) {
    RunningGroup group = slot.group;
    for (FaultReason reason : List.copyOf(slot.state.faults())) {
      if (reason.kind() != FaultReason.Kind.SYNC_GROUP
          || (group != null && group.members.contains(reason.subject()))) {
        continue;
      }
      String name = slot.name();
      if (group != null) {
        for (String member : group.members) {
          if (!member.equals(name) && slot(member).state.ownFault()) {
            FaultReason other = new FaultReason(FaultReason.Kind.SYNC_GROUP, member);
            all.addAll(on(name, new MachineEvent.FaultRaised(other), nowNanos));
            break;
          }
        }
      }
      all.addAll(on(name, new MachineEvent.FaultCleared(reason), nowNanos));
    }
  }

  /**
   * Lets instances that have not started yet go on as MASTER, see {@link MachineEvent.Resumed}. Of
   * a sync group all members do, or none.
   *
   * @param priorities by instance, as the event has them
   */
  public List<Effect> resume(Map<String, Integer> priorities, long nowNanos) {
    List<InstanceSlot> going = new ArrayList<>();
    for (InstanceSlot slot : slots.values()) {
      if (together(slot).stream()
          .allMatch(one -> priorities.containsKey(one) && VrrpMachine.mayResume(slot(one).state))) {
        going.add(slot);
      }
    }
    for (InstanceSlot slot : going) {
      int priority = Objects.requireNonNull(priorities.get(slot.name()));
      step(slot, new MachineEvent.Resumed(priority), nowNanos, true);
    }
    for (RunningGroup group : groups.values()) {
      if (going.stream().anyMatch(slot -> group.equals(slot.group))) {
        group.state = VrrpState.MASTER;
        effects.add(new Effect.GroupResumed(group.name));
      }
    }
    return taken();
  }

  /**
   * Passes an event on.
   *
   * @param nowNanos of an advert in BACKUP the time of its receipt, else the present
   */
  public List<Effect> on(String instance, MachineEvent event, long nowNanos) {
    InstanceSlot slot = slot(instance);
    moved = false;
    if (!(event instanceof MachineEvent.AdvertSeen advert && advert.priority() == 0)) {
      turn++;
    }
    step(slot, event, nowNanos, false);
    drain(nowNanos);
    if (moved) {
      groupState(slot.group);
    }
    return taken();
  }

  /**
   * Has a MASTER that cannot forward, and its group, offer the addresses to another router. No
   * order stays behind. Address owners do not: they would preempt their successor at once.
   */
  public List<Effect> giveWay(String instance, long nowNanos) {
    if (!has(instance) || together(slot(instance)).stream().allMatch(m -> slot(m).state.owner())) {
      return List.of();
    }
    return ordered(instance, new MachineEvent.GiveWay(), nowNanos);
  }

  /** Has an instance and its group leave the mastership to another router. */
  public List<Effect> leave(String instance, long nowNanos) {
    return has(instance) ? ordered(instance, new MachineEvent.ToldToLeave(), nowNanos) : List.of();
  }

  /**
   * Ends that. They become MASTER at once where all of them have a higher priority than the router
   * that they follow, even with {@code nopreempt}.
   */
  public List<Effect> comeBack(String instance, long nowNanos) {
    if (!has(instance)) {
      return List.of();
    }
    boolean better =
        together(slot(instance)).stream().map(this::slot).allMatch(s -> isBetter(s.state));
    return ordered(instance, new MachineEvent.ToldToReturn(better), nowNanos);
  }

  private static boolean isBetter(InstanceState state) {
    return state.phase() instanceof Phase.Backup backup
        && !state.awaitsPlane()
        && !state.barred()
        && backup.masterPriority() < state.effectivePriority();
  }

  private static List<String> together(InstanceSlot slot) {
    return slot.group == null ? List.of(slot.name()) : slot.group.members;
  }

  private List<Effect> ordered(String instance, MachineEvent event, long nowNanos) {
    InstanceSlot first = slot(instance);
    for (String member : together(first)) {
      step(slot(member), event, nowNanos, true);
    }
    drain(nowNanos);
    groupState(first.group);
    return taken();
  }

  /** Gives an instance the event that a deadline may have come. */
  public List<Effect> tick(String instance, long nowNanos) {
    return on(instance, VrrpMachine.tick(), nowNanos);
  }

  private List<Effect> settle(RunningGroup group, Trigger trigger, long nowNanos) {
    queue.addAll(SyncGroupMachine.on(group.memberStates(), trigger));
    drain(nowNanos);
    groupState(group);
    return taken();
  }

  /** The collected effects, as a list of their own. */
  private List<Effect> taken() {
    List<Effect> all = List.copyOf(effects);
    effects.clear();
    contests += contested ? 1 : 0;
    contested = false;
    return all;
  }

  private void drain(long nowNanos) {
    SyncGroupMachine.Directive next;
    while ((next = queue.poll()) != null) {
      step(slot(next.member()), next.event(), nowNanos, true);
    }
  }

  /** {@code directed}: the group gave the event, and has informed the other members. */
  private void step(InstanceSlot slot, MachineEvent event, long nowNanos, boolean directed) {
    InstanceState before = slot.state;
    List<Action> actions = slot.step(event, nowNanos);
    contested |= slot.contests.onStep(slot.machine.settings(), before, event, slot.state, nowNanos);
    if (!InstanceFacts.sameStatus(before, slot.state)) {
      changed.add(slot);
    }
    moved |= before.kind() != slot.state.kind();
    deadlines.set(slot, slot.state.phase().deadlineNanos());
    RunningGroup group = slot.group;
    if (group != null) {
      group.count(before, slot.state);
      if (before.kind() == VrrpState.INIT) {
        begin(group, slot.state.kind());
      }
      if (!directed) {
        group.onActions(slot, before, actions, turn, nowNanos, queue);
      }
      group.onStep(slot, before, event, queue);
    }
    for (Action action : actions) {
      if (!(action instanceof Action.AskGroup || action instanceof Action.MasterReleased)) {
        effects.add(new Effect.OfInstance(slot.name(), action));
      }
    }
  }

  /**
   * How often addresses were about to come here from another living router. It has risen when the
   * call returns whose effects draw the clients here.
   */
  public long contests() {
    return contests;
  }

  /** How often an instance has become MASTER or resumed as MASTER. */
  public long terms(String instance) {
    return slot(instance).terms;
  }

  /** How often an instance went from FAULT to another state. */
  public long recoveries(String instance) {
    return slot(instance).recoveries;
  }

  /** Adds the instances whose {@link InstanceFacts#status} may have changed since the last call. */
  public void takeChanged(List<String> to) {
    if (!changed.isEmpty()) {
      changed.forEach(slot -> to.add(slot.name()));
      changed.clear();
    }
  }

  /**
   * A group begins with the first of its members; in FAULT with all of them, and where some are
   * MASTER already when all are.
   */
  private void begin(RunningGroup group, VrrpState first) {
    if (group.state == VrrpState.INIT && first == VrrpState.BACKUP && group.masters == 0) {
      effects.add(new Effect.OfGroup(group.name, group.state, first));
      group.state = first;
    }
  }

  private void groupState(@Nullable RunningGroup group) {
    if (group == null) {
      return;
    }
    VrrpState next = SyncGroupMachine.state(group.memberStates(), group.state);
    // Members that start or stop pass through INIT; that is no news of the group.
    if (group.state != next && next != VrrpState.INIT) {
      effects.add(new Effect.OfGroup(group.name, group.state, next));
      group.state = next;
    }
  }

  /** An instance's state. */
  public InstanceState state(String instance) {
    return slot(instance).state;
  }

  /** Whether there is such an instance. */
  public boolean has(String instance) {
    return slots.containsKey(instance);
  }

  /** A group's state; INIT when there is no such group. */
  public VrrpState groupState(String name) {
    RunningGroup group = groups.get(name);
    return group == null ? VrrpState.INIT : group.state;
  }

  /** The time at which the next instance needs {@link #tick}. */
  public long deadlineNanos() {
    return deadlines.first();
  }

  /**
   * To be called before anything that waits is read: tells those that are late by a good part of
   * their master's interval that they were held up, see {@link MachineEvent.HeldUp}.
   */
  public List<Effect> woke(long nowNanos) {
    if (nowNanos - VrrpTimers.CENTISECOND / 4 <= deadlines.first()) {
      return List.of();
    }
    List<String> late = new ArrayList<>();
    deadlines.due(nowNanos, late);
    List<Effect> all = new ArrayList<>();
    for (String name : late) {
      if (slot(name).state.phase() instanceof Phase.Backup backup) {
        long lateNanos = nowNanos - backup.deadlineNanos();
        if (BackupRules.provesNothing(backup, lateNanos)) {
          all.addAll(on(name, new MachineEvent.HeldUp(lateNanos), nowNanos));
        }
      }
    }
    return all;
  }

  /** Adds the names of the instances that want {@link #tick} now. */
  public void due(long nowNanos, List<String> to) {
    deadlines.due(nowNanos, to);
  }

  private InstanceSlot slot(String instance) {
    InstanceSlot slot = slots.get(instance);
    if (slot == null) {
      throw new IllegalArgumentException("no instance " + instance);
    }
    return slot;
  }
}
