package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.cli.command.CommandException;
import java.util.List;
import java.util.Optional;

/** A skipped director may still run, and then keeps its old view of VRRP. */
record LeftOut(List<Participant> all, SiteMap sites, Directors directors) {
  /** Why it must not keep running with its old file; empty: it may, or it does not run. */
  List<String> secondMasters(Member skipped) {
    boolean inSync = all.stream().anyMatch(p -> p.state().livePeers().contains(skipped.address()));
    List<Participant> rivals = sites.beside(skipped, all);
    // RolloutRules.splitBrain covers these for a director that connection sync knows to be alive.
    boolean parts =
        !inSync
            && (rivals.stream().anyMatch(p -> !p.preview().disagreements().isEmpty())
                || all.stream()
                    .anyMatch(p -> p.preview().droppedPeers().contains(skipped.address())));
    List<Participant> newcomers =
        rivals.stream()
            .filter(p -> p.preview().advertises() && !p.state().running().advertises())
            .toList();
    if (!parts && newcomers.isEmpty()) {
      return List.of();
    }
    Optional<RunningFiles> running = ask(skipped).filter(RunningFiles::advertises);
    if (parts && running.isPresent()) {
      return List.of(
          skipped.name()
              + " still runs, and with its old VRRP settings it would become a second master: run"
              + " 'systemctl stop sluice' there first");
    }
    // If it cannot be asked, it is taken to run what the others run.
    List<RunningFiles> views =
        running.isPresent() || !inSync
            ? running.stream().toList()
            : rivals.stream().map(p -> p.state().running()).toList();
    return newcomers.stream()
        .filter(newcomer -> views.stream().anyMatch(view -> omits(view, newcomer.member())))
        .map(newcomer ->
            skipped.name()
                + " still runs and sends no adverts to "
                + newcomer.name()
                + ", which would become a second master: run 'systemctl stop sluice' on "
                + skipped.name()
                + ", or add "
                + RolloutOptions.skipping(List.of(newcomer.name())))
        .toList();
  }

  private static boolean omits(RunningFiles view, Member director) {
    return !view.unicastPeers().isEmpty() && !view.unicastPeers().contains(director.address());
  }

  private Optional<RunningFiles> ask(Member skipped) {
    try {
      return Optional.of(directors.look(skipped).running());
    } catch (CommandException _) {
      return Optional.empty();
    }
  }
}
