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
 * The in-memory sessions of the browsers that have signed in to the dashboard. A browser presents a
 * token once, and gets an HttpOnly cookie with a random secret, which scripts cannot read. This
 * class maps the secret back to the token.
 *
 * <p>A session ends after twelve hours, or when the daemon stops. It also stops working when its
 * token is revoked, because the caller revalidates the token for each request. The class is
 * thread-safe.
 */
public final class SessionStore {
  private static final Duration LIFETIME = Duration.ofHours(12);

  /**
   * At this limit, a new session evicts the oldest session of the same token. Sessions of other
   * tokens are not affected.
   */
  private static final int MAX_PER_TOKEN = 1000;

  private static final int SECRET_BYTES = 32;

  private final SecureRandom random = new SecureRandom();
  private final Map<String, Session> sessionsBySecret = new LinkedHashMap<>();

  private record Session(Token token, Instant end) {}

  /** Starts a session, and returns the secret for its cookie. */
  public synchronized String begin(Token token, Instant now) {
    sessionsBySecret.values().removeIf(s -> !now.isBefore(s.end));
    List<String> sessionsOfToken =
        sessionsBySecret.entrySet().stream()
            .filter(session -> session.getValue().token.name().equals(token.name()))
            .map(Map.Entry::getKey)
            .toList();
    if (sessionsOfToken.size() >= MAX_PER_TOKEN) {
      sessionsBySecret.remove(sessionsOfToken.getFirst());
    }
    byte[] secret = new byte[SECRET_BYTES];
    random.nextBytes(secret);
    String text = Base64.getUrlEncoder().withoutPadding().encodeToString(secret);
    sessionsBySecret.put(text, new Session(token, now.plus(LIFETIME)));
    return text;
  }

  /**
   * Returns the token with which a session was started, or null if the session is unknown or has
   * expired.
   */
  public synchronized @Nullable Token token(@Nullable String secret, Instant now) {
    Session session = secret == null ? null : sessionsBySecret.get(secret);
    return session == null || !now.isBefore(session.end) ? null : session.token;
  }

  /** Ends the session with this secret, if it exists. */
  public synchronized void end(@Nullable String secret) {
    sessionsBySecret.remove(secret);
  }

  /**
   * Returns the cookie's name. It includes the port, because browsers send a cookie to every port
   * of a host.
   */
  private static String cookieName(int port) {
    return "sluice-" + port;
  }

  /**
   * Extracts the session's secret from a {@code Cookie} header. Returns null if there is no cookie
   * for this port.
   */
  public static @Nullable String secretFromCookie(@Nullable String cookies, int port) {
    if (cookies != null) {
      for (String cookie : cookies.split(";", -1)) {
        String[] parts = cookie.strip().split("=", 2);
        if (parts.length == 2 && parts[0].equals(cookieName(port))) {
          return parts[1];
        }
      }
    }
    return null;
  }

  /**
   * Returns the value of a {@code Set-Cookie} header.
   *
   * @param secret the session's secret, or null to make the browser delete the cookie
   */
  public static String cookie(@Nullable String secret, int port, boolean tls) {
    return cookieName(port)
        + "="
        + (secret == null ? "; Max-Age=0" : secret)
        + "; Path=/; HttpOnly; SameSite=Strict"
        + (tls ? "; Secure" : "");
  }
}
