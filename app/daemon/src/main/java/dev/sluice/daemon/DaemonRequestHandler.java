package dev.sluice.daemon;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.control.CurrentNetns;
import dev.sluice.api.event.EventQuestion;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.StopAnswer;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Request;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.api.trace.WhichQuestion;
import dev.sluice.daemon.history.ChangeNote;
import dev.sluice.daemon.log.LogLevelOverride;
import dev.sluice.daemon.log.ProcessReporter;
import dev.sluice.daemon.loop.CoreThreadBusyException;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.reload.ClusterAddressWaiter;
import dev.sluice.daemon.reload.ConfigGenerationGuard;
import dev.sluice.daemon.reload.RecentClients;
import dev.sluice.daemon.reload.ReloadResult;
import dev.sluice.daemon.reload.Reloader;
import dev.sluice.daemon.reload.RollbackHandler;
import dev.sluice.diagnose.symptom.VipAcceptanceProber;
import dev.sluice.director.port.HandoverCommand;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches the requests that arrive on the control socket or over HTTP. Requests that load a
 * configuration or stop the daemon are queued in {@link LifecycleCommandQueue}, and the main thread
 * executes them one at a time. All other requests go to {@link SubsystemRequestHandler}, which is
 * called the <em>engine</em> here. They fail with "still starting" until the daemon's subsystems
 * have started.
 *
 * <p>Thread-safe. Each request is handled on its client's thread, which blocks until the response
 * is ready.
 */
final class DaemonRequestHandler implements DaemonApi {
  private final LifecycleCommandQueue commands;
  private final CommandTextProvider texts;
  private final RuntimeDir runtimeDir;
  private final RollbackHandler rollbackHandler;
  private final RunOptions options;
  private final LogLevelOverride logLevel;
  private final ClusterAddressWaiter addressWaiter;
  private final ConfigGenerationGuard generationGuard =
      new ConfigGenerationGuard(() -> queryReloader(Reloader::generation));

  /**
   * The kernel's identifier of the network namespace in which the daemon forwards, or null if it is
   * unknown.
   */
  private volatile @Nullable String daemonNetns;

  /**
   * The handler for requests that need the running subsystems, or null while the daemon is
   * starting.
   */
  private volatile @Nullable SubsystemRequestHandler engine;

  DaemonRequestHandler(
      LifecycleCommandQueue commands,
      CommandTextProvider texts,
      RunOptions options,
      ClusterAddressWaiter addressWaiter) {
    this.addressWaiter = addressWaiter;
    this.commands = commands;
    this.texts = texts;
    this.options = options;
    this.logLevel = new LogLevelOverride(options.logLevel());
    this.runtimeDir = options.runtimeDir();
    this.rollbackHandler =
        new RollbackHandler(
            this, runtimeDir, options.configFile(), () -> queryReloader(Reloader::generation));
  }

  /**
   * Begins to pass requests to the given handler. Must be called on the thread that started the
   * subsystems, because that thread is in the network namespace in which the daemon forwards.
   */
  void onStarted(SubsystemRequestHandler handler) {
    daemonNetns = CurrentNetns.id();
    engine = handler;
  }

  @Override
  public Answer handle(Request request, @Nullable String clientNetns) {
    SubsystemRequestHandler handler = engine;
    if (handler != null && includesTrafficRates(request)) {
      handler.subsystems.sync.fetchTraffic();
    }
    return handleLocally(request, clientNetns);
  }

  /**
   * Returns whether the response shows traffic rates, for which the peers' counters must be fetched
   * first.
   */
  private static boolean includesTrafficRates(Request request) {
    return switch (request) {
      // An empty name requests the status without any service.
      case Request.Status(@Nullable String name) -> !"".equals(name);
      case Request.Why(String kind, String _) -> kind.equals("service") || kind.equals("vip");
      case Request.Text(List<String> commandLine) -> !commandLine.contains("ipvsadm");
      case Request.Overview _ -> true;
      default -> false;
    };
  }

