package dev.sluice.rollout;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.api.rollout.Step;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Coordinates one configuration change on all directors, for {@code sluice apply --all} and {@code
 * rollback --all}. It resembles a two-phase commit, with a {@link RolloutAgent} on each director:
 *
 * <ol>
 *   <li>{@link RolloutPreflight} locks the directors, and lets each validate the files.
 *   <li>Further checks collect {@link RolloutBlockers}, and {@link RolloutOrderPlanner} chooses a
 *       safe order.
 *   <li>{@link RolloutTrialRunner} activates the files on trial, one director after the other and
 *       site by site. On trial, the files serve clients but are not installed.
 *   <li>If all trials pass, every director installs the files. Otherwise all trials are reverted.
 * </ol>
 *
 * <p>The command may be killed at any point. Until the first confirmation no file is replaced, the
 * rollback records are unchanged, and the trials end with the sessions. From the first confirmation
 * until the last, every director has a stored warning that the change is incomplete.
 *
 * <p>The command runs an instance once, on the main thread.
 */
public final class RolloutCoordinator {
  private final RolloutGoal goal;
  private final List<Member> members;
  private final DirectorSiteMap sites;
  private final RolloutOptions options;
  private final RolloutBlockers blockers;
  private final Consumer<String> changeOutput;
  private final Consumer<String> progress;
  private final RolloutSessionPool directors;
  private final ClientLossRules clients;
  private final RolloutTrialRunner trials;
  private final List<RolloutParticipant> all = new ArrayList<>();
  private final List<String> leftOutNames = new ArrayList<>();

  /** The directors that a rollback leaves alone, because the last change never reached them. */
  private final List<Member> untouched = new ArrayList<>();

  private final List<RolloutAnswer.Director> differences = new ArrayList<>();

  /** The names of the directors on which the new files are in effect. */
  private final List<String> active = new ArrayList<>();

  private final Set<String> tried = new HashSet<>();
  private final Set<String> passedSites = new HashSet<>();
  private String keyAdvice = "";
  private boolean copiesStay;
  private volatile boolean installing;
  private volatile String interruptionMessage = "interrupted; no director was changed";

  public RolloutCoordinator(
      RolloutGoal goal,
      List<Member> members,
      DirectorSiteMap sites,
      Function<Member, RolloutAgentSession> connect,
      RolloutClock ticker,
      RolloutOptions options,
      Consumer<String> changeOutput,
      Consumer<String> progress) {
    this.goal = goal;
    this.members = members;
    this.sites = sites;
    this.directors = new RolloutSessionPool(connect);
    this.options = options;
    this.blockers = new RolloutBlockers(options.force(), options.wording());
    this.changeOutput = changeOutput;
    this.progress = progress;
    this.clients = new ClientLossRules(goal, options, directors, blockers);
    this.trials = new RolloutTrialRunner(directors, blockers, clients, ticker, progress);
  }

  public RolloutAnswer run() {
    try (directors) {
      RolloutPreflight.Result checked =
          new RolloutPreflight(goal, members, sites, directors, blockers, options)
              .run(changeOutput);
      var keys = new SyncKeyDistribution(checked.all(), goal, directors);
      all.addAll(keys.check(blockers));
      leftOutNames.addAll(checked.left());
      untouched.addAll(checked.untouched());
      copiesStay = checked.copiesStay();
      all.forEach(director -> differences.add(RolloutChangeFormatter.of(director, goal)));
      RolloutChangeFormatter.print(differences, all, options.dryRun(), changeOutput);
      if (goal instanceof RolloutGoal.Rollback) {
        namePreviousConfiguration();
      }
      var rules = new RolloutSafetyRules(all, members, sites);
      check(rules);
      keyAdvice =
          keys.warnAboutDroppedKey(
              members.stream().filter(m -> leftOutNames.contains(m.name())).toList(), changeOutput);
      List<RolloutParticipant> order =
          RolloutOrderPlanner.choose(
              all, rules.order(), sites, goal.rollsBack(), blockers, changeOutput);
      if (!blockers.refusals().isEmpty()) {
        return outcome(RolloutResult.REFUSED, blockers.refusals());
      }
      if (!sites.names().isEmpty() && !order.isEmpty()) {
        changeOutput.accept("site by site: " + sites.describe(order));
      }
      if (options.dryRun()) {
        all.stream().filter(p -> !p.hasChanges()).forEach(p -> active.add(p.name()));
        return outcome(success(order, RolloutResult.POSSIBLE), blockers.overridden());
      }
      interruptionMessage =
          "interrupted; the trial is rolled back, within 30 s on a director that cannot be reached";
      List<String> failures = runTrials(order, keys);
      return failures.isEmpty()
          ? confirm(order, new RolloutRevisionRules(goal, all).begin(checked.number(), members))
          : abort(order, Stream.concat(failures.stream(), keys.undo().stream()).toList());
    } catch (CommandException e) {
      blockers.refuseIfAny(List.of(reason(e)));
      return outcome(RolloutResult.REFUSED, blockers.refusals());
    }
  }

