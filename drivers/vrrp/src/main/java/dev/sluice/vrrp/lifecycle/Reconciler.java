package dev.sluice.vrrp.lifecycle;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.MachineEvent;
import dev.sluice.vrrp.machine.VrrpRouter;
import dev.sluice.vrrp.machine.VrrpRouter.GroupSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Makes the planned instances the running ones; touches only what differs. */
final class Reconciler<I extends ManagedInstance> {
  private final Dispatcher<I> machines;
  private final VrrpRouter router;
  private final LinkedHashMap<String, I> instances;
  private final InstanceHost<I> host;
  private final TrackerFeed<I> trackers;
  private final Adoptions<I> adoptions;
  private final Map<String, GroupSpec> groups = new LinkedHashMap<>();

  /** Instances that stood back before a restart or this reload, and since when. */
  private Map<String, Instant> standingBack = Map.of();

  private boolean first = true;

  Reconciler(Dispatcher<I> machines, TrackerFeed<I> trackers, Adoptions<I> adoptions) {
    this.machines = machines;
    this.router = machines.router;
    this.instances = machines.instances;
    this.host = machines.host;
    this.trackers = trackers;
    this.adoptions = adoptions;
  }

  void standingBack(Map<String, Instant> since) {
    standingBack = Map.copyOf(since);
  }

  void apply(RouterPlan wanted, long earliestNanos) {
    if (!first) {
      standingBack = onStandby();
    }
    Map<String, String> names = recognise(wanted.instances());
    renameGroups(wanted.groups(), names);
    retireGroups(wanted.groups());
    trackers.defineScripts(wanted.scripts());
    List<I> fresh = new ArrayList<>();
    for (RouterPlan.Instance plan : wanted.instances()) {
      I running = instances.get(plan.config().name());
      if (running == null) {
        fresh.add(create(plan, earliestNanos));
      } else {
        instances.putLast(running.name(), running); // lists follow the file's order
        change(running, plan);
      }
    }
    host.beforeStart();
    fresh.forEach(this::prepare);
    machines.perform(router.groups(wanted.groups(), host.nowNanos()));
    fresh.forEach(running -> adoptions.adopt(running, host.nowNanos()));
    if (first) {
      resume(fresh);
    }
    fresh.forEach(running -> machines.dispatch(running, new MachineEvent.TimerExpired()));
    instances.values().forEach(host::refresh);
    first = false;
  }

  /** A drain survives a reload that starts the instance anew, as with another source address. */
  private Map<String, Instant> onStandby() {
    Map<String, Instant> since = new LinkedHashMap<>();
    for (I running : instances.values()) {
      Instant told = running.toldToLeave;
      if (told != null && machines.state(running).standsBack()) {
        since.put(running.name(), told);
      }
    }
    return since;
  }

  private void prepare(I running) {
    Instant since = standingBack.get(running.name());
    if (since != null) {
      machines.dispatch(running, new MachineEvent.ToldToLeave());
      running.toldToLeave = since;
    }
    host.refresh(running);
    trackers.update(running);
  }

  /**
   * Lets instances go on as MASTER if the others still wait for their killed predecessor, and all
   * their addresses are here.
   */
  private void resume(List<I> fresh) {
    Map<String, Integer> priorities = new LinkedHashMap<>();
    for (I running : fresh) {
      AdvertRecord.Entry last = machines.adverts.last(running);
      if (last != null && last.leftNanos() > 0 && machines.objects.hasAllAddresses(running)) {
        priorities.put(running.name(), trackers.awaits(running) ? last.priority() : 0);
      }
    }
    List<VrrpRouter.Effect> effects = router.resume(priorities, host.nowNanos());
    for (I running : fresh) {
      if (machines.isMaster(running)) {
        machines.adverts.restoreSequence(running);
      } else {
        machines.adverts.clear(running);
      }
    }
    // The first adverts: the wire must be as it was.
    machines.perform(effects);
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
   * Ends the instances that are no longer configured, and gives the others the names that they have
   * now.
   *
   * @return the present names by the former ones
   */
  private Map<String, String> recognise(List<RouterPlan.Instance> plans) {
    List<VrrpInstance> next = plans.stream().map(RouterPlan.Instance::config).toList();
    Map<String, String> names =
        InstanceIdentity.survivors(
            instances.values().stream()
                .map(running -> new InstanceIdentity.Known(running.config(), running.local()))
                .toList(),
            next);
    List<VrrpInstance> fresh =
        next.stream().filter(config -> !names.containsValue(config.name())).toList();
    for (I running : List.copyOf(instances.values())) {
      if (!names.containsKey(running.name())) {
        if (fresh.stream()
            .anyMatch(config -> InstanceIdentity.shareAddress(running.config(), config))) {
          // The instance's successor keeps the addresses until it has decided: nobody else is to
          // take them.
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

  /** A group whose members are the same as before goes on under its new name. */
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
    host.renamed(names);
    host.report(new VrrpEvent.InstancesRenamed(names));
  }

  private I create(RouterPlan.Instance plan, long earliestNanos) {
    I running = host.create(plan);
    instances.put(running.name(), running);
    router.add(plan.settings(), Math.max(host.nowNanos(), earliestNanos));
    return running;
  }

  private void remove(I running) {
    machines.dispatch(running, new MachineEvent.Stopped());
    router.remove(running.name());
    adoptions.forget(running);
    machines.adverts.clear(running);
    host.removed(running);
    instances.remove(running.name());
  }

  private void change(I running, RouterPlan.Instance plan) {
    RouterPlan.Instance before = running.plan();
    if (before.equals(plan)) {
      trackers.settle(running); // a script that it waits for may be gone
      return;
    }
    running.replacePlan(plan);
    host.reconfigure(running, before.config());
    adoptions.adoptAddedPaths(running, host.nowNanos());
    if (machines.isMaster(running)) {
      machines.objects.update(running);
      machines.objects.leaseChanged(running);
    }
    machines.perform(router.replace(plan.settings(), host.nowNanos()));
    trackers.forget(running, before.trackers());
    host.reconfigured(running, before.config());
    trackers.update(running);
  }
}
