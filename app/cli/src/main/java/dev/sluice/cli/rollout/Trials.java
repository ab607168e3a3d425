package dev.sluice.cli.rollout;

import dev.sluice.api.loss.LossJudge;
import dev.sluice.api.rollout.Step;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Runs the trials of one change. Each director's agent judges its servers and problems, and this
 * class judges the clients of each site. A failed trial is a {@code CommandException}, unless
 * {@code --force} overrides it.
 */
final class Trials {
  /** Added to a trial for each director, for slow reloads and connections. */
  private static final int SPARE_SECONDS = 60;

  /** How long a site waits for more clients when nothing suggests a loss. */
  private static final Duration MAX_CLIENT_WAIT = Duration.ofMillis(3500);

  private static final Duration MAX_SUSPECT_WAIT =
      Duration.ofSeconds(LossJudge.MAX_DECISION_SECONDS);

  /**
   * A director's full status is costly, so {@code --watch} reads it less often than its clients.
   */
  private static final Duration HEALTH_INTERVAL = Duration.ofSeconds(2);

  private static final int REASONS_SHOWN = 10;

  private final Directors directors;
  private final Objections objections;
  private final ClientRules rules;
  private final Ticker ticker;
  private final Consumer<String> progress;
  private final List<Participant> passed = new ArrayList<>();
  private final List<SiteClients> sites = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final List<String> unverified = new ArrayList<>();

  Trials(
      Directors directors,
      Objections objections,
      ClientRules rules,
      Ticker ticker,
      Consumer<String> progress) {
    this.directors = directors;
    this.objections = objections;
    this.rules = rules;
    this.ticker = ticker;
    this.progress = progress;
  }

  /** The time after which a daemon ends its trial, should the command be gone. */
  static int maxSeconds(List<Participant> order, RolloutOptions options) {
    int each = HealthGate.GRACE_SECONDS + LossJudge.MAX_DECISION_SECONDS + SPARE_SECONDS;
    return order.stream().mapToInt(p -> p.preview().checkSeconds() + each).sum()
        + (int) options.watch().toSeconds();
  }

  /**
   * Turns to the next site.
   *
   * @param name empty in a cluster without sites
   * @param members all its directors, since one that does not change may have the clients
   */
  void beginSite(String name, List<Participant> members) {
    sites.add(
        new SiteClients(name, rules.judgesClients() ? members : List.of(), directors, ticker));
  }

  /** Activates the files on one director of the current site, and waits for its verdict. */
  void run(Participant director, int seconds) {
    SiteClients site = sites.getLast();
    site.recordBaseline();
    var _ = directors.ask(director.member(), new Step.Try(seconds), Step.Done.class);
    site.startCounting();
    progress.accept(
        director.name() + ": on trial" + (director.state().serves() ? ", serving clients" : ""));
    if (verify(director, progress)) {
      passed.add(director);
    }
  }

  /** Waits until the clients of the current site can be judged, and then for {@code watch}. */
  void finishSite(Duration watch) {
    SiteClients site = sites.getLast();
    Instant begun = ticker.now();
    verifyClients(site);
    if (watch.isPositive()) {
      progress.accept(site.prefix() + "watching the trial for " + watch.toSeconds() + " s");
      keepWatching(site, begun.plus(watch));
    }
    Instant suspicionEnds = ticker.now().plus(MAX_SUSPECT_WAIT);
    while ((site.isSuspect(rules) && ticker.now().isBefore(suspicionEnds))
        || (site.awaitsClients(rules) && ticker.now().isBefore(begun.plus(MAX_CLIENT_WAIT)))) {
      ticker.pause();
      verifyClients(site);
    }
    List<String> served = site.served();
    if (!served.isEmpty()) {
      progress.accept(
          site.prefix() + "clients are served by " + String.join(", ", limited(served)));
    }
    warnings.addAll(site.warnings());
    unverified.addAll(site.unverified());
  }

  private void keepWatching(SiteClients site, Instant end) {
    Instant healthDue = ticker.now().plus(HEALTH_INTERVAL);
    while (ticker.now().isBefore(end)) {
      ticker.pause();
      verifyClients(site);
      if (!ticker.now().isBefore(healthDue)) {
        verifyDirectorsAgain();
        healthDue = ticker.now().plus(HEALTH_INTERVAL);
      }
    }
  }

  /** Asks every director that has passed whether it still does. */
  void verifyDirectorsAgain() {
    passed.removeIf(director -> !verify(director, _ -> {}));
  }

  /** Judges the clients of every site once more. */
  void verifyClientsAgain() {
    sites.forEach(this::verifyClients);
  }

  /**
   * What the finished sites could not verify about their clients, a sentence each. Warnings come
   * first, because the command prints only the first few.
   */
  List<String> unverified() {
    return Stream.concat(warnings.stream(), unverified.stream()).toList();
  }

  private void verifyClients(SiteClients site) {
    rules.demandNoLoss(site.prefix(), site.poll(), progress);
  }

  /** False: it has failed, and {@code --force} goes on. */
  private boolean verify(Participant director, Consumer<String> report) {
    String prefix = director.name() + ": ";
    Set<String> shown = new HashSet<>();
    while (true) {
      Step.Verdict verdict =
          directors.ask(director.member(), Step.Plain.VERIFY, Step.Verdict.class);
      List<String> reasons = limited(verdict.reasons()).stream().map(prefix::concat).toList();
      switch (verdict.result()) {
        case WAITING -> {
          reasons.stream()
              .limit(1)
              .filter(shown::add)
              .forEach(reason -> report.accept(reason + " (waiting)"));
          // Checks may take long, and clients must not fail all that time.
          verifyClients(sites.getLast());
        }
        case PASSED -> {
          reasons.forEach(report);
          boolean clientsFollow = rules.judgesClients() && director.state().serves();
          report.accept(
              prefix
                  + "passed its checks"
                  + (clientsFollow ? "; its clients are still being judged" : ""));
          return true;
        }
        case FAILED -> {
          objections.failUnlessForced(
              reasons, "fix that; only if the failure is expected, go on with --force");
          progress.accept(prefix + "FAILED, going on because of --force");
          return false;
        }
      }
    }
  }

  /** The first few of these lines, and the number of the others. */
  static List<String> limited(List<String> lines) {
    List<String> shown = new ArrayList<>(lines.subList(0, Math.min(lines.size(), REASONS_SHOWN)));
    if (lines.size() > REASONS_SHOWN) {
      shown.add("and " + (lines.size() - REASONS_SHOWN) + " more");
    }
    return shown;
  }
}
