package dev.sluice.daemon;

import dev.sluice.api.ExitCode;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.check.CheckEngine;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.daemon.loop.FailureLoggingTask;
import dev.sluice.daemon.process.HeapReclaimer;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.process.StartException;
import dev.sluice.daemon.reload.BrokenConfigReloadGuard;
import dev.sluice.daemon.reload.ClusterAddressWaiter;
import dev.sluice.daemon.reload.ConfigDiagnosticLogger;
import dev.sluice.daemon.reload.DaemonNamespace;
import dev.sluice.daemon.reload.KeyFileSnapshot;
import dev.sluice.daemon.reload.MissingScriptMonitor;
import dev.sluice.daemon.reload.ReferencedFileMonitor;
import dev.sluice.daemon.reload.Reloader;
import dev.sluice.daemon.systemd.ServiceManagerNotifier;
import dev.sluice.director.DirectorView;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.handover.ShutdownHandoverRules;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.hooks.script.DefaultScriptUser;
import dev.sluice.hooks.script.StartupAndShutdownScripts;
import dev.sluice.linux.Errno;
import dev.sluice.linux.ExceptionMessages;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.linux.process.OrphanReaper;
import dev.sluice.linux.process.Umask;
import dev.sluice.linux.state.StateFile;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.report.source.Version;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Manages the life cycle of the {@link Subsystems}, which are the director (the component that
 * makes all decisions), the data plane and the protocol drivers. It applies the first
 * configuration, schedules the housekeeping tasks, connects the {@link Reloader} to the subsystems,
 * and shuts everything down in order.
 *
 * <p>{@link Daemon} starts and closes this object on the main thread. The methods of {@link
 * ServiceManagerNotifier.SupervisedDaemon} are called on the thread that reports to systemd. Work
 * that touches the director's state is passed to the {@link CoreThread}.
 */
