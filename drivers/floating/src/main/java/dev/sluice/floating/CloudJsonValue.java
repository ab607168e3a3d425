package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import io.avaje.json.mapper.JsonMapper;
import io.avaje.json.stream.JsonStream;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A value in a cloud provider's JSON response. Navigating to a missing member is safe, but reading
 * a value as the wrong type throws a {@link CloudApiException} that names the path.
 *
 * @param path the dotted path from the root, for error messages
 * @param value the parsed value, or null if it is missing
 */
record CloudJsonValue(String path, @Nullable Object value) {
  private static final JsonMapper MAPPER =
      JsonMapper.builder().jsonStream(JsonStream.builder().serializeEmpty(true).build()).build();

  /** Parses a response. Text that is not a JSON object yields a value without members. */
  static CloudJsonValue parse(String text) {
    try {
      return new CloudJsonValue("", MAPPER.fromJsonObject(text));
    } catch (RuntimeException | StackOverflowError _) {
      return new CloudJsonValue("", null);
    }
  }

  static String write(Map<String, Object> members) {
    return members.isEmpty() ? "{}" : MAPPER.toJson(members);
  }

  CloudJsonValue get(String name) {
    return new CloudJsonValue(
        path.isEmpty() ? name : path + "." + name,
        value instanceof Map<?, ?> map ? map.get(name) : null);
  }

  boolean isNull() {
    return value == null;
  }

  List<CloudJsonValue> items() throws CloudApiException {
    if (!(value instanceof List<?> list)) {
      throw unexpected();
    }
    return list.stream().map(item -> new CloudJsonValue(path, item)).toList();
  }

  long number() throws CloudApiException {
    if (!(value instanceof Number number)) {
      throw unexpected();
    }
    return number.longValue();
  }

  String text() throws CloudApiException {
    if (!(value instanceof String text)) {
      throw unexpected();
    }
    return text;
  }

  /**
   * Returns the text, or an empty string. This is for error details, which a proxy's error page
   * lacks.
   */
  String textOrEmpty() {
    return value instanceof String text ? text : "";
  }

  private CloudApiException unexpected() {
    return new CloudApiException(
        Reason.UNAVAILABLE, "unexpected answer: no usable '" + path + "' in it");
  }
}
