package dev.sluice.http.access;

import dev.sluice.api.request.Right;
import dev.sluice.api.token.Token;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The authorization rules of the HTTP API. Whether a request is allowed depends on how the listener
 * is exposed, on the permission that the operation needs, and on the client's token. The request
 * handler checks these rules before it calls the daemon.
 *
 * <p>On loopback, health, metrics and status need no token. With TLS, only health and the
 * dashboard's files need none. A plain listener outside loopback serves only health and metrics. A
 * change always needs an admin token.
 */
public final class AccessPolicy {
  private static final String SCHEME = "bearer ";

  private AccessPolicy() {}

  /** Returns the bearer token in an {@code Authorization} header, or null if there is none. */
  public static @Nullable String bearerToken(@Nullable String authorization) {
    return authorization != null && authorization.toLowerCase(Locale.ROOT).startsWith(SCHEME)
        ? authorization.substring(SCHEME.length()).strip()
        : null;
  }

  /**
   * Returns whether a request that needs this permission must carry a token on a listener with this
   * exposure.
   */
  public static boolean needsToken(ListenerExposure exposure, Right wanted) {
    return switch (exposure) {
      case LOOPBACK ->
          wanted == Right.READ || wanted == Right.READ_PRIVATE || wanted == Right.CHANGE;
      case TLS -> wanted != Right.HEALTH && wanted != Right.PAGE;
      case PLAIN -> false;
    };
  }

  /**
   * Returns the error response for a request that is not authorized, or null if it is.
   *
   * @param token the client's token; null if it presented none, or an invalid one
   */
  public static @Nullable HttpError checkAccess(
      ListenerExposure exposure, Right wanted, @Nullable Token token) {
    if (exposure == ListenerExposure.PLAIN && wanted != Right.HEALTH && wanted != Right.METRICS) {
      return new HttpError(
          403, "without TLS this address answers /healthz and /metrics, and nothing else");
    }
    if (!needsToken(exposure, wanted)) {
      return null;
    }
    if (token == null) {
      return new HttpError(
          401,
          "this requires a valid token: 'sluice token create NAME"
              + (wanted == Right.CHANGE ? " --admin" : "")
              + "' on the director creates one; send it as 'Authorization: Bearer TOKEN'",
          Map.of("WWW-Authenticate", "Bearer realm=\"sluice\""));
    }
    return wanted == Right.CHANGE && token.role() != Token.Role.ADMIN
        ? new HttpError(
            403,
            "the token "
                + token.name()
                + " is read-only: 'sluice token create NAME --admin' creates one that may make"
                + " changes")
        : null;
  }
}
