package dev.sluice.cli.config;

import dev.sluice.api.Api;
import dev.sluice.api.ExitCode;
import dev.sluice.api.config.DiffAnswer;
import dev.sluice.api.config.DriftAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.RunSettings;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.rollout.OfferedIncludes;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice diff [FILE]}: what would change. */
public final class DiffVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Shows what a configuration file would change, compared with the running"
                + " configuration.",
            "If FILE has a cluster block, and its included files are in its own directory,"
                + " they are read from there, as 'apply --all' does. Otherwise they are read from"
                + " the directory of the daemon's file.")
        .footer(
            "The exit status is 0 if nothing would change, 3 if something would change, and"
                + " 1 if the daemon would refuse the file.",
            "With --peer, it is 0 if all peers have the same services, 3 if a peer differs,"
                + " and 1 if a peer cannot be compared.");
    spec.addOption(
        OptionSpec.builder("--peer")
            .type(boolean.class)
            .description("compare the running services with those of the other directors instead")
            .build());
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("0")
            .arity("0..1")
            .required(false)
            .paramLabel("FILE")
            .type(String.class)
            .description(
                "the file to compare (default: the daemon's own file, as it is on disk now)")
            .build());
    Output.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Show what a new file would change", "sluice diff sluice.conf"),
        new Example("Check that all directors run the same services", "sluice diff --peer"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    Output output = Output.of(line);
    String file = line.matchedPositionalValue(0, (String) null);
    if (line.hasMatchedOption("--peer")) {
      if (file != null) {
        throw CommandException.usage(
            "--peer compares the running services, so it cannot be combined with FILE");
      }
      return comparePeers(output, context);
    }
    DiffAnswer answer;
    if (file == null) {
      answer = DaemonQuestion.ask(context.runtime(), new Request.Diff(null), DiffAnswer.class);
    } else {
      Path path = RunSettings.path("diff", file);
      try (var offered = OfferedFile.of(path, context.runtime());
          var includes = new OfferedIncludes(context.runtime(), offered.candidate())) {
        includes.offerBeside(
            path,
            () -> Path.of(new ConfigurationCall(context, false).configFile()),
            note -> context.terminal().err().println("note: " + note));
        answer =
            DaemonQuestion.ask(
                context.runtime(), new Request.Diff(offered.candidate()), DiffAnswer.class);
      }
    }
    if (output == Output.JSON) {
      context.terminal().out().println(Api.toJson(answer));
    } else {
      print(answer, context.terminal().out());
      if (answer.refused() != null) {
        String of = answer.configFile();
        context
            .terminal()
            .complain((of.isEmpty() ? "" : of + " would be refused: ") + answer.refused());
      }
    }
    return answer.refused() != null
        ? ExitCode.FAILED
        : answer.changes().isEmpty() ? ExitCode.OK : ExitCode.NO;
  }

  private static int comparePeers(Output output, Context context) {
    DriftAnswer answer =
        DaemonQuestion.ask(context.runtime(), new Request.DiffPeers(), DriftAnswer.class);
    if (output == Output.JSON) {
      context.terminal().out().println(Api.toJson(answer));
    } else if (answer.peers().isEmpty()) {
      context
          .terminal()
          .complain(
              "there is no peer to compare with: name the other directors in connection_sync");
    } else {
      DriftText.print(answer, context.terminal().out(), context.terminal()::complain);
    }
    return DriftText.exitStatus(answer);
  }

  /** A line for each change, then for each line of the file that would not count. */
  static void print(DiffAnswer answer, PrintStream out) {
    if (answer.changes().isEmpty() && answer.refused() == null) {
      out.println(
          answer.configFile()
              + " matches the running configuration, generation "
              + answer.generation());
    }
    answer.changes().forEach(out::println);
    answer.overridden().forEach(out::println);
  }
}
