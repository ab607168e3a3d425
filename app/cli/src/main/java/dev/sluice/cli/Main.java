package dev.sluice.cli;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.cli.command.DaemonSelector;
import dev.sluice.cli.command.ErrorTrackingStdout;
import dev.sluice.cli.command.ProcessCommandLine;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.command.Terminal;
import dev.sluice.cli.help.HelpPage;
import dev.sluice.cli.help.SubcommandRunner;
import dev.sluice.cli.help.Subcommands;
import dev.sluice.cli.ipvsadm.IpvsadmCommand;
import dev.sluice.cli.keepalived.KeepalivedCommand;
import dev.sluice.cli.run.DaemonProcess;
import dev.sluice.config.Confinement;
import dev.sluice.config.KeepalivedCompat;
import dev.sluice.linux.ProcessLocale;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.process.DaemonUser;
import java.nio.file.InvalidPathException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The entry point of the {@code sluice} program: dispatches a command line and turns its result
 * into the exit code.
 *
 * <p>There are three kinds of command line. A line that starts with an option has keepalived's
 * syntax ({@code sluice -n -l -D -f FILE}). A line that starts with {@code ipvsadm} has ipvsadm's
 * syntax. The same applies if the launcher script was called by one of these two names. In any
 * other line, the first token names a {@link Subcommand}.
 *
 * <p>{@code --runtime-dir DIR} and {@code --pid-file FILE} select one of the host's daemons. They
 * may appear anywhere in the line, and are removed before the rest is parsed.
 */
public final class Main {
  /**
   * The system property with the name by which the launcher script was called, such as {@code
   * keepalived} or {@code ipvsadm}. That name selects the syntax of the command line.
   */
  private static final String CALLED_AS = "sluice.called";

  private static final String RUNTIME_DIR = "--runtime-dir";

  private static final String PID_FILE = "--pid-file";

  private Main() {}

  /** Runs the command line and ends the process with its exit code. */
  public static void main(String[] args) {
    ProcessLocale.useEnglish();
    var out = new ErrorTrackingStdout();
    var terminal = Terminal.ofProcess(out);
    int code = run(List.of(args), terminal);
    terminal.out().flush();
    String fault = out.writeError();
    if (fault != null && !DaemonProcess.hasRun()) {
      // A script that runs 'sluice metrics > new && mv new old' must not lose the old file.
      terminal.printError("not all of the output could be written: " + fault);
      code = code == ExitCode.OK ? ExitCode.FAILED : code;
    }
    if (DaemonProcess.hasRun() || isShuttingDown()) {
      System.exit(code);
    }
    // A short-lived command needs no shutdown hooks, and System.exit would spend 5 ms finding a
    // logger for the exit.
    Runtime.getRuntime().halt(code);
  }

  /**
   * Returns whether a signal is already shutting the JVM down. In that case the shutdown hooks must
   * finish, and the signal determines the exit status.
   */
  private static boolean isShuttingDown() {
    try {
      Runtime.getRuntime().addShutdownHook(new Thread());
      return false;
    } catch (IllegalStateException e) {
      return true;
    }
  }

  /** Runs one command line; never throws. */
  public static int run(List<String> args, Terminal terminal) {
    try {
      return dispatch(args, terminal);
    } catch (CommandException e) {
      terminal.printError(String.valueOf(e.getMessage()));
      return e.exitCode();
    } catch (SyscallException | UnsupportedKernelException e) {
      terminal.printError(String.valueOf(e.getMessage()));
      return ExitCode.FAILED;
    } catch (RuntimeException | Error e) {
      return reportInternalError(e, terminal);
    }
  }

  private static int reportInternalError(Throwable e, Terminal terminal) {
    boolean debug = "1".equals(terminal.environment().get("SLUICE_DEBUG"));
    terminal.printError(
        "internal error: "
            + e
            + (debug ? "" : "; this is a bug in sluice: SLUICE_DEBUG=1 shows where it happened"));
    if (debug) {
      e.printStackTrace(terminal.err());
    }
    return ExitCode.FAILED;
  }

