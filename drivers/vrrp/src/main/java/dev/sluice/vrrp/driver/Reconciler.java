package dev.sluice.vrrp.driver;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpDefs;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.vrrp.PlaneNeed;
import dev.sluice.vrrp.VrrpDesired;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.driver.kernel.KernelRequestBuilder;
import dev.sluice.vrrp.driver.kernel.ObjectKeeper;
import dev.sluice.vrrp.machine.InstanceSettings;
import dev.sluice.vrrp.machine.MachineEvent;
import dev.sluice.vrrp.machine.Tracked;
import dev.sluice.vrrp.machine.Trackers;
import dev.sluice.vrrp.machine.VrrpRouter;
import dev.sluice.vrrp.machine.VrrpTimers;
import dev.sluice.vrrp.objects.DesiredObjects;
import dev.sluice.vrrp.objects.KernelObject;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Makes the desired instances the running ones; touches only what differs. */
final class Reconciler {
  private final VrrpEngine engine;
  private final Map<String, VrrpSyncGroup> groups = new LinkedHashMap<>();

  /** Instances that stood back under a predecessor, and since when, until they are configured. */
  private Map<String, Instant> standingBack = Map.of();

  private boolean first = true;
  private boolean stopping;

  Reconciler(VrrpEngine engine) {
    this.engine = engine;
  }

  /** Sets which instances stand back from their start on. */
  void standingBack(Map<String, Instant> since) {
    standingBack = Map.copyOf(since);
  }

  /** The wanted state of an instance, its group's trackers included. */
  private record Plan(VrrpInstance config, @Nullable String group, List<Tracked> trackers) {}

  void apply(VrrpDesired desired) {
    engine.configure(desired);
    Map<String, Plan> plans = plans(desired);
    Map<String, String> names = recognise(plans.values());
    renameGroups(desired.syncGroups(), names);
    retireGroups(desired);
    engine.readings.configure(
        desired.scripts(), plans.values().stream().flatMap(p -> p.trackers().stream()).toList());

    List<RunningInstance> fresh = new ArrayList<>();
    for (Plan plan : plans.values()) {
      RunningInstance running = engine.instances.get(plan.config().name());
      if (running == null) {
        fresh.add(create(plan, desired));
      } else {
        engine.instances.putLast(running.name(), running); // lists follow the file's order
        change(running, plan, desired);
      }
    }
    VrrpDefs.Firewall firewall = desired.global().vrrp().firewall();
    engine.firewall.configure(
        desired.instances(),
        firewall.nftablesTable(),
        firewall.nftablesPriority(),
        firewall.nftablesCounters(),
        engine.vmacs.names());
    for (RunningInstance running : fresh) {
      Instant since = standingBack.get(running.name());
      if (first && since != null) {
        engine.dispatch(running.name(), new MachineEvent.ToldToLeave());
        running.toldToLeave = since;
      }
      engine.faults.refresh(running);
      engine.readings.tell(running);
    }
    engine.executor.perform(
        engine.router.groups(
            desired.syncGroups().stream()
                .map(group -> new VrrpRouter.GroupSpec(group.name(), group.members()))
                .toList(),
            engine.loop.nowNanos()));
    // By now every instance knows its own address.
    for (RunningInstance running : fresh) {
      // A predecessor's lease says that it had heard another router: there is one to yield to.
      running.heard |= engine.keeper.leased(running.objects());
      engine.keeper.adopt(
          running.name(),
          running.objects(),
          running.local,
          engine.loop.nowNanos() + electionNanos(running.config));
    }
    if (first) {
      resume(fresh);
    }
    fresh.forEach(running -> engine.dispatch(running.name(), new MachineEvent.TimerExpired()));
    engine.faults.refreshAll();
    statics(desired);
    engine.keeper.restoreUntracked();
    recordPaths();
    if (first) {
      first = false;
      List<KernelObject> configured = new ArrayList<>(engine.keeper.wantedBy(ObjectKeeper.DAEMON));
      engine.instances.values().forEach(running -> configured.addAll(running.objects()));
      engine.keeper.sweep(configured);
      engine.subnets.mend(configured);
      engine.vmacs.findLeftovers();
      for (InterfaceAddress address : engine.interfaces.addresses()) {
        engine.promoteSecondaries.appeared(address, engine.keeper::holds);
      }
    }
  }

