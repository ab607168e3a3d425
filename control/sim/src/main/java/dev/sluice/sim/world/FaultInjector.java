package dev.sluice.sim.world;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.director.port.Order;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.cluster.RestartDrainFile;
import dev.sluice.sim.cluster.Setup;
import dev.sluice.sim.story.Configurations;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Installation;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import dev.sluice.vrrp.machine.EffectivePriority;
import dev.sluice.vrrp.machine.MachineEvent;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** Starts the daemons, and does to the machines what the faults say. Faults may overlap. */
final class FaultInjector {
  private final World world;
  private final Story story;
  private final Configurations files;
  private final Deployment deployment;
  private final Rollouts rollouts;
  private final List<Operator> operators;
  private int orders;
  private int weight = 1;

  FaultInjector(World world, Configurations files) {
    this.world = world;
    this.story = world.story();
    this.files = files;
    this.deployment = new Deployment(world);
    this.rollouts = new Rollouts(world);
    this.operators =
        world.machines().stream()
            .map(one -> new Operator(one, world, (order, done) -> give(one, order, done)))
            .toList();
  }

  void plan(SplittableRandom random) {
    rollouts.prepare();
    for (Fault fault : story.faults()) {
      world.cluster().at(fault.from(), () -> turn(fault, true));
      if (fault.isUpgrade()) {
        Machine machine = world.machines().get(fault.director());
        world.cluster().at(fault.from() - Fault.HANDOVER_NANOS, () -> handOver(machine));
      }
    }
    // Ends come second: a fault that ends as another begins leaves no gap.
    for (Fault fault : story.faults()) {
      if (fault.until() != Time.NEVER) {
        world.cluster().at(fault.until(), () -> turn(fault, false));
      }
    }
    Installation given = story.layout().given();
    if (given == null || given.starts()) {
      for (Machine machine : world.machines()) {
        world
            .cluster()
            .at(given == null ? 1 + random.nextLong(Story.STARTED) : 0, () -> followLife(machine));
      }
    }
  }

  void turn(Fault fault, boolean begins) {
    Machine machine = world.machines().get(fault.director());
    world.network().turn(fault, begins);
    world.watchers.fault(fault, begins);
    boolean on = world.has(fault.kind(), machine);
    switch (fault.kind()) {
      case POWER_CUT, KILL, STOP, FREEZE -> {
        if (begins && fault.losesDisk()) {
          machine.replace();
        }
        followLife(machine);
        operators.get(machine.index()).follow();
      }
      case SHARED_DRAIN, WEIGHT_SET, SERVER_TAKEN_OUT -> override(machine, fault, begins);
      case SLOW_DIRECTOR -> machine.holdDirector(fault.until() - world.now());
      case CABLE, TRACKED_LINK -> machine.device(fault.subject(), latest(fault).isEmpty());
      case TRACKER ->
          machine.term(
              fault.subject(),
              new MachineEvent.TermSet(
                  EffectivePriority.Source.SCRIPT,
                  Fault.SCRIPT,
                  latest(fault).map(Fault::detail).orElse(0)));
      case RELOAD,
          RENAME,
          SERVER_REMOVED,
          SERVICE_ADDED,
          PRIORITY_RAISED,
          SHARING_OFF,
          BLOCK_REMOVED -> {
        Setup next = files.of(story, machine.index(), world.now());
        if (fault.isDiscovered(story.layout())) {
          machine.discover(next);
        } else {
          machine.reload(next);
        }
      }
      case LEFT_OUT -> rollouts.turn(fault, begins);
      case API_LOST -> {}
      case SYNC_SLOW -> machine.slowSync(on);
      case NO_ROOM -> machine.refuseCopies(on);
      case HOOKS_REFUSED -> machine.refuseHooks(on);
      case TABLES_REFUSED -> machine.refuseTables(on);
      case PLANE_REFUSED -> machine.refusePlane(on);
      case FORWARDING_OFF -> machine.routes(!on);
      case DISK_FULL -> machine.diskFull(on);
      case CLOCK_STEP -> machine.stepWallClock(fault.detail() * (begins ? 1000L : -1000L));
      case SWITCHOVER, DRAIN, DRAIN_SITE -> order(machine, fault, begins);
      case ISOLATION,
          UPLINK,
          PARTITION,
          SPLIT,
          ADVERTS_FILTERED,
          PROTOCOL_FILTERED,
          SYNC_FILTERED,
          ONE_WAY -> {}
      case SERVER_DIES, BLIND, SERVER_SHUTS_DOWN, CLIENTS_LEAVE -> {}
      case DRAIN_SERVER,
          MAINTAIN_SERVER,
          DRAIN_ADDRESS,
          MAINTAIN_ADDRESS,
          REMOVE_REAL,
          WEIGHT_ZERO,
          DRAIN_KEEPING,
          LOCAL_DRAIN,
          LOCAL_UNDRAIN ->
          deployment.change(fault, begins);
    }
  }

