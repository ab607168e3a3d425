package dev.sluice.diagnose.watch;

import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.diagnose.symptom.DropVerdict;
import dev.sluice.lvs.Attempts;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides the outcomes of one service's attempts, and keeps those of the last minute. */
final class ServiceTraffic {
  private static final int HISTORY = TrafficReport.MAX_HISTORY_SECONDS;

  private static final int OUTCOMES = ClientCounts.OUTCOMES;

  /**
   * The components of the counts, by second modulo the length: 2 kB for each of up to ten thousand
   * services. Null while the last minute had no attempt.
   */
  private int @Nullable [] history;

  private Visibility visibility = Visibility.HANDSHAKES;

  /** Connections that were opened and have no outcome yet. */
  private long undecided;

  private long lastAttemptSecond;

  /**
   * Takes what the plane has counted in one second. Must be called each second until it returns
   * false.
   *
   * @param attempts null if the plane has not counted in this second, which decides no outcome
   * @return whether the history has attempts, or outcomes are still to come
   */
  boolean record(long second, @Nullable Attempts attempts, Visibility now) {
    visibility = now;
    ClientCounts counts =
        attempts == null ? ClientCounts.NONE : forwarded(attempts).plus(dropped(attempts.drops()));
    boolean any = counts.attempts() > 0;
    if (any) {
      lastAttemptSecond = second;
      history = history == null ? new int[HISTORY * OUTCOMES] : history;
    }
    if (history != null) {
      long[] outcomes = counts.toArray();
      for (int i = 0; i < OUTCOMES; i++) {
        history[offset(second) + i] = Math.clamp(outcomes[i], 0, Integer.MAX_VALUE);
      }
      history = second - lastAttemptSecond < HISTORY ? history : null;
    }
    return history != null || undecided > 0;
  }

  private ClientCounts forwarded(Attempts attempts) {
    undecided += attempts.opened();
    return switch (visibility) {
      case HANDSHAKES -> decide(attempts, attempts.completed(), 0, attempts.pending());
      // Replies are not counted by flow, so each one stands for a flow that waits for its first.
      case REPLIES ->
          decide(
              attempts,
              Math.clamp(undecided - attempts.refused(), 0, attempts.replies()),
              0,
              attempts.opened());
      case IPVS_NAT ->
          decide(attempts, 0, attempts.replies() > 0 ? undecided : 0, attempts.opened());
      case SYN_PROXY -> decide(attempts, attempts.completed(), 0, attempts.opened());
      case MIXED -> {
        ClientCounts tcp = decide(attempts, attempts.completed(), 0, attempts.pending());
        yield new ClientCounts(tcp.served(), tcp.unanswered(), 0, 0, 0, tcp.refused(), 0, 0);
      }
      case DIRECT_REPLIES, ONE_PACKET, ONE_WAY, IPVS_DIRECT -> decide(attempts, 0, undecided, 0);
    };
  }

  /**
   * Counts as unanswered what is neither served, refused nor pending. Only connections of the last
   * second can be pending. A client that succeeds later is then counted again, as served.
   */
  private ClientCounts decide(Attempts attempts, long served, long unverified, long pending) {
    undecided = Math.max(0, undecided - served - unverified);
    long refused = Math.min(undecided, attempts.refused());
    long unanswered = Math.max(0, undecided - refused - Math.min(pending, attempts.opened()));
    undecided -= refused + unanswered;
    return new ClientCounts(served, unverified, 0, 0, 0, refused, unanswered, 0);
  }

  /** The other verdicts drop packets of connections that were opened, and so end as unanswered. */
  private static ClientCounts dropped(Map<String, Long> drops) {
    if (drops.isEmpty()) {
      return ClientCounts.NONE;
    }
    return new ClientCounts(
        0,
        0,
        sum(drops, DropVerdict.DENIED, DropVerdict.BLOCKED),
        sum(drops, DropVerdict.GUARDED, DropVerdict.LIMITED, DropVerdict.DEFENDED),
        sum(drops, DropVerdict.NO_SERVER),
        0,
        0,
        sum(drops, DropVerdict.COLLISION, DropVerdict.NO_CALL));
  }

  private static long sum(Map<String, Long> drops, DropVerdict... verdicts) {
    return Stream.of(verdicts).mapToLong(verdict -> drops.getOrDefault(verdict.label(), 0L)).sum();
  }

  Visibility visibility() {
    return visibility;
  }

  /** The sum of some of the last 60 seconds, both ends included. */
  ClientCounts sum(long firstSecond, long lastSecond) {
    int[] counts = history;
    if (counts == null) {
      return ClientCounts.NONE;
    }
    long[] sum = new long[OUTCOMES];
    for (long second = firstSecond; second <= lastSecond; second++) {
      for (int i = 0; i < OUTCOMES; i++) {
        sum[i] += counts[offset(second) + i];
      }
    }
    return ClientCounts.fromArray(sum);
  }

  private static int offset(long second) {
    return (int) (second % HISTORY) * OUTCOMES;
  }
}
