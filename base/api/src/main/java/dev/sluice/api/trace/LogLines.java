package dev.sluice.api.trace;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * New lines of the connection log.
 *
 * @param lines the oldest first; empty: none came in the time given
 * @param last the value for 'since' in the next request
 * @param skipped lines after the number asked with that the daemon no longer has in memory
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record LogLines(List<Line> lines, long last, long skipped) {
  public LogLines {
    lines = List.copyOf(lines);
  }

  /**
   * A line, as the file has it. Each address has its port.
   *
   * @param time ISO-8601, UTC, in milliseconds
   * @param protocol in lower case
   * @param vip null: not known
   * @param local what the server sees with full NAT; null: it sees the client
   * @param redispatchedFrom the server that the handshake has left; null: none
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
