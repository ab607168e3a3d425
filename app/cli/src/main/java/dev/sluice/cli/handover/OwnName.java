package dev.sluice.cli.handover;

import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.Verb;
import dev.sluice.config.ConfigEnvironment;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.ParseResult;

/** The NAME in {@code drain director NAME} and its like, which act only on the local machine. */
public final class OwnName {
  private OwnName() {}

  /**
   * Ends the command if it names anything but this director. The message must not advise leaving
   * the name out here, because that would drain the wrong machine.
   */
  public static void demand(String verb, ParseResult line, Verb.Context context) {
    String name = line.matchedPositionalValue(1, (String) null);
    if (name == null) {
      return;
    }
    List<Member> members = members(context);
    List<Member> named =
        members.stream().filter(m -> m.name().equals(name) || m.address().equals(name)).toList();
    if (named.stream().anyMatch(OwnName::isThisMachine)) {
      return;
    }
    if (named.isEmpty() && !members.isEmpty()) {
      throw CommandException.usage(
          "%s: there is no director '%s'; the cluster block names %s"
              .formatted(
                  verb,
                  name,
                  members.stream().map(Member::name).collect(Collectors.joining(", "))));
    }
    throw CommandException.usage(
        "%1$s: this command acts only on the machine where it runs, and nothing was changed. To %1$s %2$s, log in to %2$s and run 'sluice %1$s %3$s' there"
            .formatted(verb, name, line.matchedPositionalValue(0, "")));
  }

  private static List<Member> members(Verb.Context context) {
    try {
      return DaemonQuestion.ask(context.runtime(), new Request.ListFiles(), RunningFiles.class)
          .members();
    } catch (CommandException _) {
      return List.of(); // Without the daemon's answer, no name is known to be this director's.
    }
  }

  private static boolean isThisMachine(Member member) {
    return ConfigEnvironment.ofThisMachine().isOwn(InetAddress.ofLiteral(member.address()));
  }
}
