package dev.sluice.rollout;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.Links;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Ensures that directors whose connection sync works before a rollout are still in sync after it.
 * {@link #check} finds the faults that the file shows, such as a missing peer or different ports.
 * Other faults, such as a firewall that blocks a new port, show only when the new files run, so
 * {@link RolloutCoordinator} calls {@link #verify} when all directors run them on trial, before
 * they are installed.
 *
 * @param all the directors that take part
 * @param members all directors of the cluster block
 */
record RolloutSyncCheck(List<RolloutParticipant> all, List<Member> members) {
  /**
   * Adds a blocker for each live peer that the new files omit, or that would use another sync port.
   * A peer outside the cluster block may be dropped.
   */
  void check(RolloutBlockers blockers) {
    for (RolloutParticipant director : all) {
      Links links = director.preview().links();
      for (Member peer : livePeers(director).flatMap(a -> owner(a).stream()).toList()) {
        String reason =
            director.name() + " would no longer get the connections of " + peer.name() + ": ";
        if (addresses(peer).stream().noneMatch(links.syncPeers()::contains)) {
          blockers.refuseUnlessForced(
              List.of(reason + "no peer line has " + peer.address()),
              "peer lines replace the directors of the cluster block, so list those too");
        } else if (links(peer)
            .filter(peerLinks -> peerLinks.syncPort() != links.syncPort())
            .isPresent()) {
          blockers.refuseUnlessForced(
              List.of(reason + "their ports differ"),
              "give connection_sync the same port on all directors");
        }
      }
    }
  }

  /**
   * Waits until every director is in sync with its former peers again, and throws if that does not
   * happen.
   */
  void verify(RolloutSessionPool directors, RolloutBlockers blockers) {
    verify(all, _ -> true, directors, blockers);
  }

  /**
   * Verifies sync within one site only. Other sites may have to get the file first, as for a new
   * port.
   */
  void verifyAmong(
      List<RolloutParticipant> site, RolloutSessionPool directors, RolloutBlockers blockers) {
    Predicate<String> within =
        address -> site.stream().anyMatch(p -> addresses(p.member()).contains(address));
    verify(site, within, directors, blockers);
  }

  private void verify(
      List<RolloutParticipant> participants,
      Predicate<String> peers,
      RolloutSessionPool directors,
      RolloutBlockers blockers) {
    List<String> reasons = new ArrayList<>();
    for (RolloutParticipant director : participants) {
      Links links = director.preview().links();
      if (!reasons.isEmpty()) {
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
          .request(director.member(), new Step.AwaitPeers(expected), Step.Verdict.class)
          .reasons()
          .forEach(reason -> reasons.add(director.name() + ": " + reason));
    }
    blockers.refuseUnlessForced(reasons, "a takeover would break its connections: fix that first");
    if (!blockers.refusals().isEmpty()) {
      throw CommandException.failed(String.join("\n", blockers.refusals()));
    }
  }

  /**
   * Waits for the directors that are peers for the first time, and returns a warning if they do not
   * connect. Nothing has become worse then, so the change goes on.
   */
  Optional<String> awaitNewPeers(RolloutSessionPool directors) {
    for (RolloutParticipant director : all) {
      Links links = director.preview().links();
      List<String> added =
          all.stream()
              .filter(peer -> !peer.equals(director) && !director.listsInCluster(peer))
              .flatMap(peer ->
                  addresses(peer.member()).stream().filter(links.syncPeers()::contains).limit(1))
              .toList();
      if (!added.isEmpty()
          && directors
                  .request(director.member(), new Step.AwaitPeers(added), Step.Verdict.class)
                  .result()
              != Step.Verdict.Result.PASSED) {
        return Optional.of(
            """
            warning: %1$s is not in sync with %2$s, so a failover would break the connections; 'sluice status' there says why.
              If a firewall is the cause, allow port %3$d on every director:
                nftables:  meta l4proto { tcp, udp } th dport %3$d accept
                firewalld: firewall-cmd --permanent --add-port=%3$d/tcp --add-port=%3$d/udp && firewall-cmd --reload
                ufw:       ufw allow %3$d\
            """
                .formatted(director.name(), String.join(" or ", added), links.syncPort()));
      }
    }
    return Optional.empty();
  }

  private static Stream<String> livePeers(RolloutParticipant of) {
    return of.state().livePeers().stream();
  }

  private Optional<Member> owner(String address) {
    return members.stream().filter(member -> addresses(member).contains(address)).findFirst();
  }

  /**
   * Returns all addresses of a director. Connection sync may use another network than the cluster
   * block does.
   */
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
