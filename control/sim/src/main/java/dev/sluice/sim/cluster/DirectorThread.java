package dev.sluice.sim.cluster;

import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.override.PeerResult;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.check.CheckCycle;
import dev.sluice.director.Director;
import dev.sluice.director.DirectorView;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Environment;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Options;
import dev.sluice.director.port.Order;
import dev.sluice.sync.ServerUse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/** The shell of the real {@link Director}: gives it inputs, and carries out its effects. */
final class DirectorThread {
  /** More rounds of {@code reconcile} in one moment than this mean that it never ends. */
  private static final int MOST_ROUNDS = 200;

  final SimulatedThread thread;
  private final Daemon daemon;
  private final Machine machine;
  private final Observer observer;
  private final Director director;
  private final PlaneAdapter plane;
  private final Scheduler.Timer deadline;
  private final Map<Long, Consumer<Order.Outcome>> orders = new HashMap<>();
  private final Map<Long, Consumer<ServiceChangesAnswer>> changes = new HashMap<>();
  private final Repetitions repetitions = new Repetitions();
  private long orderNumber;
  private boolean configured;
  private boolean hasCluster;
  private boolean networkNews;
  private boolean peerNews;

  DirectorThread(Daemon daemon, Machine machine) {
    this.daemon = daemon;
    this.machine = machine;
    this.observer = machine.cluster.observer;
    this.thread = new SimulatedThread(machine.cluster, machine.random.split(), this::settle);
    this.director = new Director(Options.DEFAULT, machine.random.nextLong());
    this.plane = new PlaneAdapter(machine, this);
    this.deadline = thread.timer(() -> {});
  }

  DirectorView view() {
    return director.view();
  }

  PlaneAdapter plane() {
    return plane;
  }

  // --- inputs
  // -------------------------------------------------------------------------------------

  /** From another thread. */
  void send(Input input) {
    thread.post(() -> give(input));
  }

  /** On this thread. */
  void give(Input input) {
    observer.input(machine, input);
    director.on(input, machine.clock.moment());
  }

  void configure(Setup setup) {
    thread.post(() -> {
      if (daemon.isStopping()) {
        return;
      }
      boolean left = machine.plane() != null;
      var environment =
          new Environment(
              machine.name(),
              new Environment.Predecessor(left, left, false),
              true,
              machine.announced());
      boolean isReload = configured;
      configured = true;
      boolean hadCluster = hasCluster;
      hasCluster = setup.configuration().kubernetes() != null;
      if (hasCluster || hadCluster) {
        give(hasCluster ? machine.kubernetes : Input.Kubernetes.NONE);
      }
      give(new Input.Configured(setup.configuration(), setup.plan(), Map.of(), environment));
      if (isReload) {
        settle();
        give(new Input.FileComplete());
      }
    });
  }

  void order(Order order, Consumer<Order.Outcome> answer) {
    orders.put(++orderNumber, answer);
    send(new Input.Ordered(orderNumber, order));
  }

  void change(ServiceChanges request, Consumer<ServiceChangesAnswer> answer) {
    thread.post(() -> give(request, answer));
  }

  void change(ServiceChange change, boolean local, Consumer<List<PeerResult>> peers) {
    var request = new ServiceChanges(List.of(change), false, null, "an operator", local);
    thread.post(() -> {
      // Else a reload has overtaken it, and it would stay on this director.
      if (local || view().changeScope().shared()) {
        give(
            request,
            answer -> {
              if (answer.refused() == null) {
                peers.accept(Objects.requireNonNullElse(answer.peers(), List.of()));
              }
            });
      }
    });
  }

  private void give(ServiceChanges request, Consumer<ServiceChangesAnswer> answer) {
    if (configured) {
      settle();
      changes.put(++orderNumber, answer);
      give(Input.ChangeOrdered.parse(orderNumber, request, () -> false));
      settle();
    }
  }

  void await(ServerWait.Until until, ServerUse.ServerId server, Consumer<ServerWaitAnswer> answer) {
    thread.post(() -> {
      if (configured && !daemon.isStopping()) {
        give(new Input.Watched(List.of(server)));
        settle();
        answer.accept(view().awaited(until, List.of(server)));
      }
    });
  }

  /** The kernel's notification passes a thread of its own, so VRRP's status may overtake it. */
  void networkChanged() {
    if (!networkNews) {
      networkNews = true;
      Runnable notified =
          () -> {
            networkNews = false;
            give(new Input.NetworkChanged());
          };
      machine.cluster.scheduler.after(thread.delay(), () -> thread.post(notified));
    }
  }

  void clusterChanged() {
    thread.post(() -> {
      if (hasCluster) {
        give(machine.kubernetes);
      }
    });
  }

  void peersChanged() {
    if (!peerNews) {
      peerNews = true;
      thread.post(() -> {
        peerNews = false;
        give(daemon.sync.snapshot());
      });
    }
  }

  // --- effects
  // ------------------------------------------------------------------------------------

