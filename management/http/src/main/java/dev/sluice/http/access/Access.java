package dev.sluice.http.access;

import dev.sluice.api.request.Right;
import dev.sluice.api.token.Token;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Who may have what. */
public final class Access {
  private static final String SCHEME = "bearer ";

  private Access() {}

  /** The token of an {@code Authorization} header; null: it has none. */
  public static @Nullable String shown(@Nullable String authorization) {
    return authorization != null && authorization.toLowerCase(Locale.ROOT).startsWith(SCHEME)
        ? authorization.substring(SCHEME.length()).strip()
        : null;
  }

  /** Whether it takes a token to get this there. */
  public static boolean needsToken(Exposure exposure, Right wanted) {
    return switch (exposure) {
      case LOOPBACK ->
          wanted == Right.READ || wanted == Right.READ_PRIVATE || wanted == Right.CHANGE;
      case TLS -> wanted != Right.HEALTH && wanted != Right.PAGE;
      case PLAIN -> false;
    };
  }

  /**
   * Why a request gets nothing; null: it is answered.
   *
   * @param token that the request shows; null: none, or one that does not count
   */
  public static @Nullable Refusal refusal(Exposure exposure, Right wanted, @Nullable Token token) {
    if (exposure == Exposure.PLAIN && wanted != Right.HEALTH && wanted != Right.METRICS) {
      return new Refusal(
          403, "without TLS this address answers /healthz and /metrics, and nothing else");
    }
    if (!needsToken(exposure, wanted)) {
      return null;
    }
    if (token == null) {
      return new Refusal(
          401,
          "this requires a valid token: 'sluice token create NAME"
              + (wanted == Right.CHANGE ? " --admin" : "")
              + "' on the director creates one; send it as 'Authorization: Bearer TOKEN'",
          Map.of("WWW-Authenticate", "Bearer realm=\"sluice\""));
    }
    return wanted == Right.CHANGE && token.role() != Token.Role.ADMIN
        ? new Refusal(
            403,
            "the token "
                + token.name()
                + " is read-only: 'sluice token create NAME --admin' creates one that may make"
                + " changes")
        : null;
  }
}
