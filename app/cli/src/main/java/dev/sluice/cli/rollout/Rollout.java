package dev.sluice.cli.rollout;

import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.api.rollout.Step;
import dev.sluice.cli.command.CommandException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One change of all directors: lock, check, try one after the other and site by site, confirm.
 *
 * <p>It may be killed anywhere. Until the first confirmation no file is replaced, the way back is
 * as it was, and the trials end with the sessions. From then until the last one, every director has
 * a stored warning.
 */
final class Rollout {
  /** A plain rollback goes back one version of the main file, and leaves included files alone. */
  private static final String UNDO_ONE_EDIT =
      "if the only edit is the latest change of the main file (not of an included file), 'sluice"
          + " rollback' on that director undoes it and reloads";

  private final Goal goal;
  private final List<Member> members;
  private final SiteMap sites;
  private final RolloutOptions options;
  private final Objections objections;
  private final Consumer<String> difference;
  private final Consumer<String> progress;
  private final Directors directors;
  private final ClientRules clients;
  private final Trials trials;
  private final List<Participant> all = new ArrayList<>();
  private final List<String> left = new ArrayList<>();
  private final List<Member> untouched = new ArrayList<>();
  private final List<RolloutAnswer.Director> differences = new ArrayList<>();
  private final List<String> active = new ArrayList<>();
  private final Set<String> tried = new HashSet<>();
  private final Set<String> passedSites = new HashSet<>();
  private volatile String interruption = "interrupted; no director was changed";

  Rollout(
      Goal goal,
      List<Member> members,
      SiteMap sites,
      Function<Member, Session> connect,
      Ticker ticker,
      RolloutOptions options,
      Consumer<String> difference,
      Consumer<String> progress) {
    this.goal = goal;
    this.members = members;
    this.sites = sites;
    this.directors = new Directors(connect);
    this.options = options;
    this.objections = new Objections(options.force());
    this.difference = difference;
    this.progress = progress;
    this.clients = new ClientRules(goal, options, directors, objections);
    this.trials = new Trials(directors, objections, clients, ticker, progress);
  }

  RolloutAnswer run() {
    try (directors) {
      Preflight.Result checked =
          new Preflight(goal, members, sites, directors, objections, options).run();
      var keys = new KeyPlan(checked.all(), goal, directors);
      all.addAll(keys.check(objections));
      left.addAll(checked.left());
      untouched.addAll(checked.untouched());
      all.forEach(director -> differences.add(Differences.of(director)));
      Differences.print(differences, options.dryRun(), difference);
      var rules = new RolloutRules(all, members, sites);
      check(rules);
      List<Participant> order =
          TrialOrder.choose(
              all, rules.order(), sites, goal instanceof Goal.Rollback, objections, difference);
      if (!objections.refusals().isEmpty()) {
        return outcome(RolloutResult.REFUSED, objections.refusals());
      }
      if (!sites.names().isEmpty() && !order.isEmpty()) {
        difference.accept("site by site: " + sites.words(order));
      }
      if (options.dryRun()) {
        all.stream().filter(p -> !p.changes()).forEach(p -> active.add(p.name()));
        return outcome(success(order, RolloutResult.POSSIBLE), objections.overridden());
      }
      interruption =
          "interrupted; the trial is rolled back, within 30 s on a director that cannot be reached";
      List<String> failures = tryAll(order, keys);
      return failures.isEmpty()
          ? confirm(order, new Step.Begin(checked.number(), members))
          : abort(order, Stream.concat(failures.stream(), keys.undo().stream()).toList());
    } catch (CommandException e) {
      objections.refuseIfAny(List.of(reason(e)));
      return outcome(RolloutResult.REFUSED, objections.refusals());
    }
  }

  /** What it means for the directors if the command ends now. Any thread may ask. */
  String interruption() {
    return interruption;
  }

