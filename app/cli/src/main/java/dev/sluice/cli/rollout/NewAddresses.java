package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Member;
import dev.sluice.cli.command.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** A director that gets a new address and is left out keeps a file that names the old one. */
record NewAddresses(List<Participant> all, List<Member> members, Directors directors) {
  /** Refuses to leave out one that could still run at its old address, where no adverts come. */
  void check(Objections objections, Consumer<String> notes) {
    List<Moved> moved = moved();
    directors.connectAll(moved.stream().map(Moved::atOldAddress).toList());
    for (Moved one : moved) {
      Member old = one.atOldAddress();
      if (answers(old)) {
        objections.refuseIfAny(
            List.of(
                "%s still has %s, and would become a second master there with its old file"
                    .formatted(old.name(), old.address())),
            "start sluice there and do not leave it out, or first remove that address");
      } else {
        notes.accept(
            "sluice on %s must not start again with its old address %s: change the others first, then copy %s to it"
                .formatted(old.name(), old.address(), one.witness().path(FileText.MAIN)));
      }
    }
  }

  /** A director that is left out, and a participant that stops sending to its old address. */
  private record Moved(Member atOldAddress, Participant witness) {}

  private List<Moved> moved() {
    List<Moved> moved = new ArrayList<>();
    for (Member member : members) {
      if (all.stream().anyMatch(p -> p.member().equals(member))) {
        continue;
      }
      for (Participant witness : all) {
        String old = witness.formerAddressOf(member).orElse(null);
        if (old != null && witness.preview().droppedPeers().contains(old)) {
          moved.add(new Moved(new Member(member.name(), old), witness));
          break;
        }
      }
    }
    return moved;
  }

  private boolean answers(Member at) {
    try {
      var _ = directors.look(at);
      return true;
    } catch (CommandException e) {
      return e.exitCode() == Agent.STOPPED || e.exitCode() == Agent.BUSY;
    }
  }
}
