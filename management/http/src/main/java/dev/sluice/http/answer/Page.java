package dev.sluice.http.answer;

import dev.sluice.api.Api;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * A part of a list: {@code {"services":[…],"next":"/api/v1/services?from=1000"}}.
 *
 * @param field the name of the list
 * @param from how many elements of the whole list come before
 * @param limit the most elements in it
 * @param next the path of the page behind it, up to its number
 */
record Page(String field, long from, int limit, String next) {
  private static final int STANDARD = 1000;

  /**
   * The page that a query asks for by {@code from} and {@code limit}.
   *
   * @throws IllegalArgumentException one of them is no such number
   */
  static Page of(Arguments in) {
    return new Page(
        Objects.requireNonNull(in.route().paging()).field(),
        Objects.requireNonNullElse(in.number("from"), 0L),
        in.integer("limit", STANDARD),
        in.route().path() + "?" + in.query().without("from") + "from=");
  }

  /** Writes it while the list is read. */
  <T> void write(Iterable<T> all, Predicate<T> wanted, OutputStream out) throws IOException {
    out.write(text("{\"" + field + "\":["));
    long at = 0;
    int written = 0;
    String behind = "null";
    for (T element : all) {
      if (at++ < from || !wanted.test(element)) {
        continue;
      }
      if (written == limit) {
        behind = "\"" + next + (at - 1) + "\"";
        break;
      }
      if (written++ > 0) {
        out.write(',');
      }
      Api.write(element, out);
    }
    out.write(text("],\"next\":" + behind + "}\n"));
  }

  private static byte[] text(String ascii) {
    return ascii.getBytes(StandardCharsets.US_ASCII);
  }
}
