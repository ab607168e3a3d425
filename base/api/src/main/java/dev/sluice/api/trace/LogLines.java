package dev.sluice.api.trace;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response to a client that follows the connection log: the lines that were written since its
 * previous request.
 *
 * @param lines the lines, oldest first; empty if none was written during the wait
 * @param last the value for 'since' in the next request
 * @param skipped the number of requested lines that the daemon no longer has in memory
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record LogLines(List<Line> lines, long last, long skipped) {
  public LogLines {
    lines = List.copyOf(lines);
  }

  /**
   * One line of the connection log, with the fields of the log file. Each address includes its
   * port.
   *
   * @param time the time of the connection (ISO-8601, UTC, with milliseconds)
   * @param protocol the protocol's name in lower case
   * @param vip the virtual address; null if it is not known
   * @param local the source address that the server sees with full NAT; null if the server sees the
   *     client's address
   * @param redispatchedFrom the server from which the handshake was moved; null if it was not moved
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Line(
      String time,
      String protocol,
      String client,
      @Nullable String vip,
      @Nullable String local,
      String server,
      @Nullable String redispatchedFrom) {}
}
