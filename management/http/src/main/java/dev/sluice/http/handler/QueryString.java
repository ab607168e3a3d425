package dev.sluice.http.handler;

import dev.sluice.api.input.RequestErrorMessages;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The decoded query string of a URL, with typed access to its parameters. An invalid value causes
 * an {@link IllegalArgumentException} whose message is meant for the client.
 *
 * @param parameters the values by name; for a repeated name, the last value
 * @param repeated the names that occur more than once
 */
record QueryString(Map<String, String> parameters, List<String> repeated) {
  private static final Set<String> TRUE = Set.of("", "true", "t", "1", "yes", "y", "on");
  private static final Set<String> FALSE = Set.of("false", "0", "no", "off");

  /**
   * Parses a query string.
   *
   * @param raw the query as it was sent, or null if the URL has none
   * @throws IllegalArgumentException if it contains a malformed escape
   */
  static QueryString of(@Nullable String raw) {
    Map<String, String> parameters = new LinkedHashMap<>();
    var repeated = new ArrayList<String>();
    for (String part : raw == null || raw.isEmpty() ? new String[0] : raw.split("&", -1)) {
      int equals = part.indexOf('=');
      String name = equals < 0 ? part : part.substring(0, equals);
      String value = equals < 0 ? "" : decoded(part.substring(equals + 1));
      if (!part.isEmpty() && parameters.put(decoded(name), value) != null) {
        repeated.add(decoded(name));
      }
    }
    return new QueryString(parameters, repeated);
  }

  /**
   * Rejects unknown and repeated parameters.
   *
   * @throws IllegalArgumentException if there is one; the message suggests the closest known name
   */
  void refuseUnknown(List<String> known) {
    for (String name : parameters.keySet()) {
      if (!known.contains(name)) {
        throw new IllegalArgumentException(RequestErrorMessages.unknown("parameter", name, known));
      }
    }
    if (!repeated.isEmpty()) {
      throw new IllegalArgumentException(
          "the parameter " + RequestErrorMessages.quoted(repeated.getFirst()) + " is given twice");
    }
  }

  /**
   * Returns a boolean parameter. It is false if absent, and true if present without a value.
   *
   * @throws IllegalArgumentException if the value is not a usual word for true or false
   */
  boolean flag(String name) {
    String sent = parameters.getOrDefault(name, "false").toLowerCase(Locale.ROOT);
    // A value that consists of blanks must not pass as no value, which means true.
    String value = sent.isBlank() ? sent : sent.strip();
    if (!TRUE.contains(value) && !FALSE.contains(value)) {
      throw new IllegalArgumentException(
          "'" + name + "' must be true or false, not " + RequestErrorMessages.quoted(value));
    }
    return TRUE.contains(value);
  }

  private static String decoded(String text) {
    return URLDecoder.decode(text, StandardCharsets.UTF_8);
  }

  /** Returns a parameter's value, or null if it is absent or empty. */
  @Nullable String text(String name) {
    String value = parameters.get(name);
    return value == null || value.isEmpty() ? null : value;
  }

  /**
   * Returns a parameter as an integer, or null if it is absent.
   *
   * @throws IllegalArgumentException if the value is not an integer within the bounds
   */
  @Nullable Long number(String name, long min, long max) {
    String value = text(name);
    if (value == null) {
      return null;
    }
    try {
      long number = Long.parseLong(value);
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Reported like a number that is out of bounds.
    }
    throw new IllegalArgumentException(
        "'"
            + name
            + "' must be a number from "
            + min
            + (max == Long.MAX_VALUE ? " on" : " to " + max));
  }

  /** Returns all other parameters in URL encoding, each followed by {@code &}. */
  String without(String name) {
    var text = new StringBuilder();
    parameters.forEach((key, value) -> {
      if (!key.equals(name)) {
        text.append(encoded(key)).append('=').append(encoded(value)).append('&');
      }
    });
    return text.toString();
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }
}
