package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * A name in DNS, or a file, that real servers come from.
 *
 * @param source as {@code dns web.example.com}
 * @param servers how many its last good answer named
 * @param answeredAt when that was; ISO-8601, UTC; null: before this daemon began, or never
 * @param fault why it gives none now, with the remedy; null: it does
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record SourceReport(
    String source, int servers, @Nullable String answeredAt, @Nullable String fault) {}
