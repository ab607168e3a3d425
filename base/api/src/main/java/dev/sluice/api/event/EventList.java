package dev.sluice.api.event;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * The response to {@code events}: a part of the daemon's event log.
 *
 * @param events the events, oldest first; empty if none occurred during the wait
 * @param last the value for 'since' in the next request
 * @param missed how many of the requested events the daemon no longer has
 * @param restarted whether the requested event number belongs to an earlier run of the daemon,
 *     whose last events may be missing too
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record EventList(List<Event> events, long last, long missed, boolean restarted) {
  public EventList {
    events = List.copyOf(events);
  }

  /**
   * Returns only the events that are at most {@code age} old. All events after the first such event
   * are kept, whatever their timestamps, because the clock may have been wrong for a while, as
   * after a boot.
   */
  public EventList within(Duration age, Instant now) {
    Instant oldest = now.minus(age);
    List<Event> young = new ArrayList<>();
    boolean begun = false;
    for (Event event : events) {
      Instant at = Instant.parse(event.at());
      begun |= !at.isBefore(oldest) && !at.isAfter(now);
      if (begun || at.isAfter(now)) {
        young.add(event);
      }
    }
    return new EventList(young, last, missed, restarted);
  }
}
