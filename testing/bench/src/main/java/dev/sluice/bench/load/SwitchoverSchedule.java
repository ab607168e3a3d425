package dev.sluice.bench.load;

import dev.sluice.lab.ExternalCommand;
import dev.sluice.lab.LabException;
import java.util.function.Function;

/**
 * Schedules and counts the switchovers of {@link EnduranceBench}: one in the middle of each period,
 * alternately to the backup and back. A refused switchover is retried at the next step, at most
 * twice in a row. The benchmark calls the class on its main thread.
 */
final class SwitchoverSchedule {
  private static final int REFUSED = 3;

  /** A machine that stalls makes sync lag for a moment, which rightly holds a switchover back. */
  private static final int MAX_REFUSALS = 2;

  private final int periodSteps;
  private final Function<Boolean, ExternalCommand.Result> command;
  private int done;
  private int refusals;
  private int refusalsInARow;

  /** The command's argument says whether to switch back. */
  SwitchoverSchedule(int periodSteps, Function<Boolean, ExternalCommand.Result> command) {
    this.periodSteps = periodSteps;
    this.command = command;
  }

  /** Switches over if that is due; throws {@link LabException} if the run has failed. */
  void atStep(int step) {
    if (done >= dueBy(step)) {
      return;
    }
    ExternalCommand.Result result = command.apply(done % 2 == 1);
    if (result.status() == 0) {
      done++;
      refusalsInARow = 0;
    } else if (result.status() == REFUSED && ++refusalsInARow <= MAX_REFUSALS) {
      refusals++;
      System.err.println("tried again at the next step: " + result.err().strip());
    } else {
      throw new LabException("a switchover failed: " + result.out() + result.err());
    }
  }

  void check(int steps, int takeovers, EnduranceResult result) {
    result.require(
        "all switchovers succeeded",
        done == dueBy(steps),
        "%d of %d, after %d refusals".formatted(done, dueBy(steps), refusals));
    result.require("no false failover", takeovers == done, takeovers + " takeovers");
  }

  private int dueBy(int step) {
    return (step + periodSteps / 2) / periodSteps;
  }
}
