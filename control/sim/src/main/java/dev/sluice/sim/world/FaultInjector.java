package dev.sluice.sim.world;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.cluster.ConfigurationWithPlan;
import dev.sluice.sim.cluster.RestartDrainFile;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.PreconfiguredCluster;
import dev.sluice.sim.scenario.ScenarioConfigGenerator;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.vrrp.machine.EffectivePriority;
import dev.sluice.vrrp.machine.VrrpMachineEvent;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Applies the faults of a scenario to the simulated hosts. {@link #plan} schedules the start of the
 * daemons, and the beginning and the end of each fault. {@link #setFaultActive} then translates a
 * fault into calls on a host, such as a kill, a reload or an operator's command.
 *
 * <p>Faults may overlap, so a host's state is derived from all faults that are active, not only
 * from the one that has just changed. The {@link SimulatedWorld} owns the injector.
 */
final class FaultInjector {
  /** How long {@code drain machine} waits for the server before it turns to the director. */
  private static final long MACHINE_STEP_NANOS = 3 * SimulationTime.SECOND;

  private final SimulatedWorld world;
  private final FaultScenario scenario;
  private final ScenarioConfigGenerator files;
  private final SimulatedDeploymentScript deployment;
  private final SimulatedRolloutOperator rollouts;
  private final List<SimulatedDrainOperator> drainOperators;
  private int commandCount;
  private int weight = 1;

  FaultInjector(SimulatedWorld world, ScenarioConfigGenerator files) {
    this.world = world;
    this.scenario = world.scenario();
    this.files = files;
    this.deployment = new SimulatedDeploymentScript(world);
    this.rollouts = new SimulatedRolloutOperator(world);
    this.drainOperators =
        world.hosts().stream()
            .map(one ->
                new SimulatedDrainOperator(
                    one, world, (command, done) -> submitCommand(one, command, done)))
            .toList();
  }

  void plan(SplittableRandom random) {
    rollouts.prepare();
    for (Fault fault : scenario.faults()) {
      world.cluster().at(fault.from(), () -> setFaultActive(fault, true));
      if (fault.isPlannedRestart()) {
        SimulatedHost host = world.hosts().get(fault.director());
        world.cluster().at(fault.from() - Fault.ANNOUNCEMENT_NANOS, host::announceRestart);
      }
      if (fault.isUpgrade()) {
        SimulatedHost host = world.hosts().get(fault.director());
        world.cluster().at(fault.from() - Fault.HANDOVER_NANOS, () -> handOver(host));
      }
    }
    // Schedule the ends after all beginnings, so that a fault which ends just as another begins
    // leaves no gap.
    for (Fault fault : scenario.faults()) {
      if (fault.until() != SimulationTime.NEVER) {
        world.cluster().at(fault.until(), () -> setFaultActive(fault, false));
      }
    }
    PreconfiguredCluster given = scenario.layout().given();
    if (given == null || given.starts()) {
      for (SimulatedHost host : world.hosts()) {
        world
            .cluster()
            .at(
                given == null ? 1 + random.nextLong(FaultScenario.STARTUP_WINDOW_NANOS) : 0,
                () -> updateDaemonState(host));
      }
    }
  }

  void setFaultActive(Fault fault, boolean begins) {
    SimulatedHost host = world.hosts().get(fault.director());
    world.network().setFaultActive(fault, begins);
    world.watchers.fault(fault, begins);
    boolean on = world.has(fault.kind(), host);
    switch (fault.kind()) {
      case POWER_CUT, KILL, STOP, FREEZE -> {
        if (begins && fault.losesDisk()) {
          host.replace();
        }
        updateDaemonState(host);
        drainOperators.get(host.index()).sendNextCommand();
      }
      case SHARED_DRAIN, WEIGHT_SET, SERVER_TAKEN_OUT -> override(host, fault, begins);
      case SLOW_DIRECTOR -> host.stallDirector(fault.until() - world.now());
      case CHECKS_HANG -> host.stallChecks(begins ? fault.until() - world.now() : 0);
      case ROUTE_REFUSED -> host.refuseRoute(on);
      case CABLE, TRACKED_LINK -> host.setDeviceUp(fault.subject(), latest(fault).isEmpty());
      case TRACKER ->
          host.setPriorityTerm(
              fault.subject(),
              new VrrpMachineEvent.PriorityTermSet(
                  EffectivePriority.Source.SCRIPT,
                  Fault.SCRIPT,
                  latest(fault).map(Fault::detail).orElse(0)));
      case RELOAD,
          RENAME,
          SERVER_REMOVED,
          SERVICE_ADDED,
          PRIORITY_RAISED,
          SHARING_OFF,
          FLOATING_BLOCK_REMOVED,
          ROUTE_CHANGED,
          BLOCK_REMOVED -> {
        ConfigurationWithPlan next = files.of(scenario, host.index(), world.now());
        if (fault.isDiscovered(scenario.layout())) {
          host.discover(next);
        } else {
          host.reload(next);
        }
      }
      case LEFT_OUT -> rollouts.setFaultActive(fault, begins);
      case API_LOST -> {}
      case SYNC_SLOW -> host.slowSync(on);
      case NO_ROOM -> host.refuseSyncedConnections(on);
      case HOOKS_REFUSED -> host.refuseHooks(on);
      case TABLES_REFUSED -> host.refuseTables(on);
      case PLANE_REFUSED -> host.refusePlane(on);
      case FORWARDING_OFF -> host.ipForwarding(!on);
      case SYN_FLOOD ->
          host.flood(
              on ? world.layout().serviceAt(world.layout().virtualAddresses().getFirst()) : null);
      case DISK_FULL -> host.diskFull(on);
      case CLOCK_STEP -> host.stepWallClock(fault.detail() * (begins ? 1000L : -1000L));
      case SWITCHOVER, DRAIN, DRAIN_SITE -> issueHandover(host, fault, begins);
      case ISOLATION,
          UPLINK,
          SOURCE_FILTER,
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

  /** Returns the most recent active fault with the same kind, director and subject. */
  private Optional<Fault> latest(Fault like) {
    return world.network().active().reversed().stream()
        .filter(fault ->
            fault.is(like.kind(), like.director()) && fault.subject().equals(like.subject()))
        .findFirst();
  }

  private void updateDaemonState(SimulatedHost host) {
    if (world.has(Kind.POWER_CUT, host)) {
      host.powerOff();
      return;
    }
    host.powerOn();
    if (world.has(Kind.KILL, host)) {
      host.kill();
      return;
    }
    if (world.has(Kind.STOP, host)) {
      host.stop();
    } else {
      host.start();
    }
    // A service manager follows SIGTERM with SIGCONT, so a stop also ends a freeze.
    if (world.has(Kind.FREEZE, host) && !world.has(Kind.STOP, host)) {
      host.freeze();
    } else {
      host.thaw();
    }
  }

  /**
   * Applies a shared runtime override. About half of the drains name no service, and so apply to
   * all services.
   */
  private void override(SimulatedHost host, Fault fault, boolean begins) {
    Operation operation =
        switch (fault.kind()) {
          case SHARED_DRAIN -> begins ? Operation.DRAIN : Operation.UNDRAIN;
          case WEIGHT_SET -> begins ? Operation.SET : Operation.RESET;
          default -> begins ? Operation.REMOVE : Operation.ADD;
        };
    boolean anyService =
        fault.kind() == Kind.SHARED_DRAIN && world.now() / SimulationTime.MILLI % 2 == 0;
    var change =
        new ServiceChange(
            operation,
            anyService ? null : ClusterLayout.MANAGED.toString(),
            ClusterLayout.managed(scenario.layout().servers().get(fault.detail())),
            operation == Operation.SET ? ++weight : null,
            /* deadlineSeconds= */ null,
            /* then= */ null,
            /* block= */ null);
    // Without share_changes, the change would stay on this director, and the directors would
    // legitimately differ.
    if (!world.has(Kind.SHARING_OFF, host)) {
      host.change(change, false, _ -> {});
    }
  }

  private void handOver(SimulatedHost host) {
    int number = commandCount;
    if (host.restartDrain()
        .drain(outcome -> world.watchers.commandCompleted(host, number, outcome))) {
      world.watchers.commandSubmitted(host, commandCount++, RestartDrainFile.COMMAND);
    }
  }

  private void issueHandover(SimulatedHost host, Fault fault, boolean begins) {
    if (scenario.layout().given() != null
        && fault.kind() != Kind.SWITCHOVER
        && fault.detail() == Fault.FORCED) {
      // A user who plans a drain wants to see it, even if the daemon is down at that moment.
      drainOperators.get(host.index()).drain(fault, begins);
      return;
    }
    if (!host.runs()) {
      return;
    }
    if (fault.kind() == Kind.DRAIN && fault.detail() == Fault.MACHINE) {
      drainMachine(host, begins);
      return;
    }
    boolean force = fault.detail() == Fault.FORCED;
    var drain = new DirectorOrder(!begins, force, /* waits= */ true, /* dryRun= */ false);
    HandoverCommand command =
        switch (fault.kind()) {
          case SWITCHOVER -> {
            String instance = host.setup().configuration().vrrpInstances().getFirst().name();
            yield new HandoverCommand.Switchover(
                new SwitchoverOrder(instance, null, !begins, force), false);
          }
          case DRAIN_SITE ->
              new HandoverCommand.DrainSite(scenario.layout().siteOf(host.index()), drain);
          default -> new HandoverCommand.DrainDirector(drain);
        };

    submitCommand(host, command, () -> {});
  }

  /** Sends the two requests of {@code drain machine} or {@code undrain machine}. */
  private void drainMachine(SimulatedHost host, boolean begins) {
    String address = Addresses.text(scenario.layout().address(host.index()));
    ServiceChange server =
        begins
            ? ServiceChange.of(Operation.DRAIN, null, address).keeping(1).withLastResort(true)
            : ServiceChange.of(Operation.UNDRAIN, null, address);
    var director =
        new HandoverCommand.DrainDirector(
            new DirectorOrder(
                !begins,
                /* force= */ false,
                /* waits= */ true,
                /* dryRun= */ false,
                /* by= */ null,
                begins));
    host.change(
        server,
        false,
        _ -> world.after(MACHINE_STEP_NANOS, () -> submitCommand(host, director, () -> {})));
  }

  private void submitCommand(SimulatedHost host, HandoverCommand command, Runnable answered) {
    int number = commandCount++;
    world.watchers.commandSubmitted(host, number, command);
    host.submitCommand(
        command,
        outcome -> {
          world.watchers.commandCompleted(host, number, outcome);
          answered.run();
        });
  }
}
