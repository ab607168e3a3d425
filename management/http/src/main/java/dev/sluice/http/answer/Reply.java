package dev.sluice.http.answer;

import com.sun.net.httpserver.HttpExchange;
import dev.sluice.api.Api;
import dev.sluice.api.Failure;
import dev.sluice.http.access.Refusal;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The answer to one request, sent while it is made. As long as nothing is out, another one may take
 * its place.
 */
final class Reply extends OutputStream {
  static final String JSON = "application/json";

  private static final int BUFFER = 32 << 10;

  /** A coding that its client does not want. */
  private static final Pattern REFUSED = Pattern.compile(";q=0(\\.0*)?$");

  private final HttpExchange exchange;
  private final Pace pace = new Pace(Thread.currentThread());
  private final byte[] buffer = new byte[BUFFER];
  private final boolean onlyHead;
  private int filled;
  private int status = 200;
  private boolean begun;
  private @Nullable IOException gone;

  Reply(HttpExchange exchange) {
    this.exchange = exchange;
    this.onlyHead = exchange.getRequestMethod().equals("HEAD");
  }

  Pace pace() {
    return pace;
  }

  /** Whether the client takes a body by gzip. */
  boolean mayPack() {
    return takesGzip(exchange.getRequestHeaders().getFirst("Accept-Encoding"));
  }

  /**
   * Whether a client that sends this header takes gzip (RFC 9110, 12.5.3).
   *
   * @param accepted null: it sends none
   */
  static boolean takesGzip(@Nullable String accepted) {
    return accepted != null
        && Stream.of(accepted.split(",", -1))
            .map(coding -> coding.replace(" ", "").toLowerCase(Locale.ROOT))
            .anyMatch(coding -> coding.startsWith("gzip") && !REFUSED.matcher(coding).find());
  }

  /** Begins an answer: its body is written next. */
  void begin(int code, String type) {
    status = code;
    filled = 0;
    var headers = exchange.getResponseHeaders();
    headers.set("Content-Type", type);
    headers.set("Cache-Control", "no-store");
    // No page may take the answer for a script or a picture.
    headers.set("X-Content-Type-Options", "nosniff");
    headers.set("Cross-Origin-Resource-Policy", "same-origin");
  }

  /** Adds a header, before anything is out. */
  void header(String name, String value) {
    exchange.getResponseHeaders().set(name, value);
  }

  /** Says why there is no answer; one that has begun can only be broken off. */
  void refuse(Refusal refusal) throws IOException {
    IOException why = gone;
    if (why != null || begun) {
      throw why == null ? new IOException("broken off: " + refusal.reason()) : why;
    }
    begin(refusal.status(), JSON);
    refusal.headers().forEach(exchange.getResponseHeaders()::set);
    var body = new Failure(refusal.reason(), refusal.code());
    write((Api.toJsonWithoutNulls(body) + "\n").getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int from, int length) throws IOException {
    for (int at = from; at < from + length; ) {
      if (filled == BUFFER) {
        flush();
      }
      int here = Math.min(BUFFER - filled, from + length - at);
      System.arraycopy(bytes, at, buffer, filled, here);
      filled += here;
      at += here;
    }
  }

  /** Sends what there is, without waiting for more. */
  @Override
  public void flush() throws IOException {
    send(0);
  }

  /** Ends the answer. */
  void end() throws IOException {
    send(filled == 0 ? -1 : filled);
    exchange.close();
  }

  /**
   * @param length of the whole body, if this is the first of it; 0: unknown; -1: none
   */
  private void send(long length) throws IOException {
    pace.writes(filled);
    try {
      if (!begun) {
        begun = true;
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
      gone = e;
      throw e;
    } finally {
      pace.wrote();
    }
  }
}
