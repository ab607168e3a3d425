package dev.sluice.http.handler;

import com.sun.net.httpserver.HttpExchange;
import dev.sluice.api.ApiJson;
import dev.sluice.api.Failure;
import dev.sluice.http.access.HttpError;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the response to one HTTP request. The body is buffered: a small response is sent with a
 * {@code Content-Length}, and a larger one is streamed in chunks while it is generated. Until the
 * first bytes are sent, {@link #sendError} can still replace the response with an error.
 *
 * <p>{@link ApiRequestHandler} creates one instance for each request, and only the request's thread
 * writes to it. Each write is reported to a {@link SlowClientGuard}, through which another thread
 * can disconnect a slow client.
 */
final class HttpResponseWriter extends OutputStream {
  static final String JSON = "application/json";

  private static final int BUFFER_BYTES = 32 << 10;

  /** Matches a content coding with quality 0, which the client does not accept. */
  private static final Pattern REFUSED = Pattern.compile(";q=0(\\.0*)?$");

  private final HttpExchange exchange;
  private final SlowClientGuard slowClientGuard = new SlowClientGuard(Thread.currentThread());
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private final boolean onlyHead;
  private int filled;
  private int status = 200;
  private boolean committed;
  private @Nullable IOException writeFailure;

  HttpResponseWriter(HttpExchange exchange) {
    this.exchange = exchange;
    this.onlyHead = exchange.getRequestMethod().equals("HEAD");
  }

  SlowClientGuard slowClientGuard() {
    return slowClientGuard;
  }

  /** Returns whether the client accepts a gzip-encoded body. */
  boolean clientAcceptsGzip() {
    return acceptsGzip(exchange.getRequestHeaders().getFirst("Accept-Encoding"));
  }

  /**
   * Returns whether an {@code Accept-Encoding} header allows gzip (RFC 9110, 12.5.3).
   *
   * @param accepted the header, or null if the client sent none
   */
  static boolean acceptsGzip(@Nullable String accepted) {
    return accepted != null
        && Stream.of(accepted.split(",", -1))
            .map(coding -> coding.replace(" ", "").toLowerCase(Locale.ROOT))
            .anyMatch(coding -> coding.startsWith("gzip") && !REFUSED.matcher(coding).find());
  }

  /** Sets the status and the content type, and discards any buffered body. */
  void begin(int code, String type) {
    status = code;
    filled = 0;
    var headers = exchange.getResponseHeaders();
    headers.set("Content-Type", type);
    headers.set("Cache-Control", "no-store");
    // Keep other web pages from loading the response as a script or an image.
    headers.set("X-Content-Type-Options", "nosniff");
    headers.set("Cross-Origin-Resource-Policy", "same-origin");
  }

  /** Sets a header. This must happen before the first bytes are sent. */
  void header(String name, String value) {
    exchange.getResponseHeaders().set(name, value);
  }

  /**
   * Replaces the response with an error. If a part of the response has been sent, it throws
   * instead, which aborts the connection.
   */
  void sendError(HttpError refusal) throws IOException {
    IOException why = writeFailure;
    if (why != null || committed) {
      throw why == null ? new IOException("broken off: " + refusal.reason()) : why;
    }
    begin(refusal.status(), JSON);
    // The replaced response may have been compressed, and the error is not.
    exchange.getResponseHeaders().remove("Content-Encoding");
    refusal.headers().forEach(exchange.getResponseHeaders()::set);
    var body = new Failure(refusal.reason(), refusal.code());
    write((ApiJson.toJsonWithoutNulls(body) + "\n").getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int from, int length) throws IOException {
    for (int at = from; at < from + length; ) {
      if (filled == BUFFER_BYTES) {
        flush();
      }
      int here = Math.min(BUFFER_BYTES - filled, from + length - at);
      System.arraycopy(bytes, at, buffer, filled, here);
      filled += here;
      at += here;
    }
  }

  /** Sends the buffered bytes immediately. */
  @Override
  public void flush() throws IOException {
    send(0);
  }

  /** Sends the rest of the response and closes the exchange. */
  void end() throws IOException {
    send(filled == 0 ? -1 : filled);
    exchange.close();
  }

  /**
   * Sends the buffered bytes, preceded by the headers if those have not been sent.
   *
   * @param length the length of the entire body, for the headers: 0 if it is unknown, and -1 if
   *     there is no body
   */
  private void send(long length) throws IOException {
    slowClientGuard.beforeWrite(filled);
    try {
      if (!committed) {
        committed = true;
        if (onlyHead && length > 0) {
          exchange.getResponseHeaders().set("Content-Length", Long.toString(length));
        }
        exchange.sendResponseHeaders(status, onlyHead ? -1 : length);
      }
      if (!onlyHead && filled > 0) {
        exchange.getResponseBody().write(buffer, 0, filled);
        if (length == 0) {
          exchange.getResponseBody().flush();
        }
      }
      filled = 0;
    } catch (IOException e) {
      writeFailure = e;
      throw e;
    } finally {
      slowClientGuard.afterWrite();
    }
  }
}
