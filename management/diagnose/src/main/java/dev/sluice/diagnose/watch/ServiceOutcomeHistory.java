package dev.sluice.diagnose.watch;

import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.diagnose.symptom.DropVerdict;
import dev.sluice.lvs.ConnectionAttempts;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Classifies the connection attempts of one service as served, refused, unanswered and so on, and
 * keeps these counts for each second of the last minute. The service's {@link OutcomeVisibility}
 * determines which of the data plane's counters show an outcome. {@link ConnectionOutcomeMeter}
 * keeps an instance for each active service, on the core thread.
 */
final class ServiceOutcomeHistory {
  private static final int HISTORY_SECONDS = TrafficReport.MAX_HISTORY_SECONDS;

  private static final int OUTCOMES = ClientCounts.OUTCOMES;

  /**
   * A ring buffer with the fields of one {@link ClientCounts} for each second. It takes 2 kB for
   * each of up to ten thousand services, so it is null while the last minute had no attempt.
   */
  private int @Nullable [] history;

  private OutcomeVisibility visibility = OutcomeVisibility.HANDSHAKES;

  /** Connections that were opened and have no outcome yet. */
  private long undecided;

  private long lastAttemptSecond;

  /**
   * Records what the data plane has counted in one second. Must be called every second until it
   * returns false.
   *
   * @param attempts null if the plane has not counted in this second; no attempt gets an outcome
   *     then
   * @return whether the history has attempts, or outcomes are still to come
   */
  boolean record(long second, @Nullable ConnectionAttempts attempts, OutcomeVisibility now) {
    visibility = now;
    ClientCounts counts =
        attempts == null ? ClientCounts.NONE : forwarded(attempts).plus(dropped(attempts.drops()));
    boolean any = counts.attempts() > 0;
    if (any) {
      lastAttemptSecond = second;
      history = history == null ? new int[HISTORY_SECONDS * OUTCOMES] : history;
    }
    if (history != null) {
      long[] outcomes = counts.toArray();
      for (int i = 0; i < OUTCOMES; i++) {
        history[offset(second) + i] = Math.clamp(outcomes[i], 0, Integer.MAX_VALUE);
      }
      history = second - lastAttemptSecond < HISTORY_SECONDS ? history : null;
    }
    return history != null || undecided > 0;
  }

  private ClientCounts forwarded(ConnectionAttempts attempts) {
    undecided += attempts.opened();
    return switch (visibility) {
      case HANDSHAKES -> decide(attempts, attempts.completed(), 0, attempts.pending());
      // Replies are not counted by flow, so each reply is credited to a flow that still waits for
      // its first reply.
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
  private ClientCounts decide(
      ConnectionAttempts attempts, long served, long unverified, long pending) {
    undecided = Math.max(0, undecided - served - unverified);
    long refused = Math.min(undecided, attempts.refused());
    long unanswered = Math.max(0, undecided - refused - Math.min(pending, attempts.opened()));
    undecided -= refused + unanswered;
    return new ClientCounts(served, unverified, 0, 0, 0, refused, unanswered, 0);
  }

  /**
   * Counts the drops that reject an attempt. The other verdicts drop packets of connections that
   * were opened, and those connections end as unanswered.
   */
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

  boolean hasUndecided() {
    return undecided > 0;
  }

  OutcomeVisibility visibility() {
    return visibility;
  }

  /**
   * Returns the sum of the counts from {@code firstSecond} to {@code lastSecond}, both inclusive.
   * The range must lie within the last 60 seconds.
   */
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
    return (int) (second % HISTORY_SECONDS) * OUTCOMES;
  }
}
