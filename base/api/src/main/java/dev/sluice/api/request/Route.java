package dev.sluice.api.request;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How HTTP offers an {@link Operation}. Only the table sets its properties; the server and the
 * OpenAPI document read them.
 */
public final class Route {
  /**
   * An answer that is a part of a list.
   *
   * @param field the name of the list in JSON
   */
  public record Paging(String field, Class<?> element) {}

  private final String path;
  private final String id;
  private final String summary;
  private final List<Parameter> parameters = new ArrayList<>();
  private final List<Integer> errors = new ArrayList<>();
  private @Nullable Class<? extends Record> body;
  private @Nullable Paging paging;
  private boolean compressed;
  private boolean waiting;

  private Route(String path, String id, String summary) {
    this.path = path;
    this.id = id;
    this.summary = summary;
  }

  /**
   * A route without parameters.
   *
   * @param id the name of the method in generated clients
   */
  static Route at(String path, String id, String summary) {
    return new Route(path, id, summary);
  }

  /** Adds parameters. */
  Route with(Parameter... more) {
    parameters.addAll(List.of(more));
    return this;
  }

  /** Names the record whose components are the fields of a POST's body. */
  Route withBody(Class<? extends Record> fields) {
    body = fields;
    return this;
  }

  /** Documents statuses beyond those that follow from the operation's right. */
  Route failsWith(Integer... statuses) {
    errors.addAll(List.of(statuses));
    return this;
  }

  /** Answers a list, a page at a time. */
  Route paged(String field, Class<?> element) {
    paging = new Paging(field, element);
    return with(
        Parameter.number(
            "limit", 1, 10_000, "the maximum number of elements, up to 10000; default 1000"),
        Parameter.number("from", 0, Long.MAX_VALUE, "the value of 'next' in the previous page"));
  }

  /** The answer can be long: clients that accept gzip get it. */
  Route compressed() {
    compressed = true;
    return this;
  }

  /** The daemon may wait for something before it answers: such requests have their own limit. */
  Route waiting() {
    waiting = true;
    return this;
  }

  /**
   * The parameters in a request's path. The last one takes the rest, because the name of a service
   * has a slash of its own.
   *
   * @return null: the path is not this route's
   */
  public @Nullable Map<String, String> match(String requested) {
    String[] pattern = path.split("/", -1);
    String[] segments = requested.split("/", pattern.length);
    if (segments.length != pattern.length) {
      return null;
    }
    var values = new HashMap<String, String>();
    for (int i = 0; i < pattern.length; i++) {
      if (pattern[i].startsWith("{")) {
        Parameter parameter = parameter(pattern[i].substring(1, pattern[i].length() - 1));
        List<String> choices = parameter.choices();
        if (segments[i].isEmpty() || !(choices.isEmpty() || choices.contains(segments[i]))) {
          return null;
        }
        values.put(parameter.name(), segments[i]);
      } else if (!pattern[i].equals(segments[i])) {
        return null;
      }
    }
    return values;
  }

  /** A parameter that the table must have declared. */
  public Parameter parameter(String name) {
    return parameters.stream()
        .filter(parameter -> parameter.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new IllegalStateException(path + " declares no parameter " + name));
  }

  public String path() {
    return path;
  }

  public String id() {
    return id;
  }

  public String summary() {
    return summary;
  }

  public List<Parameter> parameters() {
    return List.copyOf(parameters);
  }

  public List<Integer> errors() {
    return List.copyOf(errors);
  }

  public @Nullable Class<? extends Record> body() {
    return body;
  }

  public @Nullable Paging paging() {
    return paging;
  }

  public boolean isCompressed() {
    return compressed;
  }

  public boolean isWaiting() {
    return waiting;
  }
}
