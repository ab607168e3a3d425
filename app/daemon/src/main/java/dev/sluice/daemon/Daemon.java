package dev.sluice.daemon;

import dev.sluice.api.ExitCode;
import dev.sluice.api.control.ControlServer;
import dev.sluice.config.KeepalivedCompat;
import dev.sluice.daemon.log.Logs;
import dev.sluice.daemon.process.DaemonSignal;
import dev.sluice.daemon.process.PidFile;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.process.RuntimeOwner;
import dev.sluice.daemon.process.StartException;
import dev.sluice.daemon.process.StartLog;
import dev.sluice.daemon.reload.AddressWait;
import dev.sluice.daemon.reload.ReloadFiles;
import dev.sluice.daemon.reload.ReloadResult;
import dev.sluice.daemon.systemd.Supervision;
import dev.sluice.diagnose.otherdaemons.DaemonDirectories;
import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Tally;
import dev.sluice.linux.process.RealTime;
import dev.sluice.linux.socket.SystemdNotify;
import dev.sluice.linux.thread.Supervisor;
import dev.sluice.report.dump.Dumps;
import java.io.Closeable;
import java.io.IOException;
import java.net.BindException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The daemon's life on the main thread: start everything, obey {@link Orders} one after the other,
 * stop everything. Orders wait until the start is complete.
 *
 * <pre>
 *   HUP, sluice reload       read the file again; a faulty one changes nothing
 *   TERM, INT, sluice stop   handover, priority 0, addresses and services removed, gone
 *   USR1, USR2, RTMIN+2, RTMAX-1
 *               dumps: data, statistics, JSON, statistics and clear
 * </pre>
 */
public final class Daemon {
  private static final System.Logger LOG = System.getLogger(Daemon.class.getName());

  /** Priority over ordinary processes, but not over those that an operator has raised further. */
  private static final int NICE = -10;

  /** Real-time priority of the JVM's pauses, below that of VRRP's thread. */
  private static final int PAUSE_PRIORITY = 1;

  /** EX_SOFTWARE of sysexits.h, after which the unit restarts the daemon at once. */
  private static final int CRASHED = 70;

  private final RunOptions options;
  private final CommandTexts texts;
  private final Orders orders;
  private final Dumps dumps;
  private final Optional<SystemdNotify> manager = SystemdNotify.fromEnvironment();

  private Daemon(RunOptions options, CommandTexts texts) {
    this.options = options;
    this.texts = texts;
    this.orders = new Orders(new ReloadFiles(options.runtimeDir(), ZoneId::systemDefault));
    this.dumps =
        new Dumps(
            System.getenv(),
            options.runtimeDir().asked() ? options.runtimeDir().directory() : null);
  }

  /** Runs until SIGTERM or SIGINT; answers the process's exit code. */
  public static int run(RunOptions options, CommandTexts texts) {
    Logs.configure(options.logLevel(), options.logTarget());
    Thread.setDefaultUncaughtExceptionHandler(Supervisor::died);
    Supervisor.onVitalLoss(Daemon::crash);
    Tally.DAEMON.add(1);
    var daemon = new Daemon(options, texts);
    try (Orders _ = daemon.orders) {
      return daemon.live();
    } catch (StartException e) {
      // The reason belongs on stderr even where the log goes to syslog.
      LOG.log(System.Logger.Level.ERROR, e.getMessage());
      if (options.logTarget() != RunOptions.LogTarget.STDERR) {
        System.err.println("sluice: " + e.getMessage());
      }
      return e.exitCode();
    } finally {
      Logs.flush();
    }
  }

  /** Ends as if killed: the next daemon adopts the plane and the addresses. */
  private static void crash() {
    try {
      LOG.log(
          System.Logger.Level.ERROR,
          "the daemon cannot run without the thread {0}, and exits; forwarding and the VIPs stay"
              + " for its next start",
          Thread.currentThread().getName());
      Logs.flush();
    } finally {
      Runtime.getRuntime().halt(CRASHED);
    }
  }

  private int live() throws StartException {
    // Every thread, not only VRRP's: it waits for all of them at each safepoint.
    boolean _ = RealTime.nice(NICE);
    boolean _ = RealTime.isSafe() && RealTime.hastenPauses(PAUSE_PRIORITY);
    makeRuntimeDirectory();
    String rival = options.conflictingDaemon();
    if (rival != null) {
      throw new StartException(ExitCode.NO, rival);
    }
    DaemonDirectories.register(options.runtimeDir());
    // Commands look there, even if the operator has another pid file.
    Path ownPath = options.runtimeDir().pidFile();
    Path asked = options.pidFile();
    var wait = new AddressWait(orders::endWaits, text -> manager.ifPresent(m -> m.status(text)));
    var answers = new DaemonAnswers(orders, texts, options, wait);
    try (ControlServer _ = ControlServer.open(options.runtimeDir(), answers);
        PidFile _ = PidFile.write(ownPath);
        Closeable _ =
            PidFile.writeAll(
                Stream.concat(options.childPidFiles().stream(), Stream.ofNullable(asked))
                    .toList());
        Engine engine =
            Engine.start(
                options, wait, answers, orders, time -> manager.ifPresent(m -> m.extend(time)))) {
      StartLog.end(options.runtimeDir());
      orders.files().started();
      answers.started(engine.answers());
      try (Supervision supervision = Supervision.begin(manager, engine)) {
        Supervisor.run(() -> false, () -> serve(engine, supervision));
      }
      manager.ifPresent(SystemdNotify::stopping);
    } catch (BindException e) {
      throw new StartException(
          ExitCode.NO,
          e.getMessage() + (KeepalivedCompat.hasName() ? " or pid file (-p FILE)" : ""));
    } catch (IOException e) {
      throw new StartException(ExitCode.FAILED, explain(e, asked == null ? ownPath : asked));
    }
    return ExitCode.OK;
  }

