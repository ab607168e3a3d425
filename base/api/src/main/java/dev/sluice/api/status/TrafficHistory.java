package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A time series of the traffic in the last hour, or since the daemon started. Each list has one
 * value for each step, oldest first. Only the busiest services have a history; for other services
 * the lists are empty.
 *
 * @param service the service; null for the sum of all services
 * @param stepSeconds the length of a step
 * @param until the end of the newest step (ISO-8601, UTC)
 * @param connections new connections per second
 * @param packets packets per second from clients
 * @param bytes bytes per second from clients
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record TrafficHistory(
    @Nullable String service,
    int stepSeconds,
    String until,
    List<Double> connections,
    List<Double> packets,
    List<Double> bytes) {}
