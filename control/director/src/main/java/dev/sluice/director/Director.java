package dev.sluice.director;

import dev.sluice.announce.RouteClass;
import dev.sluice.config.model.Configuration;
import dev.sluice.director.catalog.ServiceSources;
import dev.sluice.director.peer.PeerProblems;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Environment;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Options;
import dev.sluice.director.port.Order;
import dev.sluice.director.port.Outbox;
import dev.sluice.director.readiness.Hold;
import dev.sluice.linux.Diagnosis;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * All decisions of one load balancer: which services run, which addresses it serves and is ready
 * for, and what it tells the other directors. Facts go in, effects come out. It has no clock and
 * does no I/O, so the daemon and the simulator run the very same. For one thread.
 */
public final class Director {
  private final Options options;
  private final Outbox out = new Outbox();
  private final Parts parts;
  private final DirectorView view;

  /** The order of all effects. An effect whose result is needed ends the round. */
  private final List<Consumer<Moment>> steps;

  private @Nullable Configuration configuration;
  private String hostName = "";

  /** What the peers call this director. */
  private String name = "";

  private PeerProblems problems = PeerProblems.UNKNOWN;
  private boolean reloaded;
  private long tickAt;
  private long stoppingSince = Moment.NEVER;
  private boolean stopped;

  /**
   * Creates a director that does nothing until it is {@link Input.Configured}.
   *
   * @param seed a number that no other director has
   */
  public Director(Options options, long seed) {
    this.options = options;
    this.parts = Parts.of(options, seed, this::running, out);
    this.view = new DirectorView(parts, () -> stoppingSince);
    this.steps =
        List.of(
            this::tick,
            _ -> parts.instances().configureBfd(),
            this::callProviders,
            _ -> parts.peers().reconcile(),
            parts.revisions()::reconcile,
            parts.changes()::apply,
            this::resolveServices,
            _ -> parts.kubernetes().compare(),
            this::startWithoutPlane,
            parts.loader()::reconcile,
            // The plane has to be right before VRRP, routers or peers are told that it is.
            now -> parts.services().drainedSites(parts.otherSites().drainedNetworks(), now),
            parts.services()::applyPlan,
            _ -> parts.localServers().reconcile(),
            _ -> parts.addresses().reconcile(),
            parts.services()::judgeServers,
            _ -> parts.services().readHandshakes(),
            _ -> parts.pauses().reconcile(),
            parts.services()::applyTable,
            _ -> parts.services().readPlacement(),
            parts.changes()::confirm,
            this::protectConnections,
            parts.quorums()::reconcile,
            now -> parts.fitness().reconcile(parts.handover().question(), now),
            this::tellVrrp,
            parts.announcements()::reconcile,
            parts.site()::reconcile,
            _ ->
                parts
                    .survey()
                    .reconcile(parts.handover().isBusy() || parts.fitness().question() != 0),
            this::handOver,
            parts.servers()::reconcile,
            parts.siteClients()::reconcile,
            parts.drift()::reconcile,
            this::allocate,
            _ -> tellPeers());
  }

  private Configuration running() {
    return Objects.requireNonNull(configuration);
  }

