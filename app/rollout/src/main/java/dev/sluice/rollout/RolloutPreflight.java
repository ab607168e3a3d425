package dev.sluice.rollout;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.Step;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.linux.process.DaemonUser;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The first phase of a rollout (a configuration change on all directors): locks the directors, and
 * lets each validate its new files. It changes no configuration.
 *
 * <p>Unreachable directors, invalid files, and removed or skipped directors that could become a
 * second master are added to the {@link RolloutBlockers}. The other directors become {@link
 * RolloutParticipant}s. {@link RolloutCoordinator} runs an instance once, on the command's main
 * thread.
 */
final class RolloutPreflight {
  /**
   * The text with which hints recommend {@code --force}. It warns that the option also keeps files
   * that fail their trial, the test run before they are installed.
   */
  static final String FORCE_HINT = "--force (which also keeps a file whose trial fails)";

  private final RolloutGoal goal;
  private final List<Member> members;
  private final DirectorSiteMap sites;
  private final RolloutSessionPool directors;
  private final RolloutBlockers blockers;
  private final RolloutOptions options;
  private final List<RolloutParticipant> all = new ArrayList<>();
  private final List<String> leftOutNames = new ArrayList<>();
  private final List<Member> untouched = new ArrayList<>();
  private boolean copiesStay;

  /**
   * The result of the preflight.
   *
   * @param all the directors that take part
   * @param left the names of the directors that are left out
   * @param untouched the directors that a rollback leaves alone, because the change never reached
   *     them
   * @param number the sequence number of this rollout
   * @param copiesStay whether a rollback has warned of copied files that it does not restore
   */
  record Result(
      List<RolloutParticipant> all,
      List<String> left,
      List<Member> untouched,
      long number,
      boolean copiesStay) {}

  RolloutPreflight(
      RolloutGoal goal,
      List<Member> members,
      DirectorSiteMap sites,
      RolloutSessionPool directors,
      RolloutBlockers blockers,
      RolloutOptions options) {
    this.goal = goal;
    this.members = members;
    this.directors = directors;
    this.blockers = blockers;
    this.sites = sites;
    this.options = options.withSitesExpanded(sites);
  }

  Result run(Consumer<String> notes) {
    Map<Member, Step.State> states = open();
    List<Member> removed =
        states.values().stream()
            .flatMap(state -> state.running().members().stream())
            .distinct()
            .filter(old ->
                members.stream()
                    .noneMatch(
                        m -> m.name().equals(old.name()) || m.address().equals(old.address())))
            .toList();
    Map<String, String> running = new LinkedHashMap<>();
    states.values().forEach(state -> running.putAll(state.running().sites()));
    checkSkippedNames(
        Stream.concat(members.stream(), removed.stream()).toList(),
        DirectorSiteMap.of(removed, running).names());
    checkTrust(states);
    offer(states, notes);
    // The directors of a site that is removed as a whole need not be stopped, because they keep
    // their own VRRP election.
    List<String> staying = members.stream().map(Member::name).toList();
    List<Member> mustBeStopped =
        removed.stream()
            .filter(member -> !new DirectorSiteMap(running).isInSeparateSite(member, staying))
            .toList();
    var leftOut = new SkippedDirectorCheck(all, sites, directors);
    List<Member> possibleSecondMasters =
        members.stream().filter(options::skips).filter(leftOut::mayBecomeSecondMaster).toList();
    directors.connectAll(mustBeStopped);
    directors.connectAll(possibleSecondMasters);
    mustBeStopped.forEach(this::requireStopped);
    possibleSecondMasters.forEach(member -> blockers.refuseIfAny(leftOut.secondMasters(member)));
    return new Result(
        all, leftOutNames, untouched, RolloutGoal.lastRolloutNumber(states) + 1, copiesStay);
  }

  /** A confined daemon must not be able to choose what root runs on a director. */
  private void checkTrust(Map<Member, Step.State> states) {
    List<String> sources = new ArrayList<>();
    List<String> asRoot = new ArrayList<>();
    states.forEach((member, state) -> {
      Step.Trust trust = state.trust();
      boolean isSource =
          goal instanceof RolloutGoal.Apply apply
              ? trust.confined() && apply.origin().comesFrom(member.name())
              : trust.confinedRecord();
      if (isSource) {
        sources.add(member.name());
      }
      if (!trust.confined()) {
        asRoot.add(member.name());
      }
    });
    if (sources.isEmpty()
        && goal instanceof RolloutGoal.Apply apply
        && Stream.ofNullable(apply.origin().file()).anyMatch(DaemonUser::controls)) {
      sources.add("this machine");
    }
    if (!sources.isEmpty() && !asRoot.isEmpty()) {
      blockers.refuseUnlessForced(
          List.of(untrusted(String.join(", ", sources), goal.name(), String.join(", ", asRoot))),
          "read that text, and add --force or apply it on " + asRoot.getFirst());
    }
  }

