package dev.sluice.sim.cluster;

import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.override.PeerResult;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.check.CheckScheduler;
import dev.sluice.director.Director;
import dev.sluice.director.DirectorView;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorEnvironment;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.sync.DrainedServerUsage;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Simulates the daemon's core thread, which runs the real {@link Director}. The director is the
 * state machine that makes all decisions: it takes inputs (facts) and returns effects (actions).
 *
 * <p>The other simulated threads post their inputs here. After each batch of tasks, {@link #settle}
 * calls {@code reconcile} until no effects remain, and carries out each effect on the simulated
 * drivers, kernel and files.
 */
final class SimulatedDirectorThread {
  /**
   * If {@code reconcile} needs more rounds than this at one instant, it is assumed to loop forever.
   */
  private static final int MAX_ROUNDS = 200;

  final SimulatedThread thread;
  private final SimulatedDaemon daemon;
  private final SimulatedHost host;
  private final ClusterObserver observer;
  private final Director director;
  private final SimulatedPlaneAdapter plane;
  private final DiscreteEventScheduler.Timer deadline;
  private final Map<Long, Consumer<HandoverCommand.Outcome>> pendingCommands = new HashMap<>();
  private final Map<Long, Consumer<ServiceChangesAnswer>> pendingChanges = new HashMap<>();
  private final EffectHistory effectHistory = new EffectHistory();
  private DirectorEffect.ReadArrivals watched = DirectorEffect.ReadArrivals.NONE;
  private long lastCommandId;
  private boolean configured;
  private boolean usesKubernetes;
  private boolean networkUpdatePending;
  private boolean peerUpdatePending;

  SimulatedDirectorThread(SimulatedDaemon daemon, SimulatedHost host) {
    this.daemon = daemon;
    this.host = host;
    this.observer = host.cluster.observer;
    this.thread = new SimulatedThread(host.cluster, host.random.split(), this::settle);
    this.director = new Director(DirectorOptions.DEFAULT, host.random.nextLong());
    this.plane = new SimulatedPlaneAdapter(host, this);
    this.deadline = thread.timer(() -> {});
  }

  DirectorView view() {
    return director.view();
  }

  SimulatedPlaneAdapter plane() {
    return plane;
  }

  // --- inputs
  // -------------------------------------------------------------------------------------

  /** Queues an input from another simulated thread. */
  void send(DirectorInput input) {
    thread.post(() -> deliver(input));
  }

  /** Passes an input to the director at once. It must be called on this simulated thread. */
  void deliver(DirectorInput input) {
    observer.input(host, input);
    director.on(input, host.clock.moment());
  }

  void configure(ConfigurationWithPlan setup) {
    thread.post(() -> {
      if (daemon.isStopping()) {
        return;
      }
      boolean planeSurvived = host.plane() != null;
      var environment =
          new DirectorEnvironment(
              host.name(),
              new DirectorEnvironment.Predecessor(planeSurvived, planeSurvived, false),
              true,
              host.announced());
      boolean isReload = configured;
      configured = true;
      boolean usedKubernetes = usesKubernetes;
      usesKubernetes = setup.configuration().kubernetes() != null;
      if (usesKubernetes || usedKubernetes) {
        deliver(usesKubernetes ? host.kubernetes : DirectorInput.Kubernetes.NONE);
      }
      deliver(
          new DirectorInput.Configured(setup.configuration(), setup.plan(), Map.of(), environment));
      if (isReload) {
        settle();
        deliver(new DirectorInput.FileComplete());
      }
    });
  }

  void submitCommand(HandoverCommand command, Consumer<HandoverCommand.Outcome> callback) {
    pendingCommands.put(++lastCommandId, callback);
    send(new DirectorInput.CommandReceived(lastCommandId, command));
  }

  void change(ServiceChanges request, Consumer<ServiceChangesAnswer> callback) {
    thread.post(() -> deliver(request, callback));
  }

  void change(ServiceChange change, boolean local, Consumer<List<PeerResult>> peers) {
    var request = new ServiceChanges(List.of(change), false, null, "an operator", local);
    thread.post(() -> {
      // Drop a shared change if a reload has turned sharing off meanwhile, because it would then
      // stay on this director.
      if (local || view().changeScope().shared()) {
        deliver(
            request,
            callback -> {
              if (callback.refused() == null) {
                peers.accept(Objects.requireNonNullElse(callback.peers(), List.of()));
              }
            });
      }
    });
  }

  private void deliver(ServiceChanges request, Consumer<ServiceChangesAnswer> callback) {
    if (configured) {
      settle();
      pendingChanges.put(++lastCommandId, callback);
      deliver(DirectorInput.ChangeRequested.parse(lastCommandId, request, () -> false));
      settle();
    }
  }

  void await(
      ServerWait.Until until,
      DrainedServerUsage.ServerId server,
      Consumer<ServerWaitAnswer> callback) {
    thread.post(() -> {
      if (configured && !daemon.isStopping()) {
        deliver(new DirectorInput.ServersAwaited(List.of(server)));
        settle();
        callback.accept(view().serverWaitStatus(until, List.of(server)));
      }
    });
  }

  /**
   * Notifies the director of changed interfaces or addresses. In the real daemon this notification
   * passes through another thread, so it gets an extra delay, and VRRP's status may overtake it.
   */
  void networkChanged() {
    if (!networkUpdatePending) {
      networkUpdatePending = true;
      Runnable notified =
          () -> {
            networkUpdatePending = false;
            deliver(new DirectorInput.NetworkChanged());
          };
      host.cluster.scheduler.after(thread.delay(), () -> thread.post(notified));
    }
  }

  void kubernetesChanged() {
    thread.post(() -> {
      if (usesKubernetes) {
        deliver(host.kubernetes);
      }
    });
  }

  void peersChanged() {
    if (!peerUpdatePending) {
      peerUpdatePending = true;
      thread.post(() -> {
        peerUpdatePending = false;
        deliver(daemon.sync.snapshot());
      });
    }
  }

  // --- effects
  // ------------------------------------------------------------------------------------

  void settle() {
    if (configured) {
      reconcile(_ -> {});
      deadline.set(host.clock.toSimulationTime(director.nextDeadline()));
      observer.settled(host);
    }
  }

  private void reconcile(Consumer<DirectorEffect> onChangedEffect) {
    for (int round = 0; round < MAX_ROUNDS; round++) {
      List<DirectorEffect> effects = director.reconcile(host.clock.moment());
      if (effects.isEmpty()) {
        return;
      }
      for (DirectorEffect effect : effects) {
        observer.effect(host, effect);
        if (!effectHistory.repeats(effect)) {
          onChangedEffect.accept(effect);
        }
        carryOut(effect);
      }
    }
    throw new IllegalStateException("the director of " + host + " never stops reconciling");
  }

  /**
   * Makes the director recompute its derived state, and returns the effects that differ from the
   * previous ones. A correct director yields none. The result is also empty if a query of the
   * kernel returned something new, because different effects are then legitimate.
   */
  List<DirectorEffect> recompute() {
    if (!configured || !thread.isIdle() || daemon.isStopping()) {
      return List.of();
    }
    settle();
    boolean handsOver = director.view().isHandingOver();
    long facts = effectHistory.newFacts();
    long samples = effectHistory.serverSamples();
    List<DirectorEffect> changedEffects = new ArrayList<>();
    director.recompute();
    reconcile(changedEffects::add);
    settle();
    if (effectHistory.serverSamples() != samples) {
      // A sample is news even if the counters are the same, and the peers learn what it shows.
      changedEffects.removeIf(DirectorEffect.PublishSummary.class::isInstance);
    }
    // A handover advances one step in each round, so a step that was due anyway may have come with
    // this round.
    boolean stepped =
        handsOver
            && changedEffects.stream().anyMatch(DirectorEffect.MoveInstances.class::isInstance);
    return effectHistory.newFacts() == facts && !stepped ? changedEffects : List.of();
  }

  private void deliverResult(DirectorInput result) {
    effectHistory.recordResult(result);
    deliver(result);
  }

  private DirectorInput readArrivals(DirectorEffect.ReadArrivals next) {
    Map<InetAddress, String> senders = new HashMap<>();
    host.arrivals.stream()
        .filter(vip ->
            watched.own().contains(vip)
                || (watched.absent().containsKey(vip) && !next.own().contains(vip)))
        .forEach(vip -> senders.put(vip, "of a gateway"));
    host.arrivals.clear();
    watched = next;
    return new DirectorInput.Arrivals(senders, Map.of());
  }

  /** As in the daemon, the probes take a second if any server is silent. */
  private void probeVips(List<VipProbe> probes) {
    List<VipProbe.Result> results = probes.stream().map(this::probeVip).toList();
    long millis = results.contains(VipProbe.Result.SILENT) ? 1_000 : 300;
    host.cluster.scheduler.after(
        millis * DiscreteEventScheduler.MILLI, () -> send(new DirectorInput.VipsProbed(results)));
  }

  private VipProbe.Result probeVip(VipProbe probe) {
    InetAddress server = InetAddress.ofLiteral(probe.server());
    boolean answers =
        host.cluster.serverResponds(host, server)
            && host.cluster.hosts().stream()
                .filter(other -> other.spec().addresses().contains(server))
                .allMatch(other -> other.accepts(InetAddress.ofLiteral(probe.vip())));
    return answers ? VipProbe.Result.ACCEPTED : VipProbe.Result.SILENT;
  }

  private void carryOut(DirectorEffect effect) {
    switch (effect) {
      case DirectorEffect.OpenPlane _ -> plane.open();
      case DirectorEffect.ConfigurePlane e -> plane.configure(e.spec());
      case DirectorEffect.ApplyTable e -> deliverResult(plane.apply(e.table()));
      case DirectorEffect.ReadPlacement _ ->
          deliverResult(new DirectorInput.Placement(plane.get().attachmentStatus()));
      case DirectorEffect.ReadHandshakes e ->
          deliverResult(new DirectorInput.Handshakes(plane.get().handshakes(e.services())));
      case DirectorEffect.ReadCounters e ->
          deliverResult(new DirectorInput.Counters(plane.get().counters(e.services())));
      case DirectorEffect.ReadServerCounters e ->
          deliverResult(new DirectorInput.ServerCounters(plane.get().counters(e.services())));
      case DirectorEffect.FindUnusable _ -> deliverResult(new DirectorInput.Unusable(Map.of()));
      case DirectorEffect.ReadAddresses _ ->
          deliverResult(new DirectorInput.LocalAddresses(host.kernel.addresses()));
      case DirectorEffect.ReadArrivals e -> deliverResult(readArrivals(e));
      case DirectorEffect.ProbeVips e -> probeVips(e.probes());
      case DirectorEffect.ProbePaths e -> host.cluster.paths.probe(host, e, this::send);
      case DirectorEffect.RunChecks e -> daemon.checks.apply(e.targets());
      case DirectorEffect.ProbeChecks e ->
          daemon.checks.forEachCheck(e.checks(), CheckScheduler::probe);
      case DirectorEffect.ExpediteChecks e ->
          daemon.checks.forEachCheck(e.checks(), CheckScheduler::expedite);
      case DirectorEffect.RetryChecks _ -> daemon.checks.retry();
      case DirectorEffect.Recheck e -> daemon.checks.recheck(e.recheckId(), e.resumed());
      case DirectorEffect.SetVrrpHolds e -> daemon.vrrp.hold(e.holds());
      case DirectorEffect.ConfigureVrrp e -> daemon.vrrp.configure(e);
      case DirectorEffect.MoveInstances e -> daemon.vrrp.move(e);
      case DirectorEffect.SendGratuitousArp e -> daemon.vrrp.sendGarp(e.instances());
      case DirectorEffect.RunBfd e -> daemon.bfd.apply(e.sessions());
      case DirectorEffect.ConfigureSync e -> {
        daemon.sync.configure(e.settings());
        deliver(daemon.sync.snapshot());
      }
      case DirectorEffect.SetSyncScope e -> daemon.sync.share(e.scope());
      case DirectorEffect.PublishSummary e -> daemon.sync.publishSummary(e.summary());
      case DirectorEffect.HoldResets e -> plane.holdResets(e.hold());
      case DirectorEffect.AnnounceRoutes e -> {
        daemon.announce(e);
        deliver(new DirectorInput.RoutesAnnounced(Map.of()));
      }
      case DirectorEffect.CallProvider e ->
          observer.providerCalled(
              host, e, callback -> send(new DirectorInput.ProviderResponded(e.callId(), callback)));
      case DirectorEffect.KeepOnLoopback e -> host.kernel.loopback = e.vips();
      case DirectorEffect.StoreRevisions e -> host.files.storeRevisions(e.known());
      case DirectorEffect.StorePrimaries e -> host.files.storePrimaries(e.serverByService());
      case DirectorEffect.StoreDrain e -> host.files.storeDrain(e.drain());
      case DirectorEffect.StoreSiteCommands e -> host.files.storeSiteOrders(e.commands());
      case DirectorEffect.DeleteRestartDrain _ -> host.restartDrain().remove();
      case DirectorEffect.StoreOverrides e -> host.files.storeOverrides(e);
      case DirectorEffect.ChangeAccepted e ->
          e.request()
              .changes()
              .forEach(c -> observer.overrideApplied(host, c, e.request().staysHere()));
      case DirectorEffect.RespondToChange e ->
          Objects.requireNonNull(pendingChanges.remove(e.commandId()), "a change is answered twice")
              .accept(e.response());
      case DirectorEffect.RespondToCommand e ->
          Objects.requireNonNull(
                  pendingCommands.remove(e.commandId()), "an order is answered twice")
              .accept(e.outcome());
      case DirectorEffect.PublishVrrpRoles _,
          DirectorEffect.AllocateAddresses _,
          DirectorEffect.WriteHealthFile _,
          DirectorEffect.Event _,
          DirectorEffect.Log _ -> {}
    }
  }
}
