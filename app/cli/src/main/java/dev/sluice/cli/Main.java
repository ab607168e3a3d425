package dev.sluice.cli;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonChoice;
import dev.sluice.cli.command.OwnCommandLine;
import dev.sluice.cli.command.StandardOutput;
import dev.sluice.cli.command.Terminal;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.ipvsadm.IpvsadmCommand;
import dev.sluice.cli.keepalived.KeepalivedCommand;
import dev.sluice.cli.run.DaemonProcess;
import dev.sluice.cli.verbs.HelpPage;
import dev.sluice.cli.verbs.VerbLine;
import dev.sluice.cli.verbs.Verbs;
import dev.sluice.config.KeepalivedCompat;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import java.nio.file.InvalidPathException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The entry point of {@code ./sluice}.
 *
 * <p>A line that starts with an option is keepalived's ({@code sluice -n -l -D -f FILE}); else the
 * first word is a verb. {@code --runtime-dir DIR} may stand anywhere and is taken off first.
 */
public final class Main {
  /**
   * The name the launcher was called by: {@code keepalived}, {@code ipvsadm}: the line is theirs.
   */
  private static final String CALLED_AS = "sluice.called";

  private static final String RUNTIME_DIR = "--runtime-dir";

  private static final String PID_FILE = "--pid-file";

  private Main() {}

  /** Ends the process with the verb's exit code. */
  public static void main(String[] args) {
    var out = new StandardOutput();
    var terminal = Terminal.ofProcess(out);
    int code = run(List.of(args), terminal);
    terminal.out().flush();
    String fault = out.fault();
    if (fault != null && !DaemonProcess.ran()) {
      // A script that runs 'sluice metrics > new && mv new old' must not lose the old file.
      terminal.complain("not all of the output could be written: " + fault);
      code = code == ExitCode.OK ? ExitCode.FAILED : code;
    }
    if (DaemonProcess.ran() || ending()) {
      System.exit(code);
    }
    // A command leaves nothing to the JVM's hooks, and System.exit would first look for a logger to
    // tell it: 5 ms.
    Runtime.getRuntime().halt(code);
  }

  /** Whether a signal ends the JVM already: its hooks are to finish, and the status is its own. */
  private static boolean ending() {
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
      terminal.complain(String.valueOf(e.getMessage()));
      return e.exitCode();
    } catch (SyscallException | UnsupportedKernelException e) {
      terminal.complain(String.valueOf(e.getMessage()));
      return ExitCode.FAILED;
    } catch (RuntimeException | Error e) {
      return lastResort(e, terminal);
    }
  }

  private static int lastResort(Throwable e, Terminal terminal) {
    boolean debug = "1".equals(terminal.environment().get("SLUICE_DEBUG"));
    terminal.complain(
        "internal error: "
            + e
            + (debug ? "" : "; this is a bug in sluice: SLUICE_DEBUG=1 shows where it happened"));
    if (debug) {
      e.printStackTrace(terminal.err());
    }
    return ExitCode.FAILED;
  }

  private static int dispatch(List<String> args, Terminal terminal) {
    List<String> words = new ArrayList<>();
    List<String> rest = new ArrayList<>();
    String asked = take(RUNTIME_DIR, "a directory", args, rest);
    String pidFile = take(PID_FILE, "a file", rest, words);
    if (asked != null && pidFile != null) {
      throw CommandException.usage("give either " + RUNTIME_DIR + " or " + PID_FILE);
    }
    Verb.Context context = context(asked, terminal);
    String called = System.getProperty(CALLED_AS, "");
    boolean ipvsadm = IpvsadmCommand.called(called);
    if (ipvsadm || (!words.isEmpty() && words.getFirst().equals("ipvsadm"))) {
      List<String> line = ipvsadm ? words : words.subList(1, words.size());
      return IpvsadmCommand.run(
          called, line, terminal, choose("ipvsadm", pidFile, context).runtime());
    }
    boolean keepalived = OwnCommandLine.calledKeepalived();
    if (pidFile != null
        && (keepalived || (!words.isEmpty() && words.getFirst().matches("run|-.*")))) {
      throw CommandException.usage(
          PID_FILE + " selects a running daemon; to set the pid file of a new daemon, use --pid");
    }
    if (keepalived || (!words.isEmpty() && words.getFirst().startsWith("-"))) {
      KeepalivedCompat.assumeName(keepalived);
      return KeepalivedCommand.run(words, terminal, context.runtime());
    }
    if (words.isEmpty()) {
      terminal.err().print(HelpPage.text());
      return ExitCode.USAGE;
    }
    String name = words.getFirst();
    Verb verb = Verbs.create(name);
    if (verb == null) {
      throw Verbs.unknown(name);
    }
    Verb.Context chosen = choose(name, pidFile, context);
    if (name.equals("check") || name.equals("doctor")) {
      KeepalivedCompat.assumeName(DaemonChoice.startsAsKeepalived(chosen.untrustedRuntime()));
    }
    if (name.equals("status") && pidFile == null && !context.runtimeAsked()) {
      String others = DaemonChoice.others(chosen.runtime());
      if (!others.isEmpty()) {
        terminal.err().println("sluice: " + others);
      }
    }
    return VerbLine.run(name, verb, words.subList(1, words.size()), chosen);
  }

  private static Verb.Context choose(String verb, @Nullable String pidFile, Verb.Context given) {
    if (pidFile == null && given.runtimeAsked()) {
      return given;
    }
    RuntimeDir main = RuntimeDir.of(null, Map.of());
    return new Verb.Context(
        given.terminal(),
        pidFile == null ? DaemonChoice.implied(verb, main) : DaemonChoice.byPidFile(pidFile, main),
        false);
  }

  private static Verb.Context context(@Nullable String asked, Terminal terminal) {
    String variable = terminal.environment().get(RuntimeDir.VARIABLE);
    try {
      return new Verb.Context(
          terminal,
          RuntimeDir.of(asked, terminal.environment()),
          asked != null || (variable != null && !variable.isEmpty()));
    } catch (InvalidPathException e) {
      throw CommandException.usage(RUNTIME_DIR + ": not a path: " + e.getMessage());
    }
  }

  /** Copies all words but {@code OPTION VALUE} and {@code OPTION=VALUE}. */
  private static @Nullable String take(
      String option, String what, List<String> args, List<String> others) {
    String asked = null;
    for (int i = 0; i < args.size(); i++) {
      String word = args.get(i);
      if (word.equals("--")) {
        others.addAll(args.subList(i, args.size()));
        break;
      }
      if (word.startsWith(option + "=")) {
        asked = word.substring(option.length() + 1);
      } else if (!word.equals(option)) {
        others.add(word);
        continue;
      } else if (++i < args.size()) {
        asked = args.get(i);
      } else {
        asked = "";
      }
      if (asked.isEmpty()) {
        throw CommandException.usage(option + " needs " + what);
      }
    }
    return asked;
  }
}
