package dev.sluice.sim.search;

import static org.assertj.core.api.Assertions.fail;

import dev.sluice.sim.cluster.Physics;
import dev.sluice.sim.invariant.Findings;
import dev.sluice.sim.search.Simulator.Detail;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import java.util.List;

/** Plays scripted stories in tests. */
public final class Stories {
  private static final Simulator SIMULATOR = new Simulator();
  private static final int SEEDS = 25;

  private Stories() {}

  /** Plays a story with its own seed and the following ones; fails with the story in words. */
  public static Findings assertHolds(Story story) {
    return assertHolds(SIMULATOR, story);
  }

  static Findings assertHolds(Simulator simulator, Story story) {
    var findings = new Findings();
    for (int i = 0; i < SEEDS; i++) {
      var next =
          new Story(
              story.seed() + i,
              story.layout(),
              story.physics(),
              story.answerNanos(),
              story.faults());
      Simulator.Result result = simulator.play(next, Detail.NOTHING);
      if (result.violation() != null) {
        fail(Search.tell(next, SIMULATOR.play(next, Detail.STORY)));
      }
      findings.add(result.findings());
    }
    return findings;
  }

  /** The seed decides when the daemons start, and so the phases of their timers. */
  record Delays(
      long seed, long jitterMicros, long queueMillis, long planeMillis, long checkMillis) {}

  static void assertHolds(Layout layout, Delays delays, Fault... faults) {
    var physics =
        new Physics(
            100_000,
            delays.jitterMicros * 1_000,
            0,
            delays.queueMillis * Time.MILLI,
            delays.planeMillis * Time.MILLI,
            0.001);
    for (int i = 0; i < 5; i++) {
      var _ =
          told(
              new Story(
                  delays.seed + i,
                  layout,
                  physics,
                  delays.checkMillis * Time.MILLI,
                  List.of(faults)));
    }
  }

  /** The lines of a story in which all invariants hold. */
  public static List<String> told(Story story) {
    Simulator.Result result = SIMULATOR.play(story, Detail.STORY);
    if (result.violation() != null) {
      fail(Search.tell(story, result));
    }
    return result.lines();
  }
}
