package dev.sluice.check.http;

import dev.sluice.config.model.check.Checker;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.LosslessUtf8;
import java.util.List;

/**
 * Builds the request of an HTTP health check from its configuration. {@link #encode} encodes a
 * complete HTTP/1.x request, with any method. The HTTP/2 conversation uses the methods for the
 * individual parts.
 */
public final class HttpCheckRequestBuilder {
  /**
   * The User-Agent header. It is the same as keepalived's, because web servers filter their logs by
   * it.
   */
  public static final String USER_AGENT = "KeepAliveClient";

  private HttpCheckRequestBuilder() {}

  /** Returns the request's method, which is GET unless the URL configures another. */
  public static String method(Checker.Url url) {
    return url.ask() == null ? "GET" : url.ask().method();
  }

  /** Returns the headers that the URL adds, each as {@code NAME: VALUE}. */
  public static List<String> headers(Checker.Url url) {
    return url.ask() == null ? List.of() : url.ask().headers();
  }

  /** Returns the request's body, which is empty if none is configured. */
  public static byte[] body(Checker.Url url) {
    String body = url.ask() == null ? null : url.ask().body();
    return body == null ? new byte[0] : LosslessUtf8.bytes(body);
  }

  /**
   * Encodes a complete HTTP/1.x request. Plain HTTP/1.0 has no Connection header, while 1.0C and
   * 1.1 send "Connection: close". The headers that the URL adds come last, and replace default
   * headers of the same name.
   */
  public static byte[] encode(Checker.Http check, Checker.Url url) {
    var text = new StringBuilder(160);
    boolean version11 = check.version() == Checker.HttpVersion.HTTP_1_1;
    text.append(method(url)).append(' ').append(url.path());
    text.append(version11 ? " HTTP/1.1" : " HTTP/1.0").append("\r\n");
    List<String> customHeaders = headers(url);
    header(text, "User-Agent", USER_AGENT, customHeaders);
    if (check.version() != Checker.HttpVersion.HTTP_1_0) {
      header(text, "Connection", "close", customHeaders);
    }
    header(text, "Host", host(check, url), customHeaders);
    byte[] body = body(url);
    if (body.length > 0) {
      header(text, "Content-Length", Integer.toString(body.length), customHeaders);
    }
    customHeaders.forEach(line -> text.append(line).append("\r\n"));
    text.append("\r\n");
    if (body.length > 0) {
      text.append(url.ask() == null ? "" : url.ask().body());
    }
    return LosslessUtf8.bytes(text.toString());
  }

  private static void header(
      StringBuilder text, String name, String value, List<String> customHeaders) {
    for (String line : customHeaders) {
      if (line.regionMatches(true, 0, name + ":", 0, name.length() + 1)) {
        return;
      }
    }
    text.append(name).append(": ").append(value).append("\r\n");
  }

  /**
   * Returns the Host header: the URL's virtual host, or else the checker's, or else {@code
   * ADDRESS:PORT} with an IPv6 address in brackets. As in keepalived, an address has its port even
   * where browsers omit it.
   */
  public static String host(Checker.Http check, Checker.Url url) {
    if (url.virtualHost() != null) {
      return url.virtualHost();
    }
    if (check.virtualHost() != null) {
      return check.virtualHost();
    }
    return Addresses.endpoint(check.connection().address(), check.connection().port());
  }
}
