package dev.sluice.api.trace;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Traced packets and their verdicts.
 *
 * @param last the newest one's number
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record TraceAnswer(int last, List<Packet> packets) {
  public TraceAnswer {
    packets = List.copyOf(packets);
  }

  /**
   * A packet.
   *
   * @param source address and port
   * @param destination likewise
   * @param protocol in lower case
   * @param device where it came in
   * @param service null: it belongs to none
   * @param server where it went, or where it came from; null: nowhere
   * @param at ISO-8601, UTC: when the plane saw it; null: an older daemon does not say
   * @param serviceName the service's name; null: it has none
   * @param serverName the server's name; null: it has none
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Packet(
      String source,
      String destination,
      String protocol,
      int bytes,
      String device,
      String verdict,
      @Nullable String service,
      @Nullable String server,
      @Nullable String at,
      @Nullable String serviceName,
      @Nullable String serverName) {}
}
