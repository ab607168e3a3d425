package dev.sluice.director;

import dev.sluice.announce.RouteClass;
import dev.sluice.config.model.Configuration;
import dev.sluice.director.catalog.ServiceSourceMerger;
import dev.sluice.director.peer.PeerProblems;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorEnvironment;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.readiness.ReadinessHold;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The decision-making core of one load balancer host. It decides which services run, which virtual
 * addresses (VIPs) this host serves and is ready for, and what it reports to its peers, the other
 * directors of the cluster.
 *
 * <p>The caller passes each fact to {@link #on} as a {@link DirectorInput}, and then calls {@link
 * #reconcile}, which returns the {@link DirectorEffect}s to carry out. The state is kept in the
 * {@link DirectorComponents}; this class routes the inputs to them and runs them in a fixed order.
 * The director reads no clock and does no I/O, so the daemon and the simulator run exactly the same
 * code.
 *
 * <p>This class is not thread-safe. In the daemon, {@code DirectorLoop} calls it on the core
 * thread.
 */
public final class Director {
  private final DirectorOptions options;
  private final EffectOutbox out = new EffectOutbox();
  private final DirectorComponents parts;
  private final DirectorView view;

  /**
   * The steps of one round of {@link #reconcile}. Their order is the order of the effects. A step
   * ends the round early if it needs the result of an effect; the next round starts again with the
   * first step.
   */
  private final List<Consumer<ClockReading>> steps;

  private @Nullable Configuration configuration;
  private String hostName = "";

  /** The name by which the peers know this director: the configured name, or else the host name. */
  private String directorName = "";

  private PeerProblems problems = PeerProblems.UNKNOWN;

  /**
   * Whether a configuration has arrived whose services have not yet been merged with the other
   * sources of services, such as runtime overrides and Kubernetes.
   */
  private boolean reloaded;

  private long nextTickNanos;

  /** When the daemon began to stop, or {@link ClockReading#NEVER} while it runs normally. */
  private long stoppingSinceNanos = ClockReading.NEVER;

  private boolean stopped;

  /**
   * Creates a director that does nothing until it receives {@link DirectorInput.Configured}.
   *
   * @param seed a number that is unique among the directors; it identifies this process in shared
   *     changes and requests
   */
  public Director(DirectorOptions options, long seed) {
    this.options = options;
    this.parts = DirectorComponents.create(options, seed, this::activeConfiguration, out);
    this.view = new DirectorView(parts, () -> stoppingSinceNanos, this::summary);
    this.steps =
        List.of(
            this::tick,
            _ -> parts.instances().configureBfd(),
            this::reconcileFloatingAddresses,
            _ -> parts.peers().reconcile(),
            parts.revisions()::reconcile,
            parts.changes()::apply,
            this::resolveServices,
            _ -> parts.kubernetes().compareWithPeers(),
            this::startVrrpWithoutPlane,
            parts.loader()::reconcile,
            // The data plane must have its table before VRRP, routers or peers learn that this
            // director is ready.
            now -> parts.services().setDrainedNetworks(parts.otherSites().drainedNetworks(), now),
            parts.services()::applyPlan,
            parts.services()::applyAdoptedTable,
            now -> parts.services().inheritLeavingServers(parts.peers().all(), now),
            _ -> parts.localServers().reconcile(),
            _ -> parts.addresses().reconcile(),
            parts.services()::evaluateServers,
            _ -> parts.services().readHandshakes(),
            _ -> parts.pauses().reconcile(),
            parts.vipProber()::reconcile,
            this::choosePrimaries,
            parts.paths()::reconcile,
            now -> parts.services().applyTable(now, table -> parts.paths().onTable(table, now)),
            _ -> parts.services().readPlacement(),
            parts.changes()::commitOrRollBack,
            this::protectConnections,
            parts.quorums()::reconcile,
            now -> parts.preemptionGuard().reconcile(parts.handover().healthRequestId(), now),
            this::updateVrrp,
            _ -> parts.arrivals().reconcile(),
            parts.announcements()::reconcile,
            parts.siteHealth()::reconcile,
            _ ->
                parts
                    .healthReporter()
                    .reconcile(
                        parts.handover().isBusy()
                            || parts.preemptionGuard().healthRequestId() != 0),
            this::reconcileHandover,
            parts.serverDrains()::reconcile,
            parts.siteClients()::reconcile,
            parts.drift()::reconcile,
            this::reconcileKubernetesAllocator,
            _ -> publishSummary());
  }

  private Configuration activeConfiguration() {
    return Objects.requireNonNull(configuration);
  }

  /** Records an input. The next call of {@link #reconcile} returns the resulting effects. */
  public void on(DirectorInput input, ClockReading now) {
    switch (input) {
      case DirectorInput.Restored restored -> {
        parts.drains().on(restored);
        parts.handover().automaticUndrain().on(restored);
      }
      case DirectorInput.PrimariesRestored stored -> parts.primaries().on(stored);
      case DirectorInput.RolledBack _ -> parts.services().onRolledBack();
      case DirectorInput.Configured configured -> configure(configured, now);
      case DirectorInput.Kubernetes found -> {
        if (parts.changes().onKubernetes(found) && configuration != null && !isStopping()) {
          configureAddresses(Map.of());
        }
      }
      case DirectorInput.ChangeInput update -> parts.changes().on(update);
      case DirectorInput.RevisionInput update -> parts.revisions().on(update);
      case DirectorInput.ManualServices manual -> parts.sources().manualServices(manual.services());
      case DirectorInput.PlaneOpened opened -> {
        parts.loader().on(opened);
        parts.services().on(opened);
      }
      case DirectorInput.PlaneFailed failed -> parts.loader().on(failed, now);
      case DirectorInput.KernelFault fault -> parts.plane().reportFault(Diagnosis.of(fault.text()));
      case DirectorInput.TableApplied applied -> parts.services().on(applied, now);
      case DirectorInput.Placement placement -> parts.plane().on(placement.status());
      case DirectorInput.Handshakes counters -> parts.services().on(counters, now);
      case DirectorInput.Counters counters -> {
        parts.healthReporter().on(counters);
        parts.siteClients().on(counters, now);
      }
      case DirectorInput.ServerCounters counters -> parts.serverDrains().on(counters);
      case DirectorInput.ServersAwaited awaited -> parts.serverDrains().on(awaited, now);
      case DirectorInput.Unusable found -> parts.services().on(found, now);
      case DirectorInput.LocalAddresses local -> parts.addresses().on(local.addresses());
      case DirectorInput.Arrivals seen -> parts.arrivals().on(seen, now);
      case DirectorInput.VipNotAccepted found -> parts.vipProber().on(found);
      case DirectorInput.VipsProbed probed -> parts.vipProber().on(probed, now);
      case DirectorInput.HostFaults found -> parts.plane().on(found);
      case DirectorInput.NetworkChanged _ -> parts.addresses().requestRead();
      case DirectorInput.LoopingServers found -> parts.services().on(found);
      case DirectorInput.Checked(var result) -> {
        parts.services().on(result);
        parts.refusedDatagrams().on(result, now);
        parts.paths().on(result, now);
      }
      case DirectorInput.ChecksNotRunning checks -> parts.instances().impairments().on(checks);
      case DirectorInput.DatagramRefused refused -> parts.refusedDatagrams().on(refused, now);
      case DirectorInput.HandshakesFailed failed -> parts.pauses().on(failed);
      case DirectorInput.Probed probed -> {
        parts.pauses().on(probed.report());
        parts.paths().on(probed.report(), now);
      }
      case DirectorInput.PathsProbed probed -> parts.paths().on(probed, now);
      case DirectorInput.Clients clients -> {
        parts.paths().on(clients, now);
        parts.garpRefresher().on(clients);
        parts.routeWatch().on(clients);
      }
      case DirectorInput.TunnelsProbed probed -> parts.healthReporter().on(probed);
      case DirectorInput.Redispatched redispatched -> parts.redispatches().on(redispatched, now);
      case DirectorInput.Rechecked rechecked -> {
        parts.timedHolds().on(rechecked);
        parts.services().cancelBackoff();
      }
      case DirectorInput.BfdSession session -> parts.services().on(session);
      case DirectorInput.SyncDaemonSends(boolean sending) -> parts.peers().syncDaemonSends(sending);
      case DirectorInput.Vrrp vrrp -> onVrrpStatus(vrrp.status(), now);
      case DirectorInput.Peers peers -> {
        parts.peers().on(peers, now);
        parts.drains().onPeers(parts.peers().all());
        parts.instances().onPeers(parts.peers().electionPeers());
        parts.services().on(peers);
        parts.timedHolds().onPeersChanged();
        parts.serverDrains().peersChanged();
        parts.otherSites().onPeers(parts.peers().all());
      }
      case DirectorInput.RoutesAnnounced result -> parts.announcements().on(result);
      case DirectorInput.RoutingDaemon router -> {
        parts.announcements().on(router.view());
        parts.timedHolds().on(router.view());
      }
      case DirectorInput.LocalProblems local ->
          problems = PeerProblems.of(local.version(), local.worst(), local.count());
      case DirectorInput.LocalFiles files -> parts.drift().files().on(files);
      case DirectorInput.CompareServices request -> parts.drift().on(request);
      case DirectorInput.ProviderResponded response -> parts.floating().on(response, now);
      case DirectorInput.CommandReceived command
          when isStopping() || parts.stopRules().isRequested() ->
          out.add(
              new DirectorEffect.RespondToCommand(
                  command.commandId(), HandoverCommand.Failed.DAEMON_STOPPING));
      case DirectorInput.CommandReceived command -> parts.handover().enqueue(command);
      case DirectorInput.StopRequested(boolean mayHandOver) -> {
        parts.handover().abort();
        parts.revisions().onStopRequested();
        parts.stopRules().request(mayHandOver, now);
      }
      case DirectorInput.Stopping _ -> beginStop(now);
      case DirectorInput.AddressesReleased _ -> parts.stopRules().onAddressesReleased(now);
      case DirectorInput.Stopped _ -> {
        boolean flush = configuration != null && configuration.global().lvs().flushesOnStop();
        parts.services().stop(flush, now);
        stopped = true;
      }
    }
  }

  private void choosePrimaries(ClockReading now) {
    // VRRP may take over at any moment, so the table must not wait with a former primary.
    if (parts.primaries().reconcile(now)) {
      parts.services().cancelBackoff();
    }
  }

  private void configure(DirectorInput.Configured input, ClockReading now) {
    Configuration next = input.configuration();
    DirectorEnvironment environment = input.environment();
    parts.peers().configure(next, environment.linkCarriesConnections());
    if (configuration == null) {
      nextTickNanos = now.nanos() + ClockReading.SECOND;
      if (parts.peers().isSyncRunning() || environment.predecessor().adoptable()) {
        parts.services().skipAlphaWarmup();
      }
    }
    // A migration brings the first services by a reload. connection_sync has its own wait.
    if ((configuration == null || !configuration.hasServices())
        && next.hasSyncDaemon()
        && environment.predecessor().leavesTableEmpty(next.hasServices())
        && !parts.peers().carriesConnections()) {
      parts.timedHolds().startRelearning(now);
    }
    hostName = environment.hostName();
    directorName = hostName;
    reloaded = true;
    configuration = next;
    parts.sources().kubernetes().configure(next, options.services());
    parts.sources().filePlan(input.plan());
    parts.sources().discovered(input.discovered());
    parts.loader().configure(environment.predecessor());
    boolean nativeXdp = options.nativeXdp() || !next.lvs().nativeXdp().isEmpty();
    parts.loader().nativeXdp(options.services() && nativeXdp);

    directorName = next.directorName().orElse(hostName);
    parts.sharedOverrides().configure(next, options.services(), directorName);
    parts.changes().recompute();
    parts.drains().configure(options.services() ? next.site() : null);
    parts.drains().director().configure(next);
    parts.readiness().configure(next);
    parts.drift().configure(next);
    parts.quorums().configure(next);

    configureAddresses(environment.inheritedRoutes());
    parts.floating().configure(next, now);
  }

  /**
   * Applies the parts of the configuration that depend on the VIPs. Kubernetes can change the VIPs
   * without a reload.
   *
   * @param inheritedRoutes the routes that a killed daemon left announced
   */
  private void configureAddresses(Map<InetAddress, RouteClass> inheritedRoutes) {
    Configuration next = parts.sources().kubernetes().configuration();
    configuration = next;
    parts.addresses().configure(next);
    parts.plane().configure(next, parts.sources().planeSpec());
    parts.maglevSync().configure(next);
    parts.instances().configure(next);
    parts.paths().configure(next);
    parts.announcements().configure(options.services() ? next.announce() : null, inheritedRoutes);
  }

  private void onVrrpStatus(VrrpStatus status, ClockReading now) {
    // VRRP updates are ignored during a stop, in which every instance ends. Processing them would
    // erase the stored standby of an instance that an operator has switched over, and would stop
    // sending the instance's connections to the peers.
    if (!isStopping()) {
      parts.addresses().on(status);
      parts.instances().on(status);
      parts.dualMaster().on(status, now);
      parts.timedHolds().on(status);
      parts.floating().on(status, now);
    }
  }

  private void beginStop(ClockReading now) {
    stoppingSinceNanos = now.nanos();
    parts.stopRules().onStopping(now);
    parts.handover().abort();
    parts.announcements().configure(null, Map.of());
    parts.maglevSync().stop();
    parts.changes().stop();
  }

  private boolean isStopping() {
    return stoppingSinceNanos != ClockReading.NEVER;
  }

  /**
   * Runs one round of steps, and returns the effects to carry out, in order. The caller must repeat
   * the call until the list is empty, and must pass the result of each {@link
   * DirectorEffect.Immediate} to {@link #on} before the next call.
   */
  public List<DirectorEffect> reconcile(ClockReading now) {
    if (configuration != null && !stopped) {
      for (int i = 0; i < steps.size() && !out.isRoundEnded(); i++) {
        steps.get(i).accept(now);
      }
    }
    List<DirectorEffect> effects = out.takeAll();
    if (effects.isEmpty()) {
      parts.services().onIterationEnd();
      parts.changes().onIterationEnd();
    }
    return effects;
  }

  /** Triggers the periodic work of the parts, once a second. */
  private void tick(ClockReading now) {
    if (now.nanos() >= nextTickNanos) {
      nextTickNanos = now.nanos() + ClockReading.SECOND;
      parts.services().tick(now);
      parts.pauses().tick();
      parts.vipProber().tick();
      parts.arrivals().tick();
      parts.dualMaster().tick(parts.drains().siteName(), now);
      parts.garpRefresher().tick();
      parts.refusedDatagrams().tick(now);
      parts.redispatches().tick(now);
      parts.maglevSync().tick();
      parts.drift().tick();
      parts.quorums().tick();
      parts.paths().tick();
      // Each reading ends a round, so an idle director saves two rounds by asking for all at once.
      if (!reloaded) {
        parts.addresses().reconcile();
        parts.services().readPlacement();
        parts.arrivals().reconcile();
      }
    }
  }

  /**
   * Asks cloud providers to move floating addresses, which move by a call to the provider's API
   * instead of by ARP. This step runs before the service table is built, which can take long. It
   * need not wait for the table, because the data plane already forwards on a backup.
   */
  private void reconcileFloatingAddresses(ClockReading now) {
    if (!isStopping()) {
      parts.floating().reconcile(now);
      parts.floatingRules().publishHolds();
    }
  }

  private void resolveServices(ClockReading now) {
    ServiceSourceMerger sources = parts.sources();
    if (parts.changes().resolve(now)) {
      parts.addresses().configure(sources.plan(), sources.addresses());
      // Load the data plane as soon as Kubernetes is configured, so that the first Service does not
      // have to wait for it.
      parts.loader().updateDemand(sources.kubernetes().isConfigured() || !sources.isEmpty(), now);
      parts.services().planChanged(reloaded);
      parts.redispatches().planChanged();
      parts.instances().servicesChanged();
      reloaded = false;
    }
    parts.plane().reconcile();
  }

  /**
   * Starts VRRP early while the data plane is still loading, or if none is wanted. Instances that
   * have services wait for the data plane by themselves.
   */
  private void startVrrpWithoutPlane(ClockReading now) {
    if (parts.loader().isFirstLoadPending() || !parts.loader().isWanted()) {
      parts.timedHolds().reconcile(parts.sharedOverrides().isBehind(), now);
      updateVrrp(now);
    }
  }

  /**
   * Runs the parts that keep connections alive when VIPs move. They delay a takeover until the
   * peers' connections have arrived, detect that two masters have met, and choose the connections
   * that are sent to the peers.
   */
  private void protectConnections(ClockReading now) {
    parts.timedHolds().onResumed(parts.services().takeResumedChecks());
    parts.timedHolds().reconcile(parts.sharedOverrides().isBehind(), now);
    parts
        .dualMaster()
        .reconcile(parts.timedHolds().withCause().contains(ReadinessHold.RECHECK), now);
    parts.maglevSync().reconcile(now);
    parts.syncPolicy().reconcile(view.isHandingOver(), parts.timedHolds().awaitsResumedChecks());
  }

  private void updateVrrp(ClockReading now) {
    if (!isStopping()) {
      parts.instances().reconcile(now);
      parts.garpRefresher().reconcile(now);
    }
  }

  private void reconcileHandover(ClockReading now) {
    if (isStopping()) {
      parts.stopRules().reconcileFinalSync(now);
    } else {
      if (parts.stopRules().shouldAbortPreparation(now)) {
        parts.handover().abort();
      }
      parts.handover().reconcile(view.isHandingOver(), now);
      parts
          .stopRules()
          .reconcile(!parts.handover().isBusy() && parts.floatingRules().haveAddressesMoved(), now);
      // Update the sync scope again: the peers must not learn of a handover before this director
      // acts on it.
      parts.syncPolicy().reconcile(view.isHandingOver(), parts.timedHolds().awaitsResumedChecks());
    }
  }

  private void reconcileKubernetesAllocator(ClockReading now) {
    if (isStopping()) {
      parts.kubernetes().stop();
    } else {
      parts.kubernetes().reconcile(view.instances(), directorName, view.isReady(), now);
    }
  }

  /**
   * Sends the peers this director's summary, the message that describes its current state, if it
   * has changed.
   */
  private void publishSummary() {
    if (parts.peers().isSyncRunning()) {
      out.addIfChanged(new DirectorEffect.PublishSummary(summary()));
    }
  }

  private DirectorSummary summary() {
    return DirectorSummaryBuilder.build(
        parts, directorName, problems, view.isHandingOver(), isStopping());
  }

  /**
   * Returns the monotonic time at which {@link #reconcile} must be called even if no input arrives,
   * or {@link ClockReading#NEVER}.
   */
  public long nextDeadline() {
    if (configuration == null || stopped) {
      return ClockReading.NEVER;
    }
    long deadline = Math.min(nextTickNanos, parts.loader().nextDeadline());
    deadline = Math.min(deadline, parts.services().nextDeadline());
    deadline = Math.min(deadline, parts.changes().nextDeadline());
    deadline = Math.min(deadline, parts.timedHolds().nextDeadline());
    deadline = Math.min(deadline, parts.serverDrains().nextDeadline());
    deadline = Math.min(deadline, parts.siteClients().nextDeadline());
    deadline = Math.min(deadline, parts.dualMaster().nextDeadline());
    deadline = Math.min(deadline, parts.announcements().nextDeadline());
    deadline = Math.min(deadline, parts.paths().nextDeadline());
    deadline = Math.min(deadline, parts.stopRules().nextDeadline());
    long handoverDeadline =
        Math.min(parts.handover().nextDeadline(), parts.floating().nextDeadline());
    return isStopping() ? deadline : Math.min(deadline, handoverDeadline);
  }

  /**
   * Invalidates the derived state, so that the next {@link #reconcile} computes it again from the
   * recorded inputs. The simulator uses this to verify the incremental updates: if they were
   * correct, no effect results.
   */
  public void recompute() {
    parts.recompute();
  }

  /** Returns the read-only view of this director's state, for reports. */
  public DirectorView view() {
    return view;
  }
}