  /** Records a fact. What follows from it comes out of {@link #reconcile}. */
  public void on(Input input, Moment now) {
    switch (input) {
      case Input.Restored restored -> {
        parts.drains().on(restored);
        parts.instances().on(restored);
        parts.handover().afterRestart().on(restored);
      }
      case Input.Configured configured -> configure(configured, now);
      case Input.Kubernetes found -> {
        if (parts.changes().cluster(found) && configuration != null && !isStopping()) {
          configureAddresses(Map.of());
        }
      }
      case Input.OfChanges fact -> parts.changes().on(fact);
      case Input.OfRevision fact -> parts.revisions().on(fact);
      case Input.ManualServices made -> parts.sources().manual(made.services());
      case Input.PlaneOpened opened -> {
        parts.loader().on(opened);
        parts.services().refresh();
      }
      case Input.PlaneFailed failed -> parts.loader().on(failed, now);
      case Input.KernelFault fault -> parts.plane().fault(Diagnosis.of(fault.text()));
      case Input.TableApplied applied -> parts.services().on(applied, now);
      case Input.Placement placement -> parts.plane().on(placement.status());
      case Input.Handshakes counted -> parts.services().on(counted, now);
      case Input.Counters counted -> {
        parts.survey().on(counted);
        parts.siteClients().on(counted, now);
      }
      case Input.ServerCounters counted -> parts.servers().on(counted);
      case Input.Watched wait -> parts.servers().on(wait, now);
      case Input.Unusable found -> parts.services().on(found, now);
      case Input.LocalAddresses local -> parts.addresses().on(local.addresses());
      case Input.Obstacles found -> parts.plane().on(found);
      case Input.NetworkChanged _ -> parts.addresses().reread();
      case Input.Looping found -> parts.services().on(found);
      case Input.Checked checked -> {
        parts.services().on(checked.result());
        parts.datagrams().on(checked.result(), now);
      }
      case Input.DatagramRefused refused -> parts.datagrams().on(refused, now);
      case Input.HandshakesFailed failed -> parts.pauses().on(failed);
      case Input.Probed probed -> parts.pauses().on(probed.report());
      case Input.Redispatched moved -> parts.redispatches().on(moved, now);
      case Input.Rechecked done -> {
        parts.waits().on(done);
        parts.services().hurry();
      }
      case Input.BfdSession session -> parts.services().on(session);
      case Input.Vrrp vrrp -> hear(vrrp.status(), now);
      case Input.Peers peers -> {
        parts.peers().on(peers, now);
        parts.drains().hear(parts.peers().all());
        parts.instances().hear(parts.peers().ofElection());
        parts.services().on(peers);
        parts.waits().peersChanged();
        parts.servers().peersChanged();
        parts.otherSites().hear(parts.peers().all());
      }
      case Input.RoutesAnnounced result -> parts.announcements().on(result);
      case Input.RoutingDaemon router -> {
        parts.announcements().on(router.view());
        parts.waits().on(router.view());
      }
      case Input.OwnProblems own ->
          problems = PeerProblems.of(own.version(), own.worst(), own.count());
      case Input.OwnFiles files -> parts.drift().files().on(files);
      case Input.CompareServices asked -> parts.drift().on(asked);
      case Input.ProviderAnswered answer -> parts.floating().on(answer, now);
      case Input.Ordered order when isStopping() || parts.stop().isRequested() ->
          out.add(new Effect.Answer(order.number(), Order.Failed.STOPS));
      case Input.Ordered order -> parts.handover().on(order);
      case Input.StopRequested(boolean mayHandOver) -> {
        parts.handover().abort();
        parts.stop().request(mayHandOver, now);
      }
      case Input.Stopping _ -> beginToStop(now);
      case Input.AddressesReleased _ -> parts.stop().onReleased(now);
      case Input.Stopped _ -> {
        boolean flush = configuration != null && configuration.global().lvs().flushesOnStop();
        parts.services().stop(flush, now);
        stopped = true;
      }
    }
  }

  private void configure(Input.Configured input, Moment now) {
    Configuration next = input.configuration();
    Environment machine = input.environment();
    parts.peers().configure(next, machine.canShare());
    if (configuration == null) {
      tickAt = now.nanos() + Moment.SECOND;
      if (parts.peers().runs() || machine.predecessor().adoptable()) {
        parts.services().skipAlphaWarmup();
      }
      // connection_sync has a wait of its own.
      if (machine.predecessor().otherKind() && next.hasSyncDaemon() && !parts.peers().runs()) {
        parts.waits().relearn(now);
      }
    }
    hostName = machine.hostName();
    name = hostName;
    reloaded = true;
    configuration = next;
    parts.sources().cluster().configure(next, options.services());
    parts.sources().file(input.plan());
    parts.sources().discovered(input.discovered());
    parts.loader().configure(machine.predecessor());
    boolean nativeXdp = options.nativeXdp() || !next.lvs().nativeXdp().isEmpty();
    parts.loader().nativeXdp(options.services() && nativeXdp);

    name = next.directorName().orElse(hostName);
    parts.shared().configure(next, options.services(), name);
    parts.changes().recompute();
    parts.drains().configure(options.services() ? next.site() : null);
    parts.readiness().configure(next);
    parts.drift().configure(next);
    parts.quorums().configure(next);

    configureAddresses(machine.announced());
    parts.floating().configure(next, now);
  }

  /** Applies what depends on the virtual addresses, which Kubernetes changes without a reload. */
  private void configureAddresses(Map<InetAddress, RouteClass> leftAnnounced) {
    Configuration next = parts.sources().cluster().configuration();
    configuration = next;
    parts.plane().configure(next, parts.sources().spec());
    parts.tables().configure(next);
    parts.instances().configure(next);
    parts.announcements().configure(options.services() ? next.announce() : null, leftAnnounced);
  }

  private void hear(VrrpStatus status, Moment now) {
    // Instances that end with the daemon end no switchover, and their connections are still sent.
    if (!isStopping()) {
      parts.addresses().on(status);
      parts.instances().on(status);
      parts.contest().on(status, now);
      parts.waits().on(status);
      parts.floating().on(status, now);
    }
  }

  private void beginToStop(Moment now) {
    stoppingSince = now.nanos();
    parts.stop().onStopping(now);
    parts.handover().abort();
    parts.announcements().configure(null, Map.of());
    parts.tables().stop();
    parts.changes().stop();
  }

  private boolean isStopping() {
    return stoppingSince != Moment.NEVER;
  }

