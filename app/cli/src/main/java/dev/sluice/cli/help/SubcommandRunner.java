package dev.sluice.cli.help;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.input.RequestErrorMessages;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.linux.SpellingSuggestions;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Parses the arguments of a subcommand and runs it. This is the only class that invokes picocli's
 * parser.
 *
 * <p>{@code Main} calls {@link #run} with the subcommand that the command line names. This class
 * adds the options that all subcommands share, handles {@code --help}, and turns parse errors into
 * short usage messages.
 */
public final class SubcommandRunner {
  /** The labels of the arguments and options that name an object. */
  private static final Set<String> NAME_LABELS =
      Set.of(
          "NAME", "INSTANCE", "NODE", "OBJECT", "SERVICE", "VIP", "VIP:PORT", "ADDRESS", "NETWORK");

  private SubcommandRunner() {}

  /**
   * Parses the arguments that follow the subcommand's name, runs the subcommand, and returns its
   * exit code. With {@code --help}, it prints the help page instead.
   */
  public static int run(
      String name, Subcommand subcommand, List<String> arguments, Subcommand.Context context) {
    OptionalInt done =
        arguments.isEmpty() ? subcommand.runWithoutArguments(context) : OptionalInt.empty();
    if (done.isPresent()) {
      return done.getAsInt();
    }
    CommandLine command = commandLine(name, subcommand);
    ParseResult line;
    try {
      line = command.parseArgs(arguments.toArray(String[]::new));
    } catch (ParameterException e) {
      throw CommandException.usage(
          name + ": " + usageMessage(e) + " (see 'sluice help " + name + "')");
    }
    if (line.isUsageHelpRequested()) {
      context.terminal().out().print(HelpPage.of(name));
      return dev.sluice.api.ExitCode.OK;
    }
    refuseEmptyNames(name, line);
    return subcommand.run(line, context);
  }

  /** An empty name comes from an unset shell variable, and must not select everything. */
  private static void refuseEmptyNames(String subcommand, ParseResult line) {
    for (ArgSpec argument : line.matchedArgs()) {
      if (NAME_LABELS.contains(argument.paramLabel())
          && argument.originalStringValues().stream().anyMatch(String::isBlank)) {
        String label =
            argument instanceof OptionSpec option ? option.longestName() : argument.paramLabel();
        throw CommandException.usage(subcommand + ": " + RequestErrorMessages.emptyName(label));
      }
    }
  }

  /**
   * Returns the options that every subcommand has. {@code Main} removes {@code --runtime-dir} and
   * {@code --pid-file} from the command line before it is parsed.
   */
  static List<OptionSpec> sharedOptions(String name) {
    return List.of(
        OptionSpec.builder("-h", "--help")
            .type(boolean.class)
            .usageHelp(true)
            .description("show the help of this command")
            .build(),
        OptionSpec.builder("--runtime-dir")
            .paramLabel("DIR")
            .type(String.class)
            .description(
                "the daemon's runtime directory (default: SLUICE_RUNTIME_DIR, or /run/sluice)")
            .build(),
        OptionSpec.builder("--pid-file")
            .paramLabel("FILE")
            .type(String.class)
            .description("select the daemon that was started with keepalived's option -p FILE")
            .hidden(name.equals("run")) // The option selects a running daemon, so 'run' refuses it.
            .build());
  }

  /** Returns a subcommand's picocli declaration, including the shared options. */
  public static CommandSpec spec(String name) {
    return commandLine(name, Objects.requireNonNull(Subcommands.create(name))).getCommandSpec();
  }

  private static CommandLine commandLine(String name, Subcommand subcommand) {
    CommandSpec spec = CommandSpec.create().name("sluice " + name);
    subcommand.declare(spec);
    for (OptionSpec option : sharedOptions(name)) {
      spec.addOption(option);
    }
    var command = new CommandLine(spec);
    command.setOverwrittenOptionsAllowed(true);
    // An argument that begins with @ is taken literally, not as a file of further arguments.
    command.setExpandAtFiles(false);
    command.setUnmatchedOptionsArePositionalParams(false);
    command.setCaseInsensitiveEnumValuesAllowed(true);
    return command;
  }

  private static String usageMessage(ParameterException e) {
    String text =
        switch (e) {
          case UnmatchedArgumentException u when u.isUnknownOption() -> unknownOption(u);
          case UnmatchedArgumentException u -> "unexpected " + quoted(u.getUnmatched());
          default -> lowerFirst(e.getMessage());
        };
    return text.lines().findFirst().orElse("bad usage");
  }

  private static String unknownOption(UnmatchedArgumentException e) {
    String word = e.getUnmatched().getFirst();
    String option = word.indexOf('=') < 0 ? word : word.substring(0, word.indexOf('='));
    List<String> known =
        e.getCommandLine().getCommandSpec().options().stream()
            .filter(o -> !o.hidden())
            .flatMap(o -> Arrays.stream(o.names()))
            .filter(n -> n.startsWith("--"))
            .toList();
    return "there is no option '"
        + option
        + "'"
        + SpellingSuggestions.forCommandWord(option, known)
            .map(m -> "; did you mean '" + m + "'?")
            .orElse("");
  }

  private static String quoted(List<String> arguments) {
    return "'" + String.join("', '", arguments) + "'";
  }

  private static String lowerFirst(@Nullable String text) {
    if (text == null || text.isEmpty()) {
      return "bad usage";
    }
    return Character.toLowerCase(text.charAt(0)) + text.substring(1);
  }
}
