package dev.sluice.sim.search;

import dev.sluice.sim.invariant.Invariant;
import dev.sluice.sim.invariant.InvariantChecker;
import dev.sluice.sim.invariant.MachineInvariant;
import dev.sluice.sim.invariant.PathInvariant;
import dev.sluice.sim.invariant.RunCoverage;
import dev.sluice.sim.invariant.Violation;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.ScenarioConfigGenerator;
import dev.sluice.sim.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a scenario on a simulated cluster and checks all invariants. It can also shrink a failing
 * scenario to the faults that the failure needs.
 *
 * <p>Each run builds its own world, and is deterministic and confined to the caller's thread. The
 * class is thread-safe, so {@link Search} shares one instance among its threads.
 */
public final class Simulator {
  private final ScenarioConfigGenerator files = new ScenarioConfigGenerator();
  private final Consumer<SimulatedWorld> preparation;

  /** Creates a simulator that runs scenarios unchanged. */
  public Simulator() {
    this(_ -> {});
  }

  /**
   * Creates a simulator that passes each world to a test before the run begins, so that the test
   * can watch or sabotage it.
   */
  public Simulator(Consumer<SimulatedWorld> preparation) {
    this.preparation = preparation;
  }

  /** How much of a run is logged. The names are the values of the option {@code --detail}. */
  public enum Detail {
    NOTHING,
    /** Faults, orders, changes of roles and routes, holds, broken connections. */
    STORY,
    /** Also the kind of each input and effect of each director, and each connection that moves. */
    TRACE,
    /** Also their contents, whose text may differ between JVMs. */
    EVERYTHING
  }

  /**
   * The result of a run.
   *
   * @param violation the first violation, or null if all invariants held
   * @param lines the log, in the requested detail
   */
  public record Result(@Nullable Violation violation, RunCoverage coverage, List<String> lines) {
    public Result {
      lines = List.copyOf(lines);
    }

    /** Whether this invariant was violated. */
    public boolean violates(Invariant invariant) {
      return violation != null && violation.invariant() == invariant;
    }
  }

  /** Plays a story. The detail changes nothing in the run. */
  public Result play(FaultScenario scenario, Detail detail) {
    var world = new SimulatedWorld(scenario, files);
    var coverage = new RunCoverage();
    var logger = new RunLogger(world, detail);
    if (detail != Detail.NOTHING) {
      world.watch(logger);
    }
    preparation.accept(world);
    Violation violation = null;
    try {
      if (scenario.layout().has(ClusterLayout.Option.SERVERS_ON_DIRECTORS)) {
        new MachineInvariant(world, coverage).play();
      } else if (scenario.layout().has(ClusterLayout.Option.CLUSTER)) {
        new PathInvariant(world, coverage).play();
      } else {
        new InvariantChecker(world, coverage, logger::excused).play();
      }
    } catch (Violation e) {
      violation = e;
    } catch (AssertionError e) {
      violation = new Violation(Invariant.ASSERTIONS, "it is not true that " + e.getMessage());
    } catch (RuntimeException e) {
      violation = new Violation(e);
    }
    return new Result(violation, coverage, logger.end(violation));
  }

  /** Leaves out faults for as long as the story still violates this invariant. */
  public FaultScenario shrink(FaultScenario scenario, Invariant invariant) {
    for (int i = scenario.faults().size() - 1; i >= 0; i--) {
      List<Fault> fewer = new ArrayList<>(scenario.faults());
      fewer.remove(i);
      if (play(scenario.with(fewer), Detail.NOTHING).violates(invariant)) {
        return shrink(scenario.with(fewer), invariant);
      }
    }
    return scenario;
  }
}
