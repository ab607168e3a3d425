package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * The state of a DNS name or a file from which real servers are discovered.
 *
 * @param source the kind and name of the source, such as {@code dns web.example.com}
 * @param servers the number of servers in the last successful lookup
 * @param answeredAt the time of the last successful lookup (ISO-8601, UTC); null if there was none
 *     since the daemon started
 * @param fault why the source currently fails, and how to fix that; null if it works
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record SourceReport(
    String source, int servers, @Nullable String answeredAt, @Nullable String fault) {}
