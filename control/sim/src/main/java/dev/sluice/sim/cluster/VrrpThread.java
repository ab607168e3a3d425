package dev.sluice.sim.cluster;

import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.vrrp.VrrpHolds;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.machine.Action;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.MachineEvent;
import dev.sluice.vrrp.machine.MasterHandover;
import dev.sluice.vrrp.machine.VrrpRouter;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Does for the real {@link VrrpRouter} what VRRP's driver does: packets, timers and status. */
final class VrrpThread {
  /** Adverts that a socket holds while the thread stands still. */
  private static final int SOCKET_BUFFER = 64;

  final SimulatedThread thread;
  private final Daemon daemon;
  private final Machine machine;
  private final VrrpRouter router = new VrrpRouter();
  private final VrrpInstances instances;
  private final Scheduler.Timer timer;
  private final Runnable turn = this::turn;
  private final Queue<Advert> socket = new ArrayDeque<>();
  private final List<String> names = new ArrayList<>();
  private long contests;
  private long revision;
  private boolean statusDue;

  /** The masters that wait for a successor; null: the daemon does not stop. */
  private @Nullable MasterHandover leaving;

  private @Nullable Runnable afterStop;

  /** {@code arrivedNanos}: the kernel's time stamp, on the receiver's clock. */
  private record Advert(Machine from, RunningInstance sender, int priority, long arrivedNanos) {}

  VrrpThread(Daemon daemon, Machine machine) {
    this.daemon = daemon;
    this.machine = machine;
    this.thread = new SimulatedThread(machine.cluster, machine.random.split(), this::afterTurn);
    this.instances = new VrrpInstances(machine, router, this::perform);
    this.timer = thread.timer(turn);
  }

  @Nullable InstanceState state(String instance) {
    return router.has(instance) ? router.state(instance) : null;
  }

  @Nullable InstanceState state(InetAddress address) {
    for (RunningInstance instance : instances.all()) {
      if (instance.addresses.contains(address)) {
        return state(instance.name());
      }
    }
    return null;
  }

  List<InetAddress> addresses(String name) {
    RunningInstance instance = instances.get(name);
    return instance == null ? List.of() : instance.addresses;
  }

  // --- from other threads
  // -------------------------------------------------------------------------

  private void command(Runnable task) {
    thread.post(() -> {
      if (leaving == null) {
        task.run();
      }
    });
  }

  void standingBack(Map<String, Instant> since) {
    instances.standingBack(since);
  }

  void hold(VrrpHolds holds) {
    command(() -> instances.hold(holds));
  }

  void configure(Effect.ConfigureVrrp wanted) {
    command(() -> {
      instances.configure(wanted);
      revise(wanted.revision());
    });
  }

  void move(Effect.MoveInstances order) {
    command(() -> {
      order.instances().forEach(name -> instances.move(name, order.move()));
      revise(order.revision());
    });
  }

  void announce(List<String> names) {
    command(() ->
        names.stream()
            .flatMap(name -> Stream.ofNullable(instances.get(name)))
            .forEach(instances::announce));
  }

  private void revise(long next) {
    revision = next;
    statusDue = true;
  }

  void devicesChanged() {
    thread.run(() -> {
      if (leaving == null) {
        instances.all().forEach(instances::refresh);
      }
    });
  }

  void term(String instance, MachineEvent.TermSet term) {
    command(() -> instances.dispatch(instance, term));
  }

  void neighbourLost(String session, InetAddress neighbour, long silenceNanos) {
    long at = machine.clock.nanos();
    command(() -> {
      read();
      var lost = new MachineEvent.NeighbourLost(neighbour, silenceNanos);
      for (RunningInstance instance : instances.all()) {
        if (instance.goesBy(session)) {
          perform(router.on(instance.name(), lost, at));
        }
      }
    });
  }

  /** A neighbour says by BFD that it no longer hears this machine. */
  void neighbourAsks(InetAddress neighbour) {
    thread.run(() -> {
      turn();
      for (RunningInstance instance : instances.all()) {
        if (leaving == null && instance.speaksTo(neighbour)) {
          instances.dispatch(instance.name(), new MachineEvent.NeighbourAsks());
        }
      }
    });
  }

  void letLeasesRunOut() {
    instances.letLeasesRunOut();
  }

  /** After a standstill: adverts that wait count first, then lost addresses are restored. */
  void repair() {
    command(() -> {
      turn();
      instances.restoreAddresses();
    });
  }

