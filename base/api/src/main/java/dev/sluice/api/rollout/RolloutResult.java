package dev.sluice.api.rollout;

import dev.sluice.api.OpenEnum;

/** How a change of all directors ends; {@link #POSSIBLE} is the success of a dry run. */
public enum RolloutResult implements OpenEnum {
  DONE,
  POSSIBLE,
  REFUSED,
  ROLLED_BACK,
  INCOMPLETE,
  NOTHING_TO_ROLL_BACK,
  UNRECOGNIZED
}
