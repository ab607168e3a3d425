package dev.sluice.cli;

import dev.sluice.api.ExitCode;
import dev.sluice.cli.help.SubcommandRunner;
import dev.sluice.cli.help.Subcommands;
import dev.sluice.cli.ipvsadm.IpvsadmSyntax;
import dev.sluice.diagnose.otherdaemons.GnuOptionParser.BadLineException;
import dev.sluice.diagnose.otherdaemons.KeepalivedOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** Passes a command line to sluice's own parsers, without changing anything on this machine. */
final class CommandSyntax {
  /** Verbs that check their arguments themselves, and change nothing without a daemon. */
  private static final Set<String> SAFE_TO_RUN =
      Set.of(
          "get",
          "why",
          "which",
          "trace",
          "drain",
          "maintenance",
          "undrain",
          "set",
          "add",
          "remove",
          "reset",
          "switchover",
          "apply",
          "diff",
          "token",
          "announce-config",
          "help");

  private CommandSyntax() {}

  /**
   * The usage error of a command line, if it has one. A verb without arguments only names the
   * command, and is accepted.
   *
   * @param words the words after {@code sluice}
   * @param runtimeDirectory a temporary directory that no daemon uses
   */
  static Optional<String> error(List<String> words, Path runtimeDirectory) {
    String verb = words.getFirst();
    List<String> arguments = words.subList(1, words.size());
    try {
      if (verb.startsWith("-")) {
        KeepalivedOptions.parse(words);
        return Optional.empty();
      } else if (!Subcommands.names().contains(verb)) {
        return Optional.of("no such verb");
      } else if (arguments.isEmpty()) {
        return Optional.empty();
      } else if (verb.equals("ipvsadm")) {
        return IpvsadmSyntax.error(arguments);
      } else if (isSafeToRun(verb, arguments)) {
        CommandLine run =
            CommandLine.run(
                Map.of("SLUICE_RUNTIME_DIR", runtimeDirectory.toString()),
                words.toArray(String[]::new));
        return run.exitCode() == ExitCode.USAGE ? Optional.of(run.err()) : Optional.empty();
      }
      return unknownAction(
          SubcommandRunner.spec(verb).commandLine().parseArgs(arguments.toArray(String[]::new)));
    } catch (ParameterException | BadLineException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /** A rollout would try to log in to the other directors. */
  private static boolean isSafeToRun(String verb, List<String> arguments) {
    return SAFE_TO_RUN.contains(verb)
        && !(verb.equals("apply") && (arguments.contains("--all") || arguments.contains("--from")));
  }

  /** Compares a word with the choices that its label lists, as in {@code add|remove|script}. */
  private static Optional<String> unknownAction(ParseResult line) {
    for (PositionalParamSpec parameter : line.matchedPositionals()) {
      String label = parameter.paramLabel();
      if (label.matches("[a-z]+(\\|[a-z]+)+")
          && !parameter.stringValues().stream().allMatch(word -> word.matches(label))) {
        return Optional.of("expected " + label);
      }
    }
    return Optional.empty();
  }
}
