package dev.sluice.http.answer;

import com.sun.net.httpserver.HttpExchange;
import dev.sluice.api.Api;
import dev.sluice.api.input.Fields;
import dev.sluice.api.token.SignIn;
import dev.sluice.api.token.Token;
import dev.sluice.api.token.Tokens;
import dev.sluice.api.token.Visitor;
import dev.sluice.http.access.Access;
import dev.sluice.http.access.Refusal;
import dev.sluice.http.access.Sessions;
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
 * Knows who asks: by the token that a request shows, or by the cookie that a browser has got for
 * one.
 */
final class Visitors {
  /** Where browsers sign in and out. */
  static final String PATH = "/session";

  private static final int LONGEST = 1000;

  /** At the end of the header {@code Host}. */
  private static final Pattern PORT = Pattern.compile(":([0-9]{1,5})$");

  private final Tokens tokens;
  private final Sessions sessions = new Sessions();

  Visitors(Tokens tokens) {
    this.tokens = tokens;
  }

  /** The token behind a request; null: none that is in force. */
  @Nullable Token token(HttpExchange exchange) {
    try {
      String shown = Access.shown(exchange.getRequestHeaders().getFirst("Authorization"));
      if (shown != null) {
        return tokens.find(shown);
      }
      Token begun = sessions.token(cookie(exchange), Instant.now());
      return begun == null ? null : tokens.again(begun);
    } catch (IOException e) {
      throw new IllegalStateException("the tokens cannot be read: " + FileError.reason(e), e);
    }
  }

  /**
   * Why an order gets nothing although its token would do; null: nothing is against it. A browser
   * sends the cookie with what any page of this machine asks for, also on another port. Only {@code
   * Origin} tells them apart, which is compared where it is there.
   */
  static @Nullable Refusal refusal(HttpExchange exchange) {
    var headers = exchange.getRequestHeaders();
    return Access.shown(headers.getFirst("Authorization")) == null
            && headers.getFirst("Origin") == null
        ? new Refusal(403, "a command with a browser session must come from this page")
        : null;
  }

  private static @Nullable String cookie(HttpExchange exchange) {
    return Sessions.shown(exchange.getRequestHeaders().getFirst("Cookie"), port(exchange));
  }

  /**
   * The port that the browser knows us by. Through a tunnel it is not ours, and several directors
   * with the same port have one each.
   */
  private static int port(HttpExchange exchange) {
    String host = exchange.getRequestHeaders().getFirst("Host");
    Matcher port = PORT.matcher(host == null ? "" : host.strip());
    return port.find() ? Integer.parseInt(port.group(1)) : exchange.getLocalAddress().getPort();
  }

  /** Answers at {@link #PATH}: GET says who asks, POST signs in, DELETE signs out. */
  @Nullable Refusal answer(HttpExchange exchange, boolean tls, Reply reply) throws IOException {
    try {
      return session(exchange, tls, reply);
    } catch (IllegalArgumentException e) {
      return new Refusal(400, String.valueOf(e.getMessage()));
    }
  }

  private @Nullable Refusal session(HttpExchange exchange, boolean tls, Reply reply)
      throws IOException {
    int port = port(exchange);
    Token token;
    switch (exchange.getRequestMethod()) {
      case "GET", "HEAD" -> token = token(exchange);
      case "POST" -> {
        refuseParameters(exchange);
        token = shown(exchange);
        if (token == null) {
          return new Refusal(
              403, "this token is not valid here: 'sluice token create NAME' creates one");
        }
        String secret = sessions.begin(token, Instant.now());
        reply.header("Set-Cookie", Sessions.cookie(secret, port, tls));
      }
      case "DELETE" -> {
        refuseParameters(exchange);
        token = null;
        sessions.end(cookie(exchange));
        reply.header("Set-Cookie", Sessions.cookie(null, port, tls));
      }
      default -> {
        return new Refusal(
            405,
            "this path takes GET, POST and DELETE",
            Map.of("Allow", "GET, HEAD, POST, DELETE"));
      }
    }
    reply.begin(200, Reply.JSON);
    reply.write((Api.toJson(Visitor.of(token)) + "\n").getBytes(StandardCharsets.UTF_8));
    return null;
  }

  private @Nullable Token shown(HttpExchange exchange) throws IOException {
    String body = new String(exchange.getRequestBody().readNBytes(LONGEST), StandardCharsets.UTF_8);
    Fields in;
    String shown;
    try {
      in = Fields.parse(body);
      shown = in.optionalText("token");
    } catch (IllegalArgumentException e) {
      return null;
    }
    in.refuseUnknown(SignIn.class);
    return shown == null ? null : tokens.find(shown.strip());
  }

  private static void refuseParameters(HttpExchange exchange) {
    Query.of(exchange.getRequestURI().getRawQuery()).refuseUnknown(List.of());
  }
}
