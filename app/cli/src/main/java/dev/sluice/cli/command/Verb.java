package dev.sluice.cli.command;

import dev.sluice.api.RuntimeDir;
import dev.sluice.daemon.process.RuntimeOwner;
import java.util.List;
import java.util.OptionalInt;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** One verb of {@code sluice}. */
public interface Verb {
  /**
   * Declares the arguments, options and help texts, from which the help, the man page, the manual
   * and shell completion are generated. Each string of the description and the footer is a
   * paragraph. An argument that takes fixed words lists them as its completion candidates. The
   * options that all verbs share are added by the caller.
   *
   * @param spec named already
   */
  void declare(CommandSpec spec);

  /** The examples for the help, the man page and the manual, with the most common use first. */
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
   * Does it.
   *
   * @return the exit code
   * @throws CommandException to end with one sentence
   */
  int run(ParseResult line, Context context);

  /**
   * Does what the verb's name alone asks for. A verb that people call all day answers here: reading
   * options takes longer than the rest of it.
   *
   * @return the exit code; empty: {@link #run} does it
   */
  default OptionalInt runPlain(Context context) {
    return OptionalInt.empty();
  }

  /**
   * The surroundings of a verb.
   *
   * @param runtime of {@code --runtime-dir}, the environment, or the default
   * @param runtimeAsked whether one of the first two was given
   */
  record Context(Terminal terminal, RuntimeDir runtime, boolean runtimeAsked) {
    /**
     * The directories of the daemon.
     *
     * @throws CommandException when another user may write there
     */
    @Override
    public RuntimeDir runtime() {
      String objection = RuntimeOwner.objection(runtime);
      if (objection != null) {
        throw CommandException.failed(objection);
      }
      return runtime;
    }

    /** The same without that check, for a hint on which nothing depends. */
    public RuntimeDir untrustedRuntime() {
      return runtime;
    }
  }
}
