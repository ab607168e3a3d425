package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * The state of a script in the status: the result of a {@code vrrp_script}, or the fact that a
 * notify script is still running.
 */
public enum ScriptResult implements OpenEnum {
  /** The script has not run yet. */
  UNKNOWN,
  GOOD,
  BAD,
  /** A notify script that has not ended for a while. */
  RUNNING,
  UNRECOGNIZED
}