  /**
   * Lets instances go on as MASTER if the others still wait for their killed predecessor, and all
   * their addresses are here.
   */
  private void resume(List<RunningInstance> fresh) {
    LastAdverts before = engine.lastAdverts;
    if (before == null) {
      return;
    }
    Map<String, Integer> priorities = new LinkedHashMap<>();
    for (RunningInstance running : fresh) {
      LastAdverts.Last last = before.last(running.place);
      if (last != null && last.leftNanos() > 0 && allHere(running)) {
        priorities.put(running.name(), engine.readings.awaits(running) ? last.priority() : 0);
      }
    }
    List<VrrpRouter.Effect> effects = engine.router.resume(priorities, engine.loop.nowNanos());
    for (RunningInstance running : fresh) {
      LastAdverts.Last last = before.last(running.place);
      if (engine.router.state(running.name()).kind() != VrrpState.MASTER) {
        before.silent(running.place);
      } else if (last != null) {
        running.wire.goOn(last.wire());
        running.derive();
      }
    }
    // The first adverts: the wire must be as it was.
    engine.executor.perform(effects);
  }

  private boolean allHere(RunningInstance running) {
    for (KernelObject object : running.objects()) {
      if (object instanceof KernelObject.Address(String device, VirtualAddress address)
          && !engine.interfaces.present(
              device, address.address(), KernelRequestBuilder.length(address))) {
        return false;
      }
    }
    return true;
  }

  /** Longer than an election that is not disturbed takes: Master_Down_Interval and a second. */
  static long electionNanos(VrrpInstance config) {
    long interval = config.timing().advertInterval().toNanos();
    return VrrpTimers.masterDownNanos(
            config.adverts().version(), 1, interval, config.timing().downTimerAdverts())
        + 1_000_000_000L;
  }

  private void statics(VrrpDesired desired) {
    List<KernelObject> objects =
        DesiredObjects.of(
            desired.statics(), desired.global().vrrp().interfaces().defaultInterface());
    engine.keeper.adopt(
        ObjectKeeper.DAEMON, first ? objects : paths(objects), null, VrrpTimers.NONE);
    engine.keeper.want(ObjectKeeper.DAEMON, objects, false, "no longer configured");
  }

  /** The routes and rules among these. */
  private static List<KernelObject> paths(List<KernelObject> objects) {
    return objects.stream().filter(object -> !(object instanceof KernelObject.Address)).toList();
  }

  private void recordPaths() {
    if (engine.recordedPaths != null) {
      Map<String, List<KernelObject>> byOwner = new LinkedHashMap<>();
      engine.instances.forEach((name, running) -> byOwner.put(name, running.objects()));
      byOwner.put(ObjectKeeper.DAEMON, engine.keeper.wantedBy(ObjectKeeper.DAEMON));
      engine.recordedPaths.configure(byOwner, !first);
    }
  }

  /** Whether no configuration was applied yet. */
  boolean first() {
    return first;
  }

  /** Whether all ends, not only what is no longer configured. */
  boolean stopping() {
    return stopping;
  }

  void stopAll() {
    stopping = true;
    Map<String, VrrpState> states = new LinkedHashMap<>();
    groups.keySet().forEach(name -> states.put(name, engine.router.groupState(name)));
    List.copyOf(engine.instances.values()).forEach(this::remove);
    states.forEach((name, from) -> engine.tell(new VrrpEvent.GroupStopped(name, from)));
    groups.clear();
    engine.keeper.release(ObjectKeeper.DAEMON, "stopped");
  }

