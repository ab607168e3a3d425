package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * An operator has taken a real server out, whatever its checks say.
 *
 * @param state {@code draining}: it has connections, or that is not known yet; {@code drained}: no
 *     director has any; {@code maintenance}
 * @param since ISO-8601, UTC: when its override was last changed
 * @param connections that are left, in the whole cluster
 * @param machine the director that this server is; null: it is none
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ServerDrain(
    DrainState state, String since, long connections, @Nullable DrainedMachine machine) {
  /** Of a server that is not a director. */
  public ServerDrain(DrainState state, String since, long connections) {
    this(state, since, connections, null);
  }

  /** The same, of a server that may be a director. */
  public ServerDrain on(@Nullable DrainedMachine director) {
    return new ServerDrain(state, since, connections, director);
  }
}
