package dev.sluice.sim.cluster;

import dev.sluice.config.model.Configuration;
import dev.sluice.director.port.Effect;
import dev.sluice.vrrp.VrrpHolds;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.machine.EffectivePriority;
import dev.sluice.vrrp.machine.FaultReason;
import dev.sluice.vrrp.machine.HoldEvents;
import dev.sluice.vrrp.machine.InstanceSettings;
import dev.sluice.vrrp.machine.MachineEvent;
import dev.sluice.vrrp.machine.Tracked;
import dev.sluice.vrrp.machine.TrackerReading;
import dev.sluice.vrrp.machine.Trackers;
import dev.sluice.vrrp.machine.VrrpRouter;
import java.net.InetAddress;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The instances of a daemon: starts, changes and ends them, and keeps their addresses. */
final class VrrpInstances {
  private static final MachineEvent PREDECESSOR_ENDS =
      new MachineEvent.TermSet(
          EffectivePriority.Source.PREDECESSOR, EffectivePriority.BEFORE_RESTART, 0);

  /** Of an address, within one lease. */
  private static final int RENEWALS = 3;

  private final Machine machine;
  private final VrrpRouter router;
  private final Consumer<List<VrrpRouter.Effect>> perform;
  private final long startedNanos;
  private List<RunningInstance> all = List.of();
  private Map<String, Instant> standingBack = Map.of();
  private VrrpHolds holds = VrrpHolds.NONE;
  private boolean first = true;

  VrrpInstances(Machine machine, VrrpRouter router, Consumer<List<VrrpRouter.Effect>> perform) {
    this.machine = machine;
    this.router = router;
    this.perform = perform;
    this.startedNanos = machine.clock.nanos();
  }

  List<RunningInstance> all() {
    return all;
  }

  @Nullable RunningInstance get(String name) {
    for (RunningInstance instance : all) {
      if (instance.name().equals(name)) {
        return instance;
      }
    }
    return null;
  }

  boolean isMaster(RunningInstance instance) {
    return router.state(instance.name()).kind() == VrrpState.MASTER;
  }

  List<VrrpStatus.Instance> status() {
    return all.stream().map(one -> one.facts.status(router, one.toldToLeave)).toList();
  }

  void dispatch(String name, MachineEvent event) {
    if (router.has(name)) {
      perform.accept(router.on(name, event, machine.clock.nanos()));
    }
  }

  private void dispatch(RunningInstance instance, List<MachineEvent> events) {
    events.forEach(event -> dispatch(instance.name(), event));
  }

  // --- configuration
  // ------------------------------------------------------------------------------

  void standingBack(Map<String, Instant> since) {
    standingBack = since;
  }

  void configure(Effect.ConfigureVrrp wanted) {
    long now = machine.clock.nanos();
    Configuration configuration = wanted.configuration();
    List<RunningInstance> next =
        configuration.vrrpInstances().stream()
            .map(config -> new RunningInstance(config, wanted, machine.spec()))
            .toList();
    Map<RunningInstance, RunningInstance> before = replace(next);
    List<RunningInstance> fresh = next.stream().filter(one -> !before.containsKey(one)).toList();
    long delay = configuration.global().vrrp().startupDelay().toNanos();
    fresh.forEach(one -> router.add(one.settings, Math.max(now, startedNanos + delay)));
    before.forEach(this::change);
    fresh.forEach(this::begin);
    perform.accept(
        router.groups(
            configuration.syncGroups().stream()
                .map(group -> new VrrpRouter.GroupSpec(group.name(), group.members()))
                .toList(),
            now));
    if (first) {
      first = false;
      resume(wanted.mayResume());
    }
    fresh.forEach(one -> dispatch(one.name(), new MachineEvent.TimerExpired()));
    for (InetAddress address : machine.kernel.held()) {
      if (all.stream().noneMatch(one -> one.addresses.contains(address))) {
        machine.kernel.remove(address);
      }
    }
  }

