package dev.sluice.api.input;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;

/**
 * Parses exactly one JSON value (RFC 8259) into maps, lists, strings, {@link BigDecimal}s, booleans
 * and nulls. {@link RequestFields} uses it for every request from a client. Duplicate fields, deep
 * nesting and trailing text are errors.
 *
 * <p>The parser is Jackson's. The parser of avaje, the library that writes the responses, lets
 * large numbers overflow and accepts text that is not JSON.
 */
final class StrictJson {
  /** The maximum nesting depth. The deepest valid request has five levels. */
  private static final int MAX_DEPTH = 32;

  /**
   * A value of two characters can take 50 bytes in the heap, so the length is no sufficient limit.
   */
  private static final int MAX_TOKENS = 1_000_000;

  /** Longer texts are parsed one at a time, so that many clients together cannot fill the heap. */
  private static final int SHORT_TEXT_CHARS = 64 << 10;

  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNumberLength(64)
                  .maxTokenCount(2L * MAX_TOKENS)
                  .build())
          // Otherwise the field names of all clients' requests would accumulate in one shared
          // table.
          .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .build();

  private StrictJson() {}

  /**
   * Parses a text that contains exactly one JSON value.
   *
   * @throws IllegalArgumentException if the text is not valid JSON; the message gives the position
   */
  static @Nullable Object parse(String text) {
    if (text.length() <= SHORT_TEXT_CHARS) {
      return parseNow(text);
    }
    synchronized (FACTORY) {
      return parseNow(text);
    }
  }

  private static @Nullable Object parseNow(String text) {
    try (JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), text)) {
      try {
        Object value = value(parser, parser.nextToken(), 0);
        if (parser.nextToken() != null) {
          throw error(parser, "text after the end of the value");
        }
        return value;
      } catch (JacksonException | NumberFormatException _) {
        // The library's messages quote the text, which may hold a secret.
        throw error(parser, "check the quotes, commas, brackets and numbers up to there");
      }
    }
  }

  private static @Nullable Object value(JsonParser parser, @Nullable JsonToken token, int depth) {
    if (depth > MAX_DEPTH) {
      throw error(parser, "nested more than " + MAX_DEPTH + " levels deep");
    }
    if (parser.currentTokenCount() > MAX_TOKENS) {
      throw error(parser, "more than " + MAX_TOKENS + " names, values and brackets");
    }
    return switch (token) {
      case START_OBJECT -> object(parser, depth);
      case START_ARRAY -> array(parser, depth);
      case VALUE_STRING -> unicode(parser, parser.getString());
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> new BigDecimal(parser.getString());
      case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
      case VALUE_NULL -> null;
      case null, default -> throw error(parser, "expected a value");
    };
  }

  private static Map<String, @Nullable Object> object(JsonParser parser, int depth) {
    Map<String, @Nullable Object> members = new LinkedHashMap<>();
    for (String name = parser.nextName(); name != null; name = parser.nextName()) {
      if (members.containsKey(name)) {
        throw error(parser, "the field " + RequestErrorMessages.quoted(name) + " is given twice");
      }
      members.put(name, value(parser, parser.nextToken(), depth + 1));
    }
    return members;
  }

  private static List<@Nullable Object> array(JsonParser parser, int depth) {
    List<@Nullable Object> elements = new ArrayList<>();
    for (JsonToken next = parser.nextToken();
        next != JsonToken.END_ARRAY;
        next = parser.nextToken()) {
      elements.add(value(parser, next, depth + 1));
    }
    return elements;
  }

  /**
   * Rejects a string with half a surrogate pair, which the JSON grammar allows (RFC 8259, 8.2) but
   * UTF-8 cannot store.
   */
  private static String unicode(JsonParser parser, String text) {
    if (text.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE)) {
      throw error(parser, "the string is not valid Unicode: it has half a surrogate pair");
    }
    return text;
  }

  private static IllegalArgumentException error(JsonParser parser, String what) {
    return new IllegalArgumentException(
        "invalid JSON at character " + parser.currentLocation().getCharOffset() + ": " + what);
  }
}
