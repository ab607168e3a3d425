package dev.sluice.daemon;

import dev.sluice.api.ExitCode;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.check.CheckEngine;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.daemon.process.HeapReclaimer;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.process.StartException;
import dev.sluice.daemon.reload.AddressWait;
import dev.sluice.daemon.reload.ConfigurationLog;
import dev.sluice.daemon.reload.HomeNamespace;
import dev.sluice.daemon.reload.KeyFiles;
import dev.sluice.daemon.reload.LossWatch;
import dev.sluice.daemon.reload.ReferredFileWatch;
import dev.sluice.daemon.reload.ReloadRule;
import dev.sluice.daemon.reload.Reloader;
import dev.sluice.daemon.systemd.Supervision;
import dev.sluice.director.DirectorView;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.handover.StopRules;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.Input;
import dev.sluice.hooks.script.DaemonScripts;
import dev.sluice.hooks.script.ScriptUsers;
import dev.sluice.linux.Errno;
import dev.sluice.linux.ErrorText;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.linux.process.Orphans;
import dev.sluice.linux.process.Umask;
import dev.sluice.linux.state.StateFile;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.report.source.Version;
import dev.sluice.vrrp.VrrpSnapshot;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Starts, reloads and stops the {@link Subsystems}. */
final class Engine implements Supervision.Subject, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Engine.class.getName());
  private static final long CHANGE_MILLIS = CoreThread.CHANGE_MILLIS;
  private static final long GLANCE_MILLIS = 50;

  /** Longest that the services may take to leave the kernel, also on a busy machine. */
  private static final long REMOVE_MILLIS = 20_000;

  /** Time for scripts, pipes and mails after that. */
  private static final long STOP_MILLIS = 1_500;

  /** Time that a stop leaves for the end of the process itself. */
  private static final long LAST_WORDS_MILLIS = 200;

  private final RunOptions options;
  private final BooleanSupplier endWaits;
  private final Consumer<Duration> manager;
  private final Subsystems parts;
  private final CoreThread core;
  private final DirectorView view;
  private final RunningConfiguration configuration;
  private final DaemonScripts daemonScripts;
  private final Reloader reloader;
  private final EngineAnswers answers;
  private final Departure departure;

  private Engine(
      RunOptions options,
      DaemonApi api,
      HomeNamespace home,
      Orders orders,
      Consumer<Duration> manager) {
    this.options = options;
    this.endWaits = orders::endWaits;
    this.manager = manager;
    this.parts = new Subsystems(options, api, orders);
    this.core = parts.core;
    this.view = parts.director.view();
    this.configuration = parts.configuration;
    this.daemonScripts = new DaemonScripts(parts.scripts, parts.journal::append, manager);
    this.reloader =
        new Reloader(options, home, new ReloadTarget(), parts.journal::append, StateFile.thread());
    this.answers = new EngineAnswers(options, parts, reloader::problems, home);
    this.departure = new Departure(parts);
  }

  /**
   * Starts the subsystems with the first configuration; a failure leaves nothing behind.
   *
   * @param api answers what is asked by HTTP
   * @param orders those that wait for the start to end, and those that D-Bus gives
   * @param manager gets the expected duration of a long start or stop
   */
  static Engine start(
      RunOptions options,
      AddressWait wait,
      DaemonApi api,
      Orders orders,
      Consumer<Duration> manager)
      throws StartException {
    // Before the first thread: each thread inherits the namespace of the one that starts it.
    HomeNamespace.Entered entered = wait.enter(options);
    HeapReclaimer.startUp();
    CheckEngine.prepareTls();
    Orphans.reapIfInit();
    TemporarySysctls.keepIn(options.runtimeDir().sysctls());
    var engine = new Engine(options, api, entered.home(), orders, manager);
    boolean started = false;
    try {
      engine.parts.journal.append(
          new JournalEvent.Started(Version.CURRENT, ProcessHandle.current().pid()));
      LoadResult loaded = entered.configuration();
      engine.first(loaded == null ? null : engine.parts.choice.judged(loaded));
      engine.keepHouse();
      started = true;
      return engine;
    } finally {
      if (!started) {
        engine.close();
      }
    }
  }

  /** Begins the tasks of each second; one that fails does not keep the others from running. */
  private void keepHouse() {
    core.eachSecond(
        List.of(
            () -> parts.plane.tick(parts.watch::tick),
            parts::pollAdverts,
            parts.rivals::tick,
            parts.loopback::tick,
            parts.ipvs::tick,
            parts.overrides::tick,
            parts.revisions::tick,
            parts.discovery::tick,
            parts.kubernetes::tick,
            parts.orders::tick,
            parts.healthFile::tick,
            parts.events::tick,
            parts.connectionLog::tick,
            reloader::tick,
            parts.losses::tick,
            new ReferredFileWatch(configuration::get, parts.director::post, StateFile.thread())
                ::tick,
            answers::tick,
            () -> parts.traffic.tick(parts.plane.get(), Instant.now()),
            () -> parts.rows.tick(parts.plane.get()),
            parts::pollFirewall,
            TemporarySysctls::tick,
            parts::reclaimHeap));
  }

  /**
   * Applies the first configuration. When it returns, VRRP listens and the control socket can be
   * answered. With a VRRP instance the plane may still be loading; without one it must be loaded.
   */
  private void first(@Nullable LoadResult loaded) throws StartException {
    Path file = options.configFile();
    if (file == null || loaded == null) {
      begin(configuration.get(), configuration::applyNothing);
      awaitFirstPlane();
      if (options.demandsPlane()) {
        needPlane();
      }
      return;
    }
    ConfigurationLog.write(loaded, null, file.toString());
    String fault = ReloadRule.refusal(loaded);
    if (!loaded.verdict().startable()) {
      throw new StartException(
          ExitCode.FAILED,
          file + " cannot be run: " + fault + "; 'sluice check " + file + "' lists all errors");
    }
    if (fault != null) {
      // As keepalived does; a reload would refuse it.
      reloader.startedWith(file + " has errors, and only its valid parts are active: " + fault);
    }
    GlobalDefs global = loaded.configuration().global();
    parts.scripts.defaults(ScriptUsers.standard(global), global.scripts().supplementaryGroups());
    Umask.set(global.processes().umaskBits());
    daemonScripts.startup(global.scripts(), endWaits);
    KeyFiles files = KeyFiles.of(loaded.configuration());
    parts.revisions.start(loaded);
    parts.choice.configure(loaded);
    begin(loaded.configuration(), () -> configuration.apply(file.toString(), loaded, files, ""));
    if (!options.vrrp() || loaded.configuration().vrrpInstances().isEmpty()) {
      needPlane();
    } else {
      parts.vrrp.awaitApplied();
    }
    reloader.started(file);
  }

  private void begin(Configuration first, Runnable apply) throws StartException {
    try {
      core.run(
          CHANGE_MILLIS,
          () -> {
            configuration.restore(first);
            apply.run();
          });
    } catch (SyscallException e) {
      throw new StartException(
          ExitCode.FAILED,
          e.getMessage()
              + (e.is(Errno.EPERM) || e.is(Errno.EACCES)
                  ? ": run as root, or with CAP_NET_ADMIN and CAP_NET_RAW"
                  : ""));
    }
  }

  /** Waits for the plane, unless the daemon is to stop. */
  private void awaitFirstPlane() {
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(CHANGE_MILLIS);
    while (parts.plane.isLoading() && !endWaits.getAsBoolean() && System.nanoTime() < end) {
      parts.plane.await(GLANCE_MILLIS);
    }
  }

  /** Refuses the start when the plane was asked for explicitly and could not be loaded. */
  private void needPlane() throws StartException {
    awaitFirstPlane();
    String why = core.ask(CHANGE_MILLIS, view::planeFailure);
    if (!why.isEmpty()) {
      throw new StartException(ExitCode.FAILED, why);
    }
  }

  /** What a reload needs of us; asked on the main thread. */
  private final class ReloadTarget implements Reloader.Target {
    @Override
    public Reloader.Running running() {
      return core.take(() ->
          new Reloader.Running(
              Objects.requireNonNull(configuration.loaded()),
              configuration.keys(),
              configuration.generation()));
    }

    @Override
    public long generation() {
      return core.take(configuration::generation);
    }

    @Override
    public void apply(String name, LoadResult loaded, KeyFiles files, String changes) {
      configuration.reload(name, loaded, files, changes);
      parts.heap.reloaded(loaded.configuration(), System.nanoTime());
    }

    @Override
    public List<String> overridden(boolean forget) {
      return options.checkers() ? core.take(() -> configuration.reloaded(forget)) : List.of();
    }

    @Override
    public List<String> overridden(LoadResult file) {
      ServicePlan plan = configuration.plan(file.configuration());
      return options.checkers()
          ? core.take(() -> configuration.against(file.configuration(), plan))
          : List.of();
    }

    @Override
    public LoadResult judged(LoadResult file) {
      return parts.choice.judged(file);
    }

    @Override
    public VrrpSnapshot vrrp() {
      return parts.vrrp.snapshot();
    }

    @Override
    public void changed(LossWatch.Change change) {
      configuration.watchClients(change);
    }

    @Override
    public void installed() {
      parts.revisions.installed(running().loaded());
    }

    @Override
    public List<String> faults() {
      return answers.fileFaults();
    }
  }

  /** Puts other configurations into force. */
  Reloader reloader() {
    return reloader;
  }

  /** The answers to requests about this engine. */
  EngineAnswers answers() {
    return answers;
  }

  @Override
  public void awaitPlane() {
    parts.plane.await(CHANGE_MILLIS);
    parts.growth.await();
  }

  @Override
  public @Nullable String planeNote() {
    return core.take(view::planeNote);
  }

  @Override
  public void awaitConnections() {
    while (!core.take(view::isReady)) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(GLANCE_MILLIS));
    }
  }

  @Override
  public void takeTurns() {
    boolean _ = core.take(() -> true);
    parts.vrrp.takeTurn();
  }

  /**
   * Records in the journal that the daemon stops, and serves until the others can take over.
   *
   * @param whose the origin of the order: a signal's name, or a command
   */
  void stopping(String whose) {
    parts.journal.append(new JournalEvent.Stopping(whose));
    if (departure.awaitsProviders()) {
      manager.accept(StopRules.PROVIDER_LIMIT.plusMillis(REMOVE_MILLIS));
    }
    departure.prepare(options.keepPlane());
  }

  /**
   * Stops everything: addresses first, so that the other director takes over at once; then the
   * services; then the notifications, as far as the time for a stop permits. Only a {@code
   * shutdown_script} has its own time limit.
   */
  @Override
  public void close() {
    answers.stop();
    departure.leave();
    parts.http.close();
    parts.connectionLog.close();
    parts.plane.giveUp(REMOVE_MILLIS);
    parts.plane.await(REMOVE_MILLIS);
    try {
      core.run(REMOVE_MILLIS, this::removeServices);
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.ERROR, "services were not removed: " + ErrorText.of(e, LOG));
    }
    if (!options.keepPlane()) {
      TemporarySysctls.giveBackAll();
    }
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(STOP_MILLIS);
    parts.journal.flush(left(end));
    parts.snmp.close();
    parts.dbus.close();
    parts.notifier.endScripts(left(end));
    parts.notifier.close(left(end));
    daemonScripts.shutdown(configuration.get().global().scripts());
    parts.journal.close(LAST_WORDS_MILLIS);
    parts.events.close();
    parts.coreExecutor.shutdownNow();
    parts.timers.shutdownNow();
  }

  private void removeServices() {
    List<ServicePool> ending = List.copyOf(view.all());
    parts.discovery.stop();
    parts.kubernetes.stop();
    parts.checks.close();
    parts.director.run(new Input.Stopped());
    parts.plane.stop(options.keepPlane());
    parts.snmp.ended(ending, configuration.get().global().lvs().flushesOnStop());
    parts.ipvs.stop(options.keepPlane());
  }

  private static long left(long endNanos) {
    return Math.max(0, TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime()));
  }
}
