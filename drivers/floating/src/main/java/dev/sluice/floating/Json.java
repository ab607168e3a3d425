package dev.sluice.floating;

import dev.sluice.announce.provider.ProviderAnswer.Reason;
import io.avaje.json.mapper.JsonMapper;
import io.avaje.json.stream.JsonStream;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A value in a provider's answer. One that is not of the expected type fails the call. */
record Json(String path, @Nullable Object value) {
  private static final JsonMapper MAPPER =
      JsonMapper.builder().jsonStream(JsonStream.builder().serializeEmpty(true).build()).build();

  /** Text that is no JSON object has no members. */
  static Json parse(String text) {
    try {
      return new Json("", MAPPER.fromJsonObject(text));
    } catch (RuntimeException | StackOverflowError _) {
      return new Json("", null);
    }
  }

  static String write(Map<String, Object> members) {
    return members.isEmpty() ? "{}" : MAPPER.toJson(members);
  }

  Json get(String name) {
    return new Json(
        path.isEmpty() ? name : path + "." + name,
        value instanceof Map<?, ?> map ? map.get(name) : null);
  }

  boolean isNull() {
    return value == null;
  }

  List<Json> items() throws Refusal {
    if (!(value instanceof List<?> list)) {
      throw unexpected();
    }
    return list.stream().map(item -> new Json(path, item)).toList();
  }

  long number() throws Refusal {
    if (!(value instanceof Number number)) {
      throw unexpected();
    }
    return number.longValue();
  }

  String text() throws Refusal {
    if (!(value instanceof String text)) {
      throw unexpected();
    }
    return text;
  }

  /** For the parts of an error, which a proxy's page does not have. */
  String textOrEmpty() {
    return value instanceof String text ? text : "";
  }

  private Refusal unexpected() {
    return new Refusal(Reason.UNAVAILABLE, "unexpected answer: no usable '" + path + "' in it");
  }
}
