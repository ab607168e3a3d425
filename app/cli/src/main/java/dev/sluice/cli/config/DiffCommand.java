package dev.sluice.cli.config;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.config.DiffAnswer;
import dev.sluice.api.config.DriftAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.FileText;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OptionParsers;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.linux.Advice;
import dev.sluice.rollout.RolloutSourceFile;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice diff [FILE]}, which prints what a configuration file would change in the
 * running daemon. With {@code --peer}, it compares the running services with those of the other
 * directors instead. The daemon computes both comparisons.
 */
public final class DiffCommand implements Subcommand {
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
            "The exit status is 0 if nothing would change, 3 if something would change or an error is new, and"
                + " 1 if the daemon would refuse the file.",
            "With --peer, it is 0 if all peers have the same services, 3 if a peer differs,"
                + " and 1 if a peer cannot be compared.");
    Declare.flag(
        spec, "--peer", "compare the running services with those of the other directors instead");
    Declare.argument(
        spec,
        "FILE",
        "0..1",
        "the file to compare (default: the daemon's own file, as it is on disk now)");
    OutputFormat.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Show what a new file would change", "sluice diff sluice.conf"),
        new Example("Check that all directors run the same services", "sluice diff --peer"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    OutputFormat output = OutputFormat.of(line);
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
      answer = DaemonClient.request(context.runtime(), new Request.Diff(null), DiffAnswer.class);
    } else {
      Path path = OptionParsers.path("diff", file);
      try (var call = new ConfigurationInstaller(context, path)) {
        RolloutSourceFile.relativeIncludes(path)
            .ifPresent(includes -> stageIncludes(call, path, includes, context.terminal().err()));
        answer =
            DaemonClient.request(
                context.runtime(), new Request.Diff(call.staged.candidate()), DiffAnswer.class);
      }
    }
    if (output == OutputFormat.JSON) {
      context.terminal().out().println(ApiJson.toJson(answer));
    } else {
      print(answer, context.terminal().out());
      if (answer.refused() != null) {
        String of = answer.configFile();
        String refusal =
            context
                .terminal()
                .wording()
                .text(Advice.received(answer.refused(), answer.refusedParts()));
        context.terminal().printError((of.isEmpty() ? "" : of + " would be refused: ") + refusal);
      }
    }
    return answer.refused() != null ? ExitCode.FAILED : matches(answer) ? ExitCode.OK : ExitCode.NO;
  }

  private static boolean matches(DiffAnswer answer) {
    return answer.changes().isEmpty() && answer.newErrors().isEmpty();
  }

  /**
   * Lets the daemon compare what {@code apply --all} would install: the included files beside a
   * file that has a cluster block. If there are none, the daemon reads its installed files.
   */
  private static void stageIncludes(
      ConfigurationInstaller call, Path file, List<FileText> includes, PrintStream err) {
    Path daemonFolder = call.director.main().resolveSibling("");
    if (daemonFolder.normalize().equals(file.toAbsolutePath().resolveSibling("").normalize())) {
      return;
    }
    if (includes.stream().allMatch(include -> Path.of(include.name()).isAbsolute())) {
      err.printf(
          "note: the folder of %s has none of its included files, so they were read from %s; 'apply --all' needs a copy of the whole folder%n",
          file, daemonFolder);
    } else {
      call.staged.write(call.director.main(), includes);
      err.printf(
          "note: the included files were read from the folder of %s, as 'apply --all' does; 'apply' without --all reads them from %s%n",
          file, daemonFolder);
    }
  }

  private static int comparePeers(OutputFormat output, Context context) {
    DriftAnswer answer =
        DaemonClient.request(context.runtime(), new Request.DiffPeers(), DriftAnswer.class);
    if (output == OutputFormat.JSON) {
      context.terminal().out().println(ApiJson.toJson(answer));
    } else if (answer.peers().isEmpty()) {
      context
          .terminal()
          .printError(
              "there is no peer to compare with: name the other directors in connection_sync");
    } else {
      PeerDiffFormatter.print(answer, context.terminal().out(), context.terminal()::printError);
    }
    return PeerDiffFormatter.exitStatus(answer);
  }

  /**
   * Prints a line for each change, and then for each setting of the file that a runtime override
   * would hide.
   */
  static void print(DiffAnswer answer, PrintStream out) {
    if (matches(answer) && answer.refused() == null) {
      out.println(
          answer.configFile()
              + " matches the running configuration, generation "
              + answer.generation());
    }
    answer.changes().forEach(out::println);
    answer.newErrors().forEach(error -> out.println(ReloadCommand.NEW_ERROR + error));
    answer.overridden().forEach(out::println);
  }
}
