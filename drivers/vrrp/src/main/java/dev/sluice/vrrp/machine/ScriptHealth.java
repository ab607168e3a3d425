package dev.sluice.vrrp.machine;

/**
 * Derives the status of a tracked script from its results, with hysteresis. The record is
 * immutable; the driver keeps one per script, and replaces it after each run.
 *
 * <p>The status starts as UNKNOWN, or as DOWN with {@code init_fail}. The first result alone sets
 * it to UP or DOWN. After that, it takes {@code fall} consecutive failures to go from UP to DOWN,
 * and {@code rise} consecutive successes to go from DOWN to UP.
 *
 * @param contraryResults the number of consecutive results that contradict {@code status}
 * @param decided false until the first result has set the status
 */
public record ScriptHealth(
    int rise, int fall, Status status, int contraryResults, boolean decided) {

  /** The status of a script. */
  public enum Status {
    UNKNOWN,
    UP,
    DOWN
  }

  /** Returns the health before the first result. */
  public static ScriptHealth initial(int rise, int fall, boolean initFail) {
    return new ScriptHealth(rise, fall, initFail ? Status.DOWN : Status.UNKNOWN, 0, false);
  }

  /** Returns the health after one more result. */
  public ScriptHealth withResult(boolean success) {
    Status resultStatus = success ? Status.UP : Status.DOWN;
    if (!decided) {
      return new ScriptHealth(rise, fall, resultStatus, 0, true);
    }
    if (resultStatus == status) {
      return contraryResults == 0 ? this : new ScriptHealth(rise, fall, status, 0, true);
    }
    int next = contraryResults + 1;
    return next >= (success ? rise : fall)
        ? new ScriptHealth(rise, fall, resultStatus, 0, true)
        : new ScriptHealth(rise, fall, status, next, true);
  }

  /**
   * Returns a copy whose next result alone sets the status. Used when a reload has changed the
   * script's command.
   */
  public ScriptHealth undecided() {
    return new ScriptHealth(rise, fall, status, 0, false);
  }

  /** Returns a copy with other {@code rise} and {@code fall} thresholds. */
  public ScriptHealth withLimits(int newRise, int newFall) {
    return new ScriptHealth(newRise, newFall, status, contraryResults, decided);
  }
}
