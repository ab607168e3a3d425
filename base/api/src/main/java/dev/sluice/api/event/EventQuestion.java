package dev.sluice.api.event;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * Selects events.
 *
 * @param since those after this number; 0: all that the daemon has; null: only those to come
 * @param waitSeconds how long to wait for one where there is none, at most 60
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record EventQuestion(@Nullable Long since, int waitSeconds) {
  private static final int LONGEST_WAIT = 60;

  public EventQuestion {
    waitSeconds = Math.clamp(waitSeconds, 0, LONGEST_WAIT);
  }
}
