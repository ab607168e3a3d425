package dev.sluice.lvs.pool;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.WeightReport;
import dev.sluice.config.model.check.WeightReport.Withdrawal;

/**
 * What a server has reported of itself, and what {@link ReportedWeights} makes of it.
 *
 * @param by the check that brought the report
 */
record Reported(Checker by, WeightReport report, Effect effect) {
  enum Effect {
    APPLIED,
    /** It wants no new clients, and gets them because no other server would. */
    SPARED,
    /** An operator has drained it, or set its weight. */
    OVERRIDDEN
  }

  /** Whether it keeps new clients away. */
  boolean withdraws() {
    return effect == Effect.APPLIED && report.withdrawal() != Withdrawal.NONE;
  }

  /** The weight of a server that has {@code base} without the report; 0 stays 0. */
  int weight(int base) {
    if (base == 0 || effect == Effect.OVERRIDDEN) {
      return base;
    }
    return withdraws() ? 0 : report.servingWeight(base);
  }

  /** {@code AGENT_CHECK 192.0.2.21:5555 reported '50%'}. */
  String text() {
    String said = by.reporter() + " reported '" + report.text() + "'";
    return switch (effect) {
      case APPLIED -> said;
      case SPARED -> said + ", " + WeightReport.SPARED;
      case OVERRIDDEN -> said + ", which is ignored";
    };
  }
}