  @Override
  public Answer handleLocally(Request request, @Nullable String clientNetns) {
    String waitReason = addressWaiter.reason();
    boolean needsNoAddress =
        request instanceof Request.Stop
            || request instanceof Request.LogLevel
            || request instanceof Request.InspectProcess;
    if (waitReason != null && !needsNoAddress) {
      return Answer.of(new Failure(waitReason));
    }
    // An Order is a command about the daemon itself, such as a reload or a stop. Guarded wraps a
    // command to make it a dry run, or conditional on the generation (the counter of configuration
    // changes).
    boolean queued = request instanceof Request.Order || request instanceof Request.Guarded;
    String mismatch = queued ? checkNamespace(clientNetns) : null;
    if (mismatch != null) {
      return Answer.of(new Failure(mismatch));
    }
    return switch (request) {
      case Request.Guarded(var requested, boolean dryRun, @Nullable Long generation) -> {
        Supplier<Answer> run = () -> dryRun ? dryRun(requested) : handle(requested, clientNetns);
        yield generation == null ? run.get() : generationGuard.runIfActive(generation, run);
      }
      case Request.ChangeServices(ServiceChanges changes) when changes.generation() != null ->
          generationGuard.runExclusively(
              () -> withEngine(clientNetns, e -> Answer.of(e.applyServiceChanges(changes))));
      case Request.Reload reload ->
          reload.by() == null
              ? reload(reload)
              : ChangeNote.during(runtimeDir, ChangeNote.by(reload.by()), () -> reload(reload));
      case Request.Diff(@Nullable Candidate candidate) -> {
        var command = new LifecycleCommand.Diff(candidate, new CompletableFuture<>());
        commands.add(command);
        yield Answer.of(command.result().join());
      }
      case Request.Apply(Candidate candidate, int seconds, boolean force) -> {
        var command =
            new LifecycleCommand.Apply(
                candidate, Duration.ofSeconds(seconds), force, new CompletableFuture<>());
        commands.add(command);
        yield Answer.of(command.result().join().toResponse());
      }
      case Request.Rollback _ -> {
        var command = new LifecycleCommand.Rollback(new CompletableFuture<>());
        commands.add(command);
        yield Answer.of(command.result().join().toResponse());
      }
      case Request.Restore restore ->
          generationGuard.runExclusively(() -> rollbackHandler.run(restore, false));
      case Request.ListFiles _ -> {
        // The caller goes on to read the history, but a disk that hangs must not stop it.
        var _ =
            queryReloader(Reloader::historyWritten)
                .handle((_, _) -> true)
                .completeOnTimeout(false, 3, TimeUnit.SECONDS)
                .join();
        yield queryReloader(Reloader::listActiveFiles);
      }
      case Request.Preview(Candidate candidate, boolean force) ->
          queryReloader(r ->
              r.rolloutPreview()
                  .previewChange(
                      candidate,
                      force,
                      force ? null : options.conflictingDaemon(),
                      recentClients()));
      case Request.Stop _ ->
          Answer.of(new StopAnswer(ProcessHandle.current().pid()))
              .followedBy(() -> commands.add(new LifecycleCommand.Stop()));
      case Request.LogLevel(@Nullable String level, @Nullable Long seconds) ->
          Answer.of(
              level == null || seconds == null
                  ? logLevel.current()
                  : logLevel.set(level, Duration.ofSeconds(seconds)));
      case Request.InspectProcess _ -> Answer.of(ProcessReporter.report());
      case Request.Status(@Nullable String name) ->
          withEngine(clientNetns, e -> Answer.of(e.status(name)));
      case Request.Why(String kind, String name) ->
          withEngine(clientNetns, e -> Answer.of(e.why(kind, name)));
      case Request.Overview(@Nullable Long since) ->
          withEngine(clientNetns, e -> Answer.of(e.overview(since)));
      case Request.History(@Nullable String service) ->
          withEngine(clientNetns, e -> e.history(service));
      case Request.Traffic(int seconds) ->
          withEngine(clientNetns, e -> Answer.of(e.traffic(seconds)));
      case Request.ShowConfiguration(@Nullable String search) ->
          withEngine(clientNetns, e -> Answer.of(e.configuration(search)));
      case Request.Text(List<String> requested) ->
          withEngine(clientNetns, e -> renderText(requested, e));
      case Request.Metrics _ ->
          withEngine(clientNetns, e -> Answer.ofText(out -> e.metrics(false, out)));
      case Request.ExporterMetrics _ ->
          withEngine(clientNetns, e -> Answer.ofText(out -> e.metrics(true, out)));
      case Request.Services(@Nullable IpvsKey serviceKey) ->
          withEngine(clientNetns, e -> Answer.of(e.services(serviceKey, false)));
      case Request.Templates(@Nullable IpvsKey serviceKey) ->
          withEngine(clientNetns, e -> Answer.of(e.services(serviceKey, true)));
      case Request.ProbeVips(var probes) ->
          withEngine(
              clientNetns,
              e ->
                  Answer.of(
                      VipAcceptanceProber.send(
                          probes, queryReloader(r -> r.rolloutPreview().vips()), e.localPorts())));
      case Request.Revise revise ->
          withEngine(clientNetns, e -> Answer.of(e.subsystems.revisions.revise(revise.rollout())));
      case Request.DiffPeers _ -> withEngine(clientNetns, e -> Answer.of(e.compareWithPeers()));
      case Request.Connections _ -> withEngine(clientNetns, e -> Answer.of(e.connections()));
      case Request.Change change ->
          withEngine(
              clientNetns, e -> Answer.of(e.applyIpvsChanges(change.changes(), change.restores())));
      case Request.ChangeServices(ServiceChanges changes) ->
          withEngine(clientNetns, e -> Answer.of(e.applyServiceChanges(changes)));
      case Request.Blocks _ -> withEngine(clientNetns, e -> Answer.of(e.blocks()));
      case Request.Switchover(SwitchoverOrder command) ->
          withEngine(
              clientNetns, e -> e.executeHandover(new HandoverCommand.Switchover(command, false)));
      case Request.Director(DirectorOrder command) ->
          withEngine(
              clientNetns, e -> e.executeHandover(new HandoverCommand.DrainDirector(command)));
      case Request.Site(String name, DirectorOrder command) ->
          withEngine(
              clientNetns, e -> e.executeHandover(new HandoverCommand.DrainSite(name, command)));
      case Request.Wait(ServerWait wait) -> withEngine(clientNetns, e -> e.awaitServers(wait));
      case Request.Trace(TraceQuestion query) ->
          withEngine(clientNetns, e -> new PacketTraceRequestHandler(e).trace(query));
      case Request.FollowLog query ->
          withEngine(clientNetns, e -> e.subsystems.connectionLog.follow(query));
      case Request.Which(WhichQuestion query) ->
          withEngine(clientNetns, e -> new PacketTraceRequestHandler(e).which(query));
      case Request.Events(EventQuestion query) ->
          withEngine(clientNetns, e -> Answer.of(e.events(query)));
    };
  }