  private void retireGroups(VrrpDesired desired) {
    Set<String> names = new HashSet<>();
    desired.syncGroups().forEach(group -> names.add(group.name()));
    for (String name : groups.keySet()) {
      if (!names.contains(name)) {
        engine.tell(new VrrpEvent.GroupStopped(name, engine.router.groupState(name)));
      }
    }
    groups.clear();
    desired.syncGroups().forEach(group -> groups.put(group.name(), group));
  }

  /**
   * Ends the instances that are no longer configured, and gives the others the names that they have
   * now.
   *
   * @return the present names by the former ones
   */
  private Map<String, String> recognise(Collection<Plan> plans) {
    List<VrrpInstance> next = plans.stream().map(Plan::config).toList();
    Map<String, String> names =
        InstanceIdentity.survivors(
            engine.instances.values().stream()
                .map(running -> new InstanceIdentity.Known(running.config, running.local))
                .toList(),
            next);
    List<VrrpInstance> fresh =
        next.stream().filter(config -> !names.containsValue(config.name())).toList();
    for (RunningInstance running : List.copyOf(engine.instances.values())) {
      if (!names.containsKey(running.name())) {
        if (fresh.stream()
            .anyMatch(config -> InstanceIdentity.shareAddress(running.config, config))) {
          // The instance's successor keeps the addresses until it has decided: nobody else is to
          // take them.
          engine.port.detach(running);
        }
        remove(running);
      }
    }
    Map<String, String> changed = new LinkedHashMap<>(names);
    changed.entrySet().removeIf(name -> name.getKey().equals(name.getValue()));
    if (!changed.isEmpty()) {
      engine.rename(changed);
    }
    return names;
  }

  /** A group whose members are the same as before goes on under its new name. */
  private void renameGroups(List<VrrpSyncGroup> next, Map<String, String> instances) {
    Map<String, String> names = new LinkedHashMap<>();
    Set<String> configured = new HashSet<>();
    next.forEach(group -> configured.add(group.name()));
    for (VrrpSyncGroup before : groups.values()) {
      Set<String> members = new HashSet<>();
      before.members().forEach(member -> members.add(instances.getOrDefault(member, "")));
      for (VrrpSyncGroup group : next) {
        if (!configured.contains(before.name())
            && !groups.containsKey(group.name())
            && members.equals(new HashSet<>(group.members()))) {
          names.put(before.name(), group.name());
        }
      }
    }
    if (!names.isEmpty()) {
      engine.router.renameGroups(names);
      names.forEach((before, after) -> {
        VrrpSyncGroup group = groups.remove(before);
        if (group != null) {
          groups.put(after, group);
        }
      });
      engine.tell(new VrrpEvent.GroupsRenamed(names));
    }
  }

  private static Map<String, Plan> plans(VrrpDesired desired) {
    Map<String, VrrpSyncGroup> groupOf = new LinkedHashMap<>();
    for (VrrpSyncGroup group : desired.syncGroups()) {
      group.members().forEach(member -> groupOf.putIfAbsent(member, group));
    }
    Map<String, Plan> plans = new LinkedHashMap<>();
    for (VrrpInstance config : desired.instances()) {
      VrrpSyncGroup group = groupOf.get(config.name());
      // Members move together: without the plane of one the others had nobody to go with.
      PlaneNeed plane = desired.planeNeeds().get(config.name());
      if (plane == null
          && group != null
          && group.members().stream().anyMatch(desired.planeNeeds()::containsKey)) {
        plane = PlaneNeed.SOME_ADDRESSES;
      }
      plans.putIfAbsent(config.name(), plan(config, group, plane));
    }
    return plans;
  }

  private static Plan plan(
      VrrpInstance config, @Nullable VrrpSyncGroup group, @Nullable PlaneNeed plane) {
    List<Tracked> trackers = new ArrayList<>(Trackers.of(config, group));
    if (plane != null) {
      trackers.add(Tracked.plane(plane));
    }
    return new Plan(config, group == null ? null : group.name(), List.copyOf(trackers));
  }

