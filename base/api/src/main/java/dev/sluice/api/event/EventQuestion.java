package dev.sluice.api.event;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * A request for entries of the daemon's event log. A client follows the log by long polling: it
 * repeats the request with the number of the last event that it has received.
 *
 * @param since selects the events after this number; 0 selects all that the daemon has, and null
 *     only future events
 * @param waitSeconds how long the daemon waits for an event if there is none yet; at most 60
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record EventQuestion(@Nullable Long since, int waitSeconds) {
  private static final int MAX_WAIT_SECONDS = 60;

  public EventQuestion {
    waitSeconds = Math.clamp(waitSeconds, 0, MAX_WAIT_SECONDS);
  }
}
