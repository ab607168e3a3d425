package dev.sluice.cli.keepalived;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.control.ControlClient;
import dev.sluice.api.control.ControlClient.NoDaemonException;
import dev.sluice.api.control.ControlClient.RefusedException;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.command.ProcessCommandLine;
import dev.sluice.cli.command.Terminal;
import dev.sluice.daemon.process.RunOptions;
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
 * Starts the daemon in the background, as keepalived does without {@code -n}.
 *
 * <p>The JVM cannot fork. This class therefore starts sluice again with {@code -n}, detached from
 * the terminal by setsid(1). It then blocks until the new process responds on its control socket or
 * exits. {@link KeepalivedCommand} calls it.
 */
final class BackgroundLauncher {
  private static final long START_TIMEOUT_SECONDS = 60;
  private static final long POLL_INTERVAL_MILLIS = 50;

  private BackgroundLauncher() {}

  /**
   * Starts the daemon and returns the exit code once it runs. Throws with the reason if it does not
   * start.
   */
  static int start(RunOptions options, Terminal terminal) {
    RuntimeDir runtime = options.runtimeDir();
    Path startLog;
    Process daemon;
    try {
      startLog = StartLog.create(runtime);
      List<String> command = new ArrayList<>(List.of("setsid"));
      command.addAll(ProcessCommandLine.underTheSameName());
      command.addAll(arguments(options));
      daemon =
          new ProcessBuilder(command)
              .directory(new File("/"))
              .redirectInput(new File("/dev/null"))
              .redirectOutput(new File("/dev/null"))
              .redirectError(startLog.toFile())
              .start();
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot start in the background ("
              + FileError.reason(e)
              + "): run as root, or name a writable directory with --runtime-dir");
    }
    return await(daemon, runtime, startLog, terminal);
  }

  private static int await(Process daemon, RuntimeDir runtime, Path startLog, Terminal terminal) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(START_TIMEOUT_SECONDS);
    while (System.nanoTime() < deadline) {
      StatusReport status = status(daemon.pid(), runtime);
      if (status != null) {
        // The daemon logs to syslog, so repeat its warnings on the terminal, where the user sees
        // them.
        status.problems().stream()
            .filter(problem -> !problem.is(ProblemCode.INSTANCE_FLAPPING))
            .map(problem -> terminal.wording().text(problem.diagnosis().sentenceAsAdvice()))
            .forEach(terminal::printError);
        return ExitCode.OK;
      }
      if (awaitExitBriefly(daemon)) {
        if (daemon.exitValue() == ExitCode.OK) {
          return ExitCode.OK; // it started, and one of its scripts has stopped it already
        }
        terminal.err().print(text(startLog));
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
            + START_TIMEOUT_SECONDS
            + " s; it is still running; see the system log");
  }

  /**
   * Returns the status of the daemon with this pid, or null if that daemon does not respond yet.
   */
  private static @Nullable StatusReport status(long pid, RuntimeDir runtime) {
    if (!Files.exists(runtime.controlSocket())) {
      return null;
    }
    try (var daemon = ControlClient.open(runtime)) {
      StatusReport status = daemon.send(Request.Status.withoutServices(), StatusReport.class);
      return status.pid() == pid ? status : null;
    } catch (NoDaemonException | RefusedException | RuntimeException e) {
      return null;
    }
  }

  /** Waits for one poll interval, and returns whether the process has exited. */
  private static boolean awaitExitBriefly(Process daemon) {
    try {
      daemon.onExit().get(POLL_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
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

  /**
   * Returns the arguments that start a child process with these options. The child runs in the
   * foreground, and logs to syslog unless the options select standard error.
   */
  static List<String> arguments(RunOptions options) {
    List<String> words = new ArrayList<>(List.of("-n"));
    if (options.logTarget().console()) {
      words.add("-l");
    }
    add(words, "-S", options.logTarget().facility());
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
    // Pass the directory only if the user has named it. With --runtime-dir the child would also
    // keep its state there, instead of in the default state directory.
    if (runtime.isExplicit()) {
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
