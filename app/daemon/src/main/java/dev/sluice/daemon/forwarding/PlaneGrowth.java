package dev.sluice.daemon.forwarding;

import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneSpec;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Lets commands wait for a larger plane on their own threads, while the director goes on. */
public final class PlaneGrowth {
  private static final long PATIENCE_NANOS =
      TimeUnit.MILLISECONDS.toNanos(CoreThread.CHANGE_MILLIS);

  /**
   * The first larger plane may have been begun for something else, and the second be an estimate.
   */
  private static final int RETRIES = 3;

  private final CoreThread core;
  private final Supplier<@Nullable Plane> plane;

  public PlaneGrowth(CoreThread core, Supplier<@Nullable Plane> plane) {
    this.core = core;
    this.plane = plane;
  }

  /** Grows first, so that the running services lose no server while the plane is too small. */
  public void reload(PlaneSpec spec, Runnable apply) {
    core.await(
        PATIENCE_NANOS,
        () -> {
          Plane of = plane.get();
          return of == null || of.reserve(spec);
        });
    core.run(CoreThread.CHANGE_MILLIS, apply);
    core.await(PATIENCE_NANOS, () -> !isGrowing());
  }

  /**
   * Runs a command, and repeats it if it was undone because the plane had yet to grow.
   *
   * @param refusal why nothing was changed; null: something was
   */
  public <T> T command(Supplier<T> command, Function<T, @Nullable String> refusal) {
    for (int retry = 0; ; retry++) {
      boolean grewBefore = isGrowing();
      T answer = command.get();
      String why = refusal.apply(answer);
      boolean undone = why != null && why.contains(Plane.LeftOut.GROWING);
      // A drain does not wait for the growth that another command has caused.
      if (undone || !grewBefore) {
        await();
      }
      if (!undone || retry == RETRIES) {
        return answer;
      }
    }
  }

  /** Waits until the director knows what came of a table that did not fit. */
  public void await() {
    if (isGrowing()) {
      core.await(PATIENCE_NANOS, () -> !isGrowing());
    }
  }

  private boolean isGrowing() {
    Plane of = plane.get();
    return of != null && of.isGrowing();
  }
}
