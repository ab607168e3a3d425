package dev.sluice.director.port;

import dev.sluice.api.Failure;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.maintenance.SwitchoverOrder;

/** An operator's order to move addresses. */
public sealed interface Order {

  /** {@code sluice switchover}. */
  record Switchover(SwitchoverOrder order, boolean dryRun) implements Order {}

  /** {@code sluice drain director}, and {@code undrain}. */
  record DrainDirector(DirectorOrder order) implements Order {}

  /** {@code sluice drain site}, and {@code undrain}. */
  record DrainSite(String site, DirectorOrder order) implements Order {}

  /** What came of an order. */
  sealed interface Outcome {}

  /** Of a switchover. */
  record Switched(SwitchoverAnswer answer) implements Outcome {}

  /** Of a drain. */
  record Drained(DirectorAnswer answer) implements Outcome {}

  /** The order names nothing that exists, or the daemon stops. */
  record Failed(Failure failure) implements Outcome {
    /** Of any order while the daemon stops. */
    public static final Failed STOPS = new Failed(new Failure("the daemon is stopping"));
  }

  /** Whether its answer waits until the other directors have the clients. */
  default boolean waits() {
    return switch (this) {
      case Switchover _ -> true;
      case DrainDirector drain -> drain.order().waits();
      case DrainSite drain -> drain.order().waits();
    };
  }
}
