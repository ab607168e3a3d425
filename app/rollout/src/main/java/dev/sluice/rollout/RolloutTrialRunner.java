package dev.sluice.rollout;

import dev.sluice.api.loss.ClientLossEvaluator;
import dev.sluice.api.rollout.Step;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the trial phase of a {@link RolloutCoordinator}: activates the new files on one director
 * after the other, without installing them, and verifies the result.
 *
 * <p>Each director's agent evaluates its own servers and problems. This class polls the agents, and
 * evaluates the clients of each site through {@link SiteClientMonitor}. A failed trial throws
 * {@code CommandException}, unless {@code --force} overrides it. All methods block, and run on the
 * command's main thread.
 */
final class RolloutTrialRunner {
  /**
   * The time that is added to the trial's timeout for each director, to allow for slow reloads and
   * connections.
   */
  private static final int SPARE_SECONDS = 60;

  /** How long a site waits for more clients when nothing suggests a loss. */
  private static final Duration MAX_CLIENT_WAIT = Duration.ofMillis(3500);

  private static final Duration MAX_SUSPECT_WAIT =
      Duration.ofSeconds(ClientLossEvaluator.MAX_DECISION_SECONDS);

  /**
   * How often {@code --watch} verifies the directors' health. Their full status is costly, so it is
   * read less often than the client counts.
   */
  private static final Duration HEALTH_INTERVAL = Duration.ofSeconds(2);

  private static final int MAX_REASONS_SHOWN = 10;

  private final RolloutSessionPool directors;
  private final RolloutBlockers blockers;
  private final ClientLossRules rules;
  private final RolloutClock ticker;
  private final Consumer<String> progress;
  private final List<RolloutParticipant> passed = new ArrayList<>();
  private final List<SiteClientMonitor> sites = new ArrayList<>();
  private final Set<String> warnings = new LinkedHashSet<>();
  private final List<String> unverified = new ArrayList<>();

  RolloutTrialRunner(
      RolloutSessionPool directors,
      RolloutBlockers blockers,
      ClientLossRules rules,
      RolloutClock ticker,
      Consumer<String> progress) {
    this.directors = directors;
    this.blockers = blockers;
    this.rules = rules;
    this.ticker = ticker;
    this.progress = progress;
  }

  /**
   * Returns the timeout after which a daemon reverts its trial by itself, in case the command has
   * died.
   */
  static int maxSeconds(
      List<RolloutParticipant> order, DirectorSiteMap sites, RolloutOptions options) {
    int secondsPerDirector =
        TrialHealthGate.GRACE_SECONDS + ClientLossEvaluator.MAX_DECISION_SECONDS + SPARE_SECONDS;
    return order.stream().mapToInt(p -> p.preview().checkSeconds() + secondsPerDirector).sum()
        + (int) options.watch().toSeconds()
            * (options.eachSite() ? sites.groupBySite(order).size() : 1);
  }

  /**
   * Starts the trials of the next site.
   *
   * @param name the site's name, which is empty in a cluster without sites
   * @param members all directors of the site, because a director that does not change may have the
   *     clients
   */
  void beginSite(String name, List<RolloutParticipant> members) {
    sites.add(
        new SiteClientMonitor(
            name,
            rules.checksClientLoss() ? members : List.of(),
            rules.servicesWithoutServers(members),
            directors,
            ticker));
  }

  /** Activates the files on one director of the current site, and waits for its result. */
  void run(RolloutParticipant director, int seconds) {
    SiteClientMonitor site = sites.getLast();
    site.recordBaseline();
    var step = new Step.Try(seconds, blockers.wording().sudo());
    var _ = directors.request(director.member(), step, Step.Done.class);
    site.startCounting();
    progress.accept(
        director.name() + ": on trial" + (director.state().serves() ? ", serving clients" : ""));
    if (verify(director, progress)) {
      passed.add(director);
    }
  }

