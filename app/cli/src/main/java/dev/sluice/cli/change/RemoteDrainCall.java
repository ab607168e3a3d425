package dev.sluice.cli.change;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Step;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.command.Terminal;
import dev.sluice.cli.config.RolloutCall;
import dev.sluice.cli.handover.LocalDirectorGuard;
import dev.sluice.rollout.AgentDrain;
import dev.sluice.rollout.RolloutAgentSession;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Carries out {@code drain director NAME --remote} and its relatives. It logs in as a rollout does,
 * so the same keys and the same rule of sudo are enough, and lets the agent there run the command.
 */
public final class RemoteDrainCall {
  private static final String REMOTE = "--remote";

  /** The options that concern the host on which the operator types. */
  private static final Set<String> KEPT_HERE = Set.of(REMOTE, "--ssh", "--sudo", "--runtime-dir");

  private RemoteDrainCall() {}

  /** Declares {@code --remote} and the options of its login. */
  public static void declare(CommandSpec spec) {
    Declare.flag(
        spec,
        REMOTE,
        "for a director or machine: run the command on the one with this NAME, over ssh");
    RolloutCall.declareLoginOptions(spec, "with --remote: ");
  }

  /**
   * Runs the command on another director if the command line asks for that.
   *
   * @return the command's exit status there, or empty if the command is for this host
   */
  public static OptionalInt run(String subcommand, ParseResult line, Subcommand.Context context) {
    if (!line.hasMatchedOption(REMOTE)) {
      if (line.hasMatchedOption("--ssh") || line.hasMatchedOption("--sudo")) {
        throw CommandException.usage(subcommand + ": --ssh and --sudo need " + REMOTE);
      }
      return OptionalInt.empty();
    }
    String kind = line.matchedPositionalValue(0, "");
    if (!AgentDrain.KINDS.contains(kind) || !line.hasMatchedPositional(1)) {
      throw CommandException.usage(
          subcommand + ": --remote needs a director or a machine, and its name");
    }
    var call = new RolloutCall(line, context);
    call.validateOptions();
    List<Member> members = LocalDirectorGuard.members(context);
    if (members.isEmpty()) {
      throw CommandException.failed(
          subcommand + ": --remote needs a cluster block that names the directors");
    }
    String name = line.matchedPositionalValue(1, "");
    Member member = LocalDirectorGuard.findOther(subcommand, name, members).orElse(null);
    if (member == null) {
      return OptionalInt.empty();
    }
    // With the address, the director there refuses if ssh has reached another host.
    var arguments = new ArrayList<>(List.of(subcommand, kind, member.address()));
    line.matchedOptions().stream()
        .filter(option -> !KEPT_HERE.contains(option.longestName()))
        .forEach(option -> arguments.add(word(option)));
    try (RolloutAgentSession session = call.login().connect(member)) {
      Terminal terminal = context.terminal();
      // The lines say "this director", and the operator is on another one.
      String prefix = OutputFormat.of(line) == OutputFormat.JSON ? "" : member.name() + ": ";
      var drain = new Step.Drain(arguments, terminal.user());
      String doubt =
          line.hasMatchedOption("--dry-run")
              ? ""
              : ". If the command has reached it, %s may already be %sed: 'sluice get directors' shows its state"
                  .formatted(member.name(), subcommand);
      try {
        return OptionalInt.of(relay(session, drain, prefix, terminal));
      } catch (CommandException e) {
        throw CommandException.failed(e.getMessage() + doubt);
      }
    } catch (CommandException e) {
      throw CommandException.failed(
          "%s: %s: %s".formatted(subcommand, member.name(), e.getMessage()));
    }
  }

  /**
   * Returns the options with which another command reaches the same director, each after a space.
   */
  public static String loginOptions(ParseResult line, Subcommand.Context context) {
    return line.hasMatchedOption(REMOTE)
        ? " " + REMOTE + new RolloutCall(line, context).login().wording().login()
        : "";
  }

  private static String word(OptionSpec option) {
    List<String> values = option.originalStringValues();
    return option.longestName() + (option.arity().max() == 0 ? "" : "=" + values.getLast());
  }

  private static int relay(
      RolloutAgentSession session, Step.Drain drain, String prefix, Terminal terminal) {
    for (Step step = drain; ; step = Step.Plain.AWAIT_DRAIN) {
      Step.Output output = session.request(step, Step.Output.class);
      output.out().forEach(text -> terminal.out().println(prefix + text));
      output.err().forEach(text -> terminal.err().println(prefix + text));
      if (output.exitStatus() != null) {
        return output.exitStatus();
      }
    }
  }
}
