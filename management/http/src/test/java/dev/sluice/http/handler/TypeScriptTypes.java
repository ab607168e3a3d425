package dev.sluice.http.handler;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.Map;

/** The schemas of the OpenAPI document as the dashboard's {@code api.d.ts}. */
final class TypeScriptTypes {
  private TypeScriptTypes() {}

  /** The text of the file. */
  static String of(Map<String, Object> document) {
    var text = new StringBuilder("// Generated from openapi.json by OpenApiTest. Do not edit.\n");
    member(member(document, "components"), "schemas")
        .forEach((name, schema) ->
            text.append(
                "\nexport type %s = {\n%s};\n".formatted(name, fields((Map<?, ?>) schema))));
    return text.toString();
  }

  private static String fields(Map<?, ?> object) {
    var required = (List<?>) requireNonNull(object.get("required"));
    var text = new StringBuilder();
    member(object, "properties")
        .forEach((name, schema) ->
            text.append(
                "  %s%s: %s;\n"
                    .formatted(
                        name, required.contains(name) ? "" : "?", type((Map<?, ?>) schema))));
    return text.toString();
  }

  private static String type(Map<?, ?> schema) {
    if (schema.get("$ref") instanceof String reference) {
      return reference.substring(reference.lastIndexOf('/') + 1);
    }
    if (schema.get("oneOf") instanceof List<?> alternatives) {
      return alternatives.stream().map(one -> type((Map<?, ?>) one)).collect(joining(" | "));
    }
    if (schema.get("enum") instanceof List<?> words) {
      return words.stream()
          .map(word -> word == null ? "null" : "\"" + word + "\"")
          .collect(joining(" | "));
    }
    Object type = requireNonNull(schema.get("type"));
    List<?> types = type instanceof List<?> several ? several : List.of(type);
    return types.stream().map(one -> type(one.toString(), schema)).collect(joining(" | "));
  }

  private static String type(String name, Map<?, ?> schema) {
    return switch (name) {
      case "integer" -> "number";
      case "array" -> "Array<" + type(member(schema, "items")) + ">";
      case "object" -> "Record<string, " + type(member(schema, "additionalProperties")) + ">";
      default -> name;
    };
  }

  private static Map<?, ?> member(Map<?, ?> object, String name) {
    return (Map<?, ?>) requireNonNull(object.get(name), name);
  }
}
