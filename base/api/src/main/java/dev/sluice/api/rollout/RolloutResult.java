package dev.sluice.api.rollout;

import dev.sluice.api.OpenEnum;

/**
 * The overall result of {@code apply --all} or {@code rollback --all}, which change the
 * configuration on all directors. {@link #POSSIBLE} means that a dry run succeeded.
 */
public enum RolloutResult implements OpenEnum {
  DONE,
  POSSIBLE,
  REFUSED,
  ROLLED_BACK,
  INCOMPLETE,
  NOTHING_TO_ROLL_BACK,
  UNRECOGNIZED
}
