package dev.sluice.director.handover;

import dev.sluice.director.port.Order;

/** What is to be done about an order, by what is known now. */
sealed interface Verdict {

  /** The order is carried out. */
  record Go(Plan plan) implements Verdict {}

  /** The order ends here: it is refused, or was a dry run. */
  record End(Order.Outcome outcome) implements Verdict {}

  /** News of the peers may change this verdict, which counts if none comes in time. */
  record Wait(Verdict otherwise) implements Verdict {}

  /** This verdict, at once or after waiting. */
  default Verdict waitingIf(boolean passes) {
    return passes ? new Wait(this) : this;
  }
}