  private Answer reload(Request.Reload request) {
    var command =
        new LifecycleCommand.Reload(request.force(), request.basis(), new CompletableFuture<>());
    commands.add(command);
    ReloadResult result = command.result().join();
    return Answer.of(
        result instanceof ReloadResult.Outdated ? Failure.outdatedPreview() : result.toResponse());
  }

  private RecentClients recentClients() {
    SubsystemRequestHandler handler = engine;
    return new RecentClients(handler == null ? List.of() : handler.subsystems.ipvs.tableEntries());
  }

  /** Returns the response that a command would get, without changing anything. */
  private Answer dryRun(Request.Guardable request) {
    return switch (request) {
      case Request.Reload reload -> dryRun(null, reload.force());
      case Request.Apply apply -> dryRun(apply.candidate(), apply.force());
      case Request.Rollback _ -> Answer.of(queryReloader(Reloader::dryRunRollback));
      case Request.Restore restore -> rollbackHandler.run(restore, true);
      case Request.Switchover(SwitchoverOrder command) ->
          withEngine(null, e -> e.executeHandover(new HandoverCommand.Switchover(command, true)));
      case Request.Director(DirectorOrder command) ->
          handle(new Request.Director(command.asDryRun()), null);
      case Request.Site(String name, DirectorOrder command) ->
          handle(new Request.Site(name, command.asDryRun()), null);
    };
  }

