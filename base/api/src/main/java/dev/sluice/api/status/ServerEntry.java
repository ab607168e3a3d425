package dev.sluice.api.status;

import io.avaje.jsonb.Json;

/**
 * A real server of one service, as a search finds it.
 *
 * @param service the service, as {@code 192.0.2.10:80/tcp}
 * @param label the server, as {@code web1 (192.0.2.21:80)}, or without a name as {@code
 *     192.0.2.21:80}
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ServerEntry(String service, String label) {}
