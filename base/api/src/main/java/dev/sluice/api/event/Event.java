package dev.sluice.api.event;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * Something that happened in the daemon, as its log has it.
 *
 * @param id grows from event to event, also from one daemon to the next
 * @param at ISO-8601, UTC
 * @param type such as {@code vrrp_state_changed}, {@code real_down}
 * @param level {@code info}, {@code warning}, {@code error}
 * @param text the log's sentence
 * @param subject what it is about; null: the daemon
 * @param service as {@code 192.0.2.10:80/tcp}; null: of none
 * @param before the previous state, priority or weight; null: there is none, or it is unknown
 * @param after the new state, priority or weight: {@code MASTER}, {@code up}, {@code 100}
 * @param cause the cause, as a phrase; null: the event has no cause separate from its text
 * @param serviceName the service's name; null: it has none
 * @param realName the name of the real server that is its subject; null: it has none
 * @param code of the problem that began, changed or ended; null: the event is of another type
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record Event(
    long id,
    String at,
    String type,
    String level,
    String text,
    @Nullable String subject,
    @Nullable String service,
    @Nullable String before,
    @Nullable String after,
    @Nullable String cause,
    @Nullable String serviceName,
    @Nullable String realName,
    @Nullable String code) {

  /** The type of an event that comes with every change of a server, and is for programs only. */
  public static final String PLANE_CHANGED = "plane_changed";
}
