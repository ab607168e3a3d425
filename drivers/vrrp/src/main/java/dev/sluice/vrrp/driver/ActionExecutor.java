package dev.sluice.vrrp.driver;

import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.Action;
import dev.sluice.vrrp.machine.InstanceSettings;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.Phase;
import dev.sluice.vrrp.machine.VrrpRouter.Effect;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;

/**
 * Carries out the actions of the state machines: adverts at once, changes in the kernel and events
 * about them with {@link VrrpEngine#rearm}. Used by one thread.
 */
final class ActionExecutor {
  private final VrrpEngine engine;

  ActionExecutor(VrrpEngine engine) {
    this.engine = engine;
  }

  void perform(List<Effect> effects) {
    engine.status.reportContests();
    for (Effect effect : effects) {
      switch (effect) {
        case Effect.OfGroup(String group, VrrpState from, VrrpState to) ->
            engine.tell(new VrrpEvent.GroupStateChanged(group, from, to));
        case Effect.GroupResumed(String group) -> engine.tell(new VrrpEvent.GroupResumed(group));
        case Effect.OfInstance(String name, Action action) -> {
          RunningInstance instance = engine.instances.get(name);
          if (instance != null) {
            perform(instance, action);
          }
        }
      }
    }
  }

  private void perform(RunningInstance instance, Action action) {
    String name = instance.name();
    switch (action) {
      case Action.SendAdvert(int priority) -> {
        if (engine.gracefulStop() == null) { // else it has said that it leaves
          engine.port.send(instance, priority);
        }
      }
      case Action.AddAddresses _ -> engine.keeper.want(name, instance.objects(), false, "MASTER");
      case Action.RemoveAddresses _ -> engine.keeper.release(name, "no longer MASTER");
      case Action.AnnounceAddresses(int repeat) ->
          engine.afterwards(() ->
              engine.announcer.announce(instance, repeat, engine.keeper, engine.loop.nowNanos()));
      case Action.AnnounceSource _ -> {
        InetAddress local = instance.local;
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
        } else if (from == VrrpState.MASTER) {
          instance.count(VrrpCounter.RELEASED_MASTER);
          spoke(instance, 0);
        }
        engine.extra.reconsider(instance, to, engine.loop.nowNanos());
        InstanceState now = engine.router.state(name);
        if (to == VrrpState.FAULT) {
          engine.keeper.release(name, "in FAULT: " + cause);
        }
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
        engine.extra.reconsider(instance, VrrpState.INIT, engine.loop.nowNanos());
        engine.keeper.release(name, "stopped");
        engine.tell(
            new VrrpEvent.InstanceStopped(
                name,
                from,
                engine.router.state(name).effectivePriority(),
                !engine.reconciler.stopping()));
      }
    }
  }

  /** Whether an instance became MASTER so lately that others may not have heard of it. */
  boolean tookOver(RunningInstance instance) {
    return engine.router.state(instance.name()).phase() instanceof Phase.Master master
        && engine.loop.nowNanos() - master.sinceNanos()
            < instance.config.timing().advertInterval().toNanos();
  }

  /** Notes an advert for a successor; priority 0: there is nothing to go on with. */
  void spoke(RunningInstance instance, int priority) {
    if (instance.advertDevice != null) {
      long interval = instance.config.timing().advertInterval().toNanos();
      engine.listener.virtualMacOverdueAt(
          priority == 0 ? 0 : engine.loop.nowNanos() + 2 * interval);
    }
    LastAdverts to = engine.lastAdverts;
    if (to != null && priority == 0) {
      to.silent(instance.place);
    } else if (to != null) {
      to.spoke(
          instance.place,
          priority,
          InstanceSettings.backupsWaitNanos(instance.config),
          instance.wire.memory());
    }
  }
}
