package dev.sluice.vrrp.driver;

import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.Action;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.MachineEvent;
import dev.sluice.vrrp.machine.Phase;
import java.net.InetAddress;
import java.time.Instant;

/**
 * Turns the actions of the state machines into counters, and into announcements and events that
 * follow with {@link VrrpEngine#rearm}. Used by one thread.
 */
final class ActionExecutor {
  private final VrrpEngine engine;

  ActionExecutor(VrrpEngine engine) {
    this.engine = engine;
  }

  void perform(RunningInstance instance, Action action) {
    String name = instance.name();
    switch (action) {
      // The life cycle carries these out.
      case Action.SendAdvert _, Action.AddAddresses _, Action.RemoveAddresses _ -> {}
      case Action.AnnounceAddresses(int repeat) ->
          engine.afterwards(() ->
              engine.announcer.announce(instance, repeat, engine.keeper, engine.loop.nowNanos()));
      case Action.AnnounceSource _ -> {
        InetAddress local = instance.local();
        if (local != null && instance.ifindex != 0) {
          engine.afterwards(() ->
              engine.announcer.announce(
                  instance, instance.ifindex, local, 1, engine.loop.nowNanos()));
        }
      }
      case Action.DropAnnouncements _ -> engine.announcer.drop(instance);
      case Action.StateChanged(VrrpState from, VrrpState to, String cause) -> {
        instance.changed(from, to, cause, engine.router.state(name).priority());
        instance.reported.clear();
        if (to == VrrpState.BACKUP) {
          engine.port.waits(instance);
        }
        if (to == VrrpState.MASTER) {
          instance.count(VrrpCounter.BECAME_MASTER);
          TakeoverAnnouncements.schedule(engine, instance);
        } else if (from == VrrpState.MASTER) {
          instance.count(VrrpCounter.RELEASED_MASTER);
          engine.heartbeat.onSilence(instance);
        }
        engine.extra.reconsider(instance, to, engine.loop.nowNanos());
        InstanceState now = engine.router.state(name);
        engine.tell(
            new VrrpEvent.StateChanged(
                name, from, to, cause, now.effectivePriority(), now.interfaceGone()));
      }
      case Action.Resumed(String cause) -> {
        InstanceState now = engine.router.state(name);
        instance.changed(VrrpState.INIT, VrrpState.MASTER, cause, now.priority());
        engine.extra.reconsider(instance, VrrpState.MASTER, engine.loop.nowNanos());
        engine.tell(new VrrpEvent.Resumed(name, cause, now.effectivePriority()));
      }
      case Action.PriorityChanged(int from, int to) -> {
        InstanceState state = engine.router.state(name);
        engine.tell(
            new VrrpEvent.PriorityChanged(
                name, state.kind(), from, to, state.priority().describe()));
      }
      case Action.AskGroup _, Action.MasterReleased _ -> {}
      case Action.Count(VrrpCounter counter, long by) -> instance.count(counter, by);
      case Action.ConflictWon(var loser, int priority) ->
          engine.tell(
              new VrrpEvent.ConflictWon(
                  name,
                  loser,
                  priority,
                  engine.router.state(name).effectivePriority(),
                  tookOver(instance)));
      case Action.MasterSeen(var master, int priority) ->
          engine.tell(new VrrpEvent.MasterSeen(name, master, priority));
      case Action.LowerPrioritySeen(var sender, int priority) ->
          engine.tell(
              new VrrpEvent.LowerPrioritySeen(
                  name,
                  sender,
                  priority,
                  engine.router.state(name).effectivePriority(),
                  tookOver(instance)));
      case Action.Warned(String text) -> engine.tell(new VrrpEvent.Warning(name, text));
      case Action.Ended(VrrpState from) -> {
        if (from == VrrpState.MASTER) {
          instance.count(VrrpCounter.RELEASED_MASTER);
        }
        instance.since = Instant.now();
        engine.heartbeat.onSilence(instance);
        engine.extra.reconsider(instance, VrrpState.INIT, engine.loop.nowNanos());
        engine.tell(
            new VrrpEvent.InstanceStopped(
                name, from, engine.router.state(name).effectivePriority(), !engine.stopping()));
      }
    }
  }

  /** Conntrack lets a unicast peer's adverts in as established once we have sent ours. */
  void hintAtFirewall(RunningInstance instance, MachineEvent.AdvertSeen advert) {
    if (!engine.lifecycle.isStopping()
        && !instance.heard()
        && instance.config().unicast()
        && !advert.source().equals(instance.local())
        && tookOver(instance)
        && instance.history().stream().anyMatch(change -> change.from() == VrrpState.BACKUP)) {
      String text =
          Addresses.text(advert.source())
              + " was first seen right after this router's own first advert; if it was MASTER"
              + " before, a firewall here may accept only established traffic: run 'sluice"
              + " doctor'";
      engine.tell(new VrrpEvent.Warning(instance.name(), text));
    }
  }

  /** Whether an instance became MASTER so lately that others may not have heard of it. */
  private boolean tookOver(RunningInstance instance) {
    return engine.router.state(instance.name()).phase() instanceof Phase.Master master
        && engine.loop.nowNanos() - master.sinceNanos()
            < instance.config().timing().advertInterval().toNanos();
  }
}