  /**
   * What has to be done now, in this order. To be called again until it returns nothing; the result
   * of an {@link Effect.Immediate} has to come in between.
   */
  public List<Effect> reconcile(Moment now) {
    if (configuration != null && !stopped) {
      for (int i = 0; i < steps.size() && !out.isEnded(); i++) {
        steps.get(i).accept(now);
      }
    }
    List<Effect> effects = out.take();
    if (effects.isEmpty()) {
      parts.services().turnEnded();
      parts.changes().turnEnded();
    }
    return effects;
  }

  private void tick(Moment now) {
    if (now.nanos() >= tickAt) {
      tickAt = now.nanos() + Moment.SECOND;
      parts.services().tick(now);
      parts.pauses().tick();
      parts.datagrams().tick(now);
      parts.redispatches().tick(now);
      parts.tables().tick();
      parts.drift().tick();
      parts.quorums().tick();
    }
  }

  /** Before the services, whose table may take long: the plane forwards on a backup already. */
  private void callProviders(Moment now) {
    if (!isStopping()) {
      parts.floating().reconcile(now);
      parts.floatingRules().publishHolds();
    }
  }

  private void resolveServices(Moment now) {
    ServiceSources sources = parts.sources();
    if (parts.changes().resolve(now)) {
      parts.addresses().configure(sources.plan(), sources.addresses());
      // A cluster's first Service shall not wait for the plane.
      parts.loader().need(sources.cluster().isConfigured() || !sources.isEmpty(), now);
      parts.services().planChanged(reloaded);
      parts.redispatches().planChanged();
      parts.instances().servicesChanged();
      reloaded = false;
    }
    parts.plane().reconcile();
  }

  /** VRRP need not wait for the plane; instances with services do so by themselves. */
  private void startWithoutPlane(Moment now) {
    if (parts.loader().isAwaited() || !parts.loader().isWanted()) {
      parts.waits().reconcile(parts.shared().isBehind(), now);
      tellVrrp(now);
    }
  }

  private void protectConnections(Moment now) {
    parts.waits().onResumed(parts.services().takeResumedChecks());
    parts.waits().reconcile(parts.shared().isBehind(), now);
    parts.contest().reconcile(parts.waits().caused().contains(Hold.RECHECK), now);
    parts.tables().reconcile(now);
    parts.sharing().reconcile(view.isHandingOver(), parts.waits().awaitsResumedChecks());
  }

  private void tellVrrp(Moment now) {
    if (!isStopping()) {
      parts.instances().reconcile();
      parts.returning().reconcile(now);
    }
  }

  private void handOver(Moment now) {
    if (isStopping()) {
      parts.stop().reconcileSending(now);
    } else {
      if (parts.stop().endsPreparation(now)) {
        parts.handover().abort();
      }
      parts.handover().reconcile(view.isHandingOver(), now);
      parts.stop().reconcile(!parts.handover().isBusy() && parts.floatingRules().haveLeft(), now);
      // The peers must not hear that addresses change hands before we act accordingly.
      parts.sharing().reconcile(view.isHandingOver(), parts.waits().awaitsResumedChecks());
    }
  }

  private void allocate(Moment now) {
    if (isStopping()) {
      parts.kubernetes().stop();
    } else {
      parts.kubernetes().reconcile(view.instances(), name, view.isReady(), now);
    }
  }

  private void tellPeers() {
    if (parts.peers().runs()) {
      out.set(
          new Effect.Tell(
              OwnSummary.of(parts, name, problems, view.isHandingOver(), isStopping())));
    }
  }

  /** When {@link #reconcile} is due, if no input comes before. */
  public long nextDeadline() {
    if (configuration == null || stopped) {
      return Moment.NEVER;
    }
    long deadline = Math.min(tickAt, parts.loader().nextDeadline());
    deadline = Math.min(deadline, parts.services().nextDeadline());
    deadline = Math.min(deadline, parts.changes().nextDeadline());
    deadline = Math.min(deadline, parts.waits().nextDeadline());
    deadline = Math.min(deadline, parts.servers().nextDeadline());
    deadline = Math.min(deadline, parts.siteClients().nextDeadline());
    deadline = Math.min(deadline, parts.contest().nextDeadline());
    deadline = Math.min(deadline, parts.announcements().nextDeadline());
    deadline = Math.min(deadline, parts.stop().nextDeadline());
    long unlessStopping =
        Math.min(parts.handover().nextDeadline(), parts.floating().nextDeadline());
    return isStopping() ? deadline : Math.min(deadline, unlessStopping);
  }

  /**
   * Has all that follows from the facts worked out again. If it was kept right, nothing changes.
   */
  public void recompute() {
    parts.changes().recompute();
    parts.services().refresh();
    parts.instances().servicesChanged();
  }

  /** What the director knows, for reports. */
  public DirectorView view() {
    return view;
  }
}