  private static int dispatch(List<String> args, Terminal terminal) {
    List<String> tokens = new ArrayList<>();
    List<String> rest = new ArrayList<>();
    String runtimeDir = extractOption(RUNTIME_DIR, "a directory", args, rest);
    String pidFile = extractOption(PID_FILE, "a file", rest, tokens);
    if (runtimeDir != null && pidFile != null) {
      throw CommandException.usage("give either " + RUNTIME_DIR + " or " + PID_FILE);
    }
    Subcommand.Context context = context(runtimeDir, terminal);
    String called = System.getProperty(CALLED_AS, "");
    boolean ipvsadm = IpvsadmCommand.isIpvsadmName(called);
    if (ipvsadm || (!tokens.isEmpty() && tokens.getFirst().equals("ipvsadm"))) {
      List<String> line = ipvsadm ? tokens : tokens.subList(1, tokens.size());
      return IpvsadmCommand.run(
          called, line, terminal, selectDaemon("ipvsadm", pidFile, context).runtime());
    }
    boolean keepalived = ProcessCommandLine.calledKeepalived();
    if (pidFile != null
        && (keepalived || (!tokens.isEmpty() && tokens.getFirst().matches("run|-.*")))) {
      throw CommandException.usage(
          PID_FILE + " selects a running daemon; to set the pid file of a new daemon, use --pid");
    }
    if (keepalived || (!tokens.isEmpty() && tokens.getFirst().startsWith("-"))) {
      KeepalivedCompat.assumeName(keepalived);
      return KeepalivedCommand.run(tokens, terminal, context.runtime());
    }
    if (tokens.isEmpty()) {
      terminal.err().print(HelpPage.overview());
      return ExitCode.USAGE;
    }
    String name = tokens.getFirst();
    Subcommand subcommand = Subcommands.create(name);
    if (subcommand == null) {
      throw Subcommands.unknown(name);
    }
    Subcommand.Context chosen = selectDaemon(name, pidFile, context);
    if (name.equals("check") || name.equals("doctor") || name.equals("bug-report")) {
      KeepalivedCompat.assumeName(DaemonSelector.startsAsKeepalived(chosen.untrustedRuntime()));
    }
    if (name.equals("check") && DaemonUser.controls(chosen.untrustedRuntime().state())) {
      Confinement.assume(Confinement.ofService());
    }
    if (name.equals("status") && pidFile == null && !context.runtimeExplicit()) {
      String others = DaemonSelector.describeOthers(chosen.runtime());
      if (!others.isEmpty()) {
        terminal.err().println("sluice: " + others);
      }
    }
    return SubcommandRunner.run(name, subcommand, tokens.subList(1, tokens.size()), chosen);
  }

  private static Subcommand.Context selectDaemon(
      String subcommand, @Nullable String pidFile, Subcommand.Context given) {
    if (pidFile == null && given.runtimeExplicit()) {
      return given;
    }
    RuntimeDir main = RuntimeDir.of(null, Map.of());
    return new Subcommand.Context(
        given.terminal(),
        pidFile == null
            ? DaemonSelector.selectDefault(subcommand, main)
            : DaemonSelector.byPidFile(pidFile, main),
        false);
  }

  private static Subcommand.Context context(@Nullable String runtimeDir, Terminal terminal) {
    String variable = terminal.environment().get(RuntimeDir.VARIABLE);
    try {
      return new Subcommand.Context(
          terminal,
          RuntimeDir.of(runtimeDir, terminal.environment()),
          runtimeDir != null || (variable != null && !variable.isEmpty()));
    } catch (InvalidPathException e) {
      throw CommandException.usage(RUNTIME_DIR + ": not a path: " + e.getMessage());
    }
  }

  /**
   * Returns the value of {@code OPTION VALUE} or {@code OPTION=VALUE}, or null if the option is
   * absent. Copies all other arguments to {@code others}.
   */
  private static @Nullable String extractOption(
      String option, String what, List<String> args, List<String> others) {
    String value = null;
    for (int i = 0; i < args.size(); i++) {
      String word = args.get(i);
      if (word.equals("--")) {
        others.addAll(args.subList(i, args.size()));
        break;
      }
      if (word.startsWith(option + "=")) {
        value = word.substring(option.length() + 1);
      } else if (!word.equals(option)) {
        others.add(word);
        continue;
      } else if (++i < args.size()) {
        value = args.get(i);
      } else {
        value = "";
      }
      if (value.isEmpty()) {
        throw CommandException.usage(option + " needs " + what);
      }
    }
    return value;
  }
}
