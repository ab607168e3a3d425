package dev.sluice.daemon;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.control.ControlServer;
import dev.sluice.config.Confinement;
import dev.sluice.config.KeepalivedCompat;
import dev.sluice.daemon.log.LoggingSetup;
import dev.sluice.daemon.process.DaemonSignal;
import dev.sluice.daemon.process.PidFile;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.process.RuntimeDirCheck;
import dev.sluice.daemon.process.StartException;
import dev.sluice.daemon.process.StartLog;
import dev.sluice.daemon.reload.ClusterAddressWaiter;
import dev.sluice.daemon.reload.ReloadControlFiles;
import dev.sluice.daemon.reload.ReloadResult;
import dev.sluice.daemon.systemd.ServiceManagerNotifier;
import dev.sluice.diagnose.otherdaemons.DaemonDirectories;
import dev.sluice.linux.Capabilities;
import dev.sluice.linux.TestCostCounter;
import dev.sluice.linux.UnixAccounts;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.linux.process.ThreadScheduling;
import dev.sluice.linux.socket.SystemdNotify;
import dev.sluice.linux.thread.ThreadSupervisor;
import dev.sluice.report.dump.KeepalivedDumpWriter;
import java.io.Closeable;
import java.io.IOException;
import java.net.BindException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The entry point of {@code sluice run}. It runs on the main thread: it opens the control socket,
 * starts the {@link SubsystemLifecycle}, executes the commands from {@link LifecycleCommandQueue}
 * one at a time, and finally stops everything. Commands that arrive during the start wait until the
 * start is complete.
 *
 * <pre>
 *   HUP, sluice reload       reloads the file; a faulty file changes nothing
 *   TERM, INT, sluice stop   hands over to the peers, sends priority 0, removes the
 *                            addresses and services, and exits
 *   USR1                     dumps the data
 *   USR2                     dumps the statistics
 *   RTMIN+2                  dumps the state as JSON
 *   RTMIN+3                  makes the backups wait, and exits as if killed
 *   RTMAX-1                  dumps the statistics and clears them
 * </pre>
 */
public final class Daemon {
  private static final System.Logger LOG = System.getLogger(Daemon.class.getName());

  /**
   * EX_TEMPFAIL of sysexits.h. It counts as a failure, so a service manager starts a new daemon.
   */
  private static final int RESTART_EXIT_CODE = 75;

  /**
   * Gives the daemon priority over ordinary processes, but not over processes that an operator has
   * raised further.
   */
  private static final int NICE_VALUE = -10;

  /**
   * The real-time priority of the JVM threads that do the work of a stop-the-world pause. It is
   * below the priority of the VRRP thread, and above that of all threads while memory is short.
   */
  private static final int JVM_PAUSE_PRIORITY = 2;

  /**
   * EX_SOFTWARE of sysexits.h. The systemd unit restarts the daemon at once after this exit code.
   */
  private static final int CRASH_EXIT_CODE = 70;

  private final RunOptions options;
  private final CommandTextProvider texts;
  private final LifecycleCommandQueue commands;
  private final KeepalivedDumpWriter dumps;
  private final Optional<SystemdNotify> systemd = SystemdNotify.fromEnvironment();

  private Daemon(RunOptions options, CommandTextProvider texts) {
    this.options = options;
    this.texts = texts;
    this.commands =
        new LifecycleCommandQueue(
            new ReloadControlFiles(options.runtimeDir(), ZoneId::systemDefault));
    this.dumps =
        new KeepalivedDumpWriter(
            System.getenv(),
            options.runtimeDir().isExplicit() ? options.runtimeDir().directory() : null);
  }

  /**
   * Runs the daemon until SIGTERM, SIGINT or {@code sluice stop}, and returns the exit code of the
   * process.
   */
  public static int run(RunOptions options, CommandTextProvider texts) {
    LoggingSetup.configure(options.logLevel(), options.logTarget());
    Thread.setDefaultUncaughtExceptionHandler(ThreadSupervisor::died);
    ThreadSupervisor.onVitalLoss(Daemon::crash);
    TestCostCounter.DAEMON.add(1);
    var daemon = new Daemon(options, texts);
    try (LifecycleCommandQueue _ = daemon.commands) {
      return daemon.runUntilStopped();
    } catch (StartException e) {
      // The operator must see the reason on stderr even if the log goes to syslog.
      LOG.log(System.Logger.Level.ERROR, e.getMessage());
      if (!options.logTarget().console() && !LoggingSetup.hasJournal()) {
        System.err.println("sluice: " + e.getMessage());
      }
      return e.exitCode();
    } finally {
      LoggingSetup.flush();
    }
  }

