package dev.sluice.api;

import io.avaje.json.JsonAdapter;
import io.avaje.json.JsonReader;
import io.avaje.json.JsonWriter;
import java.util.function.Function;

/** For enums that tolerate the words of later versions, which generated adapters refuse. */
record WordAdapter<T>(Function<T, String> word, Function<String, T> value)
    implements JsonAdapter<T> {
  @Override
  public void toJson(JsonWriter writer, T constant) {
    writer.value(word.apply(constant));
  }

  @Override
  public T fromJson(JsonReader reader) {
    return value.apply(reader.readString());
  }
}
