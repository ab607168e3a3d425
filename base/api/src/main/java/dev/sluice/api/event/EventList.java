package dev.sluice.api.event;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * The answer to {@code events}.
 *
 * @param events the oldest first; empty: none came in the time given
 * @param last the value for 'since' in the next request
 * @param missed how many of the requested events the daemon no longer has
 * @param restarted whether the requested number belongs to an earlier daemon, whose last events may
 *     be missing, too
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record EventList(List<Event> events, long last, long missed, boolean restarted) {
  public EventList {
    events = List.copyOf(events);
  }

  /**
   * Only the events of the last so long. Those that follow one of them stay, whatever their time:
   * the clock may have been wrong meanwhile, as after a boot.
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
