package dev.sluice.api.override;

import io.avaje.jsonb.Json;

/**
 * An operator has taken a real server out, whatever its checks say.
 *
 * @param state {@code draining}: it has connections, or that is not known yet; {@code drained}: no
 *     director has any; {@code maintenance}
 * @param since ISO-8601, UTC: when its override was last changed
 * @param connections that are left, in the whole cluster
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ServerDrain(DrainState state, String since, long connections) {}
