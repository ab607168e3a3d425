package dev.sluice.cli.verbs;

import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.Verb;
import dev.sluice.linux.Suggestion;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** The picocli side of a verb: the only place that parses with it. */
public final class VerbLine {
  private VerbLine() {}

  /** Parses the words after the verb's name, and runs it; {@code --help} prints its page. */
  public static int run(String name, Verb verb, List<String> words, Verb.Context context) {
    OptionalInt done = words.isEmpty() ? verb.runPlain(context) : OptionalInt.empty();
    if (done.isPresent()) {
      return done.getAsInt();
    }
    CommandLine command = commandLine(name, verb);
    ParseResult line;
    try {
      line = command.parseArgs(words.toArray(String[]::new));
    } catch (ParameterException e) {
      throw CommandException.usage(name + ": " + sentence(e) + " (see 'sluice help " + name + "')");
    }
    if (line.isUsageHelpRequested()) {
      context.terminal().out().print(HelpPage.of(name));
      return dev.sluice.api.ExitCode.OK;
    }
    return verb.run(line, context);
  }

  /** The options that every verb has. Main removes the last two from the line before parsing. */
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
            .hidden(name.equals("run")) // It selects a running daemon, so 'run' refuses it.
            .build());
  }

  /** A verb's options and texts. */
  public static CommandSpec spec(String name) {
    return commandLine(name, Objects.requireNonNull(Verbs.create(name))).getCommandSpec();
  }

  private static CommandLine commandLine(String name, Verb verb) {
    CommandSpec spec = CommandSpec.create().name("sluice " + name);
    verb.declare(spec);
    for (OptionSpec option : sharedOptions(name)) {
      spec.addOption(option);
    }
    var command = new CommandLine(spec);
    command.setOverwrittenOptionsAllowed(true);
    // A word that begins with @ is what it says, and not a file of further words.
    command.setExpandAtFiles(false);
    command.setUnmatchedOptionsArePositionalParams(false);
    command.setCaseInsensitiveEnumValuesAllowed(true);
    return command;
  }

  private static String sentence(ParameterException e) {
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
        + Suggestion.to(option, known).map(m -> "; did you mean '" + m + "'?").orElse("");
  }

  private static String quoted(List<String> words) {
    return "'" + String.join("', '", words) + "'";
  }

  private static String lowerFirst(@Nullable String text) {
    if (text == null || text.isEmpty()) {
      return "bad usage";
    }
    return Character.toLowerCase(text.charAt(0)) + text.substring(1);
  }
}