  /**
   * Halts the JVM without any cleanup after a vital thread has died. As after SIGKILL, the next
   * daemon adopts the data plane and the addresses.
   */
  private static void crash() {
    try {
      LOG.log(
          System.Logger.Level.ERROR,
          "the daemon cannot run without the thread {0}, and exits; forwarding and the VIPs stay"
              + " for its next start",
          Thread.currentThread().getName());
      LoggingSetup.flush();
    } finally {
      Runtime.getRuntime().halt(CRASH_EXIT_CODE);
    }
  }

  private int runUntilStopped() throws StartException {
    // Raise the priority of all threads, because the VRRP thread has to wait for every other thread
    // at each JVM safepoint.
    boolean _ = ThreadScheduling.nice(NICE_VALUE);
    boolean _ =
        ThreadScheduling.isSafe() && ThreadScheduling.prioritizeJvmThreads(JVM_PAUSE_PRIORITY);
    Confinement.assume(Confinement.ofThisDaemon());
    refuseFilesOfConfinedMode();
    createRuntimeDirectory();
    String conflict = options.conflictingDaemon();
    if (conflict != null) {
      throw new StartException(ExitCode.NO, conflict);
    }
    DaemonDirectories.register(options.runtimeDir());
    // Commands read the pid file in the runtime directory, so it is written even if the operator
    // has requested another pid file.
    Path runtimePidFile = options.runtimeDir().pidFile();
    Path requestedPidFile = options.pidFile();
    var addressWaiter =
        new ClusterAddressWaiter(
            commands::isStopPending, text -> systemd.ifPresent(m -> m.status(text)));
    var requestHandler = new DaemonRequestHandler(commands, texts, options, addressWaiter);
    try (ControlServer _ = ControlServer.open(options.runtimeDir(), requestHandler);
        PidFile _ = PidFile.write(runtimePidFile);
        Closeable _ =
            PidFile.writeAll(
                Stream.concat(options.childPidFiles().stream(), Stream.ofNullable(requestedPidFile))
                    .toList());
        SubsystemLifecycle engine =
            SubsystemLifecycle.start(
                options,
                addressWaiter,
                requestHandler,
                commands,
                time -> systemd.ifPresent(m -> m.extendTimeout(time)))) {
      StartLog.end(options.runtimeDir());
      commands.reloadFiles().onStarted();
      requestHandler.onStarted(engine.requestHandler());
      try (ServiceManagerNotifier supervision = ServiceManagerNotifier.start(systemd, engine)) {
        ThreadSupervisor.run(() -> false, () -> processCommands(engine, supervision));
      }
      systemd.ifPresent(SystemdNotify::stopping);
    } catch (BindException e) {
      throw new StartException(
          ExitCode.NO,
          e.getMessage() + (KeepalivedCompat.hasName() ? " or pid file (-p FILE)" : ""));
    } catch (IOException e) {
      throw new StartException(
          ExitCode.FAILED,
          describeFailure(e, requestedPidFile == null ? runtimePidFile : requestedPidFile));
    }
    return ExitCode.OK;
  }

  private static String describeFailure(IOException e, Path pidPath) {
    if (e instanceof AccessDeniedException denied) {
      return "no permission to write "
          + denied.getFile()
          + ": run as root, or name another directory with --runtime-dir";
    }
    String text = e.getMessage();
    return text == null ? "cannot use " + pidPath + ": " + e : text;
  }

  private void refuseFilesOfConfinedMode() throws StartException {
    RuntimeDir runtime = options.runtimeDir();
    for (Path path : Arrays.asList(options.configFile(), runtime.state(), runtime.directory())) {
      if (path != null && UnixAccounts.effectiveUid() == 0 && DaemonUser.controls(path)) {
        throw new StartException(
            ExitCode.FAILED,
            "root does not run a daemon with "
                + path
                + ", which "
                + DaemonUser.NAME
                + " can write: run '/usr/lib/sluice/bin/confine on' or 'confine off', and start the service");
      }
    }
  }

  private void createRuntimeDirectory() throws StartException {
    Path directory = options.runtimeDir().directory();
    try {
      Files.createDirectories(directory);
    } catch (IOException e) {
      throw new StartException(
          ExitCode.FAILED,
          "cannot create the runtime directory "
              + directory
              + (Capabilities.all().isEmpty() ? " without root" : "")
              + ": run as root, or name another with --runtime-dir");
    }
    String ownershipError = RuntimeDirCheck.rejectionReason(options.runtimeDir());
    if (ownershipError != null) {
      throw new StartException(ExitCode.FAILED, ownershipError);
    }
  }

