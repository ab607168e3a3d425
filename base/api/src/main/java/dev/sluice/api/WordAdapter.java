package dev.sluice.api;

import io.avaje.json.JsonAdapter;
import io.avaje.json.JsonReader;
import io.avaje.json.JsonWriter;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** For enums that tolerate the words of later versions, which generated adapters refuse. */
record WordAdapter<T>(Function<T, String> word, Function<String, T> value)
    implements JsonAdapter<T> {
  static <E extends OpenEnum> WordAdapter<E> of(Class<E> type) {

    Map<String, E> byWord = new HashMap<>();
    for (E constant : OpenEnum.known(type)) {
      byWord.put(constant.word(), constant);
    }
    E unrecognized = OpenEnum.of(type, "unrecognized");
    return new WordAdapter<>(OpenEnum::word, word -> byWord.getOrDefault(word, unrecognized));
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
