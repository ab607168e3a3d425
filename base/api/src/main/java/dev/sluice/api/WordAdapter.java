package dev.sluice.api;

import io.avaje.json.JsonAdapter;
import io.avaje.json.JsonReader;
import io.avaje.json.JsonWriter;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A JSON adapter that maps an enum to its wire names ("words") and back. {@link ApiJson} registers
 * it for enums that must tolerate values from later versions, because the generated adapters reject
 * unknown values.
 *
 * @param word returns the wire name of a constant
 * @param value returns the constant for a wire name, or a fallback constant for an unknown name
 */
record WordAdapter<T>(Function<T, String> word, Function<String, T> value)
    implements JsonAdapter<T> {
  static <E extends OpenEnum> WordAdapter<E> of(Class<E> type) {

    Map<String, E> byWireName = new HashMap<>();
    for (E constant : OpenEnum.known(type)) {
      byWireName.put(constant.wireName(), constant);
    }
    E unrecognized = OpenEnum.of(type, "unrecognized");
    return new WordAdapter<>(
        OpenEnum::wireName, wireName -> byWireName.getOrDefault(wireName, unrecognized));
  }

  @Override
  public void toJson(JsonWriter writer, @Nullable T constant) {
    writer.value(constant == null ? null : word.apply(constant));
  }

  @Override
  public @Nullable T fromJson(JsonReader reader) {
    return reader.isNullValue() ? null : value.apply(reader.readString());
  }
}
