package dev.sluice.cli.command;

import dev.sluice.api.command.CommandException;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import picocli.CommandLine.ParseResult;

/** Tells the operator what goes on in the daemon when Ctrl-C or SIGTERM ends a command. */
public final class InterruptionNotice {
  private InterruptionNotice() {}

  /** Runs the command, and prints the message if a signal ends the process meanwhile. */
  public static <T> T during(Terminal terminal, Supplier<String> message, Supplier<T> command) {
    var hook = new Thread(() -> terminal.printError(message.get()));
    try {
      Runtime.getRuntime().addShutdownHook(hook);
    } catch (IllegalStateException _) {
      throw CommandException.failed("interrupted; nothing was changed");
    }
    try {
      return command.get();
    } finally {
      try {
        Runtime.getRuntime().removeShutdownHook(hook);
      } catch (IllegalStateException _) {
        // A signal has already started the hook.
      }
    }
  }

  /**
   * Runs a command that the daemon completes without its client.
   *
   * @param inverse the arguments of the command that undoes it
   */
  public static int unlessDryRun(
      ParseResult line, Subcommand.Context context, String inverse, IntSupplier command) {
    String message =
        "interrupted, but the daemon completes what it has received: 'sluice status' shows the result, and 'sluice "
            + inverse
            + "' undoes it";
    return line.hasMatchedOption("--dry-run")
        ? command.getAsInt()
        : during(context.terminal(), () -> message, command::getAsInt);
  }
}
