package dev.sluice.cli.rollout;

import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.Step;
import dev.sluice.cli.command.CommandException;
import dev.sluice.config.diff.ConfigurationChanges;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Locks the directors, and has each check its new files. Changes nothing. */
final class Preflight {
  /** For hints: whoever forces one thing has to know of the other. */
  static final String FORCE = "--force (which also keeps a file whose trial fails)";

  /** How a daemon words a refusal that can be overridden. */
  private static final String DAEMONS_OFFER = ReloadAnswer.forceCommand("apply");

  private final Goal goal;
  private final List<Member> members;
  private final SiteMap sites;
  private final Directors directors;
  private final Objections objections;
  private final RolloutOptions options;
  private final List<Participant> all = new ArrayList<>();
  private final List<String> left = new ArrayList<>();
  private final List<Member> untouched = new ArrayList<>();

  /**
   * Who takes part, who is left out, and the number of this change.
   *
   * @param untouched those that a rollback leaves alone, because the change never got there
   */
  record Result(List<Participant> all, List<String> left, List<Member> untouched, long number) {}

  Preflight(
      Goal goal,
      List<Member> members,
      SiteMap sites,
      Directors directors,
      Objections objections,
      RolloutOptions options) {
    this.goal = goal;
    this.members = members;
    this.directors = directors;
    this.objections = objections;
    this.sites = sites;
    this.options = options.with(sites);
  }