  /** Collects what speaks against the change. A dry run does this too, so it changes nothing. */
  private void check(RolloutRules rules) {
    clients.check(all, difference);
    new Inspections(goal, all, sites).check(directors, objections, difference);
    objections.refuseIfAny(rules.splitBrain(goal.command()));
    new NewAddresses(all, members, directors).check(objections, difference);
    if (goal instanceof Goal.Apply) {
      new SyncRules(all, members).check(objections);
    }
    new RevisionRules(goal, all).check(objections);
    objections.refuseUnlessForced(rules.handEdits(goal), remedyForHandEdits());
  }

  /**
   * Applying an edited director's own file is not advised: that is refused too as soon as another
   * director has different edits.
   */
  private String remedyForHandEdits() {
    if (goal instanceof Goal.Apply apply && apply.origin().peer() == null) {
      return "to keep the edits: first make the same edits in "
          + goal.name()
          + " or in the files that it includes; then replace each edited file on its director with"
          + " your version; then repeat this command\n"
          + "to drop the edits, undo them on that director, run 'sluice reload' there, and repeat"
          + " this command\n"
          + UNDO_ONE_EDIT;
    }
    return "save the edits if you need them; then undo them on that director, run 'sluice reload'"
        + " there, and repeat this command\n"
        + UNDO_ONE_EDIT;
  }

  /** Returns why the change must not be confirmed. */
  private List<String> tryAll(List<Participant> order, KeyPlan keys) {
    int seconds = Trials.maxSeconds(order, options);
    try {
      for (List<Participant> site : sites.split(order)) {
        Member first = site.getFirst().member();
        trials.beginSite(sites.siteOf(first), sites.beside(first, all));
        for (Participant director : site) {
          giveKey(director, keys);
          tried.add(director.name());
          trials.run(director, seconds);
        }
        trials.finishSite(site.contains(order.getFirst()) ? options.watch() : Duration.ZERO);
        if (!site.contains(order.getLast())) {
          verifySite(first);
        }
      }
      if (goal instanceof Goal.Apply && !order.isEmpty()) {
        new SyncRules(all, members).verify(directors, objections);
      }
      // The first ones have met the new configuration of the others only now.
      trials.verifyDirectorsAgain();
      trials.verifyClientsAgain();
      if (!order.isEmpty() || !left.isEmpty()) {
        all.forEach(
            director -> store(director, new Step.Warn(warning(director, !director.changes()))));
      }
      return List.of();
    } catch (CommandException e) {
      return reason(e).lines().toList();
    }
  }

  private void giveKey(Participant director, KeyPlan keys) {
    Optional<Step> key = keys.stepFor(director);
    if (key.isPresent()) {
      store(director, key.get());
      progress.accept(director.name() + ": received the key " + director.preview().keyFile());
    }
  }

  /** What shows only when a whole site runs the file must show before the next site gets it. */
  private void verifySite(Member of) {
    if (goal instanceof Goal.Apply) {
      new SyncRules(all, members).verifyAmong(sites.beside(of, all), directors, objections);
    }
    trials.verifyDirectorsAgain();
    passedSites.add(sites.siteOf(of));
  }

  /** A step that fails because of the director's disk or connection, whatever the file says. */
  private void store(Participant director, Step step) {
    try {
      tell(director, step);
    } catch (CommandException e) {
      throw CommandException.failed(
          reason(e)
              + "\nfix that, or change only the others with "
              + RolloutOptions.skipping(List.of(director.name())));
    }
  }

