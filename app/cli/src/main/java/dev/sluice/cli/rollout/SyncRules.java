package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.Links;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Step;
import dev.sluice.cli.command.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Directors that are in sync before a change are in sync after it. The file shows some faults
 * beforehand; the others, such as a firewall before a new port, show after the last trial.
 */
record SyncRules(List<Participant> all, List<Member> members) {
  /** Refuses what the file shows. A peer outside the block may be dropped. */
  void check(Objections objections) {
    for (Participant director : all) {
      Links links = director.preview().links();
      if (links == null) {
        continue;
      }
      for (Member peer : livePeers(director).flatMap(a -> owner(a).stream()).toList()) {
        String reason =
            director.name() + " would no longer get the connections of " + peer.name() + ": ";
        if (addresses(peer).stream().noneMatch(links.syncPeers()::contains)) {
          objections.refuseUnlessForced(
              List.of(reason + "no peer line has " + peer.address()),
              "peer lines replace the directors of the cluster block, so list those too");
        } else if (links(peer)
            .filter(theirs -> theirs.syncPort() != links.syncPort())
            .isPresent()) {
          objections.refuseUnlessForced(
              List.of(reason + "their ports differ"),
              "give connection_sync the same port on all directors");
        }
      }
    }
  }

  /** Waits until the directors on trial have their peers back, and fails if they have not. */
  void verify(Directors directors, Objections objections) {
    verify(all, _ -> true, directors, objections);
  }

  /** The same within one site: the others may have to get the file first, as for a new port. */
  void verifyAmong(List<Participant> site, Directors directors, Objections objections) {
    Predicate<String> within =
        address -> site.stream().anyMatch(p -> addresses(p.member()).contains(address));
    verify(site, within, directors, objections);
  }

  private void verify(
      List<Participant> some, Predicate<String> peers, Directors directors, Objections objections) {
    List<String> reasons = new ArrayList<>();
    for (Participant director : some) {
      Links links = director.preview().links();
      if (links == null || !reasons.isEmpty()) {
        continue;
      }
      List<String> expected =
          livePeers(director)
              .filter(peers)
              .flatMap(address ->
                  Stream.concat(
                          Stream.of(address),
                          owner(address).stream().flatMap(peer -> addresses(peer).stream()))
                      .filter(links.syncPeers()::contains)
                      .limit(1))
              .toList();
      directors
          .ask(director.member(), new Step.AwaitPeers(expected), Step.Verdict.class)
          .reasons()
          .forEach(reason -> reasons.add(director.name() + ": " + reason));
    }
    objections.refuseUnlessForced(
        reasons, "a takeover would break its connections: fix that first");
    if (!objections.refusals().isEmpty()) {
      throw CommandException.failed(String.join("\n", objections.refusals()));
    }
  }

  private static Stream<String> livePeers(Participant of) {
    return of.state().livePeers().stream();
  }

  private Optional<Member> owner(String address) {
    return members.stream().filter(member -> addresses(member).contains(address)).findFirst();
  }

  /** Connection sync may use another network than the block. */
  private List<String> addresses(Member of) {
    return Stream.concat(
            Stream.of(of.address()), links(of).stream().flatMap(l -> l.addresses().stream()))
        .toList();
  }

  private Optional<Links> links(Member of) {
    return all.stream()
        .filter(p -> p.member().equals(of))
        .findFirst()
        .map(p -> p.preview().links());
  }
}
