package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * The state of a real server that an operator has drained or put into maintenance. The server gets
 * no new connections, whatever its health checks say.
 *
 * @param state {@code draining} if the server has connections, or that is not known yet; {@code
 *     drained} if no director has a connection to it; or {@code maintenance}
 * @param since when the server's runtime override was last changed (ISO-8601, UTC)
 * @param connections the number of connections that remain in the whole cluster
 * @param machine the director that runs on the server's host; null if there is none
 * @param lastResort true if the server takes clients when the other servers have failed, as after
 *     {@code drain machine}; otherwise null
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ServerDrain(
    DrainState state,
    String since,
    long connections,
    @Nullable DrainedMachine machine,
    @Nullable Boolean lastResort) {
  /**
   * Returns a copy that names the director on the server's host, or none if the argument is null.
   */
  public ServerDrain on(@Nullable DrainedMachine director) {
    return new ServerDrain(state, since, connections, director, lastResort);
  }
}
