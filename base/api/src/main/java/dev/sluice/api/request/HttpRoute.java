package dev.sluice.api.request;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Declares the HTTP endpoint of an {@link Operation}: its path, parameters, request body, error
 * statuses and paging. The HTTP server matches requests against it, and the OpenAPI document is
 * generated from it.
 *
 * <p>Only the constants of {@link Operation} call the package-private builder methods, during class
 * initialization. After that a route does not change, and any thread may read it.
 */
public final class HttpRoute {
  /**
   * Marks a response as one page of a list.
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
  private boolean longPolling;

  private HttpRoute(String path, String id, String summary) {
    this.path = path;
    this.id = id;
    this.summary = summary;
  }

  /**
   * Creates a route without parameters.
   *
   * @param id the OpenAPI operation ID, which becomes the method's name in generated clients
   */
  static HttpRoute at(String path, String id, String summary) {
    return new HttpRoute(path, id, summary);
  }

  /** Adds parameters. */
  HttpRoute with(Parameter... more) {
    parameters.addAll(List.of(more));
    return this;
  }

  /** Names the record whose components are the fields of a POST's body. */
  HttpRoute withBody(Class<? extends Record> fields) {
    body = fields;
    return this;
  }

  /**
   * Documents further HTTP error statuses, beyond those that follow from the operation's
   * permission.
   */
  HttpRoute failsWith(Integer... statuses) {
    errors.addAll(List.of(statuses));
    return this;
  }

  /**
   * Marks the response as one page of a list, and adds the parameters {@code limit} and {@code
   * from}.
   */
  HttpRoute paged(String field, Class<?> element) {
    paging = new Paging(field, element);
    return with(
        Parameter.number(
            "limit", 1, 10_000, "the maximum number of elements, up to 10000; default 1000"),
        Parameter.number("from", 0, Long.MAX_VALUE, "the value of 'next' in the previous page"));
  }

  /**
   * Marks the response as potentially long, so that it is compressed for clients that accept gzip.
   */
  HttpRoute compressed() {
    compressed = true;
    return this;
  }

  /**
   * Marks the route as long polling: the daemon may wait before it responds. Such requests have a
   * concurrency limit of their own.
   */
  HttpRoute longPolling() {
    longPolling = true;
    return this;
  }

  /**
   * Matches a request's path against this route, and returns the path parameters. The last
   * parameter takes the rest of the path, because the name of a service contains a slash.
   *
   * @return null if the path does not match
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

  /** Returns the parameter with this name, which the route must have declared. */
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

  public boolean isLongPolling() {
    return longPolling;
  }
}
