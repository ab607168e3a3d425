package dev.sluice.lab;

import io.avaje.jsonb.JsonType;
import io.avaje.jsonb.Jsonb;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A lenient view of a JSON value, for reading the output of {@code ip -j} and {@code sluice status
 * --json}. A missing member is not an error: it yields an absent value, which reads as an empty
 * string, an empty list or 0. Lookups can therefore be chained without checks.
 */
public record LenientJson(@Nullable Object value) {
  private static final JsonType<Object> ANY = Jsonb.builder().build().type(Object.class);

  /** Parses a JSON text. */
  public static LenientJson parse(String text) {
    try {
      return new LenientJson(ANY.fromJson(text));
    } catch (RuntimeException e) {
      throw new LabException("not JSON (%s): %s".formatted(e.getMessage(), text));
    }
  }

  /** Returns the named member of an object, or an absent value if there is none. */
  public LenientJson get(String name) {
    return new LenientJson(value instanceof Map<?, ?> map ? map.get(name) : null);
  }

  /** Returns the elements of an array, or an empty list if this is not an array. */
  public List<LenientJson> items() {
    return value instanceof List<?> list ? list.stream().map(LenientJson::new).toList() : List.of();
  }

  /** Returns the number without its fraction, or 0 if this is not a number. */
  public long number() {
    return value instanceof Number number ? number.longValue() : 0;
  }

  /** Returns the text of a string, number or boolean, or an empty string if the value is absent. */
  public String text() {
    return value == null ? "" : value.toString();
  }

  /** Returns whether the value exists and is not null. */
  public boolean present() {
    return value != null;
  }
}