  static String untrusted(String source, String file, String asRoot) {
    return "the confined daemon of %s could have written %s, and %s would run it as root"
        .formatted(source, file, asRoot);
  }

  private void checkSkippedNames(List<Member> known, List<String> removedSites) {
    for (String word : options.skipped()) {
      if (!removedSites.contains(word)
          && known.stream().noneMatch(member -> RolloutOptions.matches(word, member))) {
        blockers.refuseIfAny(
            List.of(
                "--skip "
                    + word
                    + (sites.names().isEmpty()
                        ? ": there is no such director"
                        : ": there is no such site or director")
                    + "; the block names "
                    + Stream.concat(sites.names().stream(), members.stream().map(Member::name))
                        .collect(Collectors.joining(", "))));
      }
    }
  }

  private Map<Member, Step.State> open() {
    Map<Member, Step.State> states = new LinkedHashMap<>();
    Map<String, String> unreachable = new LinkedHashMap<>();
    directors.connectAll(members.stream().filter(member -> !options.skips(member)).toList());
    // All commands lock in address order, whatever their files say, so that one of two concurrent
    // commands gets all locks.
    for (Member member : members.stream().sorted(Comparator.comparing(Member::address)).toList()) {
      if (options.skips(member)) {
        leftOutNames.add(member.name());
        continue;
      }
      try {
        states.put(member, open(member));
      } catch (CommandException e) {
        if (e.exitCode() == RolloutAgent.BUSY) {
          throw e;
        }
        unreachable.put(member.name(), String.valueOf(e.getMessage()));
        leftOutNames.add(member.name());
      }
    }
    if (states.isEmpty()) {
      throw CommandException.failed(
          unreachable.isEmpty()
              ? "--skip leaves out every director"
              : String.join("\n", unreachable.values()));
    }
    blockers.refuseUnlessForced(
        List.copyOf(unreachable.values()), "fix that, or " + skipAdvice(unreachable));
    return states;
  }

  private Step.State open(Member member) {
    return options.dryRun() ? directors.openReadOnly(member) : directors.openForChange(member);
  }

  private String skipAdvice(Map<String, String> reasonsByName) {
    return "change only the others with "
        + RolloutOptions.formatSkipOptions(sites.shorten(reasonsByName.keySet()));
  }

  private void offer(Map<Member, Step.State> states, Consumer<String> notes) {
    List<RolloutParticipant> offered = new ArrayList<>();
    Map<String, String> failed = new LinkedHashMap<>();
    Map<String, String> withoutPreviousFiles = new LinkedHashMap<>();
    RollbackScope rollbackScope = RollbackScope.of(states);
    for (Member member : members) {
      Step.State state = states.get(member);
      if (state == null) {
        continue;
      }
      String name = member.name();
      Optional<FileSet> files = goal.filesOf(member, states);
      if (state.running().trial() == RunningFiles.Trial.OPERATOR) {
        blockers.refuseIfAny(
            List.of(
                name
                    + ": another file is on trial ('apply --confirm'); wait until that trial ends, or undo it with "
                    + blockers.quote("sluice rollback")
                    + " there"));
      } else if (files.isEmpty() && rollbackScope.missed(state)) {
        untouched.add(member);
      } else if (files.isEmpty()) {
        withoutPreviousFiles.put(name, name + ": no previous configuration is stored");
      } else {
        // A rollback that removes a director from the cluster must be forced, because its daemon
        // would refuse to give up everything that it runs.
        boolean force =
            options.force()
                || (goal instanceof RolloutGoal.Rollback && rollbackScope.removes(member));
        try {
          var offer = new Step.Offer(files.get(), goal.name(), force, options.author());
          offered.add(
              new RolloutParticipant(
                  member, state, directors.request(member, offer, Step.Offered.class)));
        } catch (CommandException e) {
          failed.put(name, String.valueOf(e.getMessage()));
        }
      }
    }
    List<RolloutParticipant> restored =
        offered.stream().map(p -> restoreCopies(p, rollbackScope, notes)).toList();
    List<RolloutParticipant> complete =
        goal instanceof RolloutGoal.Apply apply
            ? new ReferencedFileDistribution(apply, restored, directors, blockers, notes)
                .supply(options.copies())
            : restored;
    complete.forEach(this::admit);
    blockers.refuseIfAny(
        List.copyOf(failed.values()),
        failed.size() < states.size() ? "fix that, or " + skipAdvice(failed) : "");
    if (all.stream().anyMatch(RolloutParticipant::hasChanges)) {
      leftOutNames.addAll(withoutPreviousFiles.keySet());
      blockers.refuseUnlessForced(
          List.copyOf(withoutPreviousFiles.values()),
          "apply the file that you want, or " + skipAdvice(withoutPreviousFiles));
    }
  }

