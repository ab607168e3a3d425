package dev.sluice.hooks.script;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A script that has been running for a while.
 *
 * @param name the name of a {@code vrrp_script}, or the command of a notify script
 * @param of the instance or group that a notify script was called for; null: a tracked script
 */
public record LongRunningScript(String name, @Nullable String of, Instant since) {
  /** Runs from this duration on are long. */
  private static final Duration LONG = Duration.ofSeconds(5);

  /** Whether it has run for long enough to be reported. */
  public boolean isLong() {
    return since.isBefore(Instant.now().minus(LONG));
  }
}
