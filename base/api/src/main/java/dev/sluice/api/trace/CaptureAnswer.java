package dev.sluice.api.trace;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Traced packets with their bytes, for {@code sluice trace --pcap}. HTTP does not offer it.
 *
 * @param last the newest one's number
 * @param missed packets that came faster than they were fetched
 * @param frames null: an older daemon has answered, without the bytes
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record CaptureAnswer(int last, int missed, @Nullable List<Frame> frames) {
  /**
   * An Ethernet frame as it arrived.
   *
   * @param nanos since 1970
   * @param length of the whole frame
   * @param data in Base64; of a long frame only the beginning
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Frame(TraceAnswer.Packet packet, long nanos, int length, String data) {}
}
