package dev.sluice.api.ipvs;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * The result of one change that {@code ipvsadm} has requested from the daemon.
 *
 * @param detail why the change failed and how to fix that, or a remark about a successful change;
 *     null if there is nothing to add to the result
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record IpvsOutcome(Result result, @Nullable String detail) {
  /**
   * The results that the kernel's IPVS can return, named by their meaning instead of their errno.
   */
  public enum Result {
    DONE,
    /** The service or server already exists (EEXIST). */
    EXISTS,
    /** There is no such service (ESRCH). */
    NO_SERVICE,
    /** There is no such server (ENOENT). */
    NO_SERVER,
    /** There is no scheduler with this name (ENOENT). */
    NO_SCHEDULER,
    /** A value is out of range (ERANGE). */
    OUT_OF_RANGE,
    /** The table has no capacity left (ENOMEM). */
    NO_ROOM,
    /** The kernel's IPVS finds no such device (ENODEV). */
    NO_DEVICE,
    /** The change is invalid for another reason (EINVAL). */
    INVALID
  }

  /** The outcome of a successful change. */
  public static final IpvsOutcome DONE = new IpvsOutcome(Result.DONE, null);

  /** Returns the outcome of a failed change that needs no explanation. */
  public static IpvsOutcome of(Result result) {
    return new IpvsOutcome(result, null);
  }

  /** Returns the outcome of an invalid change, with an explanation. */
  public static IpvsOutcome invalid(String detail) {
    return new IpvsOutcome(Result.INVALID, detail);
  }

  /** Returns whether the change was made. */
  public boolean done() {
    return result == Result.DONE;
  }
}
