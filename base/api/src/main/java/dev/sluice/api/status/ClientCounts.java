package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * The connection attempts of a service, counted by outcome. An attempt is counted when its outcome
 * is known. The director keeps no state for an attempt that it drops, so a client that repeats a
 * dropped SYN is counted again. All fields except {@code served} and {@code unverified} count
 * failures.
 *
 * @param served the handshake was completed, or a UDP flow got a reply
 * @param unverified forwarded to a server, with an outcome that the director cannot see
 * @param denied excluded by an {@code allow} or {@code deny} line, or by a block
 * @param limit dropped by a limit on new connections, or by {@code drop_packet}
 * @param noServer dropped because no server was up, or all were at their upper threshold
 * @param refused the server replied with a reset or an ICMP error
 * @param unanswered the handshake was not completed, or a UDP flow got no reply
 * @param other dropped by the director for another reason
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ClientCounts(
    long served,
    long unverified,
    long denied,
    long limit,
    long noServer,
    long refused,
    long unanswered,
    long other) {
  /** The counts of a service without any attempt. */
  public static final ClientCounts NONE = new ClientCounts(0, 0, 0, 0, 0, 0, 0, 0);

  /** The length of {@link #toArray}. */
  public static final int OUTCOMES = 8;

  /**
   * Returns the counts from an array in the order of {@link #toArray}. Further elements are
   * ignored.
   */
  public static ClientCounts fromArray(long[] c) {
    return new ClientCounts(c[0], c[1], c[2], c[3], c[4], c[5], c[6], c[7]);
  }

  /**
   * Returns the components in declaration order. The order must not change, because peers and
   * {@code top} of other versions receive this array.
   */
  public long[] toArray() {
    return new long[] {served, unverified, denied, limit, noServer, refused, unanswered, other};
  }

  /** Returns the number of all attempts, whatever their outcome. */
  public long attempts() {
    return served + unverified + failed();
  }

  /** Returns the number of attempts that failed for any reason. */
  public long failed() {
    return denied + limit + noServer + refused + unanswered + other;
  }

  /** Returns the number of attempts that failed for the given reason. */
  public long failed(FailureReason reason) {
    return switch (reason) {
      case DENIED -> denied;
      case LIMIT -> limit;
      case NO_SERVER -> noServer;
      case REFUSED -> refused;
      case UNANSWERED -> unanswered;
      case OTHER -> other;
    };
  }

  /** Returns the most frequent reason of failure, or null if nothing failed. */
  public @Nullable FailureReason mainReason() {
    FailureReason main = null;
    for (FailureReason reason : FailureReason.values()) {
      if (failed(reason) > (main == null ? 0 : failed(main))) {
        main = reason;
      }
    }
    return main;
  }

  /** Returns the sum of both counts. */
  public ClientCounts plus(ClientCounts more) {
    return add(more, 1);
  }

  /** Returns what was counted since an earlier total. */
  public ClientCounts minus(ClientCounts earlier) {
    return add(earlier, -1);
  }

  private ClientCounts add(ClientCounts c, int sign) {
    return new ClientCounts(
        served + sign * c.served,
        unverified + sign * c.unverified,
        denied + sign * c.denied,
        limit + sign * c.limit,
        noServer + sign * c.noServer,
        refused + sign * c.refused,
        unanswered + sign * c.unanswered,
        other + sign * c.other);
  }
}