final class SubsystemLifecycle implements ServiceManagerNotifier.SupervisedDaemon, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(SubsystemLifecycle.class.getName());
  private static final long CHANGE_TIMEOUT_MILLIS = CoreThread.CHANGE_TIMEOUT_MILLIS;
  private static final long POLL_INTERVAL_MILLIS = 50;

  /** The timeout for removing the services from the kernel, long enough for a busy host. */
  private static final long REMOVE_TIMEOUT_MILLIS = 20_000;

  /** The total time that notify scripts, pipes and mail get after the services are removed. */
  private static final long NOTIFY_TIMEOUT_MILLIS = 1_500;

  /**
   * The time that the journal, the daemon's event bus, gets for its last events just before the
   * process exits.
   */
  private static final long JOURNAL_CLOSE_TIMEOUT_MILLIS = 200;

  private static final long RESTART_FLUSH_MILLIS = 100;

  private final RunOptions options;
  private final BooleanSupplier stopRequested;
  private final Consumer<Duration> extendSystemdTimeout;
  private final Subsystems subsystems;
  private final CoreThread core;
  private final DirectorView view;
  private final RunningConfiguration configuration;
  private final StartupAndShutdownScripts daemonScripts;
  private final Reloader reloader;
  private final MissingScriptMonitor missingScripts;
  private final SubsystemRequestHandler requestHandler;

  /** Hands this director's VIPs and connections to its peers when the daemon stops. */
  private final ShutdownHandover shutdownHandover;

  private SubsystemLifecycle(
      RunOptions options,
      DaemonApi api,
      DaemonNamespace namespace,
      LifecycleCommandQueue commands,
      Consumer<Duration> extendSystemdTimeout) {
    this.options = options;
    this.stopRequested = commands::isStopPending;
    this.extendSystemdTimeout = extendSystemdTimeout;
    this.subsystems = new Subsystems(options, api, commands);
    this.core = subsystems.core;
    this.view = subsystems.director.view();
    this.configuration = subsystems.configuration;
    this.daemonScripts =
        new StartupAndShutdownScripts(
            subsystems.scripts, subsystems.journal::append, extendSystemdTimeout);
    // The reloader gets the thread that does the daemon's disk I/O for state files.
    this.reloader =
        new Reloader(
            options,
            namespace,
            new ReloadTarget(
                options, subsystems, core, () -> requestHandler().describeFileProblems()),
            subsystems.journal::append,
            StateFile.thread("accessing the files of a reload"));
    this.missingScripts =
        new MissingScriptMonitor(
            configuration::loaded,
            () -> commands.add(new LifecycleCommand.EnableScripts()),
            StateFile.thread("looking for missing scripts"));
    this.requestHandler =
        new SubsystemRequestHandler(options, subsystems, reloader::problems, namespace);
    this.shutdownHandover = new ShutdownHandover(subsystems);
  }

  /**
   * Starts the subsystems with the first configuration. If the start fails, everything that was
   * started is stopped again.
   *
   * @param api serves the requests that arrive over HTTP
   * @param commands shows whether a stop was requested during the start, and receives the commands
   *     from D-Bus
   * @param extendSystemdTimeout receives the expected duration of a long start or stop
   */
  static SubsystemLifecycle start(
      RunOptions options,
      ClusterAddressWaiter addressWaiter,
      DaemonApi api,
      LifecycleCommandQueue commands,
      Consumer<Duration> extendSystemdTimeout)
      throws StartException {
    // Enter the network namespace before any subsystem starts a thread, because a thread inherits
    // the namespace of its creator.
    DaemonNamespace.Entered entered = addressWaiter.enterNamespaceAndWait(options);
    HeapReclaimer.collectAtStart();
    CheckEngine.prepareTls();
    OrphanReaper.reapIfInit();
    TemporarySysctls.persistTo(options.runtimeDir().sysctls());
    var engine =
        new SubsystemLifecycle(options, api, entered.namespace(), commands, extendSystemdTimeout);
    boolean started = false;
    try {
      engine.subsystems.journal.append(
          new JournalEvent.Started(Version.CURRENT, ProcessHandle.current().pid()));
      LoadResult loaded = entered.configuration();
      Optional.ofNullable(entered.refusal()).ifPresent(engine.reloader::onStartedWithLastAccepted);
      // Add the warnings about settings that the selected kind of data plane does not support.
      engine.applyFirstConfiguration(
          loaded == null ? null : engine.subsystems.planeChoice.withPlaneDiagnostics(loaded));
      engine.startHousekeeping();
      started = true;
      return engine;
    } finally {
      if (!started) {
        engine.close();
      }
    }
  }

  /**
   * Schedules the tasks that run once a second on the core thread. A task that fails does not
   * prevent the others from running.
   */
  private void startHousekeeping() {
    Runnable findStalls = () -> subsystems.stalls.scan(System.nanoTime());
    var _ =
        subsystems.timers.scheduleWithFixedDelay(
            new FailureLoggingTask("looking for stalls", findStalls), 5, 5, TimeUnit.SECONDS);
    var referencedFiles =
        new ReferencedFileMonitor(
            configuration::get,
            subsystems.director::post,
            StateFile.thread("reading the files that the configuration names"));
    core.scheduleEverySecond(
        List.of(
            findStalls,
            () -> subsystems.overdueChecks.tick(System.nanoTime()),
            new StateDirectoryMonitor(subsystems.tokens)::tick,
            () -> subsystems.plane.tick(subsystems.serviceMonitor::tick),
            subsystems::pollVrrpState,
            subsystems.conflictMonitor::tick,
            subsystems.loopback::tick,
            subsystems.vrrp::tick,
            subsystems.director::retryFailedEffect,
            subsystems.bfd::tick,
            subsystems.ipvs::tick,
            subsystems.overrides::tick,
            subsystems.primaries::tick,
            subsystems.revisions::tick,
            subsystems.discovery::tick,
            subsystems.kubernetes::tick,
            subsystems.handovers::tick,
            subsystems.healthFile::tick,
            subsystems.events::tick,
            subsystems.connectionLog::tick,
            reloader::tick,
            missingScripts::tick,
            subsystems.lossMonitor::tick,
            () -> referencedFiles.tick(System.nanoTime()),
            requestHandler::tick,
            () -> subsystems.traffic.tick(subsystems.plane.get(), Instant.now()),
            () -> subsystems.overviewRows.tick(subsystems.plane.get()),
            subsystems::pollFirewall,
            TemporarySysctls::tick,
            () -> subsystems.memoryLock.tick(configuration.get(), System.nanoTime()),
            subsystems::reclaimHeap));
  }

  /**
   * Applies the first configuration. When this method returns, VRRP is listening and the control
   * socket can be served. If there is a VRRP instance, the data plane may still be loading;
   * otherwise it must have loaded.
   */
  private void applyFirstConfiguration(@Nullable LoadResult loaded) throws StartException {
    Path file = options.configFile();
    if (file == null || loaded == null) {
      restoreAndApply(configuration.get(), configuration::applyWithoutFile);
      awaitFirstPlane();
      if (options.requiresPlane()) {
        requirePlane();
      }
      return;
    }
    ConfigDiagnosticLogger.write(loaded, null, file.toString());
    String fault = BrokenConfigReloadGuard.checkStructure(loaded);
    if (!loaded.verdict().startable()) {
      throw new StartException(
          ExitCode.FAILED,
          file + " cannot be run: " + fault + "; 'sluice check " + file + "' lists all errors");
    }
    if (fault != null) {
      // Like keepalived, start with the valid parts. A reload would refuse this file.
      reloader.onStartedWithErrors(
          file + " has errors, and only its valid parts are active: " + fault);
    }
    GlobalDefs global = loaded.configuration().global();
    subsystems.scripts.defaults(
        DefaultScriptUser.defaultUser(global), global.scripts().supplementaryGroups());
    Umask.set(global.processes().umaskBits());
    daemonScripts.startup(global.scripts(), stopRequested);
    KeyFileSnapshot keyFiles = KeyFileSnapshot.of(loaded.configuration());
    subsystems.revisions.start(loaded);
    subsystems.planeChoice.configure(loaded);
    restoreAndApply(
        loaded.configuration(), () -> configuration.apply(file.toString(), loaded, keyFiles, ""));
    if (!options.vrrp() || loaded.configuration().vrrpInstances().isEmpty()) {
      requirePlane();
    } else {
      String failure = subsystems.vrrp.awaitApplied();
      if (failure != null) {
        throw new StartException(ExitCode.FAILED, failure);
      }
    }
    reloader.onStarted(file, loaded);
  }

  private void restoreAndApply(Configuration first, Runnable apply) throws StartException {
    try {
      core.runAndWait(
          CHANGE_TIMEOUT_MILLIS,
          () -> {
            configuration.restoreState(first);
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

  /** Waits until the data plane has finished loading. Returns early if a stop is requested. */
  private void awaitFirstPlane() {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(CHANGE_TIMEOUT_MILLIS);
    while (subsystems.plane.isLoading()
        && !stopRequested.getAsBoolean()
        && System.nanoTime() < deadline) {
      subsystems.plane.awaitLoaded(POLL_INTERVAL_MILLIS);
    }
  }

  /**
   * Waits for the data plane, and fails the start if the plane was required and could not be
   * loaded.
   */
  private void requirePlane() throws StartException {
    awaitFirstPlane();
    String failure = core.callAndWait(CHANGE_TIMEOUT_MILLIS, view::planeLoadFailure);
    if (!failure.isEmpty()) {
      throw new StartException(ExitCode.FAILED, failure);
    }
  }

  Reloader reloader() {
    return reloader;
  }

  SubsystemRequestHandler requestHandler() {
    return requestHandler;
  }

  @Override
  public void awaitPlane() {
    subsystems.plane.awaitLoaded(CHANGE_TIMEOUT_MILLIS);
    subsystems.planeGrowth.awaitGrowth();
  }

  @Override
  public @Nullable String planeNote() {
    return core.call(view::notForwardingReason);
  }

  @Override
  public void awaitConnections() {
    while (!core.call(view::isReady)) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_INTERVAL_MILLIS));
    }
  }

  @Override
  public boolean isAlive() {
    return !subsystems.stalls.needsRestart();
  }

  /**
   * Records the stop in the journal, and keeps serving until the peers can take over.
   *
   * @param origin the name of the signal or command that requested the stop
   */
  void prepareStop(String origin) {
    subsystems.journal.append(new JournalEvent.Stopping(origin));
    if (shutdownHandover.hasFloatingAddresses()) {
      extendSystemdTimeout.accept(
          ShutdownHandoverRules.PROVIDER_TIMEOUT.plusMillis(REMOVE_TIMEOUT_MILLIS));
    }
    shutdownHandover.prepare(options.keepPlane());
  }

  /** Makes the peers wait for the next daemon. The caller must then end the process at once. */
  void prepareRestart() {
    LOG.log(System.Logger.Level.INFO, "exiting for a restart: the VIPs and the forwarding stay");
    subsystems.plane.leave();
    if (subsystems.vrrp.announceRestart()) {
      // AdminDown keeps a backup with fast_failover from taking the silence for a failure.
      subsystems.bfd.close();
    }
    subsystems.journal.flush(RESTART_FLUSH_MILLIS);
  }

  /**
   * Stops everything. The addresses are released first, so that another director takes over at
   * once. Then the services are removed. Finally, pending notifications are delivered until their
   * shared deadline expires; only the {@code shutdown_script} has a timeout of its own.
   */
  @Override
  public void close() {
    requestHandler.stop();
    shutdownHandover.releaseAddresses();
    subsystems.http.close();
    subsystems.connectionLog.close();
    subsystems.plane.cancelLoading(REMOVE_TIMEOUT_MILLIS);
    subsystems.plane.awaitLoaded(REMOVE_TIMEOUT_MILLIS);
    try {
      core.runAndWait(REMOVE_TIMEOUT_MILLIS, this::removeServices);
    } catch (RuntimeException e) {
      LOG.log(
          System.Logger.Level.ERROR, "services were not removed: " + ExceptionMessages.of(e, LOG));
    }
    if (!options.keepPlane()) {
      TemporarySysctls.revertAll();
    }
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(NOTIFY_TIMEOUT_MILLIS);
    subsystems.journal.flush(remainingMillis(deadline));
    subsystems.snmp.close();
    subsystems.dbus.close();
    subsystems.notifier.endScripts(remainingMillis(deadline));
    subsystems.notifier.close(remainingMillis(deadline));
    daemonScripts.shutdown(configuration.get().global().scripts());
    subsystems.journal.close(JOURNAL_CLOSE_TIMEOUT_MILLIS);
    subsystems.events.close();
    subsystems.coreExecutor.shutdownNow();
    subsystems.timers.shutdownNow();
  }

  private void removeServices() {
    List<ServicePool> pools = List.copyOf(view.pools());
    try {
      subsystems.discovery.stop();
      subsystems.kubernetes.stop();
      subsystems.checks.close();
      subsystems.director.process(new DirectorInput.Stopped());
    } finally {
      // Otherwise the kernel would go on forwarding, with nobody to check the servers.
      subsystems.plane.stop(options.keepPlane());
    }
    subsystems.snmp.ended(pools, configuration.get().global().lvs().flushesOnStop());
    subsystems.ipvs.stop(options.keepPlane(), configuration.get().global().lvs().flushesOnStop());
  }

  private static long remainingMillis(long deadlineNanos) {
    return Math.max(0, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime()));
  }
}