  void settle() {
    if (configured) {
      reconcile(_ -> {});
      deadline.set(machine.clock.when(director.nextDeadline()));
      observer.settled(machine);
    }
  }

  private void reconcile(Consumer<Effect> news) {
    for (int round = 0; round < MOST_ROUNDS; round++) {
      List<Effect> effects = director.reconcile(machine.clock.moment());
      if (effects.isEmpty()) {
        return;
      }
      for (Effect effect : effects) {
        observer.effect(machine, effect);
        if (!repetitions.repeats(effect)) {
          news.accept(effect);
        }
        carryOut(effect);
      }
    }
    throw new IllegalStateException("the director of " + machine + " never stops reconciling");
  }

  /** Nothing is compared if the kernel answers otherwise than before: that is a new fact. */
  List<Effect> recompute() {
    if (!configured || !thread.isIdle() || daemon.isStopping()) {
      return List.of();
    }
    settle();
    boolean handsOver = director.view().isHandingOver();
    long facts = repetitions.newFacts();
    List<Effect> news = new ArrayList<>();
    director.recompute();
    reconcile(news::add);
    settle();
    // A handover takes one step in each round, so one that was due now may have come with this one.
    boolean stepped = handsOver && news.stream().anyMatch(Effect.MoveInstances.class::isInstance);
    return repetitions.newFacts() == facts && !stepped ? news : List.of();
  }

  private void answer(Input result) {
    repetitions.answered(result);
    give(result);
  }

  private void carryOut(Effect effect) {
    switch (effect) {
      case Effect.OpenPlane _ -> plane.open();
      case Effect.ConfigurePlane e -> plane.configure(e.spec());
      case Effect.ApplyTable e -> answer(plane.apply(e.table()));
      case Effect.ReadPlacement _ -> answer(new Input.Placement(plane.get().placement()));
      case Effect.ReadHandshakes e ->
          answer(new Input.Handshakes(plane.get().handshakes(e.services())));
      case Effect.ReadCounters e -> answer(new Input.Counters(plane.get().counters(e.services())));
      case Effect.ReadServerCounters e ->
          answer(new Input.ServerCounters(plane.get().counters(e.services())));
      case Effect.FindUnusable _ -> answer(new Input.Unusable(Map.of()));
      case Effect.ReadAddresses _ -> answer(new Input.LocalAddresses(machine.kernel.addresses()));
      case Effect.RunChecks e -> daemon.checks.apply(e.targets());
      case Effect.ProbeChecks e -> daemon.checks.each(e.checks(), CheckCycle::probe);
      case Effect.ExpediteChecks e -> daemon.checks.each(e.checks(), CheckCycle::expedite);
      case Effect.RetryChecks _ -> daemon.checks.retry();
      case Effect.Recheck e -> daemon.checks.recheck(e.number(), e.resumed());
      case Effect.HoldVrrp e -> daemon.vrrp.hold(e.holds());
      case Effect.ConfigureVrrp e -> daemon.vrrp.configure(e);
      case Effect.MoveInstances e -> daemon.vrrp.move(e);
      case Effect.SendGratuitousArp e -> daemon.vrrp.announce(e.instances());
      case Effect.RunBfd e -> daemon.bfd.apply(e.sessions());
      case Effect.ConfigureSync e -> {
        daemon.sync.configure(e.settings());
        give(daemon.sync.snapshot());
      }
      case Effect.Share e -> daemon.sync.share(e.sharing());
      case Effect.Tell e -> daemon.sync.tell(e.summary());
      case Effect.HoldResets e -> plane.holdResets(e.hold());
      case Effect.AnnounceRoutes e -> {
        daemon.announce(e);
        give(new Input.RoutesAnnounced(Map.of()));
      }
      case Effect.CallProvider e ->
          observer.called(
              machine, e, answer -> send(new Input.ProviderAnswered(e.number(), answer)));
      case Effect.KeepOnLoopback _ -> {} // simulated servers are other machines
      case Effect.StoreRevisions e -> machine.files.storeRevisions(e.known());
      case Effect.StoreDrain e -> machine.files.storeDrain(e.since());
      case Effect.StoreSiteOrders e -> machine.files.storeSiteOrders(e.orders());
      case Effect.StoreSwitchovers e -> machine.files.storeSwitchovers(e.since());
      case Effect.StoreOverrides e -> machine.files.storeOverrides(e);
      case Effect.ChangeAccepted e ->
          e.request().changes().forEach(c -> observer.changed(machine, c, e.request().staysHere()));
      case Effect.ChangeAnswered e ->
          Objects.requireNonNull(changes.remove(e.number()), "a change is answered twice")
              .accept(e.answer());
      case Effect.Answer e ->
          Objects.requireNonNull(orders.remove(e.number()), "an order is answered twice")
              .accept(e.outcome());
      case Effect.FollowRoles _,
          Effect.AllocateAddresses _,
          Effect.PublishHealth _,
          Effect.Event _,
          Effect.Note _ -> {}
    }
  }
}