  private RolloutParticipant restoreCopies(
      RolloutParticipant director, RollbackScope scope, Consumer<String> notes) {
    LastRollout last = director.state().last();
    StoredRevision.Target stored = goal.stored();
    Step step;
    if (stored != null && !stored.copies().isEmpty()) {
      step = new Step.UndoCopies(stored.copies());
    } else if (goal instanceof RolloutGoal.Rollback
        && last != null
        && !last.copies().isEmpty()
        && scope.records().contains(last)) {
      step = Step.Plain.RESTORE_COPIES;
    } else {
      return director;
    }
    Step.Restored restored;
    try {
      restored = directors.request(director.member(), step, Step.Restored.class);
    } catch (CommandException e) {
      blockers.refuseUnlessForced(
          List.of(e.getMessage() + "; its copied files cannot be rolled back"),
          "fix that, add --force to leave these files as they are, or "
              + skipAdvice(Map.of(director.name(), "")));
      copiesStay = true;
      return director;
    }
    restored.notes().forEach(note -> notes.accept(director.name() + ": " + note));
    copiesStay |= restored.keepsCopies();
    return new RolloutParticipant(director.member(), director.state(), restored.offered());
  }

  /**
   * Adds a director to the participants, unless its files cannot run at all, which would make the
   * further checks pointless.
   */
  private void admit(RolloutParticipant director) {
    String prefix = director.name() + ": ";
    String refused = director.preview().refused();
    String self = director.preview().self();
    List<String> foreign = director.offered().effects().foreign();
    if (!foreign.isEmpty()) {
      blockers.refuseIfAny(
          List.of(prefix + ForeignIncludeCheck.refusal(director.state().running(), foreign)));
    } else if (refused != null && !director.preview().needsForce()) {
      blockers.refuseIfAny(List.of(prefix + refused));
    } else if (goal instanceof RolloutGoal.Apply
        && refused == null
        && !director.name().equals(self)
        && !RolloutSourceFile.isStandalone(director.member())) {
      blockers.refuseIfAny(
          List.of(
              prefix
                  + "ssh to "
                  + director.member().address()
                  + " leads to "
                  + self
                  + "; check your ssh configuration"));
    } else {
      all.add(director);
      boolean lacksIncludes =
          goal instanceof RolloutGoal.Apply apply
              && !goal.rollsBack()
              && checkIncludes(apply, director);
      if (refused != null) {
        blockers.refuseIfAny(
            List.of(prefix + director.preview().refusal(lacksIncludes ? null : FORCE_HINT)));
      }
    }
  }

  /**
   * Refuses the change if a director that it removes still runs. The host is contacted directly,
   * because connection sync may not know that it is alive.
   */
  private void requireStopped(Member removed) {
    RunningFiles running;
    try {
      running = open(removed).running();
    } catch (CommandException e) {
      if (e.exitCode() == RolloutAgent.BUSY) {
        throw e;
      }
      if (e.exitCode() != RolloutAgent.STOPPED && !options.skips(removed)) {
        blockers.refuseUnlessForced(
            List.of(String.valueOf(e.getMessage())),
            "the file removes "
                + removed.name()
                + ", which would become a second master if it still runs; if it is shut down permanently, add "
                + RolloutOptions.formatSkipOptions(List.of(removed.name())));
      }
      return;
    }
    if (running.advertises() && running.members().stream().anyMatch(members::contains)) {
      blockers.refuseIfAny(List.of(RolloutSafetyRules.stopFirstAdvice(removed.name())));
    }
  }

  /**
   * Adds blockers if the included files on the operator's host do not match those on the director.
   * Returns whether the operator seems to have copied only the main file.
   */
  private boolean checkIncludes(RolloutGoal.Apply apply, RolloutParticipant director) {
    ChangePreview preview = director.preview();
    Set<String> running = director.state().running().checksums().keySet();
    boolean keepsNone =
        running.stream()
            .allMatch(name -> name.equals(FileText.MAIN) || !preview.files().contains(name));
    boolean forgotten =
        keepsNone
            && preview.strays().stream().anyMatch(running::contains)
            && preview.removesAnything();
    if (forgotten) {
      blockers.refuseUnlessForced(
          List.of(
              director.name()
                  + ": all its included files would be removed, such as "
                  + director.path(preview.strays().getFirst())),
          "includes are read on this machine, beside "
              + goal.name()
              + ": copy the whole folder; to do without them, remove their include line");
    }
    int expected = apply.fileCounts().getOrDefault(director.name(), preview.files().size());
    if (director.name().equals(preview.self()) && expected != preview.files().size()) {
      blockers.refuseIfAny(
          List.of(
              director.name()
                  + ": the include lines match "
                  + (preview.files().size() - 1)
                  + " files on that director, but "
                  + (expected - 1)
                  + " on this machine; use plain relative paths in the include lines"));
    }
    return forgotten;
  }
}