  /** Ends the instances that are gone and renames the others; returns what each one was. */
  private Map<RunningInstance, RunningInstance> replace(List<RunningInstance> next) {
    Map<RunningInstance, RunningInstance> before = new LinkedHashMap<>();
    Map<String, String> renamed = new LinkedHashMap<>();
    for (RunningInstance old : all) {
      RunningInstance same =
          next.stream().filter(one -> one.identity.equals(old.identity)).findFirst().orElse(null);
      if (same == null) {
        remove(old);
      } else {
        same.succeed(old);
        before.put(same, old);
        renamed.put(old.name(), same.name());
      }
    }
    router.rename(renamed);
    all = next;
    return before;
  }

  private void remove(RunningInstance instance) {
    dispatch(instance.name(), new MachineEvent.Stopped());
    router.remove(instance.name());
  }

  void removeAll() {
    all.forEach(this::remove);
    all = List.of();
  }

  private void change(RunningInstance instance, RunningInstance before) {
    if (isMaster(instance)) {
      acquire(instance);
    }
    perform.accept(router.replace(instance.settings, machine.clock.nanos()));
    for (Tracked old : before.trackers) {
      if (instance.trackers.stream().noneMatch(old::sameThing)) {
        dispatch(instance, Trackers.forget(old, router.state(instance.name())));
      }
    }
    refresh(instance);
  }

  private void begin(RunningInstance instance) {
    String name = instance.name();
    if (first && standingBack.containsKey(name)) {
      dispatch(name, new MachineEvent.ToldToLeave());
      instance.toldToLeave = standingBack.get(name);
    }
    dispatch(name, new MachineEvent.LocalAddressIs(instance.port.source()));
    refresh(instance);
    machine.terms.getOrDefault(name, Map.of()).values().forEach(term -> dispatch(name, term));
    if (instance.addresses.stream().anyMatch(machine.kernel::holds)) {
      instance.heard = true;
      instance.adoptedUntil = machine.clock.nanos() + instance.electionNanos();
      instance.addresses.stream().filter(machine.kernel::holds).forEach(machine.kernel::add);
    }
  }

  /** Those go on as MASTER whose killed predecessor the backups still wait for. */
  private void resume(boolean allowed) {
    long now = machine.clock.nanos();
    Map<String, Integer> priorities = new HashMap<>();
    for (RunningInstance instance : all) {
      RuntimeFiles.LastAdvert last = machine.files.adverts.get(instance.identity);
      if (allowed
          && last != null
          && now < last.validUntil()
          && instance.addresses.stream().allMatch(machine.kernel::holds)) {
        priorities.put(instance.name(), awaitsPlane(instance) ? last.priority() : 0);
      }
    }
    machine.files.adverts.clear();
    perform.accept(router.resume(priorities, now));
  }

  void remember(RunningInstance instance, int priority) {
    if (priority == 0) {
      machine.files.adverts.remove(instance.identity);
    } else {
      long patience = InstanceSettings.backupsWaitNanos(instance.config);
      machine.files.adverts.put(
          instance.identity,
          new RuntimeFiles.LastAdvert(priority, machine.clock.nanos() + patience));
    }
  }

  // --- holds, trackers and orders
  // -----------------------------------------------------------------

  void hold(VrrpHolds next) {
    holds = next;
    all.forEach(this::applyHolds);
  }

  private void applyHolds(RunningInstance instance) {
    String name = instance.name();
    dispatch(instance, HoldEvents.of(holds, instance.need, instance.facts, router.state(name)));
    EffectivePriority priority = router.state(name).priority();
    if (!awaitsPlane(instance)
        && priority.term(EffectivePriority.Source.PREDECESSOR, EffectivePriority.BEFORE_RESTART)
            != 0) {
      dispatch(name, PREDECESSOR_ENDS);
    }
  }

  private boolean awaitsPlane(RunningInstance instance) {
    return instance.need != null && holds.plane() instanceof TrackerReading.Pending;
  }

