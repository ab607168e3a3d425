package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.cli.command.CommandException;
import java.util.List;
import java.util.Optional;

/** A skipped director may still run, and then keeps its old view of VRRP. */
record LeftOut(List<Participant> all, SiteMap sites, Directors directors) {
  /** Whether the change makes it necessary to ask the skipped director what it runs. */
  boolean mayBecomeSecondMaster(Member skipped) {
    return leavesElection(skipped) || !newcomers(skipped).isEmpty();
  }

  private boolean isInSync(Member skipped) {
    return all.stream().anyMatch(p -> p.state().livePeers().contains(skipped.address()));
  }

  /** {@link RolloutRules#splitBrain} covers a director that connection sync knows to be alive. */
  private boolean leavesElection(Member skipped) {
    return !isInSync(skipped)
        && (sites.beside(skipped, all).stream()
                .anyMatch(p -> !p.preview().disagreements().isEmpty())
            || all.stream().anyMatch(p -> p.preview().droppedPeers().contains(skipped.address())));
  }

  private List<Participant> newcomers(Member skipped) {
    return sites.beside(skipped, all).stream()
        .filter(p -> p.preview().advertises() && !p.state().running().advertises())
        .toList();
  }

  /** Why it must not keep running with its old file; empty: it may, or it does not run. */
  List<String> secondMasters(Member skipped) {
    Optional<RunningFiles> running = ask(skipped).filter(RunningFiles::advertises);
    if (leavesElection(skipped) && running.isPresent()) {
      return List.of(
          skipped.name()
              + " still runs, and with its old VRRP settings it would become a second master: run"
              + " 'systemctl stop sluice' there first");
    }
    // If it cannot be asked, it is taken to run what the others run.
    List<RunningFiles> views =
        running.isPresent() || !isInSync(skipped)
            ? running.stream().toList()
            : sites.beside(skipped, all).stream().map(p -> p.state().running()).toList();
    return newcomers(skipped).stream()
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