  /** Says which entry of its history each director returns to. */
  private void namePreviousConfiguration() {
    Map<Member, Step.State> states = new LinkedHashMap<>();
    all.forEach(director -> states.put(director.member(), director.state()));
    for (RolloutParticipant director :
        all.stream().filter(RolloutParticipant::hasChanges).toList()) {
      var files =
          goal.filesOf(director.member(), states)
              .map(set -> set.checksums().entrySet())
              .orElse(Set.of());
      directors.readHistory(director.member()).stream()
          .filter(revision -> files.containsAll(revision.files().checksums().entrySet()))
          .findFirst()
          .ifPresent(revision ->
              changeOutput.accept(
                  director.name() + ": " + goal.name() + " is its " + revision.describe()));
    }
  }

  /**
   * Returns a message about the state in which the directors are left if the command ends now. Any
   * thread may call this.
   *
   * @param repeat the command that repeats this one
   */
  public String interruptionMessage(String repeat) {
    return installing
        ? "interrupted while the file was being installed; repeat '" + repeat + "'"
        : interruptionMessage;
  }

  /**
   * Returns what the operator must do before repeating the command for the directors that were left
   * out, as a clause that ends with "then ". The text is empty if nothing is needed.
   */
  public String stepBeforeRepeating() {
    return keyAdvice;
  }

  /** Returns whether a rollback has warned of copied files that it does not restore. */
  public boolean copiesStay() {
    return copiesStay;
  }

  /**
   * Collects the blockers of the change. No director is changed, because a dry run performs these
   * checks too.
   */
  private void check(RolloutSafetyRules rules) {
    clients.check(all, changeOutput);
    new RolloutInspectionCheck(goal, all, sites).check(directors, blockers, clients, changeOutput);
    blockers.refuseIfAny(rules.splitBrain(goal.command() + options.wording().login()));
    new AddressChangeCheck(all, members, directors).check(blockers, changeOutput);
    if (!goal.rollsBack()) {
      new RolloutSyncCheck(all, members).check(blockers);
    }
    var revisions = new RolloutRevisionRules(goal, all);
    // Whoever names a stored configuration means to undo all that came later.
    if (goal.stored() == null) {
      revisions.check(blockers, options.allowUndo());
    }
    if (goal instanceof RolloutGoal.Apply apply && !goal.rollsBack()) {
      RolloutParticipant base =
          apply.origin().peer() == null ? revisions.upToDateDirector().orElse(null) : null;
      if (base != null) {
        UndoneChangeCheck.check(
            apply, base, directors, options.allowUndo(), blockers, changeOutput);
      }
    }
    blockers.refuseUnlessForced(rules.handEdits(goal, directors), remedyForHandEdits());
  }

  /**
   * Returns the advice for manual edits that the change would overwrite. It does not suggest
   * applying the edited director's own file, because that is refused too if another director has
   * different edits.
   */
  private String remedyForHandEdits() {
    String undo =
        "undo them on that director, run %s there, and repeat this command\n"
                .formatted(blockers.quote("sluice reload"))
            + "if the only edit is the latest change, "
            + blockers.quote("sluice rollback")
            + " on that director undoes it and reloads";
    if (goal instanceof RolloutGoal.Apply apply
        && apply.origin().peer() == null
        && !goal.rollsBack()) {
      return "to keep the edits, make the same edits in "
          + goal.name()
          + " or in the files that it includes, and repeat this command\n"
          + "if you have done that, or change the edited lines again, replace each edited file on its director with your version\n"
          + "to drop the edits, "
          + undo;
    }
    return "save the edits if you need them; then " + undo;
  }

