package dev.sluice.api.token;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * The principal of an HTTP request: the token with which the client has authenticated, and that
 * token's role.
 *
 * @param name the token's name; null if the client presented no valid token
 * @param role {@code none}, {@code read_only} or {@code admin}
 */
@Json
public record Visitor(@Nullable String name, String role) {
  /** Returns the principal for a token, or the anonymous principal if the token is null. */
  public static Visitor of(@Nullable Token token) {
    if (token == null) {
      return new Visitor(null, "none");
    }
    return new Visitor(
        token.name(),
        switch (token.role()) {
          case READ_ONLY -> "read_only";
          case ADMIN -> "admin";
        });
  }
}
