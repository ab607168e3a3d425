package dev.sluice.api.input;

import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A JSON object of a request. It records which fields were read, so that {@link #refuseUnread} can
 * refuse those that an operation would ignore. A null value is the same as a missing field.
 *
 * <p>Every error is an {@link IllegalArgumentException} whose message names the field.
 */
public final class Fields {
  private static final ClassValue<List<String>> JSON_NAMES =
      new ClassValue<>() {
        @Override
        protected List<String> computeValue(Class<?> record) {
          return Arrays.stream(record.getRecordComponents()).map(Fields::nameOf).toList();
        }
      };

  /** The position in the request, such as {@code changes[0]}; empty: the request itself. */
  private final String path;

  private final Map<?, ?> members;
  private final Set<String> read = new HashSet<>();

  private Fields(String path, @Nullable Object value) {
    this.path = path;
    if (!(value instanceof Map<?, ?> map)) {
      throw error("expected a JSON object, not " + describe(value));
    }
    this.members = map;
  }

  /** Parses a text that must be exactly one JSON object. */
  public static Fields parse(String json) {
    return new Fields("", StrictJson.parse(json));
  }

  /** An object with these members: strings, booleans, {@link BigDecimal}s and nulls. */
  public static Fields of(Map<String, @Nullable Object> members) {
    return new Fields("", members);
  }

  /** The same object with this text in a field, whatever the client has sent there. */
  public Fields with(String name, String text) {
    Map<Object, @Nullable Object> changed = new LinkedHashMap<>(members);
    changed.put(name, text);
    var copy = new Fields(path, changed);
    copy.read.addAll(read);
    copy.read.add(name);
    return copy;
  }

  /** The name of a record's component in JSON. Commands call it: a regex would slow their start. */
  public static String nameOf(RecordComponent component) {
    var name = new StringBuilder();
    String camelCase = component.getName();
    for (int i = 0; i < camelCase.length(); i++) {
      char letter = camelCase.charAt(i);
      name.append(Character.isUpperCase(letter) ? "_" : "").append(Character.toLowerCase(letter));
    }
    return name.toString();
  }

  /** The names of a record's components in JSON. */
  public static List<String> namesOf(Class<? extends Record> record) {
    return JSON_NAMES.get(record);
  }

  /** Refuses fields that this record does not have. */
  public void refuseUnknown(Class<? extends Record> record) {
    refuseUnknown(namesOf(record));
  }

  /** Refuses fields with other names, whatever their value. Call it before reading any. */
  public void refuseUnknown(List<String> known) {
    for (Object name : members.keySet()) {
      if (!known.contains(name) && !read.contains(name)) {
        throw error(Names.unknown("field", name.toString(), known));
      }
    }
  }

  /**
   * Refuses fields that were not read. Null and false pass: clients that serialize a whole record
   * send them for what they do not use.
   */
  public void refuseUnread(String operation) {
    members.forEach((name, value) -> {
      if (value != null && !value.equals(false) && !read.contains(name)) {
        throw error(operation + " does not use the field " + Names.quoted(name.toString()));
      }
    });
  }

  /** An error about this object. */
  public IllegalArgumentException error(String message) {
    return new IllegalArgumentException(path.isEmpty() ? message : path + ": " + message);
  }

  /** Whether a field has a value; this does not count as reading it. */
  public boolean has(String name) {
    return members.get(name) != null;
  }

  /** A string; null: missing. */
  public @Nullable String optionalText(String name) {
    return get(name, String.class, "a string");
  }

  /** A string that must be there. */
  public String text(String name) {
    return required(name, optionalText(name));
  }

  /** A boolean; false if it is missing. */
  public boolean flag(String name) {
    return Boolean.TRUE.equals(get(name, Boolean.class, "true or false"));
  }

  /** An integer within these bounds; null: missing. */
  public @Nullable Long optionalNumber(String name, long min, long max) {
    String expected = "an integer from " + min + " to " + max;
    BigDecimal number = get(name, BigDecimal.class, expected);
    if (number == null) {
      return null;
    }
    try {
      long exact = number.longValueExact();
      if (exact >= min && exact <= max) {
        return exact;
      }
    } catch (ArithmeticException e) {
      // A fraction, or beyond 64 bits: the same message.
    }
    throw mismatch(name, expected, number);
  }

  /** An integer from 0 to this bound; 0 if it is missing. */
  public long unsigned(String name, long max) {
    Long number = optionalNumber(name, 0, max);
    return number == null ? 0 : number;
  }

  /** An integer of 32 bits; 0 if it is missing. */
  public int integer(String name) {
    Long number = optionalNumber(name, Integer.MIN_VALUE, Integer.MAX_VALUE);
    return number == null ? 0 : number.intValue();
  }

  /** One of some constants, by its word in JSON; null: missing. */
  public <E> @Nullable E optionalChoice(String name, E[] constants, Function<E, String> word) {
    String text = optionalText(name);
    if (text == null) {
      return null;
    }
    for (E constant : constants) {
      if (word.apply(constant).equals(text)) {
        return constant;
      }
    }
    throw error(Names.unknown("'" + name + "'", text, Arrays.stream(constants).map(word).toList()));
  }

  /** One of some constants that must be there. */
  public <E> E choice(String name, E[] constants, Function<E, String> word) {
    return required(name, optionalChoice(name, constants, word));
  }

  /** An object that must be there. */
  public Fields object(String name) {
    return new Fields(child(name), required(name, get(name, Map.class, "an object")));
  }

  /** A list of objects; empty if it is missing. */
  public List<Fields> objects(String name) {
    var objects = new ArrayList<Fields>();
    for (Object element : list(name)) {
      objects.add(new Fields(child(name) + "[" + objects.size() + "]", element));
    }
    return objects;
  }

  /** A list of strings; empty if it is missing. */
  public List<String> texts(String name) {
    var texts = new ArrayList<String>();
    for (Object element : list(name)) {
      if (!(element instanceof String text)) {
        throw mismatch(name + "[" + texts.size() + "]", "a string", element);
      }
      texts.add(text);
    }
    return texts;
  }

  /** The value of a field that must be there. */
  public <T> T required(String name, @Nullable T value) {
    if (value == null) {
      throw error("the field '" + name + "' is missing");
    }
    return value;
  }

  private List<?> list(String name) {
    List<?> list = get(name, List.class, "a list");
    return list == null ? List.of() : list;
  }

  private <T> @Nullable T get(String name, Class<T> type, String expected) {
    read.add(name);
    Object value = members.get(name);
    if (value != null && !type.isInstance(value)) {
      throw mismatch(name, expected, value);
    }
    return type.cast(value);
  }

  private String child(String name) {
    return path.isEmpty() ? name : path + "." + name;
  }

  private IllegalArgumentException mismatch(String name, String expected, @Nullable Object value) {
    return error("'" + name + "' must be " + expected + ", not " + describe(value));
  }

  private static String describe(@Nullable Object value) {
    return switch (value) {
      case String _ -> "a string";
      case List<?> _ -> "a list";
      case Map<?, ?> _ -> "an object";
      case null, default -> String.valueOf(value);
    };
  }
}
