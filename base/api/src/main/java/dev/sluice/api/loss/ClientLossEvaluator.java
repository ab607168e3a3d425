package dev.sluice.api.loss;

import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.FailureReason;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Decides whether a configuration change has made a service lose its clients, by comparing the
 * per-second counts of connection attempts after the change with a {@link ClientTrafficBaseline}.
 * The trial of {@code apply --all} uses the result to roll a change back, and the daemon uses it to
 * warn after a reload. The class has no state.
 *
 * <p>A service has lost its clients when both of these are true:
 *
 * <ul>
 *   <li>It serves fewer than half as many as before. A SYN flood or a scan adds failures, but does
 *       not lower this number.
 *   <li>The change explains that: most attempts now fail in a way that they did not before, or the
 *       change has altered how clients reach the service. Clients that stop on their own leave no
 *       failures behind.
 * </ul>
 *
 * <p>The most recent period that holds enough evidence decides, so that a busy service is evaluated
 * within seconds, and a quiet or bursty one by its last clients.
 *
 * <p>The number of failures can mislead. Clients that wait for one connection before they open the
 * next make very few attempts once they fail, and a scan or a flood hides the failures of the usual
 * clients. So any failure explains the loss if the changed settings can cause it ({@link
 * ServiceImpact#risks}) and the service has not had its usual clients since the change.
 */
public final class ClientLossEvaluator {
  /**
   * If the clients of an undecided service keep coming, a decision is possible within this time.
   */
  public static final int MAX_DECISION_SECONDS = 20;

  /** The minimum number of clients from which a conclusion is drawn. */
  public static final int MIN_CLIENTS = 5;

  /**
   * The minimum length of an evaluated period. Unanswered attempts are counted up to two seconds
   * late.
   */
  private static final int MIN_SECONDS = 3;

  static final int MIN_FAILURES = 3;

  /** Clients arrive at random, so a shortfall must exceed this many standard deviations. */
  private static final int DEVIATIONS = 3;

  /** The number of standard deviations if the shortfall is the only evidence, as during a flood. */
  private static final int DEVIATIONS_IF_UNSEEN = 4;

  /** Failures below this share of the usual clients do not explain why those are missing. */
  private static final double MIN_FAILING_SHARE = 0.1;

  /**
   * If the new failures exceed the usual number of clients by this factor, they come from a flood
   * and not from those clients.
   */
  private static final int FLOOD_FACTOR = 20;

  /** With new failures, a service that serves at most this share of its clients gets a warning. */
  private static final double WARNING_SHARE = 0.9;

  private ClientLossEvaluator() {}

  /** The result of comparing the clients after the change with the baseline. */
  public enum Result {
    /** Clients are served, and no more fail than before. */
    SERVED,
    /** Clients are served, but more fail than before. */
    PARTLY_SERVED,
    /** Clients reach the servers, and the director cannot see whether they are served there. */
    FORWARDED,
    /** The service has had too few clients since the change. */
    TOO_FEW,
    /** The counts suggest a loss, but could still be due to chance. */
    SUSPECT,
    /** The service has lost most of its clients because of the change. */
    LOST;

    /** Returns whether enough clients were seen to get through. */
    public boolean hasClients() {
      return this == SERVED || this == PARTLY_SERVED || this == FORWARDED;
    }
  }

  /**
   * The result for one service.
   *
   * @param evidence a sentence for {@link Result#LOST} and {@link Result#SUSPECT}, and for {@link
   *     Result#PARTLY_SERVED} if the new failures have cost many clients; otherwise empty
   */
  public record Finding(Result result, String evidence) {}

  /**
   * Returns whether the service had enough clients for a loss to become evident within {@link
   * #MAX_DECISION_SECONDS}, so that waiting is worthwhile.
   */
  public static boolean isDecidable(ClientTrafficBaseline before) {
    return before.shortfall(0, MAX_DECISION_SECONDS) >= DEVIATIONS;
  }

  /**
   * Evaluates one service. A service that was simply removed never counts as lost.
   *
   * @param samples the counts of each second since the change, oldest first. The first one may also
   *     include clients from before the change.
   */
  public static Finding evaluate(
      ServiceImpact impact, ClientTrafficBaseline before, List<ClientCounts> samples) {
    if (impact.kind() == ServiceImpact.Kind.REMOVED) {
      return new Finding(Result.TOO_FEW, "");
    }
    if (impact.kind() == ServiceImpact.Kind.MOVED) {
      return before.hadClients()
          ? new Finding(
              Result.LOST,
              "%s had %s and was removed, and %s"
                  .formatted(impact.label(), before.describe(), impact.detail()))
          : new Finding(Result.TOO_FEW, "");
    }
    List<ClientCounts> since = samples.subList(Math.min(1, samples.size()), samples.size());
    Finding latest = evaluateLatest(impact, before, since);
    if (latest.result() == Result.LOST || since.size() < MIN_SECONDS) {
      return latest;
    }
    Finding sinceChange = evaluateRisks(impact, before, samples.getFirst(), since);
    return sinceChange.result() == Result.TOO_FEW ? latest : sinceChange;
  }

  /**
   * Evaluates the entire time since the change, considering only the failures that the changed
   * settings can cause.
   *
   * @param first the second of the change, which may contain the only failures of clients that wait
   * @return {@link Result#TOO_FEW} if this rule does not suggest a loss
   */
  private static Finding evaluateRisks(
      ServiceImpact impact,
      ClientTrafficBaseline before,
      ClientCounts first,
      List<ClientCounts> since) {
    double usual = Math.max(MIN_CLIENTS, before.perSecond() / 2);
    boolean proven =
        since.stream().anyMatch(second -> ClientTrafficBaseline.passed(second) >= usual);
    ClientCounts sum = since.stream().reduce(ClientCounts.NONE, ClientCounts::plus);
    ClientCounts all = sum.plus(first);
    var period = new Period(impact, before, sum, since.size());
    FailureReason reason =
        impact.risks().stream().max(Comparator.comparingLong(all::failed)).orElse(null);
    if (proven || !period.isHalved() || reason == null || all.failed(reason) == 0) {
      return new Finding(Result.TOO_FEW, "");
    }
    int pause = before.hadFailures(reason) ? before.maxLullSeconds() : before.maxIdleSeconds();
    return new Finding(
        period.testShortfall(2 * pause, DEVIATIONS_IF_UNSEEN),
        period.describeLoss() + "attempts were " + reason.description());
  }

  /** Evaluates the most recent period that holds enough evidence. */
  private static Finding evaluateLatest(
      ServiceImpact impact, ClientTrafficBaseline before, List<ClientCounts> since) {
    Finding undecided = new Finding(Result.TOO_FEW, "");
    ClientCounts sum = ClientCounts.NONE;
    for (int seconds = 1; seconds <= since.size(); seconds++) {
      sum = sum.plus(since.get(since.size() - seconds));
      if (seconds < MIN_SECONDS) {
        continue;
      }
      var period = new Period(impact, before, sum, seconds);
      Result result = period.result();
      if (result == Result.SUSPECT) {
        undecided = new Finding(result, period.evidence());
      } else if (result == Result.LOST) {
        return new Finding(result, period.evidence());
      } else if (result != Result.TOO_FEW) {
        // Clients that were served earlier do not clear a suspicion about the latest ones.
        return undecided.result() == Result.SUSPECT
            ? undecided
            : new Finding(
                result,
                result == Result.PARTLY_SERVED && period.hasFallen()
                    ? period.describeFailures()
                    : "");
      }
    }
    return undecided;
  }

  /** The most recent seconds of a service's traffic, with the sum of their counts. */
  private record Period(
      ServiceImpact impact, ClientTrafficBaseline before, ClientCounts counts, int seconds) {

    Result result() {
      long passed = ClientTrafficBaseline.passed(counts);
      double expected = before.perSecond() * seconds;
      if (isHalved()
          && (majorityFails() || lacksServers() || impact.kind() == ServiceImpact.Kind.REROUTED)) {
        // Unless the missing clients are seen to fail, they may only be pausing between bursts.
        boolean seenToFail = majorityFails() && newFailures() <= FLOOD_FACTOR * expected;
        return seenToFail
            ? testShortfall(0, DEVIATIONS)
            : testShortfall(2 * before.maxIdleSeconds(), DEVIATIONS_IF_UNSEEN);
      }
      if (passed < MIN_CLIENTS) {
        return Result.TOO_FEW;
      }
      if (counts.unverified() > counts.served()) {
        return Result.FORWARDED;
      }
      return newFailures() >= 1 ? Result.PARTLY_SERVED : Result.SERVED;
    }

    boolean isHalved() {
      return before.hadClients()
          && ClientTrafficBaseline.passed(counts) < before.perSecond() * seconds / 2;
    }

    /**
     * Returns whether clearly fewer clients are served, and enough attempts newly fail to explain
     * that.
     */
    boolean hasFallen() {
      return before.hadClients()
          && ClientTrafficBaseline.passed(counts) <= WARNING_SHARE * before.perSecond() * seconds
          && hasManyNewFailures();
    }

    /**
     * Returns {@link Result#LOST} if the shortfall has lasted longer than a pause between bursts
     * and is too large for chance. Otherwise the result is {@link Result#SUSPECT} if more time can
     * decide, or else {@link Result#TOO_FEW}.
     */
    Result testShortfall(int pause, int deviations) {
      if (seconds > pause
          && before.shortfall(ClientTrafficBaseline.passed(counts), seconds) >= deviations) {
        return Result.LOST;
      }
      return isDecidable(before) && pause < MAX_DECISION_SECONDS ? Result.SUSPECT : Result.TOO_FEW;
    }

    /**
     * Returns whether attempts newly fail for lack of a server. In that case every client fails,
     * however few attempts show it.
     */
    private boolean lacksServers() {
      return newFailures(FailureReason.NO_SERVER) >= 1;
    }

    private boolean majorityFails() {
      return newFailures() > ClientTrafficBaseline.passed(counts) && hasManyNewFailures();
    }

    private boolean hasManyNewFailures() {
      return newFailures()
          >= Math.max(MIN_FAILURES, MIN_FAILING_SHARE * before.perSecond() * seconds);
    }

    /**
     * Returns the failures beyond the usual ones. Each reason is compared separately, so that a
     * flood does not hide denied clients.
     */
    private double newFailures() {
      return Stream.of(FailureReason.values()).mapToDouble(this::newFailures).sum();
    }

    private double newFailures(FailureReason reason) {
      return before.newFailures(reason, counts, seconds);
    }

    String describeLoss() {
      long passed = ClientTrafficBaseline.passed(counts);
      return "%s served %s before the change, and %s after it: "
          .formatted(impact.label(), before.describe(), passed == 0 ? "none" : rate(passed));
    }

    String evidence() {
      String loss = describeLoss();
      if (!majorityFails()) {
        return lacksServers()
            ? loss + "attempts were " + FailureReason.NO_SERVER.description()
            : loss + "clients no longer arrived, and " + impact.detail();
      }
      return describeFailures();
    }

    String describeFailures() {
      FailureReason main =
          Stream.of(FailureReason.values())
              .max(Comparator.comparingDouble(this::newFailures))
              .orElseThrow();
      return describeLoss()
          + rate(counts.failed(main))
          + " attempts a second were "
          + main.description();
    }

    private String rate(long count) {
      return ClientTrafficBaseline.format(count / (double) seconds);
    }
  }
}