  /** Of the active faults that have this one's kind, director and subject. */
  private Optional<Fault> latest(Fault like) {
    return world.network().active().reversed().stream()
        .filter(fault ->
            fault.is(like.kind(), like.director()) && fault.subject().equals(like.subject()))
        .findFirst();
  }

  private void followLife(Machine machine) {
    if (world.has(Kind.POWER_CUT, machine)) {
      machine.powerOff();
      return;
    }
    machine.powerOn();
    if (world.has(Kind.KILL, machine)) {
      machine.kill();
      return;
    }
    if (world.has(Kind.STOP, machine)) {
      machine.stop();
    } else {
      machine.start();
    }
    // A service manager follows SIGTERM with SIGCONT.
    if (world.has(Kind.FREEZE, machine) && !world.has(Kind.STOP, machine)) {
      machine.freeze();
    } else {
      machine.thaw();
    }
  }

  /** Every other drain names no service, and so is one for all. */
  private void override(Machine machine, Fault fault, boolean begins) {
    Operation operation =
        switch (fault.kind()) {
          case SHARED_DRAIN -> begins ? Operation.DRAIN : Operation.UNDRAIN;
          case WEIGHT_SET -> begins ? Operation.SET : Operation.RESET;
          default -> begins ? Operation.REMOVE : Operation.ADD;
        };
    boolean anyService = fault.kind() == Kind.SHARED_DRAIN && world.now() / Time.MILLI % 2 == 0;
    var change =
        new ServiceChange(
            operation,
            anyService ? null : Layout.MANAGED.toString(),
            Layout.managed(story.layout().servers().get(fault.detail())),
            operation == Operation.SET ? ++weight : null,
            /* deadlineSeconds= */ null,
            /* then= */ null,
            /* block= */ null);
    // Without the line it would stay on this director, and rightly differ.
    if (!world.has(Kind.SHARING_OFF, machine)) {
      machine.change(change, false, _ -> {});
    }
  }

  private void handOver(Machine machine) {
    int number = orders;
    if (machine
        .restartDrain()
        .drain(outcome -> world.watchers.answered(machine, number, outcome))) {
      world.watchers.ordered(machine, orders++, RestartDrainFile.ORDER);
    }
  }

  private void order(Machine machine, Fault fault, boolean begins) {
    if (story.layout().given() != null
        && fault.kind() != Kind.SWITCHOVER
        && fault.detail() == Fault.FORCED) {
      // A user who plans a drain wants to see it, even if the daemon is down at that moment.
      operators.get(machine.index()).drain(fault, begins);
      return;
    }
    if (!machine.runs()) {
      return;
    }
    boolean force = fault.detail() == Fault.FORCED;
    var drain = new DirectorOrder(!begins, force, /* waits= */ true, /* dryRun= */ false);
    Order order =
        switch (fault.kind()) {
          case SWITCHOVER -> {
            String instance = machine.setup().configuration().vrrpInstances().getFirst().name();
            yield new Order.Switchover(new SwitchoverOrder(instance, null, !begins, force), false);
          }
          case DRAIN_SITE -> new Order.DrainSite(story.layout().siteOf(machine.index()), drain);
          default -> new Order.DrainDirector(drain);
        };

    give(machine, order, () -> {});
  }

  private void give(Machine machine, Order order, Runnable answered) {
    int number = orders++;
    world.watchers.ordered(machine, number, order);
    machine.order(
        order,
        outcome -> {
          world.watchers.answered(machine, number, outcome);
          answered.run();
        });
  }
}
