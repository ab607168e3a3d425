package dev.sluice.sim.search;

import dev.sluice.sim.invariant.Findings;
import dev.sluice.sim.invariant.Invariant;
import dev.sluice.sim.invariant.Judge;
import dev.sluice.sim.invariant.Violation;
import dev.sluice.sim.story.Configurations;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Plays stories. Thread-safe. */
public final class Simulator {
  private final Configurations files = new Configurations();
  private final Consumer<World> preparation;

  /** One that plays stories as they are. */
  public Simulator() {
    this(_ -> {});
  }

  /** One that shows each world to a test before it begins, to be watched or meddled with. */
  public Simulator(Consumer<World> preparation) {
    this.preparation = preparation;
  }

  /** How much of a run is told. */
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
   * What came of a run.
   *
   * @param violation null: all invariants held
   * @param lines as much as was asked for
   */
  public record Result(@Nullable Violation violation, Findings findings, List<String> lines) {
    public Result {
      lines = List.copyOf(lines);
    }

    /** Whether this invariant was violated. */
    public boolean violates(Invariant invariant) {
      return violation != null && violation.invariant() == invariant;
    }
  }

  /** Plays a story. The detail changes nothing in the run. */
  public Result play(Story story, Detail detail) {
    var world = new World(story, files);
    var findings = new Findings();
    var narrator = new Narrator(world, detail);
    if (detail != Detail.NOTHING) {
      world.watch(narrator);
    }
    preparation.accept(world);
    Violation violation = null;
    try {
      new Judge(world, findings, narrator::excused).play();
    } catch (Violation e) {
      violation = e;
    } catch (RuntimeException e) {
      violation = new Violation(e);
    }
    return new Result(violation, findings, narrator.end(violation));
  }

  /** Leaves out faults for as long as the story still violates this invariant. */
  public Story shrink(Story story, Invariant invariant) {
    for (int i = story.faults().size() - 1; i >= 0; i--) {
      List<Fault> fewer = new ArrayList<>(story.faults());
      fewer.remove(i);
      if (play(story.with(fewer), Detail.NOTHING).violates(invariant)) {
        return shrink(story.with(fewer), invariant);
      }
    }
    return story;
  }
}
