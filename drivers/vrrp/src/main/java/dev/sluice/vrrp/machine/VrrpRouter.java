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
 * Holds the state machines of all VRRP instances of one daemon, together with their sync groups and
 * timers.
 *
 * <p>{@link #on} passes an event to one instance's {@link VrrpMachine}. If the instance is in a
 * sync group, its step may cause events for the other members, which the router delivers until no
 * more follow. The call returns all resulting {@link Effect}s, which the caller carries out in
 * order.
 *
 * <p>The router has no clock or socket, so the driver and the simulator run the same code. {@code
 * VrrpLifecycle} owns it. It is not thread-safe, and in the daemon only the VRRP thread uses it.
 */
public final class VrrpRouter {
  /** The state machine and the state of each instance, by the instance's name. */
  private final Map<String, InstanceMachineEntry> slots = new LinkedHashMap<>();

  private final Map<String, SyncGroupState> groups = new LinkedHashMap<>();
  private final DeadlineQueue deadlines = new DeadlineQueue();

  /** The effects collected during the current call. */
  private final List<Effect> effects = new ArrayList<>();

  /** The events from sync groups that are still to be delivered during the current call. */
  private final Queue<SyncGroupMachine.Directive> directives = new ArrayDeque<>();

  /** Whether an instance has changed its VRRP state during the current call to {@link #on}. */
  private boolean stateChanged;

  /** The instances whose status has changed since the last {@link #takeChanged}. */
  private final Set<InstanceMachineEntry> changedSlots = new LinkedHashSet<>();

  private long dualMasterCount;

  /**
   * Whether the current call has detected a dual master, that is, a takeover from or a conflict
   * with another live master. It is counted once per call, so that the takeover of a whole sync
   * group counts once.
   */
  private boolean dualMasterDetected;

  /**
   * Advances with every event except an advert with priority 0. When a master resigns on all links
   * of a sync group, those adverts therefore fall into one round, and the group reacts only once.
   */
  private long round;

  /** Creates a router without instances. */
  public VrrpRouter() {}

  /**
   * An output of the router: an action of an instance, or a state change of a sync group. The
   * caller must handle the effects in the order in which they are returned.
   */
  public sealed interface Effect {
    /** An action of the named instance. */
    record OfInstance(String instance, VrrpAction action) implements Effect {}

    /**
     * A sync group has changed its state. This effect follows the actions of the members, except
     * when the group starts as BACKUP, where it precedes them. That matches the order of
     * keepalived's log lines.
     */
    record OfGroup(String group, VrrpState from, VrrpState to) implements Effect {}

    /**
     * A sync group continues as MASTER after the previous daemon was killed. This effect follows
     * the actions of the members.
     */
    record GroupResumed(String group) implements Effect {}
  }

  /** The definition of a sync group: its name and the names of its members. */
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
    InstanceMachineEntry slot =
        new InstanceMachineEntry(
            new VrrpMachine(settings), InstanceState.initial(settings, startAtNanos));
    slots.put(settings.name(), slot);
    deadlines.set(slot, slot.state.phase().deadlineNanos());
  }

  /** Replaces the settings of a running instance. */
  public List<Effect> replaceSettings(InstanceSettings settings, long nowNanos) {
    InstanceMachineEntry slot = slot(settings.name());
    InstanceSettings before = slot.machine.settings();
    if (before.equals(settings)) {
      return List.of();
    }
    slot.machine = new VrrpMachine(settings);
    return on(settings.name(), new VrrpMachineEvent.SettingsReplaced(before), nowNanos);
  }

  /** Removes an instance. The caller must first deliver {@link VrrpMachineEvent.Stopped} to it. */
  public void remove(String instance) {
    InstanceMachineEntry slot = slots.remove(instance);
    if (slot != null) {
      SyncGroupState group = slot.group;
      if (group != null && slot.state.kind() == VrrpState.MASTER) {
        group.masterCount--;
      }
      deadlines.remove(slot);
      changedSlots.remove(slot);
    }
  }

  /**
   * Renames instances, which keep their states and timers. All names change at once, so two
   * instances may swap their names.
   */
  public void rename(Map<String, String> names) {
    Map<String, InstanceMachineEntry> before = new LinkedHashMap<>(slots);
    slots.clear();
    before.forEach((old, slot) -> {
      String name = names.getOrDefault(old, old);
      if (!name.equals(old)) {
        slot.rename(name);
      }
      slot.state = slot.state.withRenamedMembers(names);
      slots.put(name, slot);
    });
    for (SyncGroupState group : groups.values()) {
      group.members = group.members.stream().map(m -> names.getOrDefault(m, m)).toList();
    }
  }

  /** Renames sync groups, which keep their states. */
  public void renameGroups(Map<String, String> names) {
    Map<String, SyncGroupState> before = new LinkedHashMap<>(groups);
    groups.clear();
    before.forEach((old, group) -> {
      group.name = names.getOrDefault(old, old);
      groups.put(group.name, group);
    });
  }

  /**
   * Replaces all sync groups. Members that do not exist are left out, and a group whose name stays
   * keeps its state.
   */
  public List<Effect> groups(Collection<GroupSpec> specs, long nowNanos) {
    Map<String, SyncGroupState> before = new LinkedHashMap<>(groups);
    groups.clear();
    slots.values().forEach(slot -> slot.group = null);
    for (GroupSpec spec : specs) {
      List<String> members = spec.members().stream().filter(slots::containsKey).distinct().toList();
      if (members.isEmpty()) {
        continue;
      }
      SyncGroupState group = new SyncGroupState(spec.name(), members, slots);
      SyncGroupState old = before.get(spec.name());
      if (old != null) {
        group.state = old.state;
      }
      groups.put(spec.name(), group);
      for (String member : members) {
        InstanceMachineEntry slot = slot(member);
        slot.group = group;
        group.masterCount += slot.state.kind() == VrrpState.MASTER ? 1 : 0;
        group.ineligibleCount += slot.state.makesGroupIneligible() ? 1 : 0;
      }
    }
    for (InstanceMachineEntry slot : slots.values()) {
      boolean ineligible = slot.group != null && slot.group.ineligibleCount > 0;
      if (ineligible != slot.state.holds().groupIneligible()) {
        step(slot, new VrrpMachineEvent.GroupIneligible(ineligible), nowNanos, true);
      }
    }
    List<Effect> all = new ArrayList<>(takeEffects());
    for (InstanceMachineEntry slot : List.copyOf(slots.values())) {
      String name = slot.machine.settings().name();
      SyncGroupState group = slot.group;
      clearFaultsOfFormerMembers(slot, nowNanos, all);
      if (group != null && group.members.getFirst().equals(name)) {
        all.addAll(applyTrigger(group, new Trigger.FaultsChanged(name), nowNanos));
      }
    }
    return all;
  }

  /**
   * Clears the faults that an instance got from instances that are no longer in its sync group. If
   * a current member has a fault, that fault is raised first, so that the instance stays in FAULT.
   */
  private void clearFaultsOfFormerMembers(
      InstanceMachineEntry slot, long nowNanos, List<Effect> all) {
    SyncGroupState group = slot.group;
    for (FaultReason reason : List.copyOf(slot.state.faults())) {
      if (reason.kind() != FaultReason.Kind.SYNC_GROUP
          || (group != null && group.members.contains(reason.subject()))) {
        continue;
      }
      String name = slot.name();
      if (group != null) {
        for (String member : group.members) {
          if (!member.equals(name) && slot(member).state.hasOwnFault()) {
            FaultReason other = new FaultReason(FaultReason.Kind.SYNC_GROUP, member);
            all.addAll(on(name, new VrrpMachineEvent.FaultRaised(other), nowNanos));
            break;
          }
        }
      }
      all.addAll(on(name, new VrrpMachineEvent.FaultCleared(reason), nowNanos));
    }
  }

  /**
   * Lets instances that have not started yet continue as MASTER; see {@link
   * VrrpMachineEvent.Resumed}. In a sync group, either all members resume or none does.
   *
   * @param priorities the instances that may resume, each with the priority for its event
   */
  public List<Effect> resume(Map<String, Integer> priorities, long nowNanos) {
    List<InstanceMachineEntry> resuming = new ArrayList<>();
    for (InstanceMachineEntry slot : slots.values()) {
      if (membersMovingWith(slot).stream()
          .allMatch(member ->
              priorities.containsKey(member) && VrrpMachine.mayResume(slot(member).state))) {
        resuming.add(slot);
      }
    }
    for (InstanceMachineEntry slot : resuming) {
      int priority = Objects.requireNonNull(priorities.get(slot.name()));
      step(slot, new VrrpMachineEvent.Resumed(priority), nowNanos, true);
    }
    for (SyncGroupState group : groups.values()) {
      if (resuming.stream().anyMatch(slot -> group.equals(slot.group))) {
        group.state = VrrpState.MASTER;
        effects.add(new Effect.GroupResumed(group.name));
      }
    }
    return takeEffects();
  }

  /**
   * Delivers an event to an instance, and returns the effects of that instance and of its sync
   * group.
   *
   * @param nowNanos the current time or, for an advert received in BACKUP, the time of its arrival
   */
  public List<Effect> on(String instance, VrrpMachineEvent event, long nowNanos) {
    InstanceMachineEntry slot = slot(instance);
    stateChanged = false;
    if (!(event instanceof VrrpMachineEvent.AdvertReceived advert && advert.priority() == 0)) {
      round++;
    }
    step(slot, event, nowNanos, false);
    deliverDirectives(nowNanos);
    if (stateChanged) {
      groupState(slot.group);
    }
    return takeEffects();
  }

  /**
   * Makes a MASTER that cannot forward resign, together with its sync group, without putting them
   * on standby. Does nothing if all of them are address owners, because those would preempt their
   * successor at once.
   */
  public List<Effect> stepDown(String instance, long nowNanos) {
    if (!has(instance)
        || membersMovingWith(slot(instance)).stream().allMatch(m -> slot(m).state.isOwner())) {
      return List.of();
    }
    return dispatchToGroup(instance, new VrrpMachineEvent.StepDownRequested(), nowNanos);
  }

  /**
   * Puts an instance and its sync group on standby. A MASTER resigns, and none of them preempts.
   */
  public List<Effect> enterStandby(String instance, long nowNanos) {
    return has(instance)
        ? dispatchToGroup(instance, new VrrpMachineEvent.StandbyRequested(), nowNanos)
        : List.of();
  }

  /**
   * Ends the standby of an instance and its sync group. They become MASTER at once if each of them
   * has a higher priority than its current master, even with {@code nopreempt}.
   */
  public List<Effect> exitStandby(String instance, long nowNanos) {
    if (!has(instance)) {
      return List.of();
    }
    boolean takesOver =
        membersMovingWith(slot(instance)).stream()
            .map(this::slot)
            .allMatch(s -> outranksMaster(s.state));
    return dispatchToGroup(instance, new VrrpMachineEvent.StandbyEnded(takesOver), nowNanos);
  }

  private static boolean outranksMaster(InstanceState state) {
    return state.phase() instanceof VrrpPhase.Backup backup
        && !state.awaitsPlane()
        && !state.isIneligible()
        && backup.masterPriority() < state.effectivePriority();
  }

  private static List<String> membersMovingWith(InstanceMachineEntry slot) {
    return slot.group == null ? List.of(slot.name()) : slot.group.members;
  }

  private List<Effect> dispatchToGroup(String instance, VrrpMachineEvent event, long nowNanos) {
    InstanceMachineEntry target = slot(instance);
    for (String member : membersMovingWith(target)) {
      step(slot(member), event, nowNanos, true);
    }
    deliverDirectives(nowNanos);
    groupState(target.group);
    return takeEffects();
  }

  /** Notifies an instance that its deadline may have passed. */
  public List<Effect> tick(String instance, long nowNanos) {
    return on(instance, VrrpMachine.tick(), nowNanos);
  }

  private List<Effect> applyTrigger(SyncGroupState group, Trigger trigger, long nowNanos) {
    directives.addAll(SyncGroupMachine.on(group.memberStates(), trigger));
    deliverDirectives(nowNanos);
    groupState(group);
    return takeEffects();
  }

  /**
   * Returns and clears the collected effects, and counts a dual master if this call has detected
   * one.
   */
  private List<Effect> takeEffects() {
    List<Effect> all = List.copyOf(effects);
    effects.clear();
    dualMasterCount += dualMasterDetected ? 1 : 0;
    dualMasterDetected = false;
    return all;
  }

  private void deliverDirectives(long nowNanos) {
    SyncGroupMachine.Directive next;
    while ((next = directives.poll()) != null) {
      step(slot(next.member()), next.event(), nowNanos, true);
    }
  }

  /**
   * Runs one step of an instance's state machine, and updates the deadlines, the sync group and the
   * effects.
   *
   * @param fromGroup whether the event applies to the whole sync group, so that the step's actions
   *     need not be passed on to the other members
   */
  private void step(
      InstanceMachineEntry slot, VrrpMachineEvent event, long nowNanos, boolean fromGroup) {
    InstanceState before = slot.state;
    List<VrrpAction> actions = slot.step(event, nowNanos);
    dualMasterDetected |=
        slot.dualMasterDetector.onStep(
            slot.machine.settings(), before, event, slot.state, nowNanos);
    if (!StaticInstanceStatus.sameStatus(before, slot.state)) {
      changedSlots.add(slot);
    }
    stateChanged |= before.kind() != slot.state.kind();
    deadlines.set(slot, slot.state.phase().deadlineNanos());
    SyncGroupState group = slot.group;
    if (group != null) {
      group.updateCounts(before, slot.state);
      if (before.kind() == VrrpState.INIT) {
        startGroup(group, slot.state.kind());
      }
      if (!fromGroup) {
        group.onActions(slot, before, actions, round, nowNanos, directives);
      }
      group.onStep(slot, before, event, directives);
    }
    for (VrrpAction action : actions) {
      if (!(action instanceof VrrpAction.RequestGroupPromotion
          || action instanceof VrrpAction.MasterResigned)) {
        effects.add(new Effect.OfInstance(slot.name(), action));
      }
    }
  }

  /**
   * Returns how often addresses were about to move here from another live router; see {@link
   * DualMasterDetector}. The count has already risen when the call returns whose effects attract
   * that router's clients.
   */
  public long dualMasterCount() {
    return dualMasterCount;
  }

  /** Returns how often an instance has become MASTER or resumed as MASTER. */
  public long masterTerms(String instance) {
    return slot(instance).masterTerms;
  }

  /** Returns how often an instance has left FAULT. */
  public long recoveries(String instance) {
    return slot(instance).recoveries;
  }

  /**
   * Adds to the list the names of the instances whose {@link StaticInstanceStatus#status} may have
   * changed since the last call.
   */
  public void takeChanged(List<String> names) {
    if (!changedSlots.isEmpty()) {
      changedSlots.forEach(slot -> names.add(slot.name()));
      changedSlots.clear();
    }
  }

  /**
   * Starts a sync group as BACKUP as soon as its first member does. A group that starts in FAULT,
   * or that already has MASTER members, gets its state later from all its members.
   */
  private void startGroup(SyncGroupState group, VrrpState firstMemberState) {
    if (group.state == VrrpState.INIT
        && firstMemberState == VrrpState.BACKUP
        && group.masterCount == 0) {
      effects.add(new Effect.OfGroup(group.name, group.state, firstMemberState));
      group.state = firstMemberState;
    }
  }

  private void groupState(@Nullable SyncGroupState group) {
    if (group == null) {
      return;
    }
    VrrpState next = SyncGroupMachine.state(group.memberStates(), group.state);
    // Members pass through INIT when they start or stop. That does not change the group's state.
    if (group.state != next && next != VrrpState.INIT) {
      effects.add(new Effect.OfGroup(group.name, group.state, next));
      group.state = next;
    }
  }

  /** Returns the current state of an instance. */
  public InstanceState state(String instance) {
    return slot(instance).state;
  }

  /** Returns whether an instance with this name exists. */
  public boolean has(String instance) {
    return slots.containsKey(instance);
  }

  /** Returns the state of a sync group, or INIT if there is no such group. */
  public VrrpState groupState(String name) {
    SyncGroupState group = groups.get(name);
    return group == null ? VrrpState.INIT : group.state;
  }

  /** Returns the earliest time at which an instance needs {@link #tick}. */
  public long deadlineNanos() {
    return deadlines.earliestDeadlineNanos();
  }

  /**
   * Delivers {@link VrrpMachineEvent.Stalled} to each backup whose deadline is overdue by a
   * significant part of its master's advert interval. Must be called before any queued packet is
   * read.
   */
  public List<Effect> checkForStall(long nowNanos) {
    // A stall lasts more than a quarter of an advert interval, and no interval is shorter than a
    // centisecond.
    if (nowNanos - VrrpTimers.CENTISECOND / 4 <= deadlines.earliestDeadlineNanos()) {
      return List.of();
    }
    List<String> expired = new ArrayList<>();
    deadlines.collectExpired(nowNanos, expired);
    List<Effect> all = new ArrayList<>();
    for (String name : expired) {
      if (slot(name).state.phase() instanceof VrrpPhase.Backup backup) {
        long lateNanos = nowNanos - backup.deadlineNanos();
        if (BackupRules.countsAsStall(backup, lateNanos)) {
          all.addAll(on(name, new VrrpMachineEvent.Stalled(lateNanos), nowNanos));
        }
      }
    }
    return all;
  }

  /** Adds to the list the names of the instances that need {@link #tick} now. */
  public void collectExpired(long nowNanos, List<String> names) {
    deadlines.collectExpired(nowNanos, names);
  }

  private InstanceMachineEntry slot(String instance) {
    InstanceMachineEntry slot = slots.get(instance);
    if (slot == null) {
      throw new IllegalArgumentException("no instance " + instance);
    }
    return slot;
  }
}
