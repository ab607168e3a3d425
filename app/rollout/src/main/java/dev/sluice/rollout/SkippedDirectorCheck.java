package dev.sluice.rollout;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RunningFiles;
import java.util.List;
import java.util.Optional;

/**
 * Checks whether a director that a rollout skips ({@code --skip}) could cause a split brain. Such a
 * director may still be running, and then keeps its old VRRP settings and unicast peers while the
 * others change theirs. {@link RolloutPreflight} refuses the change in that case.
 *
 * @param all the directors that take part in the rollout
 */
record SkippedDirectorCheck(
    List<RolloutParticipant> all, DirectorSiteMap sites, RolloutSessionPool directors) {
  /**
   * Returns whether the change could make the skipped director, or a new one, a second master. The
   * skipped director must then be asked what it runs.
   */
  boolean mayBecomeSecondMaster(Member skipped) {
    return leavesElection(skipped) || !newcomers(skipped).isEmpty();
  }

  private boolean isInSync(Member skipped) {
    return all.stream().anyMatch(p -> p.state().livePeers().contains(skipped.address()));
  }

  /**
   * Returns whether the others change their VRRP settings, or stop sending adverts to the skipped
   * director. A director that connection sync knows to be alive is excluded, because {@link
   * RolloutSafetyRules#splitBrain} covers it.
   */
  private boolean leavesElection(Member skipped) {
    return !isInSync(skipped)
        && (sites.inSameSite(skipped, all).stream()
                .anyMatch(p -> !p.preview().disagreements().isEmpty())
            || all.stream().anyMatch(p -> p.preview().droppedPeers().contains(skipped.address())));
  }

  private List<RolloutParticipant> newcomers(Member skipped) {
    return sites.inSameSite(skipped, all).stream()
        .filter(p -> p.preview().advertises() && !p.state().running().advertises())
        .toList();
  }

  /**
   * Returns why the skipped director must not keep running with its old file. The list is empty if
   * that is safe, or if the director does not run.
   */
  List<String> secondMasters(Member skipped) {
    Optional<RunningFiles> running = fetchRunningFiles(skipped).filter(RunningFiles::advertises);
    if (leavesElection(skipped) && running.isPresent()) {
      return List.of(
          skipped.name()
              + " still runs, and with its old VRRP settings it would become a second master: run"
              + " 'systemctl stop sluice' there first");
    }
    // If connection sync shows the director alive but it cannot be asked, assume that it runs the
    // same files as the others in its site.
    List<RunningFiles> views =
        running.isPresent() || !isInSync(skipped)
            ? running.stream().toList()
            : sites.inSameSite(skipped, all).stream().map(p -> p.state().running()).toList();
    return newcomers(skipped).stream()
        .filter(newcomer -> views.stream().anyMatch(view -> omits(view, newcomer.member())))
        .map(newcomer ->
            skipped.name()
                + " still runs and sends no adverts to "
                + newcomer.name()
                + ", which would become a second master: run 'systemctl stop sluice' on "
                + skipped.name()
                + ", or add "
                + RolloutOptions.formatSkipOptions(List.of(newcomer.name())))
        .toList();
  }

  private static boolean omits(RunningFiles view, Member director) {
    return !view.unicastPeers().isEmpty() && !view.unicastPeers().contains(director.address());
  }

  private Optional<RunningFiles> fetchRunningFiles(Member skipped) {
    try {
      return Optional.of(directors.openReadOnly(skipped).running());
    } catch (CommandException _) {
      return Optional.empty();
    }
  }
}
