package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The traffic of the last hour, or since the daemon began. Each list has a value for each step, the
 * oldest first. Only the busiest services have it: the lists of others are empty.
 *
 * @param service null: all together
 * @param stepSeconds the length of a step
 * @param until ISO-8601, UTC: the end of the newest step
 * @param connections new ones a second
 * @param packets from clients a second
 * @param bytes from clients a second
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record TrafficHistory(
    @Nullable String service,
    int stepSeconds,
    String until,
    List<Double> connections,
    List<Double> packets,
    List<Double> bytes) {}
