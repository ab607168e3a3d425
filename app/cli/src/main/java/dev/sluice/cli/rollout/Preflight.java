package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.Step;
import dev.sluice.cli.command.CommandException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Locks the directors, and has each check its new files. Changes nothing. */
final class Preflight {
  /** For hints: whoever forces one thing has to know of the other. */
  static final String FORCE = "--force (which also keeps a file whose trial fails)";

  private final Goal goal;
  private final List<Member> members;
  private final Directors directors;
  private final Objections objections;
  private final List<Participant> all = new ArrayList<>();
  private final List<String> left = new ArrayList<>();

  /** Who takes part, who is left out, and the number of this change. */
  record Result(List<Participant> all, List<String> left, long number) {}

  Preflight(Goal goal, List<Member> members, Directors directors, Objections objections) {
    this.goal = goal;
    this.members = members;
    this.directors = directors;
    this.objections = objections;
  }

  Result run() {
    Map<Member, Step.State> states = open();
    offer(states);
    states.values().stream()
        .flatMap(state -> state.running().members().stream())
        .distinct()
        .filter(old ->
            members.stream()
                .noneMatch(m -> m.name().equals(old.name()) || m.address().equals(old.address())))
        .forEach(this::demandStopped);
    return new Result(all, left, Goal.lastNumber(states) + 1);
  }

  private Map<Member, Step.State> open() {
    Map<Member, Step.State> states = new LinkedHashMap<>();
    List<String> unreachable = new ArrayList<>();
    // Whatever their files say, two commands lock in the same order, so that one gets all locks.
    for (Member member : members.stream().sorted(Comparator.comparing(Member::address)).toList()) {

      try {
        states.put(member, directors.ask(member, Step.Plain.OPEN, Step.State.class));
      } catch (CommandException e) {
        if (e.exitCode() == Agent.BUSY) {
          throw e;
        }
        unreachable.add(String.valueOf(e.getMessage()));
        left.add(member.name());
      }
    }
    if (states.isEmpty()) {
      objections.refuseIfAny(unreachable);
    }
    objections.refuseUnlessForced(unreachable, "fix that, or change only the others with " + FORCE);
    return states;
  }

  private void offer(Map<Member, Step.State> states) {
    List<String> refusals = new ArrayList<>();
    List<String> without = new ArrayList<>();
    for (Member member : members) {
      Step.State state = states.get(member);
      if (state == null) {
        continue;
      }
      Optional<FileSet> files = goal.filesOf(member, states);
      if (state.running().trial() == RunningFiles.Trial.OPERATOR) {
        refusals.add(
            member.name() + ": another file is on trial; end that with 'sluice rollback' there");
      } else if (files.isEmpty()) {
        without.add(member.name());
      } else {
        var offered =
            directors.ask(
                member,
                new Step.Offer(files.get(), goal.name(), objections.isForced()),
                Step.Offered.class);
        String self = offered.preview().self();
        if (offered.preview().refused() != null) {
          refusals.add(
              member.name()
                  + ": "
                  + offered
                      .preview()
                      .refused()
                      .replace("'sluice apply --force'", "'" + goal.command() + " --force'"));
        } else if (goal instanceof Goal.Apply && !member.name().equals(self)) {
          refusals.add(
              member.name()
                  + ": ssh to "
                  + member.address()
                  + " leads to "
                  + self
                  + "; check your ssh configuration");
        }
        all.add(new Participant(member, state, offered));
        if (goal instanceof Goal.Apply apply) {
          checkIncludes(apply, all.getLast());
        }
      }
    }
    objections.refuseIfAny(refusals);
    if (all.stream().anyMatch(Participant::changes)) {
      left.addAll(without);
      objections.refuseUnlessForced(
          without.stream().map(name -> name + ": no previous configuration is stored").toList(),
          "apply the file that you want, or change only the others with " + FORCE);
    }
  }

  /** Asks the machine itself: connection sync need not know that it lives. */
  private void demandStopped(Member removed) {
    RunningFiles running;
    try {
      running = directors.ask(removed, Step.Plain.OPEN, Step.State.class).running();
    } catch (CommandException e) {
      if (e.exitCode() != Agent.STOPPED) {
        objections.refuseUnlessForced(
            List.of(String.valueOf(e.getMessage())),
            "the file removes it, so it would become a second master; if it is gone for good, use "
                + FORCE);
      }
      return;
    }
    if (running.advertises() && running.members().stream().anyMatch(members::contains)) {
      objections.refuseIfAny(List.of(RolloutRules.stopFirst(removed.name())));
    }
  }

  private void checkIncludes(Goal.Apply apply, Participant director) {
    ChangePreview preview = director.preview();
    Set<String> running = director.state().running().checksums().keySet();
    boolean keepsNone =
        running.stream()
            .allMatch(name -> name.equals(FileText.MAIN) || !preview.files().contains(name));
    if (keepsNone
        && preview.strays().stream().anyMatch(running::contains)
        && preview.changes().stream().anyMatch(change -> change.contains(" removed"))) {
      objections.refuseUnlessForced(
          List.of(
              director.name()
                  + ": all its included files would be removed, such as "
                  + director.path(preview.strays().getFirst())),
          "includes are read on this machine, beside "
              + goal.name()
              + ": copy the whole folder; or remove them with "
              + FORCE);
    }
    int expected = apply.fileCounts().getOrDefault(director.name(), preview.files().size());
    if (director.name().equals(preview.self()) && expected != preview.files().size()) {
      objections.refuseIfAny(
          List.of(
              director.name()
                  + ": the includes match "
                  + (preview.files().size() - 1)
                  + " files there, but "
                  + (expected - 1)
                  + " here; write them as plain relative paths"));
    }
  }
}