  /** Each MASTER says that it leaves; {@code done} runs when its addresses have gone. */
  void stop(Runnable done) {
    command(() -> {
      var handover = new MasterHandover();
      for (RunningInstance instance : instances.all()) {
        if (instances.isMaster(instance)) {
          machine.cluster.observer.vrrp(machine, instance.name(), new Action.SendAdvert(0));
          send(instance, 0);
          handover.leaves(instance.name(), instance.settings.fastRelease(), machine.clock.nanos());
        }
      }
      leaving = handover;
      afterStop = done;
      turn();
    });
  }

  // --- the loop
  // -----------------------------------------------------------------------------------

  private void turn() {
    long now = machine.clock.nanos();
    if (leaving != null) {
      read();
      leaving.due(now).forEach(instances::release);
      if (afterStop != null && leaving.deadlineNanos() == VrrpTimers.NONE) {
        instances.removeAll();
        statusDue = true;
        afterStop.run();
        afterStop = null;
      }
      return;
    }
    perform(router.woke(now));
    read();
    names.clear();
    router.due(now, names);
    for (String name : names) {
      if (router.state(name).phase().deadlineNanos() <= now) {
        perform(router.tick(name, now));
      }
    }
    instances.endAdoptions(now);
  }

  private void afterTurn() {
    names.clear();
    router.takeChanged(names);
    if (statusDue || !names.isEmpty()) {
      statusDue = false;
      daemon.director.send(new Input.Vrrp(new VrrpStatus(instances.status(), contests, revision)));
    }
    long deadline =
        leaving == null
            ? Math.min(router.deadlineNanos(), instances.adoptionsEnd())
            : leaving.deadlineNanos();
    timer.set(machine.clock.when(deadline));
  }

  private void arrive(Machine from, RunningInstance sender, int priority) {
    if (!instances.all().isEmpty() && socket.size() < SOCKET_BUFFER) {
      socket.add(new Advert(from, sender, priority, machine.clock.nanos()));
      thread.run(turn);
    }
  }

  private void read() {
    for (Advert advert = socket.poll(); advert != null; advert = socket.poll()) {
      for (RunningInstance instance : instances.all()) {
        if (advert.sender.reaches(instance) && machine.kernel.isUp(instance.identity.device())) {
          hear(instance, advert);
        }
      }
    }
  }

  private void hear(RunningInstance instance, Advert advert) {
    Observer observer = machine.cluster.observer;
    String name = instance.name();
    String refusal = instance.refusal(advert.sender);
    if (refusal != null) {
      observer.refused(machine, name, advert.from, refusal);
      return;
    }
    if (leaving != null) {
      leaving.heard(name, advert.priority, machine.clock.nanos());
      return;
    }
    observer.heard(machine, name, advert.from, advert.priority);
    boolean backup = router.state(name).kind() == VrrpState.BACKUP;
    var seen =
        new MachineEvent.AdvertSeen(
            advert.priority,
            advert.sender.settings.advertIntervalNanos(),
            advert.sender.port.source());
    perform(router.on(name, seen, backup ? advert.arrivedNanos : machine.clock.nanos()));
    instances.heardAnother(instance);
  }

  private void perform(List<VrrpRouter.Effect> effects) {
    if (router.contests() != contests) {
      contests = router.contests();
      statusDue = true;
      daemon.director.plane().contested(contests);
    }
    for (VrrpRouter.Effect effect : effects) {
      if (effect instanceof VrrpRouter.Effect.OfInstance(String name, Action action)) {
        perform(Objects.requireNonNull(instances.get(name)), action);
      }
    }
  }

  private void perform(RunningInstance instance, Action action) {
    if (leaving != null && action instanceof Action.SendAdvert) {
      return;
    }
    machine.cluster.observer.vrrp(machine, instance.name(), action);
    switch (action) {
      case Action.SendAdvert(int priority) -> send(instance, priority);
      case Action.AddAddresses _ -> instances.acquire(instance);
      case Action.AnnounceAddresses(int repeat) when repeat > 0 -> instances.announce(instance);
      case Action.RemoveAddresses _, Action.Ended _ -> instances.release(instance.name());
      case Action.StateChanged changed when changed.to() == VrrpState.FAULT ->
          instances.release(instance.name());
      case Action _ -> {}
    }
  }

  private void send(RunningInstance instance, int priority) {
    instances.remember(instance, priority);
    if (!machine.kernel.isUp(instance.identity.device())) {
      return;
    }
    Cluster cluster = machine.cluster;
    for (Machine to : cluster.machines()) {
      if (to != machine
          && cluster.carries(machine, to, instance.port.link())
          && !cluster.losesAdvert()) {
        cluster.transmit(
            machine,
            to,
            () -> {
              Daemon theirs = to.daemon();
              if (theirs != null) {
                theirs.vrrp.arrive(machine, instance, priority);
              }
            });
      }
    }
  }
}
