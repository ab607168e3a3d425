package dev.sluice.lab;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Compares answers with an OpenAPI document. */
final class Schema {
  private final LenientJson document;

  Schema(LenientJson document) {
    this.document = document;
  }

  /** What an answer has that the document does not say, or lacks; empty: nothing. */
  List<String> faults(String path, LenientJson answer) {
    LenientJson schema =
        document
            .get("paths")
            .get(path)
            .get("get")
            .get("responses")
            .get("200")
            .get("content")
            .get("application/json")
            .get("schema");
    var faults = new ArrayList<String>();
    compare(path, schema, answer.value(), faults);
    return faults;
  }

  private void compare(String at, LenientJson schema, @Nullable Object value, List<String> faults) {
    String reference = schema.get("$ref").text();
    if (!reference.isEmpty()) {
      String name = reference.substring(reference.lastIndexOf('/') + 1);
      compare(at, document.get("components").get("schemas").get(name), value, faults);
    } else if (schema.get("oneOf").present()) {
      if (schema.get("oneOf").items().stream().filter(one -> fits(at, one, value)).count() != 1) {
        faults.add(at + " is not exactly one of those that it may be: " + value);
      }
    } else if (!hasType(schema.get("type"), value)) {
      faults.add(at + " should be " + schema.get("type").text() + ": " + value);
    } else if (schema.get("enum").value() instanceof List<?> words && !words.contains(value)) {
      faults.add(at + " should be one of " + words + ": " + value);
    } else if (value instanceof Map<?, ?> map) {
      members(at, schema, map, faults);
    } else if (value instanceof List<?> list) {
      list.forEach(each -> compare(at + "[]", schema.get("items"), each, faults));
    }
  }

  private boolean fits(String at, LenientJson schema, @Nullable Object value) {
    var faults = new ArrayList<String>();
    compare(at, schema, value, faults);
    return faults.isEmpty();
  }

  private void members(String at, LenientJson schema, Map<?, ?> map, List<String> faults) {
    for (LenientJson required : schema.get("required").items()) {
      if (!map.containsKey(required.text())) {
        faults.add(at + " lacks " + required.text());
      }
    }
    map.forEach((name, value) -> {
      LenientJson member = schema.get("properties").get(String.valueOf(name));
      LenientJson any = schema.get("additionalProperties");
      if (member.present() || any.present()) {
        compare(at + "." + name, member.present() ? member : any, value, faults);
      } else {
        faults.add(at + "." + name + " is not described");
      }
    });
  }

  private static boolean hasType(LenientJson type, @Nullable Object value) {
    List<String> types =
        type.items().isEmpty()
            ? List.of(type.text())
            : type.items().stream().map(LenientJson::text).toList();
    return types.stream()
        .anyMatch(each ->
            switch (each) {
              case "object" -> value instanceof Map;
              case "array" -> value instanceof List;
              case "string" -> value instanceof String;
              case "boolean" -> value instanceof Boolean;
              case "integer" -> value instanceof Number n && n.doubleValue() == n.longValue();
              case "number" -> value instanceof Number;
              case "null" -> value == null;
              default -> false;
            });
  }
}
