package dev.sluice.http.handler;

import com.sun.net.httpserver.HttpExchange;
import dev.sluice.api.ApiJson;
import dev.sluice.api.input.RequestFields;
import dev.sluice.api.token.SignIn;
import dev.sluice.api.token.Token;
import dev.sluice.api.token.TokenStore;
import dev.sluice.api.token.Visitor;
import dev.sluice.http.access.AccessPolicy;
import dev.sluice.http.access.HttpError;
import dev.sluice.http.access.SessionStore;
import dev.sluice.linux.FileError;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates HTTP requests, by a bearer token in the {@code Authorization} header or by a
 * browser's session cookie. It also serves {@code /session}, where a browser exchanges a token for
 * such a cookie.
 *
 * <p>{@link ApiRequestHandler} owns one instance, and calls it concurrently on the request threads.
 * The token is read from disk for each request, so a revocation takes effect at once.
 */
final class RequestAuthenticator {
  /** The path at which browsers sign in and out. */
  static final String PATH = "/session";

  private static final int MAX_BODY_BYTES = 1000;

  /** Matches the port at the end of a {@code Host} header. */
  private static final Pattern PORT = Pattern.compile(":([0-9]{1,5})$");

  private final TokenStore tokens;
  private final SessionStore sessions = new SessionStore();

  RequestAuthenticator(TokenStore tokens) {
    this.tokens = tokens;
  }

  /** Returns the token of a request, or null if the request carries no valid token or session. */
  @Nullable Token token(HttpExchange exchange) {
    try {
      String credential =
          AccessPolicy.bearerToken(exchange.getRequestHeaders().getFirst("Authorization"));
      if (credential != null) {
        return tokens.find(credential);
      }
      Token sessionToken = sessions.token(cookie(exchange), Instant.now());
      return sessionToken == null ? null : tokens.revalidate(sessionToken);
    } catch (IOException e) {
      throw new IllegalStateException("the tokens cannot be read: " + FileError.reason(e), e);
    }
  }

  /**
   * Refuses a command that is authenticated by a cookie but has no {@code Origin} header, and
   * otherwise returns null. A browser sends the cookie with the requests of any page on this host,
   * even one on another port. Only {@code Origin} distinguishes those pages, and {@code
   * OriginPolicy} can check it only if it is present.
   */
  static @Nullable HttpError checkCsrf(HttpExchange exchange) {
    var headers = exchange.getRequestHeaders();
    return AccessPolicy.bearerToken(headers.getFirst("Authorization")) == null
            && headers.getFirst("Origin") == null
        ? new HttpError(403, "a command with a browser session must come from this page")
        : null;
  }

  private static @Nullable String cookie(HttpExchange exchange) {
    return SessionStore.secretFromCookie(
        exchange.getRequestHeaders().getFirst("Cookie"), port(exchange));
  }

  /**
   * Returns the port that the browser has used, which is part of the cookie's name. Through a
   * tunnel it differs from the listener's port, so directors that listen on the same port still get
   * separate cookies.
   */
  private static int port(HttpExchange exchange) {
    String host = exchange.getRequestHeaders().getFirst("Host");
    Matcher port = PORT.matcher(host == null ? "" : host.strip());
    return port.find() ? Integer.parseInt(port.group(1)) : exchange.getLocalAddress().getPort();
  }

  /**
   * Serves {@link #PATH}: GET returns the current principal, POST signs in, and DELETE signs out.
   */
  @Nullable HttpError handleSession(HttpExchange exchange, boolean tls, HttpResponseWriter response)
      throws IOException {
    try {
      return session(exchange, tls, response);
    } catch (IllegalArgumentException e) {
      return new HttpError(400, String.valueOf(e.getMessage()));
    }
  }

  private @Nullable HttpError session(
      HttpExchange exchange, boolean tls, HttpResponseWriter response) throws IOException {
    int port = port(exchange);
    Token token;
    switch (exchange.getRequestMethod()) {
      case "GET", "HEAD" -> token = token(exchange);
      case "POST" -> {
        refuseParameters(exchange);
        token = tokenFromBody(exchange);
        if (token == null) {
          return new HttpError(
              403, "this token is not valid here: 'sluice token create NAME' creates one");
        }
        String secret = sessions.begin(token, Instant.now());
        response.header("Set-Cookie", SessionStore.cookie(secret, port, tls));
      }
      case "DELETE" -> {
        refuseParameters(exchange);
        token = null;
        sessions.end(cookie(exchange));
        response.header("Set-Cookie", SessionStore.cookie(null, port, tls));
      }
      default -> {
        return new HttpError(
            405,
            "this path takes GET, POST and DELETE",
            Map.of("Allow", "GET, HEAD, POST, DELETE"));
      }
    }
    response.begin(200, HttpResponseWriter.JSON);
    response.write((ApiJson.toJson(Visitor.of(token)) + "\n").getBytes(StandardCharsets.UTF_8));
    return null;
  }

  private @Nullable Token tokenFromBody(HttpExchange exchange) throws IOException {
    String body =
        new String(exchange.getRequestBody().readNBytes(MAX_BODY_BYTES), StandardCharsets.UTF_8);
    RequestFields in;
    String credential;
    try {
      in = RequestFields.parse(body);
      credential = in.optionalText("token");
    } catch (IllegalArgumentException e) {
      return null;
    }
    in.refuseUnknown(SignIn.class);
    return credential == null ? null : tokens.find(credential.strip());
  }

  private static void refuseParameters(HttpExchange exchange) {
    QueryString.of(exchange.getRequestURI().getRawQuery()).refuseUnknown(List.of());
  }
}
