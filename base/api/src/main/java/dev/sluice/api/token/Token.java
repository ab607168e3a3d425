package dev.sluice.api.token;

import io.avaje.jsonb.Json;

/**
 * The stored form of an HTTP API token, which {@link TokenStore} keeps in the state directory. It
 * contains only a digest of the secret, so the file cannot be used to authenticate.
 *
 * @param digest the SHA-256 of the secret, in hexadecimal
 * @param made when the token was created (ISO-8601, UTC)
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record Token(String name, Role role, String digest, String made) {
  /** What the token permits. */
  public enum Role {
    /** Permits reading everything. */
    READ_ONLY,
    /** Permits reading and changing everything. */
    ADMIN
  }
}
