package dev.sluice.http.answer;

import dev.sluice.api.input.Fields;
import dev.sluice.api.request.Operation;
import dev.sluice.api.request.Parameter;
import dev.sluice.api.request.Route;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The operation of a URL, and the values of the parameters that its route declares. A value that is
 * out of bounds is an {@link IllegalArgumentException} when it is read.
 */
record Arguments(Operation operation, Route route, Map<String, String> inPath, Query query) {
  /** Looks a path up in the table; null: there is no such route. */
  static @Nullable Arguments of(String path, Query query) {
    for (Operation operation : Operation.values()) {
      Route route = operation.route();
      Map<String, String> inPath = route == null ? null : route.match(path);
      if (route != null && inPath != null) {
        return new Arguments(operation, route, inPath, query);
      }
    }
    return null;
  }

  /** Null: it was not given, or is empty. */
  @Nullable String text(String name) {
    String value = inPath.get(route.parameter(name).name());
    return value == null ? query.text(name) : value;
  }

  boolean flag(String name) {
    return query.flag(route.parameter(name).name());
  }

  /** Null: it was not given. */
  @Nullable Long number(String name) {
    Parameter declared = route.parameter(name);
    return query.number(name, declared.min(), declared.max());
  }

  /** A number whose bounds are within 32 bits. */
  int integer(String name, int otherwise) {
    Long number = number(name);
    return number == null ? otherwise : Math.toIntExact(number);
  }

  /** All of them, as if they were the fields of a request on the control socket. */
  Fields fields() {
    Map<String, @Nullable Object> fields = new HashMap<>();
    for (Parameter parameter : route.parameters()) {
      String name = parameter.name();
      fields.put(
          name,
          switch (parameter.type()) {
            case STRING -> text(name);
            case BOOLEAN -> flag(name);
            case INTEGER -> {
              Long number = number(name);
              yield number == null ? null : BigDecimal.valueOf(number);
            }
          });
    }
    return Fields.of(fields);
  }
}