  /** Gives an instance its holds and the state of its interfaces. Other trackers are well. */
  void refresh(RunningInstance instance) {
    String name = instance.name();
    String device = instance.identity.device();
    if (device != null && instance.config.link().trackPrimary()) {
      var down = new FaultReason(FaultReason.Kind.INTERFACE_DOWN, device);
      boolean up = machine.kernel.isUp(device);
      if (up == router.state(name).faults().contains(down)) {
        dispatch(
            name, up ? new MachineEvent.FaultCleared(down) : new MachineEvent.FaultRaised(down));
      }
    }
    for (Tracked tracked : instance.trackers) {
      TrackerReading reading =
          switch (tracked.source()) {
            case INTERFACE -> TrackerReading.of(machine.kernel.isUp(tracked.name()));
            case SCRIPT, PROCESS, BFD, PLANE -> new TrackerReading.Up();
            case FILE, PREDECESSOR -> new TrackerReading.Unknown();
          };
      // A term that was set from outside stands for its tracker.
      if (!machine.terms.getOrDefault(name, Map.of()).containsKey(tracked.name())) {
        dispatch(instance, Trackers.tell(tracked, reading, router.state(name)));
      }
    }
    applyHolds(instance);
  }

  void move(String name, Effect.MoveInstances.Move move) {
    long now = machine.clock.nanos();
    switch (move) {
      case GIVE_WAY -> perform.accept(router.giveWay(name, now));
      case COME_BACK -> perform.accept(router.comeBack(name, now));
      case LEAVE -> {
        perform.accept(router.leave(name, now));
        RunningInstance told = get(name);
        String group = told == null ? null : told.facts.group();
        for (RunningInstance instance : all) {
          if (instance == told || (group != null && group.equals(instance.facts.group()))) {
            instance.toldToLeave = machine.clock.moment().instant();
          }
        }
      }
    }
  }

  // --- addresses
  // ----------------------------------------------------------------------------------

  void acquire(RunningInstance instance) {
    instance.adoptedUntil = Scheduler.NEVER;
    instance.addresses.forEach(machine.kernel::add);
  }

  void announce(RunningInstance instance) {
    for (InetAddress address : instance.addresses) {
      if (machine.kernel.holds(address) && machine.kernel.isUp(instance.identity.device())) {
        machine.cluster.observer.gratuitousArp(machine, address);
      }
    }
  }

  void release(String name) {
    RunningInstance instance = Objects.requireNonNull(get(name));
    instance.adoptedUntil = Scheduler.NEVER;
    machine.files.adverts.remove(instance.identity);
    instance.addresses.forEach(machine.kernel::remove);
  }

  void heardAnother(RunningInstance instance) {
    instance.heard = true;
    if (instance.adoptedUntil != Scheduler.NEVER) {
      release(instance.name());
    }
  }

  long adoptionsEnd() {
    long first = Scheduler.NEVER;
    for (RunningInstance instance : all) {
      first = Math.min(first, instance.adoptedUntil);
    }
    return first;
  }

  void endAdoptions(long now) {
    for (RunningInstance instance : all) {
      if (instance.adoptedUntil <= now) {
        release(instance.name());
      }
    }
  }

  void letLeasesRunOut() {
    for (RunningInstance instance : all) {
      long lease = instance.config.held().vipLeaseSeconds() * Scheduler.SECOND;
      if (instance.heard && lease > 0) {
        long end = machine.cluster.now() + lease - machine.random.nextLong(lease / RENEWALS);
        instance.addresses.forEach(address -> machine.kernel.expire(address, end));
      }
    }
  }

  void restoreAddresses() {
    for (RunningInstance instance : all) {
      if (isMaster(instance)) {
        boolean lost = !instance.addresses.stream().allMatch(machine.kernel::holds);
        acquire(instance);
        if (lost) {
          announce(instance);
        }
      }
    }
  }
}
