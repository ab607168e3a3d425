package dev.sluice.api.maintenance;

import dev.sluice.api.OpenEnum;

/**
 * What came of an order that moves addresses; {@link SwitchoverAnswer} and {@link DirectorAnswer}
 * have the meanings.
 */
public enum MoveResult implements OpenEnum {
  DONE,
  BEGUN,
  POSSIBLE,
  STAYS,
  REFUSED,
  NOBODY,
  UNRECOGNIZED;

  /** Whether the order was carried out, wherever the addresses are now. */
  public boolean tookEffect() {
    return this != REFUSED && this != POSSIBLE;
  }
}
