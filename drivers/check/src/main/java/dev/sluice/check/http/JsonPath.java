package dev.sluice.check.http;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.exc.UnexpectedEndOfInputException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonReadFeature;

/**
 * Extracts one value from a JSON response body, for {@link TextBodyMatcher}. It supports the subset
 * of JSONPath that consists of member names and array indexes, such as {@code $.checks[0].status}.
 */
final class JsonPath {
  private static final int MAX_DEPTH = 64;
  private static final Pattern INDEX = Pattern.compile("\\d{1,6}");

  /**
   * A lenient parser, because health pages are often built by string concatenation and contain
   * small syntax errors.
   */
  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .enable(JsonReadFeature.ALLOW_UNESCAPED_CONTROL_CHARS)
          .enable(JsonReadFeature.ALLOW_BACKSLASH_ESCAPING_ANY_CHARACTER)
          .enable(JsonReadFeature.ALLOW_LEADING_ZEROS_FOR_NUMBERS)
          // Otherwise the field names of all servers' responses would accumulate in one shared
          // table.
          .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .build();

  /** Thrown if the text is not JSON. */
  static final class NotJson extends Exception {
    private static final long serialVersionUID = 1;

    NotJson(String what, long at) {
      super(what + " at character " + at);
    }
  }

  private JsonPath() {}

  /**
   * Returns the value at a path such as {@code $.checks[0].status} as text, or null if there is
   * none. The leading {@code $.} is optional, and a name in {@code ['…']} may contain dots.
   */
  static @Nullable String find(String json, String path) throws NotJson {
    Object here = parse(json);
    for (String step : steps(path)) {
      here =
          switch (here) {
            case Map<?, ?> object -> object.get(step);
            case List<?> array when INDEX.matcher(step).matches() -> {
              int index = Integer.parseInt(step);
              yield index < array.size() ? array.get(index) : null;
            }
            case null, default -> null;
          };
    }
    return switch (here) {
      case null -> null;
      case Map<?, ?> object -> "an object with " + object.size() + " members";
      case List<?> array -> "an array of " + array.size();
      default -> here.toString();
    };
  }

  private static List<String> steps(String path) {
    var steps = new ArrayList<String>();
    String rest = path.startsWith("$") ? path.substring(1) : path;
    int i = 0;
    while (i < rest.length()) {
      if (rest.charAt(i) == '.') {
        i++;
      } else if (rest.charAt(i) == '[') {
        int end = rest.indexOf(']', i);
        end = end < 0 ? rest.length() : end;
        String inner = rest.substring(i + 1, end);
        boolean quoted = inner.length() >= 2 && "'\"".indexOf(inner.charAt(0)) >= 0;
        steps.add(quoted ? inner.substring(1, inner.length() - 1) : inner);
        i = end + 1;
      } else {
        int end = i;
        while (end < rest.length() && rest.charAt(end) != '.' && rest.charAt(end) != '[') {
          end++;
        }
        steps.add(rest.substring(i, end));
        i = end;
      }
    }
    return steps;
  }

  private static Object parse(String json) throws NotJson {
    try (JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), json)) {
      try {
        if (parser.nextToken() == null) {
          throw new NotJson("no value", json.length());
        }
        Object value = value(parser, 0);
        int end = (int) parser.currentLocation().getCharOffset();
        String rest = json.substring(Math.min(end, json.length())).stripLeading();
        if (!rest.isEmpty()) {
          throw new NotJson("text after the value", json.length() - rest.length());
        }
        return value;
      } catch (UnexpectedEndOfInputException _) {
        throw new NotJson("it ends", json.length());
      } catch (JacksonException e) {
        // Do not pass on the library's message, because it quotes the server's text.
        var at = e.getLocation() == null ? parser.currentLocation() : e.getLocation();
        long offset = at.getCharOffset();
        throw new NotJson(offset == 0 ? "no value" : "unexpected text", offset);
      }
    }
  }

  /** Parses a value. Objects become maps, arrays become lists, and scalars become their text. */
  private static Object value(JsonParser parser, int depth) throws NotJson {
    if (depth > MAX_DEPTH) {
      throw new NotJson(
          "nested deeper than " + MAX_DEPTH, parser.currentTokenLocation().getCharOffset());
    }
    if (parser.isExpectedStartObjectToken()) {
      var object = new HashMap<String, Object>();
      for (String name = parser.nextName(); name != null; name = parser.nextName()) {
        parser.nextToken();
        object.put(name, value(parser, depth + 1));
      }
      return object;
    }
    if (parser.isExpectedStartArrayToken()) {
      var array = new ArrayList<>();
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        array.add(value(parser, depth + 1));
      }
      return array;
    }
    return parser.getString();
  }
}