  Result run() {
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
        SiteMap.of(removed, running).names());
    offer(states);
    // A site that is removed as a whole goes on with its own election.
    List<String> staying = members.stream().map(Member::name).toList();
    List<Member> mustBeStopped =
        removed.stream().filter(member -> !new SiteMap(running).isApart(member, staying)).toList();
    var leftOut = new LeftOut(all, sites, directors);
    List<Member> doubtful =
        members.stream().filter(options::skips).filter(leftOut::mayBecomeSecondMaster).toList();
    directors.connectAll(mustBeStopped);
    directors.connectAll(doubtful);
    mustBeStopped.forEach(this::demandStopped);
    doubtful.forEach(member -> objections.refuseIfAny(leftOut.secondMasters(member)));
    return new Result(all, left, untouched, Goal.lastNumber(states) + 1);
  }

  private void checkSkippedNames(List<Member> known, List<String> removedSites) {
    for (String word : options.skipped()) {
      if (!removedSites.contains(word)
          && known.stream().noneMatch(member -> RolloutOptions.names(word, member))) {
        objections.refuseIfAny(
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
    // Whatever their files say, two commands lock in the same order, so that one gets all locks.
    for (Member member : members.stream().sorted(Comparator.comparing(Member::address)).toList()) {
      if (options.skips(member)) {
        left.add(member.name());
        continue;
      }
      try {
        states.put(member, open(member));
      } catch (CommandException e) {
        if (e.exitCode() == Agent.BUSY) {
          throw e;
        }
        unreachable.put(member.name(), String.valueOf(e.getMessage()));
        left.add(member.name());
      }
    }
    if (states.isEmpty()) {
      throw CommandException.failed(
          unreachable.isEmpty()
              ? "--skip leaves out every director"
              : String.join("\n", unreachable.values()));
    }
    objections.refuseUnlessForced(
        List.copyOf(unreachable.values()), "fix that, or " + onlyTheOthers(unreachable));
    return states;
  }

  private Step.State open(Member member) {
    return options.dryRun()
        ? directors.look(member)
        : directors.ask(member, Step.Plain.OPEN, Step.State.class);
  }

  private String onlyTheOthers(Map<String, String> reasonsByName) {
    return "change only the others with "
        + RolloutOptions.skipping(sites.shorten(reasonsByName.keySet()));
  }

  private void offer(Map<Member, Step.State> states) {
    Map<String, String> failed = new LinkedHashMap<>();
    Map<String, String> without = new LinkedHashMap<>();
    WayBack back = WayBack.of(states);
    for (Member member : members) {
      Step.State state = states.get(member);
      if (state == null) {
        continue;
      }
      String name = member.name();
      Optional<FileSet> files = goal.filesOf(member, states);
      if (state.running().trial() == RunningFiles.Trial.OPERATOR) {
        objections.refuseIfAny(
            List.of(
                name
                    + ": another file is on trial ('apply --confirm'); wait until that trial ends, or undo it with 'sluice rollback' there"));
      } else if (files.isEmpty() && back.missed(state)) {
        untouched.add(member);
      } else if (files.isEmpty()) {
        without.put(name, name + ": no previous configuration is stored");
      } else {
        // The daemon of a director that leaves would refuse to give up all that it runs.
        boolean force = options.force() || (goal instanceof Goal.Rollback && back.removes(member));
        try {
          var offer = new Step.Offer(files.get(), goal.name(), force);
          admit(new Participant(member, state, directors.ask(member, offer, Step.Offered.class)));
        } catch (CommandException e) {
          failed.put(name, String.valueOf(e.getMessage()));
        }
      }
    }
    objections.refuseIfAny(
        List.copyOf(failed.values()),
        failed.size() < states.size() ? "fix that, or " + onlyTheOthers(failed) : "");
    if (all.stream().anyMatch(Participant::changes)) {
      left.addAll(without.keySet());
      objections.refuseUnlessForced(
          List.copyOf(without.values()),
          "apply the file that you want, or " + onlyTheOthers(without));
    }
  }

  /** Leaves a director out of the further checks if they would judge files that cannot run. */
  private void admit(Participant director) {
    String prefix = director.name() + ": ";
    String refused = director.preview().refused();
    String self = director.preview().self();
    List<String> foreign = ForeignFiles.of(director);
    if (!foreign.isEmpty()) {
      objections.refuseIfAny(
          List.of(prefix + ForeignFiles.refusal(director.state().running(), foreign)));
    } else if (refused != null && !director.preview().needsForce()) {
      objections.refuseIfAny(List.of(prefix + refused));
    } else if (goal instanceof Goal.Apply && refused == null && !director.name().equals(self)) {
      objections.refuseIfAny(
          List.of(
              prefix
                  + "ssh to "
                  + director.member().address()
                  + " leads to "
                  + self
                  + "; check your ssh configuration"));
    } else {
      all.add(director);
      boolean lacksIncludes = goal instanceof Goal.Apply apply && checkIncludes(apply, director);
      if (refused != null) {
        objections.refuseIfAny(
            List.of(
                prefix
                    + (lacksIncludes
                        ? refused.replaceFirst("(; remedy:|;)? [iI]f that is intended.*", "")
                        : refused.replace(DAEMONS_OFFER, FORCE))));
      }
    }
  }

  /** Asks the machine itself: connection sync need not know that it lives. */
  private void demandStopped(Member removed) {
    RunningFiles running;
    try {
      running = open(removed).running();
    } catch (CommandException e) {
      if (e.exitCode() == Agent.BUSY) {
        throw e;
      }
      if (e.exitCode() != Agent.STOPPED && !options.skips(removed)) {
        objections.refuseUnlessForced(
            List.of(String.valueOf(e.getMessage())),
            "the file removes "
                + removed.name()
                + ", which would become a second master if it still runs; if it is shut down permanently, add "
                + RolloutOptions.skipping(List.of(removed.name())));
      }
      return;
    }
    if (running.advertises() && running.members().stream().anyMatch(members::contains)) {
      objections.refuseIfAny(List.of(RolloutRules.stopFirst(removed.name())));
    }
  }

  /** Returns whether the operator seems to have copied only the main file. */
  private boolean checkIncludes(Goal.Apply apply, Participant director) {
    ChangePreview preview = director.preview();
    Set<String> running = director.state().running().checksums().keySet();
    boolean keepsNone =
        running.stream()
            .allMatch(name -> name.equals(FileText.MAIN) || !preview.files().contains(name));
    boolean forgotten =
        keepsNone
            && preview.strays().stream().anyMatch(running::contains)
            && preview.changes().stream()
                .anyMatch(change -> change.contains(ConfigurationChanges.REMOVED));
    if (forgotten) {
      objections.refuseUnlessForced(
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
      objections.refuseIfAny(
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