  private static String explain(IOException e, Path pidPath) {
    if (e instanceof AccessDeniedException denied) {
      return "no permission to write "
          + denied.getFile()
          + ": run as root, or name another directory with --runtime-dir";
    }
    String text = e.getMessage();
    return text == null ? "cannot use " + pidPath + ": " + e : text;
  }

  private void makeRuntimeDirectory() throws StartException {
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
    String objection = RuntimeOwner.objection(options.runtimeDir());
    if (objection != null) {
      throw new StartException(ExitCode.FAILED, objection);
    }
  }

  private void serve(Engine engine, Supervision supervision) {
    while (true) {
      LifeOrder order;
      try {
        order = orders.take();
      } catch (InterruptedException e) {
        return;
      }
      switch (order) {
        case LifeOrder.Reload(boolean force, var result) ->
            complete(result, () -> supervision.reload(() -> reload(engine, force)));
        case LifeOrder.Diff(var candidate, var result) ->
            complete(result, () -> engine.reloader().difference(candidate));
        case LifeOrder.Inspect<?> inspect -> inspect(engine, inspect);
        case LifeOrder.Apply apply ->
            complete(apply.result(), () -> supervision.reload(() -> trial(engine, apply)));
        case LifeOrder.Rollback(var result) ->
            complete(
                result,
                () ->
                    supervision.reload(
                        () -> engine.reloader().rollback(null, "by 'sluice rollback'")));
        case LifeOrder.EndTrial(long generation) ->
            complete(
                new CompletableFuture<>(),
                () ->
                    supervision.reload(
                        () -> engine.reloader().rollback(generation, "and was not confirmed")));
        case LifeOrder.Dump(var kind, var written) -> {
          dump(engine, kind);
          written.complete(true);
        }
        case LifeOrder.Stop _ -> {
          engine.stopping("'sluice stop'");
          return;
        }
        case LifeOrder.Signalled(DaemonSignal signal) -> {
          switch (signal) {
            case HUP ->
                complete(
                    new CompletableFuture<>(),
                    () -> supervision.reload(() -> reload(engine, false)));
            case TERM, INT -> {
              engine.stopping("SIG" + signal);
              return;
            }
            case USR1 -> dump(engine, Dumps.Kind.DATA);
            case USR2 -> dump(engine, Dumps.Kind.STATS);
            case STATS_CLEAR -> dump(engine, Dumps.Kind.STATS_CLEAR);
            case JSON -> dump(engine, Dumps.Kind.JSON);
          }
        }
      }
    }
  }

  /** Carries out an order; a defect of ours must not end the daemon, nor leave anybody waiting. */
  private static <T> void complete(CompletableFuture<T> result, Supplier<T> order) {
    try {
      result.complete(order.get());
    } catch (RuntimeException | Error e) {
      Supervisor.failed("a command", e);
      result.completeExceptionally(e);
    }
  }

  private static <T> void inspect(Engine engine, LifeOrder.Inspect<T> order) {
    complete(order.result(), () -> order.question().apply(engine.reloader()));
  }

  private ReloadResult reload(Engine engine, boolean force) {
    ReloadResult result =
        orders
            .files()
            .during(
                () -> engine.reloader().reload(force, force ? null : options.conflictingDaemon()));
    if (KeepalivedCompat.isService() && result instanceof ReloadResult.InForce) {
      KeepalivedCompat.activateUnit();
    }
    return result;
  }

  private ReloadResult trial(Engine engine, LifeOrder.Apply apply) {
    boolean force = apply.force();
    ReloadResult result =
        engine
            .reloader()
            .apply(
                apply.candidate(), apply.time(), force, force ? null : options.conflictingDaemon());
    if (result instanceof ReloadResult.InForce inForce) {
      orders.addAfter(apply.time(), new LifeOrder.EndTrial(inForce.generation()));
    }
    return result;
  }

  /** A monitor that asks too often, or a full disk, must not end the daemon. */
  private void dump(Engine engine, Dumps.Kind kind) {
    try {
      dumps.write(kind, engine.answers().dumpInput());
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.ERROR, "no dump was written", e);
    }
  }
}