  private RolloutAnswer abort(List<Participant> order, List<String> failures) {
    List<String> reasons = new ArrayList<>(failures);
    for (Participant director :
        Stream.concat(order.reversed().stream(), all.stream().filter(p -> !p.changes())).toList()) {
      try {
        directors
            .ask(director.member(), Step.Plain.ABORT, Step.Aborted.class)
            .notes()
            .forEach(note -> reasons.add(director.name() + ": " + note));
      } catch (CommandException e) {
        reasons.add(reason(e));
        reasons.add(
            director.name() + ": a trial ends by itself; verify with 'sluice status' there");
      }
    }
    for (List<Participant> site : sites.split(order)) {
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

  /** The decision is made: a failure of one director does not hold up the others. */
  private RolloutAnswer confirm(List<Participant> order, Step.Begin begin) {
    interruption =
        "interrupted while the file was being installed; repeat '" + goal.command() + "'";
    List<String> failures = new ArrayList<>();
    var revise = new Step.Revise(new RevisionRules(goal, all).next(System.currentTimeMillis()));
    for (Participant director : order) {
      try {
        if (goal instanceof Goal.Apply) {
          tell(director, begin);
        }
        tell(director, Step.Plain.CONFIRM);
        active.add(director.name());
        revise(director, revise, failures);
        tell(director, new Step.Warn(warning(director, true)));
      } catch (CommandException e) {
        failures.add(reason(e));
        if (!active.contains(director.name())) {
          left.add(director.name());
        }
      }
    }
    boolean counts = order.isEmpty() || !active.isEmpty();
    if (!counts) {
      order.forEach(director -> restoreWayBack(director, failures));
    }
    for (Participant director : all.stream().filter(p -> !p.changes()).toList()) {
      active.add(director.name());
      if (counts && goal instanceof Goal.Apply) {
        attempt(director.member(), begin, failures);
      }
      if (counts) {
        revise(director, revise, failures);
      }
    }
    String warning =
        left.isEmpty()
            ? ""
            : "'"
                + goal.command()
                + "' has changed this director, but not "
                + String.join(", ", left)
                + changes();
    all.stream()
        .filter(p -> active.contains(p.name()))
        .forEach(p -> attempt(p.member(), new Step.Warn(warning), failures));
    if (left.isEmpty()) {
      untouched.forEach(member -> attempt(member, new Step.Warn(""), failures));
    }
    return failures.isEmpty()
        ? outcome(success(order, RolloutResult.DONE), objections.overridden())
        : outcome(RolloutResult.INCOMPLETE, failures.stream().distinct().toList());
  }

  /** An older agent stores its record at once, and keeps it even if it can install nothing. */
  private void restoreWayBack(Participant director, List<String> failures) {
    if (director.offered().effects() == null) {
      try {
        directors
            .ask(director.member(), Step.Plain.ABORT, Step.Aborted.class)
            .notes()
            .forEach(note -> failures.add(director.name() + ": " + note));
        tell(director, new Step.Warn(warning(director, false)));
      } catch (CommandException e) {
        failures.add(reason(e));
      }
    }
  }

  private void revise(Participant director, Step.Revise step, List<String> failures) {
    if (director.state().revisions() != null) {
      attempt(director.member(), step, failures);
    }
  }

  private void attempt(Member member, Step step, List<String> failures) {
    try {
      var _ = directors.ask(member, step, Step.Done.class);
    } catch (CommandException e) {
      failures.add(reason(e));
    }
  }

  private RolloutResult success(List<Participant> order, RolloutResult usual) {
    return order.isEmpty() && goal instanceof Goal.Rollback
        ? RolloutResult.NOTHING_TO_ROLL_BACK
        : usual;
  }

  private String warning(Participant director, boolean installed) {
    String others =
        members.stream()
            .map(Member::name)
            .filter(name -> !name.equals(director.name()))
            .collect(Collectors.joining(", "));
    return "'"
        + goal.command()
        + "' did not finish: "
        + (installed
            ? "this director has the change, and " + others + " may lack it"
            : "the change is not confirmed on this director, and " + others + " may have it")
        + changes();
  }

  private String changes() {
    return all.stream()
        .filter(Participant::changes)
        .findFirst()
        .map(p ->
            p.preview().changes().isEmpty()
                ? p.offered().replaced().stream().map(p::path).toList()
                : p.preview().changes())
        .map(changes -> ": " + ReloadAnswer.words(changes))
        .orElse("");
  }

  private void tell(Participant director, Step step) {
    var _ = directors.ask(director.member(), step, Step.Done.class);
  }

  private static String reason(CommandException e) {
    return String.valueOf(e.getMessage());
  }

  private RolloutAnswer outcome(RolloutResult result, List<String> reasons) {
    return new RolloutAnswer(
        result,
        members.stream().map(Member::name).filter(active::contains).toList(),
        List.copyOf(left),
        reasons,
        List.copyOf(differences),
        clients.removed(),
        trials.unverified());
  }
}
