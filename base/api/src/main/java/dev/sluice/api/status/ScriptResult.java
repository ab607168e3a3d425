package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/** The result of a script. */
public enum ScriptResult implements OpenEnum {
  /** It has not run yet. */
  UNKNOWN,
  GOOD,
  BAD,
  /** A notify script that has not ended for a while. */
  RUNNING,
  UNRECOGNIZED
}
