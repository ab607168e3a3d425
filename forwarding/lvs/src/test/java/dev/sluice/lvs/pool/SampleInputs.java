package dev.sluice.lvs.pool;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.WeightReport;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The usual inputs of a pool. */
final class SampleInputs {
  private SampleInputs() {}

  /** A reload with running checks, and without notifications of new servers. */
  static PoolInput.Reconfigured reconfigured(VirtualServer desired) {
    return new PoolInput.Reconfigured(desired, false, true, Set.of(), false);
  }

  /** The verdict of a check that has just been made. */
  static PoolInput.CheckUpdate verdict(
      RealKey real,
      int index,
      Checker checker,
      boolean decided,
      boolean up,
      boolean turning,
      @Nullable Integer dynamicWeight,
      String evidence) {
    long verified = decided && !turning ? Long.MAX_VALUE : ServerCheckState.NEVER;
    return new PoolInput.CheckUpdate(
        real,
        index,
        checker,
        decided,
        up,
        turning,
        dynamicWeight,
        evidence,
        verified,
        ServerCheckState.NEVER,
        false,
        WeightReport.NONE);
  }
}
