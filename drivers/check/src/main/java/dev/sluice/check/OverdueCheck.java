package dev.sluice.check;

import java.util.concurrent.TimeUnit;

/**
 * A configured checker whose last result is too old to be trusted.
 *
 * @param keyword the checker's keyword, such as {@code HTTP_GET}
 */
public record OverdueCheck(CheckId id, String keyword, Cause cause) {
  /** A result is overdue this long after its interval and timeout have passed. */
  public static final long TOLERANCE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Why the result is missing. */
  public enum Cause {
    /** The check cannot run in this process, although another director may be able to run it. */
    NOT_RUNNING,
    /** The check waits for other checks, as it does when many servers time out. */
    QUEUED,
    /** The check reads a file or starts a script, so it may be waiting for a disk. */
    DISK
  }
}
