package dev.sluice.api.token;

import io.avaje.jsonb.Json;

/**
 * A token without its secret, as the state directory keeps it.
 *
 * @param digest SHA-256 of the secret, in hexadecimal digits
 * @param made ISO-8601, UTC
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record Token(String name, Role role, String digest, String made) {
  /** What the token permits. */
  public enum Role {
    /** To read everything. */
    READ_ONLY,
    /** To change things, too. */
    ADMIN
  }
}
