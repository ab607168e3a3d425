package dev.sluice.cli.command;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.daemon.process.RuntimeDirCheck;
import java.util.List;
import java.util.OptionalInt;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * A subcommand of {@code sluice}, such as {@code status} or {@code drain}.
 *
 * <p>An implementation declares its syntax on a picocli {@link CommandSpec}, and then runs with the
 * parsed command line. {@code Main} finds the subcommand by its name, and runs it once on the main
 * thread.
 */
public interface Subcommand {
  /**
   * Declares the arguments, options and help texts, from which the help, the man page, the manual
   * and shell completion are generated. Each string of the description and the footer is a
   * paragraph. An argument that takes fixed words lists them as its completion candidates. The
   * caller adds the options that all subcommands share.
   *
   * @param spec the specification to fill in, which already has its name
   */
  void declare(CommandSpec spec);

  /**
   * Returns the examples for the help, the man page and the manual, with the most common use first.
   */
  default List<Example> examples() {
    return List.of();
  }

  /**
   * An example of a command.
   *
   * @param purpose what the example does, as a sentence without a full stop
   * @param commands the shell commands, each on one line
   */
  record Example(String purpose, List<String> commands) {
    public Example(String purpose, String... commands) {
      this(purpose, List.of(commands));
    }
  }

  /**
   * Runs the subcommand.
   *
   * @return the exit code
   * @throws CommandException to end with an error message
   */
  int run(ParseResult line, Context context);

  /**
   * Runs the subcommand when it has no arguments, without building the option parser. Frequently
   * used subcommands implement this shortcut, because parsing options takes longer than their work.
   *
   * @return the exit code, or empty if {@link #run} is to be called instead
   */
  default OptionalInt runWithoutArguments(Context context) {
    return OptionalInt.empty();
  }

  /**
   * The environment in which a subcommand runs.
   *
   * @param runtime the daemon's directories, from {@code --runtime-dir}, the environment variable,
   *     or the default
   * @param runtimeExplicit whether the option or the environment variable was given
   */
  record Context(Terminal terminal, RuntimeDir runtime, boolean runtimeExplicit) {
    /**
     * Returns the daemon's directories, after checking that they can be trusted.
     *
     * @throws CommandException if another user may write to them
     */
    @Override
    public RuntimeDir runtime() {
      String problem = RuntimeDirCheck.rejectionReasonForCommand(runtime);
      if (problem != null) {
        throw CommandException.failed(problem);
      }
      return runtime;
    }

    /** Returns the daemon's directories without checking their owner. Use this only for hints. */
    public RuntimeDir untrustedRuntime() {
      return runtime;
    }
  }
}
