package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.Step;
import dev.sluice.cli.command.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * {@code apply --from}: an ordinary change of all directors, with the files that a peer runs.
 *
 * @param options also skip the further directors that cannot be reached
 */
record CatchUp(Goal.Apply goal, List<Member> members, SiteMap sites, RolloutOptions options) {
  /** Fetches the files. The sessions end, so that the change can lock in its own order. */
  static CatchUp from(
      String word,
      Member local,
      List<Member> block,
      Function<Member, Session> connect,
      RolloutOptions options) {
    List<Member> peers = block.stream().filter(member -> !member.equals(local)).toList();
    Member peer =
        peers.stream()
            .filter(member -> RolloutOptions.names(word, member))
            .findFirst()
            .orElseThrow(() ->
                CommandException.failed(
                    "--from %s: name another director of the block: %s"
                        .formatted(
                            word,
                            peers.stream().map(Member::name).collect(Collectors.joining(", ")))));
    try (var directors = new Directors(connect)) {
      RunningFiles running = directors.look(peer).running();
      List<Member> members = running.members();
      SiteMap sites = SiteMap.of(members, running.sites());
      FileSet files =
          directors
              .askIfKnown(peer, Step.Plain.READ_FILES, FileSet.class)
              .orElseThrow(() -> failure(peer, "runs an older version of sluice"));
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
                      && !options.with(sites).skips(m))
              .toList();
      directors.connectAll(others);
      others.stream().filter(m -> !isReachable(m, directors)).forEach(m -> skipped.add(m.name()));
      var origin = new Origin(self.name(), peer.name(), Long.MAX_VALUE);
      return new CatchUp(
          new Goal.Apply("the file of " + peer.name(), files, Map.of(), null, origin),
          members,
          sites,
          options.withSkipped(skipped));
    }
  }

  private static CommandException failure(Member peer, String why) {
    return CommandException.failed(
        peer.name() + " " + why + ": run 'sluice apply FILE --all' there, with its own file");
  }

  private static boolean isReachable(Member member, Directors directors) {
    try {
      var _ = directors.look(member);
      return true;
    } catch (CommandException e) {
      return e.exitCode() == Agent.BUSY;
    }
  }

  /** The agent's part: what runs here, and what the last change brought for other directors. */
  static FileSet read(Machine machine, Step.State state) {
    RunningFiles running = state.running();
    if (running.trial() != RunningFiles.Trial.NONE) {
      throw CommandException.failed("a file is on trial there; try again when that has ended");
    }
    Map<String, String> active = running.checksums();
    List<FileText> files = new ArrayList<>();
    active.forEach((name, checksum) ->
        files.add(
            machine
                .read(name)
                .filter(file -> file.checksum().equals(checksum))
                .orElseThrow(() ->
                    CommandException.failed(
                        running.path(name)
                            + " was edited and not reloaded; reload it there, or undo the edit"))));
    Stream.ofNullable(state.last())
        .flatMap(last -> last.after().files().stream())
        .filter(file -> !active.containsKey(file.name()))
        .flatMap(file -> machine.read(file.name()).stream())
        .forEach(files::add);
    return new FileSet(files);
  }
}
