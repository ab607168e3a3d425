package dev.sluice.api.config;

import dev.sluice.api.OpenEnum;

/** What came of a reload; {@link ReloadAnswer} has the meanings. */
public enum ReloadOutcome implements OpenEnum {
  IN_FORCE,
  REFUSED,
  HALFWAY,
  NO_TRIAL,
  POSSIBLE,
  UNRECOGNIZED
}
