package dev.sluice.config.read.floating;

import dev.sluice.config.table.Args;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.Word;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The kinds of values of a {@code floating_address}. */
final class FloatingValues {
  private static final int LONGEST_ID = 128;

  /** Unlike {@link URI#getHost}, it allows an underscore in the name. */
  private static final Pattern PROXY =
      Pattern.compile("(?:http://)?((?:\\w[\\w.-]*|\\[[\\p{XDigit}:.]+]):([1-9]\\d{0,4}))/?");

  private FloatingValues() {}

  /** A word that a function accepts, or refuses with null. */
  private record Parsed<T>(
      String syntax,
      String expected,
      Function<String, @Nullable T> parser,
      List<String> accepted,
      List<String> refused)
      implements ValueType<T> {
    @Override
    public @Nullable T read(Args args) {
      Word word = args.require(expected);
      if (word == null) {
        return null;
      }
      T value = parser.apply(word.text());
      if (value == null) {
        // Not the word itself: it may be a token in the wrong place.
        args.invalid(
            word,
            "floating-value",
            args.subject() + " needs " + expected,
            args.subject() + " " + accepted.getFirst());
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
    return text.length() <= LONGEST_ID && text.matches("[A-Za-z0-9][A-Za-z0-9.:_-]*");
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
        FloatingValues::base,
        List.of("https://api.example.net/v1"),
        List.of("api.example.net", "https://me@api.example.net", "https://api.example.net/?a"));
  }

  static ValueType<URI> proxy() {
    return new Parsed<URI>(
        "URL",
        "http://HOST:PORT; a login belongs in proxy_login_file",
        FloatingValues::proxyUrl,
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

  private static @Nullable URI base(String text) {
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
