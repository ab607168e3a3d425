package dev.sluice.api.request;

import java.util.List;

/**
 * A parameter of a {@link Route}: in the path if that has {@code {name}}, else in the query.
 *
 * @param description for the OpenAPI document
 * @param min of a number
 * @param max of a number
 * @param choices of a parameter in the path; empty: any text
 */
public record Parameter(
    String name,
    Type type,
    String description,
    boolean required,
    long min,
    long max,
    List<String> choices) {
  /** The types, by their names in OpenAPI. */
  public enum Type {
    STRING,
    BOOLEAN,
    INTEGER
  }

  static Parameter text(String name, String description) {
    return new Parameter(name, Type.STRING, description, false, 0, 0, List.of());
  }

  static Parameter requiredText(String name, String description) {
    return choice(name, List.of(), description);
  }

  static Parameter choice(String name, List<String> choices, String description) {
    return new Parameter(name, Type.STRING, description, true, 0, 0, choices);
  }

  static Parameter flag(String name, String description) {
    return new Parameter(name, Type.BOOLEAN, description, false, 0, 0, List.of());
  }

  static Parameter number(String name, long min, long max, String description) {
    return new Parameter(name, Type.INTEGER, description, false, min, max, List.of());
  }
}
