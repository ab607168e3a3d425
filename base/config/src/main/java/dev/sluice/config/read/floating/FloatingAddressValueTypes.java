package dev.sluice.config.read.floating;

import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.ConfigToken;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parsers for the values in a {@code floating_address} block: provider IDs, file paths, API URLs
 * and proxy URLs.
 */
final class FloatingAddressValueTypes {
  private static final int MAX_ID_LENGTH = 128;

  /**
   * Matches {@code [http://]HOST:PORT}. Unlike {@link URI#getHost}, the pattern allows an
   * underscore in the host name.
   */
  private static final Pattern PROXY =
      Pattern.compile("(?:http://)?((?:\\w[\\w.-]*|\\[[\\p{XDigit}:.]+]):([1-9]\\d{0,4}))/?");

  private FloatingAddressValueTypes() {}

  /**
   * A value type that passes one token to a function, which returns null if the token is invalid.
   *
   * @param expected the description of a valid value, for error messages
   * @param validExamples examples of valid values
   * @param invalidExamples examples of invalid values
   */
  private record Parsed<T>(
      String syntax,
      String expected,
      Function<String, @Nullable T> parser,
      List<String> validExamples,
      List<String> invalidExamples)
      implements ValueType<T> {
    @Override
    public @Nullable T read(LineArguments args) {
      ConfigToken word = args.require(expected);
      if (word == null) {
        return null;
      }
      T value = parser.apply(word.text());
      if (value == null) {
        // The message does not quote the value, because it may be a misplaced API token.
        args.invalid(
            word,
            "floating-value",
            args.subject() + " needs " + expected,
            args.subject() + " " + validExamples.getFirst());
      }
      return value;
    }
  }

  static ValueType<String> id(String syntax, String example) {
    return new Parsed<String>(
        syntax,
        "a name of letters, digits and . : _ -",
        text -> isId(text) ? text : null,
        List.of(example),
        List.of("a/b", "-x"));
  }

  private static boolean isId(String text) {
    return text.length() <= MAX_ID_LENGTH && text.matches("[A-Za-z0-9][A-Za-z0-9.:_-]*");
  }

  static ValueType<Path> file(String example) {
    return new Parsed<Path>(
        "FILE",
        "the absolute path of a file",
        text -> text.matches("/\\P{Cc}*[^/\\p{Cc}]") ? Path.of(text) : null,
        List.of(example),
        List.of("token", "/etc/"));
  }

  static ValueType<URI> url() {
    return new Parsed<URI>(
        "URL",
        "an http or https URL without user, query or fragment",
        FloatingAddressValueTypes::parseBaseUrl,
        List.of("https://api.example.net/v1"),
        List.of("api.example.net", "https://me@api.example.net", "https://api.example.net/?a"));
  }

  static ValueType<URI> proxy() {
    return new Parsed<URI>(
        "URL",
        "http://HOST:PORT; a login belongs in proxy_login_file",
        FloatingAddressValueTypes::proxyUrl,
        List.of("http://proxy.example.net:3128"),
        List.of("http://proxy", "https://proxy:3128", "http://me@proxy:3128", "proxy:65536"));
  }

  private static @Nullable URI proxyUrl(String text) {
    Matcher parts = PROXY.matcher(text);
    try {
      return parts.matches() && Integer.parseInt(parts.group(2)) <= 65535
          ? new URI("http://" + parts.group(1))
          : null;
    } catch (URISyntaxException _) {
      return null;
    }
  }

  private static @Nullable URI parseBaseUrl(String text) {
    try {
      var url = new URI(text.endsWith("/") ? text.substring(0, text.length() - 1) : text);
      boolean web = "http".equals(url.getScheme()) || "https".equals(url.getScheme());
      boolean plain =
          url.getUserInfo() == null && url.getQuery() == null && url.getFragment() == null;
      return web && plain && url.getHost() != null && url.getPort() <= 65535 ? url : null;
    } catch (URISyntaxException _) {
      return null;
    }
  }
}