  private RunningInstance create(Plan plan, VrrpDesired desired) {
    VrrpInstance config = plan.config();
    RunningInstance running = new RunningInstance(config, plan.group(), plan.trackers());
    engine.instances.put(config.name(), running);
    LastAdverts lastAdverts = engine.lastAdverts;
    if (lastAdverts != null) {
      running.place = lastAdverts.place(lastAdverts.key(config));
    }
    assignDevices(running, desired);
    engine.faults.claim(running);
    // The loop's clock counts from boot.
    long earliest =
        Math.max(
            engine.startedNanos + desired.startupDelay().toNanos(),
            desired.global().vrrp().delayAfterBoot().toNanos());
    engine.router.add(
        InstanceSettings.of(config, plan.group() != null),
        Math.max(engine.loop.nowNanos(), earliest));
    UnsupportedOptions.reason(config)
        .ifPresent(reason -> engine.listener.on(new VrrpEvent.Warning(config.name(), reason)));
    return running;
  }

  private void assignDevices(RunningInstance running, VrrpDesired desired) {
    VrrpDefs.Interfaces names = desired.global().vrrp().interfaces();
    engine.vmacs.assign(running, names.vmacPrefix(), names.vmacAddressPrefix());
  }

  private void remove(RunningInstance running) {
    engine.dispatch(running.name(), new MachineEvent.Stopped());
    engine.router.remove(running.name());
    engine.announcer.drop(running);
    engine.port.detach(running);
    engine.faults.unclaim(running);
    engine.vmacs.release(running);
    if (engine.lastAdverts != null) {
      engine.lastAdverts.leave(running.place);
    }
    engine.instances.remove(running.name());
  }

  private void change(RunningInstance running, Plan plan, VrrpDesired desired) {
    if (running.config.equals(plan.config())
        && Objects.equals(running.group, plan.group())
        && running.trackers.equals(plan.trackers())) {
      engine.readings.settle(running); // a script that it waits for may be gone
      return;
    }
    String name = running.name();
    running.group = plan.group();
    engine.faults.unclaim(running);
    boolean sameDevices = Vmacs.sameDevices(running.config, plan.config());
    Set<KernelObject> known = new HashSet<>(running.objects());
    running.reconfigure(plan.config());
    if (!sameDevices) {
      engine.vmacs.release(running);
      assignDevices(running, desired);
    }
    LastAdverts lastAdverts = engine.lastAdverts;
    if (lastAdverts != null) {
      running.place = lastAdverts.move(running.place, lastAdverts.key(plan.config()));
    }
    engine.faults.claim(running);
    // A killed predecessor may have had them, while our first file was damaged.
    engine.keeper.adopt(
        name,
        paths(running.objects()).stream().filter(path -> !known.contains(path)).toList(),
        null,
        engine.loop.nowNanos() + electionNanos(running.config));
    if (engine.router.state(name).kind() == VrrpState.MASTER) {
      // Old ones go and new ones come; those that stay are not touched.
      engine.keeper.want(name, running.objects(), true, "no longer configured");
      engine.keeper.leaseChanged(name);
    }
    engine.executor.perform(
        engine.router.replace(
            InstanceSettings.of(plan.config(), plan.group() != null), engine.loop.nowNanos()));
    List<Tracked> before = running.trackers;
    running.trackers = plan.trackers();
    for (Tracked old : before) {
      if (running.trackers.stream().noneMatch(old::sameThing)) {
        engine.readings.forget(running, old);
      }
    }
    engine.extra.reconsider(running, engine.router.state(name).kind(), engine.loop.nowNanos());
    if (sameDevices) { // new ones are made when the firewall keeps them silent, in apply
      engine.faults.refresh(running);
    }
    engine.readings.tell(running);
  }
}
