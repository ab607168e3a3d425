package dev.sluice.api.loss;

import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.FailureReason;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;

/** The clients of one service just before a change. */
public final class ClientBaseline {
  /** A service without any connection attempt. */
  public static final ClientBaseline IDLE = new ClientBaseline(List.of());

  /**
   * The rate is taken over the shortest recent period that has this many seconds and clients. A
   * longer period would include load that has already ended.
   */
  private static final int RATE_SECONDS = 3;

  private static final int RATE_CLIENTS = 20;

  /** Failures that had ended this long before the change, as in an earlier trial, are ignored. */
  private static final int FAILURE_SECONDS = 2;

  /** A flood or a scan may grow by this factor without being blamed on the change. */
  private static final double FAILURE_TOLERANCE = 1.5;

  private final Map<FailureReason, Double> failuresPerSecond = new EnumMap<>(FailureReason.class);
  private final int periodSeconds;
  private final long clients;
  private final int longestPauseSeconds;
  private final int longestLullSeconds;

  /** Summarizes the counts of each second before the change, oldest first. */
  public ClientBaseline(List<ClientCounts> history) {
    ClientCounts recent = ClientCounts.NONE;
    int seconds = 0;
    while (seconds < history.size() && (seconds < RATE_SECONDS || passed(recent) < RATE_CLIENTS)) {
      seconds++;
      recent = recent.plus(history.get(history.size() - seconds));
    }
    periodSeconds = Math.max(seconds, RATE_SECONDS);
    clients = passed(recent);
    ClientCounts latest =
        history.subList(Math.max(0, history.size() - FAILURE_SECONDS), history.size()).stream()
            .reduce(ClientCounts.NONE, ClientCounts::plus);
    for (FailureReason reason : FailureReason.values()) {
      failuresPerSecond.put(
          reason,
          Math.min(
              recent.failed(reason) / (double) periodSeconds,
              latest.failed(reason) / (double) FAILURE_SECONDS));
    }
    longestPauseSeconds = longestRun(history, second -> second.attempts() == 0);
    longestLullSeconds = longestRun(history, second -> passed(second) < perSecond() / 2);
  }

  /** The clients that were served, or forwarded where the director cannot see the outcome. */
  static long passed(ClientCounts counts) {
    return counts.served() + counts.unverified();
  }

  /** The most quiet seconds in a row. Those before the first busy second do not count. */
  private static int longestRun(List<ClientCounts> history, Predicate<ClientCounts> quiet) {
    int longest = 0;
    int pause = 0;
    for (ClientCounts second : history.stream().dropWhile(quiet).toList()) {
      pause = quiet.test(second) ? pause + 1 : 0;
      longest = Math.max(longest, pause);
    }
    return longest;
  }

  /** The clients that were served in a second. */
  public double perSecond() {
    return clients / (double) periodSeconds;
  }

  /**
   * By how many standard deviations a later period has too few clients. The baseline is a random
   * sample too, so this is the binomial test of how the clients divide between the two periods.
   */
  double shortfall(long later, int seconds) {
    double share = seconds / (double) (seconds + periodSeconds);
    long all = clients + later;
    return all == 0 ? 0 : (all * share - later) / Math.sqrt(all * share * (1 - share));
  }

  /** Whether the service had more than a few stray clients. */
  public boolean hadClients() {
    return clients >= LossJudge.MIN_CLIENTS;
  }

  /** The longest time without any attempt, which is long if clients come in bursts. */
  int longestPauseSeconds() {
    return longestPauseSeconds;
  }

  /**
   * The longest time with fewer than half of the usual clients. Unlike {@link
   * #longestPauseSeconds}, it shows the gaps between bursts during a scan or a flood, too.
   */
  int longestLullSeconds() {
    return longestLullSeconds;
  }

  /** Whether attempts failed for this reason just before the change. */
  boolean had(FailureReason reason) {
    return failuresPerSecond.getOrDefault(reason, 0.0) > 0;
  }

  /** The failures of one reason in a period, beyond those that the service had anyway. */
  double newFailures(FailureReason reason, ClientCounts counts, int seconds) {
    double usual = failuresPerSecond.getOrDefault(reason, 0.0) * seconds;
    return Math.max(0, counts.failed(reason) - FAILURE_TOLERANCE * usual);
  }

  /** The rate in words: {@code 10 clients a second}. */
  public String describe() {
    String rate = format(perSecond());
    return rate + (rate.equals("1") ? " client" : " clients") + " a second";
  }

  /** A rate with no more digits than its measurement supports. */
  static String format(double perSecond) {
    int decimals = perSecond >= 3 ? 0 : perSecond >= 0.1 ? 1 : 2;
    return String.format(Locale.ROOT, "%." + decimals + "f", perSecond).replaceFirst("\\.0+$", "");
  }
}
