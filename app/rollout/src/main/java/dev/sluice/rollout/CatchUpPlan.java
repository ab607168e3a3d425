package dev.sluice.rollout;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The plan for {@code sluice apply --from PEER}, which brings a director that has missed a change
 * up to date. It fetches the files that the peer runs; the command then applies them in an ordinary
 * rollout to all directors.
 *
 * @param options the operator's options, extended to skip the other directors that cannot be
 *     reached
 */
public record CatchUpPlan(
    RolloutGoal.Apply goal, List<Member> members, DirectorSiteMap sites, RolloutOptions options) {
  /**
   * Fetches the peer's files. The sessions are closed afterwards, so that the rollout can lock the
   * directors in its own order.
   */
  public static CatchUpPlan from(
      String peerName,
      Member local,
      List<Member> clusterMembers,
      Function<Member, RolloutAgentSession> connect,
      RolloutOptions options) {
    List<Member> peers = clusterMembers.stream().filter(member -> !member.equals(local)).toList();
    Member peer =
        peers.stream()
            .filter(member -> RolloutOptions.matches(peerName, member))
            .findFirst()
            .orElseThrow(() ->
                CommandException.failed(
                    "--from %s: name another director of the block: %s"
                        .formatted(
                            peerName,
                            peers.stream().map(Member::name).collect(Collectors.joining(", ")))));
    try (var directors = new RolloutSessionPool(connect)) {
      RunningFiles running = directors.openReadOnly(peer).running();
      List<Member> members = running.members();
      DirectorSiteMap sites = DirectorSiteMap.of(members, running.sites());
      FileSet files = directors.request(peer, Step.Plain.READ_FILES, FileSet.class);
      Member self =
          members.stream()
              .filter(m -> m.name().equals(local.name()) || m.address().equals(local.address()))
              .findFirst()
              .orElseThrow(() ->
                  CommandException.failed(
                      "the file of %s does not name %s: stop sluice here, or add it there"
                          .formatted(peer.name(), local.name())));
      List<String> skipped = new ArrayList<>(options.skipped());
      List<Member> others =
          members.stream()
              .filter(m ->
                  !m.equals(self)
                      && !m.address().equals(peer.address())
                      && !options.withSitesExpanded(sites).skips(m))
              .toList();
      directors.connectAll(others);
      others.stream().filter(m -> !isReachable(m, directors)).forEach(m -> skipped.add(m.name()));
      var origin = new RolloutFileOrigin(self.name(), peer.name(), Long.MAX_VALUE);
      return new CatchUpPlan(
          new RolloutGoal.Apply("the file of " + peer.name(), files, Map.of(), null, origin),
          members,
          sites,
          options.withSkipped(skipped));
    }
  }

  private static boolean isReachable(Member member, RolloutSessionPool directors) {
    try {
      var _ = directors.openReadOnly(member);
      return true;
    } catch (CommandException e) {
      return e.exitCode() == RolloutAgent.BUSY;
    }
  }

  /**
   * Returns the active files, and those that the last rollout installed only for other directors.
   * This method runs in the peer's agent, and fails while the peer runs an unconfirmed file on
   * trial.
   */
  static FileSet read(RolloutAgentHost host, Step.State state) {
    RunningFiles running = state.running();
    if (running.trial() != RunningFiles.Trial.NONE) {
      throw CommandException.failed("a file is on trial there; try again when that has ended");
    }
    Map<String, String> active = running.checksums();
    List<FileText> files = new ArrayList<>();
    active.forEach((name, checksum) ->
        files.add(
            host.readVersion(name, checksum)
                .orElseThrow(() ->
                    CommandException.failed(
                        running.path(name)
                            + " was edited and not reloaded; reload it there, or undo the edit"))));
    Stream.ofNullable(state.last())
        .flatMap(last -> last.after().files().stream())
        .filter(file -> !active.containsKey(file.name()))
        .flatMap(file -> host.read(file.name()).stream())
        .forEach(files::add);
    return new FileSet(files);
  }
}
