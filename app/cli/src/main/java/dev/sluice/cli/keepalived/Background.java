package dev.sluice.cli.keepalived;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.control.ControlClient;
import dev.sluice.api.control.ControlClient.NoDaemonException;
import dev.sluice.api.control.ControlClient.RefusedException;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.OwnCommandLine;
import dev.sluice.cli.command.Terminal;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.process.RunOptions.LogTarget;
import dev.sluice.daemon.process.StartLog;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.FileError;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * keepalived's way of starting: the command ends when the daemon runs. The JVM cannot fork, so it
 * has itself started again, detached from the terminal by setsid(1), with {@code -n}, and waits
 * until that one answers on its control socket, or ended.
 */
final class Background {
  private static final long PATIENCE_SECONDS = 60;
  private static final long GLANCE_MILLIS = 50;

  private Background() {}

  /** Starts the daemon; answers when it runs, or says why it does not. */
  static int start(RunOptions options, Terminal terminal) {
    RuntimeDir runtime = options.runtimeDir();
    Path complaints;
    Process daemon;
    try {
      complaints = StartLog.begin(runtime);
      List<String> command = new ArrayList<>(List.of("setsid"));
      command.addAll(OwnCommandLine.underTheSameName());
      command.addAll(arguments(options));
      daemon =
          new ProcessBuilder(command)
              .directory(new File("/"))
              .redirectInput(new File("/dev/null"))
              .redirectOutput(new File("/dev/null"))
              .redirectError(complaints.toFile())
              .start();
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot start in the background ("
              + FileError.reason(e)
              + "): run as root, or name a writable directory with --runtime-dir");
    }
    return await(daemon, runtime, complaints, terminal);
  }

  private static int await(Process daemon, RuntimeDir runtime, Path complaints, Terminal terminal) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
    while (System.nanoTime() < deadline) {
      StatusReport status = status(daemon.pid(), runtime);
      if (status != null) {
        // The daemon logs to syslog, and the user looks at the terminal.
        status.warnings().forEach(terminal::complain);
        return ExitCode.OK;
      }
      if (ended(daemon)) {
        if (daemon.exitValue() == ExitCode.OK) {
          return ExitCode.OK; // it started, and one of its scripts has stopped it already
        }
        terminal.err().print(text(complaints));
        throw new CommandException(
            daemon.exitValue(),
            "the daemon did not start (status "
                + daemon.exitValue()
                + "); the reason is printed above, or is in the system log");
      }
    }
    throw CommandException.failed(
        "the daemon (process "
            + daemon.pid()
            + ") does not answer on "
            + runtime.controlSocket()
            + " after "
            + PATIENCE_SECONDS
            + " s; it is still running; see the system log");
  }

  /** The status of the daemon with this pid; null: it does not answer yet. */
  private static @Nullable StatusReport status(long pid, RuntimeDir runtime) {
    if (!Files.exists(runtime.controlSocket())) {
      return null;
    }
    try (var daemon = ControlClient.open(runtime)) {
      StatusReport status = daemon.ask(Request.Status.withoutServices(), StatusReport.class);
      return status.pid() == pid ? status : null;
    } catch (NoDaemonException | RefusedException | RuntimeException e) {
      return null;
    }
  }

  /** Waits a moment for the end; most starts take a few of them. */
  private static boolean ended(Process daemon) {
    try {
      daemon.onExit().get(GLANCE_MILLIS, TimeUnit.MILLISECONDS);
      return true;
    } catch (TimeoutException e) {
      return false;
    } catch (ExecutionException e) {
      return !daemon.isAlive();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CommandException.failed("interrupted; the daemon (process " + daemon.pid() + ") runs");
    }
  }

  private static String text(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      return "";
    }
  }

  /** The line that makes a child with these options, in the foreground, logging to syslog. */
  static List<String> arguments(RunOptions options) {
    List<String> words = new ArrayList<>(List.of("-n"));
    if (options.logTarget() == LogTarget.STDERR) {
      words.add("-l");
    }
    add(words, "-f", options.configFile());
    add(words, "-p", options.pidFile());
    options.childPidFiles().forEach(file -> add(words, "--vrrp_pid", file));
    InetSocketAddress api = options.api();
    add(words, "--api", api == null ? null : Addresses.endpoint(api.getAddress(), api.getPort()));
    add(words, "--plane", options.plane());
    add(words, "--xdp-mode", options.xdpMode());
    add(words, "--log-level", options.logLevel());
    add(words, "--snmp-agent-socket", options.snmp().socket());
    if (options.snmp().all()) {
      words.add("--snmp");
    }
    if (!options.checkers()) {
      words.add("--vrrp");
    }
    if (!options.vrrp()) {
      words.add("--check");
    }
    if (!options.bfd()) {
      words.add("--no_bfd");
    }
    add(words, "--config-id", options.configId());
    if (options.keepPlane()) {
      words.add("--keep-plane");
    }
    RuntimeDir runtime = options.runtimeDir();
    // Asked for, so the state lies in it; the default's state lies elsewhere.
    if (runtime.asked()) {
      add(words, "--runtime-dir", runtime.directory());
    }
    return words;
  }

  private static void add(List<String> words, String option, @Nullable Object value) {
    if (value != null) {
      String text = value instanceof Enum<?> e ? e.name().toLowerCase(Locale.ROOT) : value + "";
      words.add(option);
      words.add(text);
    }
  }
}