  private Answer dryRun(@Nullable Candidate candidate, boolean force) {
    return Answer.of(
        queryReloader(r -> r.dryRun(candidate, force, force ? null : options.conflictingDaemon())));
  }

  /**
   * Runs a read-only query on the main thread, after the commands that are already queued, and
   * waits for the result.
   */
  private <T> T queryReloader(Function<Reloader, T> query) {
    var command = new LifecycleCommand.Query<>(query, new CompletableFuture<T>());
    commands.add(command);
    return command.result().join();
  }

  private Answer renderText(List<String> commandLine, SubsystemRequestHandler handler) {
    CommandTextProvider.Renderer renderer = texts.findRenderer(commandLine);
    return renderer == null
        ? Answer.of(Failure.unknownRequest("'text' for " + commandLine))
        : Answer.ofText(out -> {
          var print =
              new PrintStream(new UncheckedOutputStream(out), false, StandardCharsets.UTF_8);
          renderer.write(handler, print);
          print.flush();
        });
  }

  /**
   * Converts an {@link IOException} into an unchecked exception, so that rendering stops when the
   * client has disconnected. A {@link PrintStream} would only set its error flag and continue.
   */
  private static final class UncheckedOutputStream extends FilterOutputStream {
    UncheckedOutputStream(OutputStream out) {
      super(out);
    }

    @Override
    public void write(byte[] bytes, int from, int length) {
      try {
        out.write(bytes, from, length);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** A request that can be served only after the subsystems have started. */
  private interface EngineRequest {
    Answer execute(SubsystemRequestHandler handler);
  }

  /**
   * Passes a request to the engine. Returns a failure if the daemon is still starting, runs in
   * another network namespace than the client, or is too busy to respond in time.
   */
  private Answer withEngine(@Nullable String clientNetns, EngineRequest request) {
    SubsystemRequestHandler handler = engine;
    if (handler == null) {
      return Answer.of(new Failure("the daemon is still starting: try again"));
    }
    String mismatch = checkNamespace(clientNetns);
    if (mismatch != null) {
      return Answer.of(new Failure(mismatch));
    }
    try {
      return request.execute(handler);
    } catch (CoreThreadBusyException e) {
      return Answer.of(
          new Failure(
              commands.isChangingConfiguration()
                  ? "the daemon is loading another configuration: try again"
                  : handler.subsystems.stalls.problems().stream()
                      .map(Problem::sentence)
                      .findFirst()
                      .orElse("the daemon is busy: try again")));
    }
  }

  /**
   * Checks that the daemon runs in the client's network namespace. If it does not, the command was
   * probably meant for another daemon.
   *
   * @param clientNetns the client's namespace, or null if the client accepts any namespace
   * @return an error message, or null if the namespaces match or the daemon's is unknown
   */
  private @Nullable String checkNamespace(@Nullable String clientNetns) {
    String localNetns = daemonNetns;
    if (clientNetns == null || localNetns == null || clientNetns.equals(localNetns)) {
      return null;
    }
    long pid = ProcessHandle.current().pid();
    return "the daemon of "
        + runtimeDir.directory()
        + " (pid "
        + pid
        + ") forwards in the network namespace "
        + CurrentNetns.name(localNetns)
        + ", and this command runs in "
        + CurrentNetns.name(clientNetns)
        + ". To use a separate daemon in this namespace, give that daemon and this command another directory:"
        + " --runtime-dir DIR. To change that daemon's table anyway: --runtime-dir "
        + runtimeDir.directory();
  }
}
