package dev.sluice.hooks.script;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A script that has not exited yet. Scripts for which {@link #isLong} holds are listed in the
 * daemon's status.
 *
 * @param name the name of a {@code vrrp_script}, or the command of a notify script
 * @param of the object, such as an instance or group, for which a notify script was called; null
 *     for a {@code vrrp_script}
 * @param since when the script started
 */
public record LongRunningScript(String name, @Nullable String of, Instant since) {
  /** A script is reported once it has been running for this long. */
  private static final Duration REPORT_THRESHOLD = Duration.ofSeconds(5);

  /** Returns whether the script has been running long enough to be reported. */
  public boolean isLong() {
    return since.isBefore(Instant.now().minus(REPORT_THRESHOLD));
  }
}
