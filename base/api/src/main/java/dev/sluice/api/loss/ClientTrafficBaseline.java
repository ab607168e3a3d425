package dev.sluice.api.loss;

import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.FailureReason;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The traffic of one service just before a configuration change: its rate of served clients, its
 * usual failure rates, and its longest quiet periods. {@link ClientLossEvaluator} compares the
 * traffic after the change with this baseline. An instance is computed once from per-second counts,
 * and does not change.
 */
public final class ClientTrafficBaseline {
  /** The baseline of a service without any connection attempt. */
  public static final ClientTrafficBaseline IDLE = new ClientTrafficBaseline(List.of());

  /**
   * The rate is taken over the shortest recent period that has this many seconds and clients. A
   * longer period would include load that has already ended.
   */
  private static final int RATE_SECONDS = 3;

  private static final int RATE_CLIENTS = 20;

  /**
   * Failures that had ended this long before the change are ignored, such as those of an earlier
   * attempt to apply a configuration.
   */
  private static final int FAILURE_SECONDS = 2;

  /** A flood or a scan may grow by this factor without being blamed on the change. */
  private static final double FAILURE_TOLERANCE = 1.5;

  /** Failures that grow by this factor when the last client was served show an outage. */
  private static final int OUTAGE_FACTOR = 3;

  private final boolean outage;
  private final Map<FailureReason, Double> failuresPerSecond = new EnumMap<>(FailureReason.class);
  private final int periodSeconds;
  private final long clients;
  private final int maxIdleSeconds;
  private final int maxLullSeconds;

  /**
   * Summarizes the counts of each second before the change, oldest first. If an outage has begun
   * meanwhile, the clients before it are ignored, because the change did not lose them.
   */
  public ClientTrafficBaseline(List<ClientCounts> all) {
    int served = all.size();
    while (served > 0 && passed(all.get(served - 1)) == 0) {
      served--;
    }
    List<ClientCounts> unserved = all.subList(served, all.size());
    outage = served > 0 && hasNewFailures(all.subList(0, served), unserved);
    List<ClientCounts> history = outage ? unserved : all;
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
    maxIdleSeconds = maxRunLength(history, second -> second.attempts() == 0);
    maxLullSeconds = maxRunLength(history, second -> passed(second) < perSecond() / 2);
  }

  private static boolean hasNewFailures(List<ClientCounts> earlier, List<ClientCounts> later) {
    ClientCounts before = earlier.stream().reduce(ClientCounts.NONE, ClientCounts::plus);
    ClientCounts after = later.stream().reduce(ClientCounts.NONE, ClientCounts::plus);
    return Stream.of(FailureReason.values())
        .anyMatch(reason ->
            after.failed(reason) >= ClientLossEvaluator.MIN_FAILURES
                && after.failed(reason) * earlier.size()
                    > OUTAGE_FACTOR * before.failed(reason) * later.size());
  }

  /** Returns whether the service had stopped serving its clients before the change. */
  public boolean isOutage() {
    return outage;
  }

  /**
   * Returns the number of clients that were served, or that were forwarded with an outcome that the
   * director cannot see.
   */
  static long passed(ClientCounts counts) {
    return counts.served() + counts.unverified();
  }

  /**
   * Returns the length of the longest run of quiet seconds. Seconds before the first busy second
   * are ignored.
   */
  private static int maxRunLength(List<ClientCounts> history, Predicate<ClientCounts> quiet) {
    int max = 0;
    int run = 0;
    for (ClientCounts second : history.stream().dropWhile(quiet).toList()) {
      run = quiet.test(second) ? run + 1 : 0;
      max = Math.max(max, run);
    }
    return max;
  }

  /** Returns the number of clients that were served per second. */
  public double perSecond() {
    return clients / (double) periodSeconds;
  }

  /**
   * Returns by how many standard deviations the clients of a later period fall short of this
   * baseline. The baseline is a random sample too, so this is a binomial test of how the clients
   * divide between the two periods.
   */
  double shortfall(long later, int seconds) {
    double share = seconds / (double) (seconds + periodSeconds);
    long all = clients + later;
    return all == 0 ? 0 : (all * share - later) / Math.sqrt(all * share * (1 - share));
  }

  /** Returns whether the service had more than a few stray clients. */
  public boolean hadClients() {
    return clients >= ClientLossEvaluator.MIN_CLIENTS;
  }

  /** Returns the longest time without any attempt, which is long if clients come in bursts. */
  int maxIdleSeconds() {
    return maxIdleSeconds;
  }

  /**
   * Returns the longest time with fewer than half of the usual clients. Unlike {@link
   * #maxIdleSeconds}, it also shows the gaps between bursts during a scan or a flood.
   */
  int maxLullSeconds() {
    return maxLullSeconds;
  }

  /** Returns whether attempts failed for this reason just before the change. */
  boolean hadFailures(FailureReason reason) {
    return failuresPerSecond.getOrDefault(reason, 0.0) > 0;
  }

  /**
   * Returns by how much the failures for one reason in a later period exceed those that the service
   * had anyway.
   */
  double newFailures(FailureReason reason, ClientCounts counts, int seconds) {
    double usual = failuresPerSecond.getOrDefault(reason, 0.0) * seconds;
    return Math.max(0, counts.failed(reason) - FAILURE_TOLERANCE * usual);
  }

  /** Formats the rate for a message, such as {@code 10 clients a second}. */
  public String describe() {
    String rate = format(perSecond());
    return rate + (rate.equals("1") ? " client" : " clients") + " a second";
  }

  /** Formats a rate with no more digits than its measurement supports. */
  static String format(double perSecond) {
    int decimals = perSecond >= 3 ? 0 : perSecond >= 0.1 ? 1 : 2;
    return String.format(Locale.ROOT, "%." + decimals + "f", perSecond).replaceFirst("\\.0+$", "");
  }
}
