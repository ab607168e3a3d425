package dev.sluice.http.access;

import dev.sluice.api.token.Token;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Browsers that have shown a token once, and show a cookie since, which no script can read. A
 * session ends with its token, with the daemon, and after half a day. For any thread.
 */
public final class Sessions {
  private static final Duration LENGTH = Duration.ofHours(12);

  /** A token's oldest session gives way to its newest; those of other tokens stay. */
  private static final int MOST_PER_TOKEN = 1000;

  private static final int SECRET_BYTES = 32;

  private final SecureRandom random = new SecureRandom();
  private final Map<String, Session> all = new LinkedHashMap<>();

  private record Session(Token token, Instant end) {}

  /** Begins one; answers the secret that its cookie has. */
  public synchronized String begin(Token token, Instant now) {
    all.values().removeIf(s -> !now.isBefore(s.end));
    List<String> own =
        all.entrySet().stream()
            .filter(session -> session.getValue().token.name().equals(token.name()))
            .map(Map.Entry::getKey)
            .toList();
    if (own.size() >= MOST_PER_TOKEN) {
      all.remove(own.getFirst());
    }
    byte[] secret = new byte[SECRET_BYTES];
    random.nextBytes(secret);
    String text = Base64.getUrlEncoder().withoutPadding().encodeToString(secret);
    all.put(text, new Session(token, now.plus(LENGTH)));
    return text;
  }

  /** The token that a session began with; null: there is no such session. */
  public synchronized @Nullable Token token(@Nullable String secret, Instant now) {
    Session session = secret == null ? null : all.get(secret);
    return session == null || !now.isBefore(session.end) ? null : session.token;
  }

  /** Ends one, if it is there. */
  public synchronized void end(@Nullable String secret) {
    all.remove(secret);
  }

  /** The cookie's name. Browsers send a cookie to every port of a machine. */
  private static String name(int port) {
    return "sluice-" + port;
  }

  /** The secret in the header {@code Cookie}; null: none of this port. */
  public static @Nullable String shown(@Nullable String cookies, int port) {
    if (cookies != null) {
      for (String cookie : cookies.split(";", -1)) {
        String[] parts = cookie.strip().split("=", 2);
        if (parts.length == 2 && parts[0].equals(name(port))) {
          return parts[1];
        }
      }
    }
    return null;
  }

  /**
   * The header {@code Set-Cookie}.
   *
   * @param secret null: the browser is to forget it
   */
  public static String cookie(@Nullable String secret, int port, boolean tls) {
    return name(port)
        + "="
        + (secret == null ? "; Max-Age=0" : secret)
        + "; Path=/; HttpOnly; SameSite=Strict"
        + (tls ? "; Secure" : "");
  }
}
