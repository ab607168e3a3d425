package dev.sluice.http.answer;

import dev.sluice.api.input.Names;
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
 * The parameters behind a path's question mark.
 *
 * @param parameters of several with one name, the last
 * @param repeated the names that occur more than once
 */
record Query(Map<String, String> parameters, List<String> repeated) {
  private static final Set<String> FALSE = Set.of("false", "0", "no", "off");

  /**
   * Reads them.
   *
   * @param raw as it was sent; null: there are none
   * @throws IllegalArgumentException it has a broken escape
   */
  static Query of(@Nullable String raw) {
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
    return new Query(parameters, repeated);
  }

  /**
   * Refuses other parameters than these, and repeated ones.
   *
   * @throws IllegalArgumentException with the nearest spelling
   */
  void refuseUnknown(List<String> known) {
    for (String name : parameters.keySet()) {
      if (!known.contains(name)) {
        throw new IllegalArgumentException(Names.unknown("parameter", name, known));
      }
    }
    if (!repeated.isEmpty()) {
      throw new IllegalArgumentException(
          "the parameter " + Names.quoted(repeated.getFirst()) + " is given twice");
    }
  }

  /** A switch: on if it is given, unless its value is false, 0, no or off. */
  boolean flag(String name) {
    String value = parameters.get(name);
    return value != null && !FALSE.contains(value.strip().toLowerCase(Locale.ROOT));
  }

  private static String decoded(String text) {
    return URLDecoder.decode(text, StandardCharsets.UTF_8);
  }

  /** A parameter; null: it was not given, or is empty. */
  @Nullable String text(String name) {
    String value = parameters.get(name);
    return value == null || value.isEmpty() ? null : value;
  }

  /**
   * A whole number; null: it was not given.
   *
   * @throws IllegalArgumentException it is none, or outside the bounds
   */
  @Nullable Long number(String name, long least, long most) {
    String value = text(name);
    if (value == null) {
      return null;
    }
    try {
      long number = Long.parseLong(value);
      if (number >= least && number <= most) {
        return number;
      }
    } catch (NumberFormatException e) {
      // As one that is out of bounds.
    }
    throw new IllegalArgumentException(
        "'"
            + name
            + "' must be a number from "
            + least
            + (most == Long.MAX_VALUE ? " on" : " to " + most));
  }

  /** The others as they are written in a path, each with its {@code &} behind it. */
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
