package dev.sluice.cli.handover;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.config.ConfigEnvironment;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.ParseResult;

/**
 * Validates the optional NAME in {@code sluice drain director NAME} and similar commands. These
 * commands act only on the local host, so an operator who names another director must get an error
 * instead of draining this one.
 */
public final class LocalDirectorGuard {
  private LocalDirectorGuard() {}

  /**
   * Throws a usage error if the command names anything but this director. The message must not
   * advise omitting the name, because that would drain the wrong host.
   */
  public static void requireLocal(String subcommand, ParseResult line, Subcommand.Context context) {
    String name = line.matchedPositionalValue(1, (String) null);
    if (name == null) {
      return;
    }
    List<Member> members;
    try {
      members = members(context);
    } catch (CommandException _) {
      members = List.of(); // Without the daemon's answer, no name is known to be this director's.
    }
    if (members.isEmpty() || findOther(subcommand, name, members).isPresent()) {
      throw CommandException.usage(
          "%1$s: this command acts only on the machine where it runs, and nothing was changed. To %1$s %2$s, log in to %2$s and run 'sluice %1$s %3$s' there%4$s"
              .formatted(
                  subcommand,
                  name,
                  line.matchedPositionalValue(0, ""),
                  members.isEmpty() ? "" : ", or add --remote"));
    }
  }

  /**
   * Returns the director with this name or address, or empty if that is this one. Throws a usage
   * error if the {@code cluster} block does not have it.
   */
  public static Optional<Member> findOther(String subcommand, String name, List<Member> members) {
    List<Member> named =
        members.stream().filter(m -> m.name().equals(name) || m.address().equals(name)).toList();
    if (named.isEmpty()) {
      throw CommandException.usage(
          "%s: there is no director '%s'; the cluster block names %s"
              .formatted(
                  subcommand,
                  name,
                  members.stream().map(Member::name).collect(Collectors.joining(", "))));
    }
    return named.stream().anyMatch(LocalDirectorGuard::isThisHost)
        ? Optional.empty()
        : Optional.of(named.getFirst());
  }

  /** Asks the daemon for the directors of its {@code cluster} block. */
  public static List<Member> members(Subcommand.Context context) {
    return DaemonClient.request(context.runtime(), new Request.ListFiles(), RunningFiles.class)
        .members();
  }

  private static boolean isThisHost(Member member) {
    return ConfigEnvironment.ofThisHost().isHostAddress(InetAddress.ofLiteral(member.address()));
  }
}
