package dev.sluice.api.request;

import dev.sluice.api.input.RequestFields;
import java.lang.reflect.InvocationTargetException;

/**
 * Parses a request by calling the {@code static read(Fields)} method of its record through
 * reflection. A record without components needs no such method.
 */
final class RequestReader {
  private RequestReader() {}

  static Request read(Class<? extends Record> type, RequestFields in) {
    try {
      return (Request)
          (RequestFields.namesOf(type).isEmpty()
              ? type.getDeclaredConstructor().newInstance()
              : type.getDeclaredMethod("read", RequestFields.class).invoke(null, in));
    } catch (ReflectiveOperationException e) {
      if (e instanceof InvocationTargetException
          && e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new IllegalStateException(type + " needs a static method read(Fields)", e);
    }
  }
}
