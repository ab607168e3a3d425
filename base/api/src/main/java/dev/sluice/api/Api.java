package dev.sluice.api;

import dev.sluice.api.problem.Severity;
import dev.sluice.api.problem.Subject;
import io.avaje.json.JsonAdapter;
import io.avaje.json.JsonException;
import io.avaje.json.JsonReader;
import io.avaje.json.JsonWriter;
import io.avaje.jsonb.Jsonb;
import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.StringWriter;
import java.lang.reflect.Type;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** JSON of this module's records, and back: one line each. */
public final class Api {
  private static final Jsonb JSONB =
      Jsonb.builder()
          .add(Severity.class, new WordAdapter<>(Severity::word, Severity::of))
          .add(Subject.Kind.class, new WordAdapter<>(Subject.Kind::word, Subject.Kind::of))
          .add(Api::openEnum)
          .serializeNulls(true)
          .build();

  private Api() {}

  private static @Nullable JsonAdapter<?> openEnum(Type type, Jsonb jsonb) {
    return type instanceof Class<?> named && OpenEnum.class.isAssignableFrom(named)
        ? WordAdapter.of(named.asSubclass(OpenEnum.class))
        : null;
  }

  /** The JSON of a record, one line. */
  public static String toJson(Object value) {
    return JSONB.toJson(value);
  }

  /** A line of JSON for each record, in UTF-8. */
  public static <T> byte[] toJsonLines(Class<T> type, List<T> values) {
    JsonAdapter<T> adapter = JSONB.adapter(type);
    var bytes = new ByteArrayOutputStream();
    try (JsonWriter writer = JSONB.writer(bytes)) {
      writer.serializeNulls(true);
      for (T value : values) {
        adapter.toJson(writer, value);
        writer.writeNewLine();
      }
    }
    return bytes.toByteArray();
  }

  /** The line of a request. Unused fields are left out: an older daemon refuses unknown ones. */
  public static String requestJson(Object request) {
    return toJsonWithoutNulls(request);
  }

  /** The JSON of a record, one line, without the fields that are null. */
  public static String toJsonWithoutNulls(Object value) {
    var text = new StringWriter();
    try (JsonWriter writer = JSONB.writer(text)) {
      writer.serializeNulls(false);
      JSONB.toJson(value, writer);
    }
    return text.toString();
  }

  /** Writes the JSON of a record while its lists are read: {@link PagedList}. */
  public static void write(Object value, OutputStream out) {
    JSONB.toJson(value, leftOpen(out));
  }

  /** The record of a line of JSON. */
  public static <T> T from(Class<T> type, String json) {
    return JSONB.type(type).fromJson(json);
  }

  /**
   * The record of a line of JSON that ends where the stream does. It is read as a whole: the
   * library loses its place in a list of strings where one ends with its buffer.
   */
  public static <T> T read(Class<T> type, InputStream json) throws IOException {
    return JSONB.type(type).fromJson(json.readAllBytes());
  }

  /** The name of an object's first field, from the start of its JSON; null: it has none. */
  public static @Nullable String firstField(byte[] start) {
    try (JsonReader reader = JSONB.reader(start)) {
      reader.beginObject();
      return reader.hasNextField() ? reader.nextField() : null;
    } catch (JsonException _) {
      return null;
    }
  }

  /** The writer of JSON closes its stream, and a client's connection goes on. */
  private static OutputStream leftOpen(OutputStream out) {
    return new FilterOutputStream(out) {
      @Override
      public void write(byte[] bytes, int from, int length) throws IOException {
        out.write(bytes, from, length);
      }

      @Override
      public void close() {
        // The caller closes it.
      }
    };
  }
}
