package dev.sluice.api.request;

import java.util.List;

/**
 * Declares a parameter of an HTTP {@link HttpRoute}. It is a path parameter if the route's path
 * contains its name in braces, and otherwise a query parameter. The HTTP server validates values
 * against the declaration, and the OpenAPI document describes it.
 *
 * @param description the text for the OpenAPI document
 * @param min the minimum of an integer
 * @param max the maximum of an integer
 * @param choices the allowed values of a path parameter; empty if any text is allowed
 */
public record Parameter(
    String name,
    Type type,
    String description,
    boolean required,
    long min,
    long max,
    List<String> choices) {
  /** Binds a change to its preview. */
  static final Parameter BASIS =
      text(
          "basis",
          "the field of this name in a preview; if anything has changed since, the answer is 412");

  /** The type of a parameter, named as in OpenAPI. */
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