  /** Runs all trials, and returns the reasons why the change must not be confirmed. */
  private List<String> runTrials(List<RolloutParticipant> order, SyncKeyDistribution keys) {
    int seconds = RolloutTrialRunner.maxSeconds(order, sites, options);
    try {
      for (List<RolloutParticipant> site : sites.groupBySite(order)) {
        Member first = site.getFirst().member();
        trials.beginSite(sites.siteOf(first), sites.inSameSite(first, all));
        for (RolloutParticipant director : site) {
          sendKey(director, keys);
          tried.add(director.name());
          trials.run(director, seconds);
        }
        boolean holds = options.eachSite() || site.contains(order.getFirst());
        trials.finishSite(holds ? options.watch() : Duration.ZERO);
        if (!site.contains(order.getLast())) {
          verifySite(first);
        }
      }
      if (!goal.rollsBack() && !order.isEmpty()) {
        var sync = new RolloutSyncCheck(all, members);
        sync.verify(directors, blockers);
        sync.awaitNewPeers(directors).ifPresent(trials::addWarning);
      }
      // Verify again, because the first directors passed while the others still ran the old
      // configuration.
      trials.verifyDirectorsAgain();
      trials.verifyClientsAgain();
      if (!order.isEmpty() || !leftOutNames.isEmpty()) {
        all.forEach(director ->
            sendOrAdviseSkip(
                director, new Step.Warn(unfinishedWarning(director, !director.hasChanges()))));
      }
      return List.of();
    } catch (CommandException e) {
      return reason(e).lines().toList();
    }
  }

  private void sendKey(RolloutParticipant director, SyncKeyDistribution keys) {
    Optional<Step> key = keys.stepFor(director);
    if (key.isPresent()) {
      sendOrAdviseSkip(director, key.get());
      progress.accept(director.name() + ": received the key " + director.preview().keyFile());
    }
  }

  /**
   * Verifies a finished site. Faults that show only when a whole site runs the file must be found
   * before the next site gets it.
   */
  private void verifySite(Member of) {
    if (!goal.rollsBack()) {
      new RolloutSyncCheck(all, members)
          .verifyAmong(sites.inSameSite(of, all), directors, blockers);
    }
    trials.verifyDirectorsAgain();
    passedSites.add(sites.siteOf(of));
  }

  /**
   * Sends a step that can fail only because of the director's disk or connection, and adds the
   * advice to skip that director.
   */
  private void sendOrAdviseSkip(RolloutParticipant director, Step step) {
    try {
      send(director, step);
    } catch (CommandException e) {
      throw CommandException.failed(
          reason(e)
              + "\nfix that, or change only the others with "
              + RolloutOptions.formatSkipOptions(List.of(director.name())));
    }
  }

  private RolloutAnswer abort(List<RolloutParticipant> order, List<String> failures) {
    List<String> reasons = new ArrayList<>(failures);
    for (RolloutParticipant director :
        Stream.concat(order.reversed().stream(), all.stream().filter(p -> !p.hasChanges()))
            .toList()) {
      try {
        directors
            .request(director.member(), Step.Plain.ABORT, Step.Aborted.class)
            .notes()
            .forEach(note -> reasons.add(director.name() + ": " + note));
      } catch (CommandException e) {
        reasons.add(reason(e));
        reasons.add(
            director.name() + ": a trial ends by itself; verify with 'sluice status' there");
      }
    }
    for (List<RolloutParticipant> site : sites.groupBySite(order)) {
      String name = sites.siteOf(site.getFirst());
      if (passedSites.contains(name)) {
        reasons.add("site " + name + " had passed, and is rolled back too");
      } else if (!name.isEmpty() && site.stream().noneMatch(p -> tried.contains(p.name()))) {
        reasons.add("site " + name + " never ran the file");
      } else {
        site.stream()
            .filter(p -> p.state().serves() && !tried.contains(p.name()))
            .forEach(p -> reasons.add(p.name() + " serves clients, and never ran the file"));
      }
    }
    return outcome(RolloutResult.ROLLED_BACK, reasons.stream().distinct().toList());
  }

