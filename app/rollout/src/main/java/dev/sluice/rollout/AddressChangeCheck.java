package dev.sluice.rollout;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Checks a rollout (a configuration change on all directors) that gives a director a new address
 * but does not include that director. The director keeps a file with its old address, to which the
 * others no longer send adverts, so it would become a second master. {@link RolloutCoordinator}
 * runs this check before any director is changed.
 *
 * @param all the directors that take part in the rollout
 * @param members all directors of the new cluster block
 */
record AddressChangeCheck(
    List<RolloutParticipant> all, List<Member> members, RolloutSessionPool directors) {
  /**
   * Refuses the change if such a director is still reachable at its old address, and prints a
   * warning otherwise.
   */
  void check(RolloutBlockers blockers, Consumer<String> notes) {
    List<Moved> moved = moved();
    directors.connectAll(moved.stream().map(Moved::atOldAddress).toList());
    for (Moved movedDirector : moved) {
      Member old = movedDirector.atOldAddress();
      if (isReachable(old)) {
        blockers.refuseIfAny(
            List.of(
                "%s still has %s, and would become a second master there with its old file"
                    .formatted(old.name(), old.address())),
            "start sluice there and do not leave it out, or first remove that address");
      } else {
        notes.accept(
            "sluice on %s must not start again with its old address %s: change the others first, then copy %s to it"
                .formatted(old.name(), old.address(), movedDirector.witness().path(FileText.MAIN)));
      }
    }
  }

  /** A director that is left out, and a participant that stops sending to its old address. */
  private record Moved(Member atOldAddress, RolloutParticipant witness) {}

  private List<Moved> moved() {
    List<Moved> moved = new ArrayList<>();
    for (Member member : members) {
      if (all.stream().anyMatch(p -> p.member().equals(member))) {
        continue;
      }
      for (RolloutParticipant witness : all) {
        String old = witness.formerAddressOf(member).orElse(null);
        if (old != null && witness.preview().droppedPeers().contains(old)) {
          moved.add(new Moved(new Member(member.name(), old), witness));
          break;
        }
      }
    }
    return moved;
  }

  private boolean isReachable(Member at) {
    try {
      var _ = directors.openReadOnly(at);
      return true;
    } catch (CommandException e) {
      return e.exitCode() == RolloutAgent.STOPPED || e.exitCode() == RolloutAgent.BUSY;
    }
  }
}
