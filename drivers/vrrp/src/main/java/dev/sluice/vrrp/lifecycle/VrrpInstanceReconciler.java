package dev.sluice.vrrp.lifecycle;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.VrrpMachineEvent;
import dev.sluice.vrrp.machine.VrrpRouter;
import dev.sluice.vrrp.machine.VrrpRouter.GroupSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Applies a {@link VrrpInstancesPlan} at startup and at each reload. It starts, stops, renames and
 * reconfigures instances and sync groups, and leaves unchanged ones undisturbed.
 *
 * <p>{@link #apply} works in this order:
 *
 * <ol>
 *   <li>It matches the running instances to the plan by {@link InstanceIdentity}, stops those
 *       without a match, and applies renames.
 *   <li>It creates the new instances, and reconfigures the changed ones.
 *   <li>It gives the new instances their faults and trackers, and forms the sync groups.
 *   <li>It lets the new instances adopt the addresses that are already in the kernel, that is, keep
 *       them until the election is decided. With the first plan, instances resume as MASTER if a
 *       killed daemon was MASTER a moment ago.
 *   <li>It starts the remaining new instances.
 * </ol>
 *
 * <p>{@link VrrpLifecycle} owns the reconciler and calls it on the VRRP thread.
 */
final class VrrpInstanceReconciler<I extends ManagedInstance> {
  private final VrrpEventDispatcher<I> dispatcher;
  private final VrrpRouter router;
  private final LinkedHashMap<String, I> instances;
  private final InstanceHost<I> host;
  private final TrackerStateForwarder<I> trackers;
  private final LeftoverAddressAdopter<I> adoptions;
  private final Map<String, GroupSpec> groups = new LinkedHashMap<>();

  /**
   * The instances that start on standby if the next plan creates them, each with the time at which
   * the standby began. An instance on standby does not preempt, because an operator has moved its
   * addresses to another router.
   */
  private final Map<String, Instant> standbySince = new LinkedHashMap<>();

  private boolean firstPlan = true;

  VrrpInstanceReconciler(
      VrrpEventDispatcher<I> dispatcher,
      TrackerStateForwarder<I> trackers,
      LeftoverAddressAdopter<I> adoptions) {
    this.dispatcher = dispatcher;
    this.router = dispatcher.router;
    this.instances = dispatcher.instances;
    this.host = dispatcher.host;
    this.trackers = trackers;
    this.adoptions = adoptions;
  }

  void standbySince(Map<String, Instant> since) {
    standbySince.putAll(since);
  }

  void apply(VrrpInstancesPlan desired, long earliestNanos) {
    standbySince.putAll(currentStandbyTimes());
    Map<String, String> names = matchInstances(desired.instances());
    renameGroups(desired.groups(), names);
    retireGroups(desired.groups());
    trackers.defineScripts(desired.scripts());
    List<I> added = new ArrayList<>();
    for (VrrpInstancesPlan.Instance plan : desired.instances()) {
      I running = instances.get(plan.config().name());
      if (running == null) {
        added.add(create(plan, earliestNanos));
      } else {
        instances.putLast(running.name(), running); // Keeps the map in configuration order.
        reconfigure(running, plan);
      }
    }
    host.beforeStart();
    added.forEach(this::prepare);
    standbySince.clear();
    dispatcher.perform(router.groups(desired.groups(), host.nowNanos()));
    added.forEach(running -> adoptions.adopt(running, host.nowNanos()));
    if (firstPlan) {
      resumeMasters(added);
    }
    added.forEach(running -> dispatcher.dispatch(running, new VrrpMachineEvent.TimerExpired()));
    instances.values().forEach(host::refresh);
    firstPlan = false;
  }

  /**
   * Returns the instances that are on standby, and since when. A standby must survive a reload that
   * recreates the instance, for example because its source address has changed.
   */
  private Map<String, Instant> currentStandbyTimes() {
    Map<String, Instant> since = new LinkedHashMap<>();
    for (I running : instances.values()) {
      Instant requestedAt = running.standbyRequestedAt;
      if (requestedAt != null && dispatcher.state(running).isStandby()) {
        since.put(running.name(), requestedAt);
      }
    }
    return since;
  }

  /**
   * Restores a new instance's standby, and gives the instance its source address, faults and
   * trackers.
   */
  private void prepare(I running) {
    Instant since = standbySince.get(running.name());
    if (since != null) {
      dispatcher.dispatch(running, new VrrpMachineEvent.StandbyRequested());
      running.standbyRequestedAt = since;
    }
    host.refresh(running);
    trackers.update(running);
  }

  /**
   * Lets instances resume as MASTER after the previous daemon was killed. An instance resumes if
   * the backups are still waiting for its next advert, and all its addresses are still in the
   * kernel. It keeps the recorded priority while one of its trackers has not reported yet.
   */
  private void resumeMasters(List<I> added) {
    Map<String, Integer> priorities = new LinkedHashMap<>();
    for (I running : added) {
      LastAdvertStore.Entry last = dispatcher.lastAdverts.last(running);
      if (last != null
          && last.remainingNanos() > 0
          && dispatcher.objects.hasAllAddresses(running)) {
        // 0 makes the instance use its own priority at once.
        priorities.put(running.name(), trackers.hasPendingTracker(running) ? last.priority() : 0);
      }
    }
    List<VrrpRouter.Effect> effects = router.resume(priorities, host.nowNanos());
    for (I running : added) {
      if (dispatcher.isMaster(running)) {
        dispatcher.lastAdverts.restoreSequence(running);
      } else {
        LastAdvertStore.Entry last = dispatcher.lastAdverts.last(running);
        if (last != null && last.remainingNanos() > running.backupsWaitNanos()) {
          // The backups would go on waiting for the planned restart, although it has failed.
          boolean _ = dispatcher.sendAdvert(running, 0);
        }
        dispatcher.lastAdverts.clear(running);
      }
    }
    // This sends the first adverts, so the sequence numbers must have been restored before.
    dispatcher.perform(effects);
  }

  void stopAll() {
    Map<String, VrrpState> states = new LinkedHashMap<>();
    groups.keySet().forEach(name -> states.put(name, router.groupState(name)));
    List.copyOf(instances.values()).forEach(this::remove);
    states.forEach((name, from) -> host.report(new VrrpEvent.GroupStopped(name, from)));
    groups.clear();
  }

  private void retireGroups(List<GroupSpec> next) {
    Set<String> names = new HashSet<>();
    next.forEach(group -> names.add(group.name()));
    for (String name : groups.keySet()) {
      if (!names.contains(name)) {
        host.report(new VrrpEvent.GroupStopped(name, router.groupState(name)));
      }
    }
    groups.clear();
    next.forEach(group -> groups.put(group.name(), group));
  }

  /**
   * Stops the instances that are no longer configured, and renames the others where needed.
   *
   * @return the new name of each surviving instance, by its old name
   */
  private Map<String, String> matchInstances(List<VrrpInstancesPlan.Instance> plans) {
    List<VrrpInstance> next = plans.stream().map(VrrpInstancesPlan.Instance::config).toList();
    Map<String, String> names =
        InstanceIdentity.matchRunningInstances(
            instances.values().stream()
                .map(running ->
                    new InstanceIdentity.Running(running.config(), running.sourceAddress()))
                .toList(),
            next);
    List<VrrpInstance> added =
        next.stream().filter(config -> !names.containsValue(config.name())).toList();
    for (I running : List.copyOf(instances.values())) {
      if (!names.containsKey(running.name())) {
        if (added.stream()
            .anyMatch(config -> InstanceIdentity.shareAddress(running.config(), config))) {
          // A new instance takes over these addresses and keeps them until its election is decided.
          // No priority 0 is sent, because that would make another router take them.
          running.muted = true;
        }
        remove(running);
      }
    }
    Map<String, String> changed = new LinkedHashMap<>(names);
    changed.entrySet().removeIf(name -> name.getKey().equals(name.getValue()));
    if (!changed.isEmpty()) {
      rename(changed);
    }
    return names;
  }

  /**
   * Detects renamed sync groups. A group with a new name and the same members as a removed group
   * continues with that group's state.
   */
  private void renameGroups(List<GroupSpec> next, Map<String, String> renamed) {
    Map<String, String> names = new LinkedHashMap<>();
    Set<String> configured = new HashSet<>();
    next.forEach(group -> configured.add(group.name()));
    for (GroupSpec before : groups.values()) {
      Set<String> members = new HashSet<>();
      before.members().forEach(member -> members.add(renamed.getOrDefault(member, "")));
      for (GroupSpec group : next) {
        if (!configured.contains(before.name())
            && !groups.containsKey(group.name())
            && members.equals(new HashSet<>(group.members()))) {
          names.put(before.name(), group.name());
        }
      }
    }
    if (!names.isEmpty()) {
      router.renameGroups(names);
      names.forEach((before, after) -> {
        GroupSpec group = groups.remove(before);
        if (group != null) {
          groups.put(after, group);
        }
      });
      host.report(new VrrpEvent.GroupsRenamed(names));
    }
  }

  private void rename(Map<String, String> names) {
    List<I> all = List.copyOf(instances.values());
    instances.clear();
    for (I instance : all) {
      instance.name = names.getOrDefault(instance.name, instance.name);
      instances.put(instance.name, instance);
    }
    router.rename(names);
    host.onRenamed(names);
    host.report(new VrrpEvent.InstancesRenamed(names));
  }

  private I create(VrrpInstancesPlan.Instance plan, long earliestNanos) {
    I running = host.create(plan);
    instances.put(running.name(), running);
    router.add(plan.settings(), Math.max(host.nowNanos(), earliestNanos));
    return running;
  }

  private void remove(I running) {
    dispatcher.dispatch(running, new VrrpMachineEvent.Stopped());
    router.remove(running.name());
    adoptions.forget(running);
    dispatcher.lastAdverts.clear(running);
    host.onRemoved(running);
    instances.remove(running.name());
  }

  private void reconfigure(I running, VrrpInstancesPlan.Instance plan) {
    VrrpInstancesPlan.Instance before = running.plan();
    if (before.equals(plan)) {
      trackers.dropResumedPriorityIfReady(
          running); // A script that the instance waits for may have been removed.
      return;
    }
    running.replacePlan(plan);
    host.reconfigure(running, before.config());
    adoptions.adoptAddedRoutesAndRules(running, host.nowNanos());
    if (dispatcher.isMaster(running)) {
      dispatcher.objects.update(running);
      dispatcher.objects.onLeaseChanged(running);
    }
    dispatcher.perform(router.replaceSettings(plan.settings(), host.nowNanos()));
    trackers.removeObsoleteTrackers(running, before.trackers());
    host.onReconfigured(running, before.config());
    trackers.update(running);
  }
}
