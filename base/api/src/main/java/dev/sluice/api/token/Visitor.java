package dev.sluice.api.token;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * The identity of an HTTP client.
 *
 * @param name of the token; null: none was shown
 * @param role {@code none}, {@code read_only}, {@code admin}
 */
@Json
public record Visitor(@Nullable String name, String role) {
  /** The visitor with this token; null: without one. */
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