  /** Executes commands one at a time, and returns when the daemon has to stop. */
  private void processCommands(SubsystemLifecycle engine, ServiceManagerNotifier supervision) {
    while (true) {
      LifecycleCommand command;
      try {
        command = commands.take();
      } catch (InterruptedException e) {
        return;
      }
      switch (command) {
        case LifecycleCommand.Reload(boolean force, var basis, var result) ->
            execute(result, () -> supervision.reload(() -> reload(engine, force, basis)));
        case LifecycleCommand.Diff(var candidate, var result) ->
            execute(result, () -> engine.reloader().diff(candidate));
        case LifecycleCommand.Query<?> query -> executeQuery(engine, query);
        case LifecycleCommand.Apply apply ->
            execute(apply.result(), () -> supervision.reload(() -> startTrial(engine, apply)));
        case LifecycleCommand.Rollback(var result) ->
            execute(
                result,
                () ->
                    supervision.reload(
                        () -> engine.reloader().rollback(null, "by 'sluice rollback'")));
        case LifecycleCommand.EndTrial(long generation) ->
            execute(
                new CompletableFuture<>(),
                () ->
                    supervision.reload(
                        () -> engine.reloader().rollback(generation, "and was not confirmed")));
        case LifecycleCommand.EnableScripts _ ->
            execute(
                new CompletableFuture<>(),
                () -> supervision.reload(() -> engine.reloader().enableAppearedScripts()));
        case LifecycleCommand.Dump(var kind, var written) -> {
          dump(engine, kind);
          written.complete(true);
        }
        case LifecycleCommand.Stop _ -> {
          engine.prepareStop("'sluice stop'");
          return;
        }
        case LifecycleCommand.Signal(DaemonSignal signal) -> {
          switch (signal) {
            case HUP ->
                execute(
                    new CompletableFuture<>(),
                    () -> supervision.reload(() -> reload(engine, false, null)));
            case TERM, INT -> {
              engine.prepareStop("SIG" + signal);
              return;
            }
            case RESTART -> exitForRestart(engine);
            case USR1 -> dump(engine, KeepalivedDumpWriter.Kind.DATA);
            case USR2 -> dump(engine, KeepalivedDumpWriter.Kind.STATS);
            case STATS_CLEAR -> dump(engine, KeepalivedDumpWriter.Kind.STATS_CLEAR);
            case JSON -> dump(engine, KeepalivedDumpWriter.Kind.JSON);
          }
        }
      }
    }
  }

  /**
   * Ends the process as a kill would, so that the next daemon finds the VIPs and the forwarding.
   */
  private static void exitForRestart(SubsystemLifecycle engine) {
    try {
      engine.prepareRestart();
    } finally {
      Runtime.getRuntime().halt(RESTART_EXIT_CODE);
    }
  }

  /**
   * Runs a command and completes its future. An unexpected exception is reported and fails the
   * future, because a bug must neither end the daemon nor leave the client waiting.
   */
  private static <T> void execute(CompletableFuture<T> result, Supplier<T> command) {
    try {
      result.complete(command.get());
    } catch (RuntimeException | Error e) {
      ThreadSupervisor.failed("a command", e);
      result.completeExceptionally(e);
    }
  }

  private static <T> void executeQuery(
      SubsystemLifecycle engine, LifecycleCommand.Query<T> command) {
    execute(command.result(), () -> command.function().apply(engine.reloader()));
  }

  private ReloadResult reload(SubsystemLifecycle engine, boolean force, @Nullable String basis) {
    ReloadResult result =
        commands
            .reloadFiles()
            .runWithMarker(() ->
                engine.reloader().reload(force, force ? null : options.conflictingDaemon(), basis));
    if (KeepalivedCompat.isService() && result instanceof ReloadResult.Applied) {
      KeepalivedCompat.activateUnit();
    }
    return result;
  }

  /**
   * Applies a file on trial, and schedules the rollback for the time at which the trial expires.
   */
  private ReloadResult startTrial(SubsystemLifecycle engine, LifecycleCommand.Apply apply) {
    boolean force = apply.force();
    ReloadResult result =
        engine
            .reloader()
            .startTrial(
                apply.candidate(),
                apply.trialDuration(),
                force,
                force ? null : options.conflictingDaemon());
    if (result instanceof ReloadResult.Applied applied) {
      commands.addAfter(apply.trialDuration(), new LifecycleCommand.EndTrial(applied.generation()));
    }
    return result;
  }

  /**
   * Writes a dump. A failure is only logged, because neither a monitoring tool that requests dumps
   * too often nor a full disk may end the daemon.
   */
  private void dump(SubsystemLifecycle engine, KeepalivedDumpWriter.Kind kind) {
    try {
      dumps.write(kind, engine.requestHandler().dumpInput());
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.ERROR, "no dump was written", e);
    }
  }
}
