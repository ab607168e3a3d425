package dev.sluice.floating;

import dev.sluice.announce.provider.ProviderAnswer.Reason;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One request at a time. It follows no redirect, which could take a token to another host. */
final class Http {
  private static final int CONNECT_MILLIS = 3_000;
  private static final int READ_MILLIS = 10_000;
  private static final int LONGEST_BODY = 8 << 20;

  private Http() {}

  /** An answer of any status; the names of its headers are in lower case. */
  record Response(int status, Map<String, String> headers, String body) {
    boolean isOk() {
      return status / 100 == 2;
    }

    /** A header that is a number; null: there is none, or it is something else. */
    @Nullable Long number(String header) {
      String text = headers.getOrDefault(header, "");
      return text.matches("[0-9]{1,9}") ? Long.valueOf(text) : null;
    }

    /** Whether less than a twentieth of the rate limit is left. */
    boolean isScarce() {
      Long limit = number("ratelimit-limit");
      Long left = number("ratelimit-remaining");
      return limit != null && left != null && left * 20 < limit;
    }

    /** What the status alone says. */
    Reason reason() {
      return switch (status) {
        case 429 -> Reason.RATE_LIMITED;
        case 409, 423 -> Reason.BUSY;
        case 408 -> Reason.UNAVAILABLE;
        default -> status >= 500 ? Reason.UNAVAILABLE : Reason.DENIED;
      };
    }

    /** This answer as a failure; the provider's code and message may be empty. */
    Refusal refusal(Reason reason, String code, String message) {
      String said =
          Stream.of("HTTP " + status, code, message)
              .filter(part -> !part.isEmpty())
              .collect(Collectors.joining(": "));
      return new Refusal(
          reason,
          code,
          said,
          Duration.ofSeconds(Objects.requireNonNullElse(number("retry-after"), 0L)));
    }
  }

  /**
   * Sends a request.
   *
   * @param direct true: past a proxy that the JVM has
   */
  static Response send(
      String method, URI url, Map<String, String> headers, @Nullable String body, boolean direct)
      throws Refusal {
    try {
      var http =
          (HttpURLConnection)
              (direct ? url.toURL().openConnection(Proxy.NO_PROXY) : url.toURL().openConnection());
      http.setInstanceFollowRedirects(false);
      http.setConnectTimeout(CONNECT_MILLIS);
      http.setReadTimeout(READ_MILLIS);
      http.setRequestMethod(method);
      http.setRequestProperty("User-Agent", "sluice");
      http.setRequestProperty("Accept", "*/*");
      headers.forEach(http::setRequestProperty);
      if (body != null) {
        http.setDoOutput(true);
        try (OutputStream out = http.getOutputStream()) {
          out.write(body.getBytes(StandardCharsets.UTF_8));
        }
      }
      return read(http);
    } catch (UnknownHostException _) {
      throw new Refusal(Reason.UNAVAILABLE, "cannot resolve " + url.getHost());
    } catch (IOException e) {
      throw new Refusal(
          Reason.UNAVAILABLE, "no answer from " + url.getAuthority() + ": " + e.getMessage());
    }
  }

  private static Response read(HttpURLConnection http) throws IOException {
    int status = http.getResponseCode();
    if (status < 0) {
      throw new IOException("it does not speak HTTP");
    }
    Map<String, String> headers = new HashMap<>();
    http.getHeaderFields()
        .forEach((name, values) -> {
          if (name != null) {
            headers.put(name.toLowerCase(Locale.ROOT), values.getFirst());
          }
        });
    try (InputStream in = status >= 400 ? http.getErrorStream() : http.getInputStream()) {
      byte[] body = in == null ? new byte[0] : in.readNBytes(LONGEST_BODY);
      return new Response(status, headers, new String(body, StandardCharsets.UTF_8));
    }
  }
}