  /**
   * Installs the files on all directors. The decision is final, so the failure of one director does
   * not stop the others.
   */
  private RolloutAnswer confirm(List<RolloutParticipant> order, Step.Begin begin) {
    installing = true;
    List<String> failures = new ArrayList<>();
    var revise =
        new Step.Revise(new RolloutRevisionRules(goal, all).next(System.currentTimeMillis()));
    for (RolloutParticipant director : order) {
      try {
        if (goal instanceof RolloutGoal.Apply) {
          send(director, begin);
        }
        send(director, Step.Plain.CONFIRM);
        active.add(director.name());
        sendRevision(director, revise, failures);
        send(director, new Step.Warn(unfinishedWarning(director, true)));
      } catch (CommandException e) {
        failures.add(reason(e));
        if (!active.contains(director.name())) {
          leftOutNames.add(director.name());
        }
      }
    }
    boolean tookEffect = order.isEmpty() || !active.isEmpty();

    for (RolloutParticipant director : all.stream().filter(p -> !p.hasChanges()).toList()) {
      active.add(director.name());
      if (tookEffect && goal instanceof RolloutGoal.Apply) {
        trySend(director.member(), begin, failures);
      }
      if (tookEffect) {
        sendRevision(director, revise, failures);
      }
    }
    String warning =
        leftOutNames.isEmpty()
            ? ""
            : "'"
                + options.repeat(goal.command())
                + "' has changed this director, but not "
                + String.join(", ", leftOutNames)
                + summarizeChanges();
    all.stream()
        .filter(p -> active.contains(p.name()))
        .forEach(p -> trySend(p.member(), new Step.Warn(warning), failures));
    if (leftOutNames.isEmpty()) {
      untouched.forEach(member -> trySend(member, new Step.Warn(""), failures));
    }
    return failures.isEmpty()
        ? outcome(success(order, RolloutResult.DONE), blockers.overridden())
        : outcome(RolloutResult.INCOMPLETE, failures.stream().distinct().toList());
  }

  private void sendRevision(RolloutParticipant director, Step.Revise step, List<String> failures) {
    if (!RolloutSourceFile.isStandalone(director.member())) {
      trySend(director.member(), step, failures);
    }
  }

  private void trySend(Member member, Step step, List<String> failures) {
    try {
      var _ = directors.request(member, step, Step.Done.class);
    } catch (CommandException e) {
      failures.add(reason(e));
    }
  }

  private RolloutResult success(List<RolloutParticipant> order, RolloutResult usual) {
    return order.isEmpty() && goal.rollsBack() ? RolloutResult.NOTHING_TO_ROLL_BACK : usual;
  }

  private String unfinishedWarning(RolloutParticipant director, boolean installed) {
    String others =
        members.stream()
            .map(Member::name)
            .filter(name -> !name.equals(director.name()))
            .collect(Collectors.joining(", "));
    return "'"
        + options.repeat(goal.command())
        + "' did not finish: "
        + (installed
            ? "this director has the change, and " + others + " may lack it"
            : "the change is not confirmed on this director, and " + others + " may have it")
        + summarizeChanges();
  }

  private String summarizeChanges() {
    return all.stream()
        .filter(RolloutParticipant::hasChanges)
        .findFirst()
        .map(p ->
            p.preview().changes().isEmpty()
                ? Stream.concat(
                        p.offered().replaced().stream().map(p::path), p.copiedPaths().stream())
                    .toList()
                : p.preview().changes())
        .map(changes -> ": " + ReloadAnswer.summarize(changes))
        .orElse("");
  }

  private void send(RolloutParticipant director, Step step) {
    var _ = directors.request(director.member(), step, Step.Done.class);
  }

  private static String reason(CommandException e) {
    return String.valueOf(e.getMessage());
  }

  private RolloutAnswer outcome(RolloutResult result, List<String> reasons) {
    return new RolloutAnswer(
        result,
        members.stream().map(Member::name).filter(active::contains).toList(),
        List.copyOf(leftOutNames),
        reasons,
        List.copyOf(differences),
        clients.removed(),
        trials.unverified());
  }
}
