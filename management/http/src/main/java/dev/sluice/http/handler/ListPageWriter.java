package dev.sluice.http.handler;

import dev.sluice.api.ApiJson;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Writes one page of a long list as JSON, with a link to the next page: {@code
 * {"services":[…],"next":"/api/v1/services?from=1000"}}. The client selects the page with the query
 * parameters {@code from} and {@code limit}.
 *
 * @param field the name of the list in JSON
 * @param from the number of elements to skip, counted in the unfiltered list
 * @param limit the maximum number of elements on the page
 * @param next the URL of the next page, without the value of its final parameter {@code from}
 */
record ListPageWriter(String field, long from, int limit, String next) {
  private static final int DEFAULT_LIMIT = 1000;

  /**
   * Returns the page that a request selects with {@code from} and {@code limit}.
   *
   * @throws IllegalArgumentException if either parameter is not a number within its bounds
   */
  static ListPageWriter of(RouteMatch in) {
    return new ListPageWriter(
        Objects.requireNonNull(in.route().paging()).field(),
        Objects.requireNonNullElse(in.number("from"), 0L),
        in.integer("limit", DEFAULT_LIMIT),
        in.route().path() + "?" + in.query().without("from") + "from=");
  }

  /**
   * Writes the page while it iterates over the list, and includes only the elements that match the
   * filter.
   */
  <T> void write(Iterable<T> all, Predicate<T> wanted, OutputStream out) throws IOException {
    out.write(text("{\"" + field + "\":["));
    long at = 0;
    int written = 0;
    String nextJson = "null";
    for (T element : all) {
      if (at++ < from || !wanted.test(element)) {
        continue;
      }
      if (written == limit) {
        nextJson = "\"" + next + (at - 1) + "\"";
        break;
      }
      if (written++ > 0) {
        out.write(',');
      }
      ApiJson.write(element, out);
    }
    out.write(text("],\"next\":" + nextJson + "}\n"));
  }

  private static byte[] text(String ascii) {
    return ascii.getBytes(StandardCharsets.US_ASCII);
  }
}