  /** Watches the current site for {@code watch}, and waits until its clients can be evaluated. */
  void finishSite(Duration watch) {
    SiteClientMonitor site = sites.getLast();
    Instant begun = ticker.now();
    verifyClients(site);
    if (watch.isPositive()) {
      progress.accept(site.prefix() + "watching the trial for " + watch.toSeconds() + " s");
      keepWatching(begun.plus(watch));
    }
    Instant suspectDeadline = ticker.now().plus(MAX_SUSPECT_WAIT);
    while ((site.isSuspect(rules) && ticker.now().isBefore(suspectDeadline))
        || (site.awaitsClients(rules) && ticker.now().isBefore(begun.plus(MAX_CLIENT_WAIT)))) {
      ticker.sleep();
      verifyClients(site);
    }
    List<String> served = site.served();
    if (!served.isEmpty()) {
      progress.accept(
          site.prefix() + "clients are served by " + String.join(", ", truncate(served)));
    }
    warnings.addAll(site.warnings());
    unverified.addAll(site.unverified());
  }

  private void keepWatching(Instant end) {
    Instant nextHealthPoll = ticker.now().plus(HEALTH_INTERVAL);
    while (ticker.now().isBefore(end)) {
      ticker.sleep();
      verifyClientsAgain();
      if (!ticker.now().isBefore(nextHealthPoll)) {
        verifyDirectorsAgain();
        nextHealthPoll = ticker.now().plus(HEALTH_INTERVAL);
      }
    }
  }

  void addWarning(String warning) {
    warnings.add(warning);
  }

  /** Verifies again every director that has passed its trial. */
  void verifyDirectorsAgain() {
    passed.removeIf(director -> !verify(director, _ -> {}));
  }

  /** Evaluates the clients of every site once more. */
  void verifyClientsAgain() {
    sites.forEach(this::verifyClients);
  }

  /**
   * Returns a message for everything that could not be verified about the clients of the finished
   * sites. Warnings come first, because the command prints only the first few.
   */
  List<String> unverified() {
    return Stream.concat(warnings.stream(), unverified.stream()).toList();
  }

  private void verifyClients(SiteClientMonitor site) {
    rules.requireNoLoss(site.prefix(), site.poll(), progress);
  }

  /**
   * Polls a director until its trial has a result. Returns false if the trial has failed and {@code
   * --force} overrides that.
   */
  private boolean verify(RolloutParticipant director, Consumer<String> report) {
    String prefix = director.name() + ": ";
    Set<String> shown = new HashSet<>();
    while (true) {
      Step.Verdict verdict =
          directors.request(director.member(), Step.Plain.VERIFY, Step.Verdict.class);
      Map<Boolean, List<String>> byKind =
          verdict.reasons().stream().collect(Collectors.partitioningBy(verdict::isWarning));
      warnings.addAll(byKind.getOrDefault(true, List.of()));
      List<String> reasons =
          truncate(byKind.getOrDefault(false, List.of())).stream().map(prefix::concat).toList();
      switch (verdict.result()) {
        case WAITING -> {
          reasons.stream()
              .limit(1)
              .filter(shown::add)
              .forEach(reason -> report.accept(reason + " (waiting)"));
          // Health checks may take long, so a loss of clients must be detected while they are
          // pending.
          verifyClients(sites.getLast());
        }
        case PASSED -> {
          reasons.forEach(report);
          boolean clientsFollow = rules.checksClientLoss() && director.state().serves();
          report.accept(
              prefix
                  + "passed its checks"
                  + (clientsFollow ? "; its clients are still being judged" : ""));
          return true;
        }
        case FAILED -> {
          blockers.failUnlessForced(
              reasons, "fix that; only if the failure is expected, go on with --force");
          progress.accept(prefix + "FAILED, going on because of --force");
          return false;
        }
      }
    }
  }

  /** Returns the first few lines, followed by a line with the number of omitted ones. */
  static List<String> truncate(List<String> lines) {
    List<String> shown =
        new ArrayList<>(lines.subList(0, Math.min(lines.size(), MAX_REASONS_SHOWN)));
    if (lines.size() > MAX_REASONS_SHOWN) {
      shown.add("and " + (lines.size() - MAX_REASONS_SHOWN) + " more");
    }
    return shown;
  }
}
