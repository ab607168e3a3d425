package dev.sluice.vrrp.simulation;

import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.VrrpAction;
import dev.sluice.vrrp.machine.VrrpMachineEvent;
import dev.sluice.vrrp.machine.VrrpTimers;
import dev.sluice.vrrp.simulation.ClusterSpec.Place;
import dev.sluice.vrrp.simulation.ClusterSpec.VirtualRouter;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Runs the routers of a spec on a made-up network. The same spec, seed and happenings give the same
 * run to the nanosecond. Nobody runs before a {@link ClusterEvent.Started}.
 */
public final class Cluster {
  private final ClusterSpec spec;
  private final Observer observer;
  private final Network network;
  private final List<SimulatedRouter> routers = new ArrayList<>();

  /** The instances that an instance's adverts reach, by router and instance. */
  private final List<List<List<Place>>> listeners = new ArrayList<>();

  /** The events that routers which stand still have not learned of yet. */
  private final List<List<ClusterEvent>> missed = new ArrayList<>();

  private final PriorityQueue<Due> heap = new PriorityQueue<>();
  private long now;
  private long order;

  private sealed interface Task {
    record Arrival(SimulatedRouter to, int instance, Packet packet) implements Task {}

    /** BFD's word that a neighbour no longer hears this router. */
    record Question(SimulatedRouter to, InetAddress from) implements Task {}

    record Tick(SimulatedRouter router) implements Task {}

    record Befalls(ClusterEvent happening) implements Task {}
  }

  private record Due(long at, long order, Task task) implements Comparable<Due> {
    @Override
    public int compareTo(Due other) {
      return at != other.at ? Long.compare(at, other.at) : Long.compare(order, other.order);
    }
  }

  /** A cluster at time 0, in which nothing has happened yet. */
  public Cluster(ClusterSpec spec, Conditions conditions, long seed, Observer observer) {
    this.spec = spec;
    this.observer = observer;
    this.network = new Network(spec.routers().size(), seed, conditions);
    for (int i = 0; i < spec.routers().size(); i++) {
      routers.add(new SimulatedRouter(i, spec.routers().get(i), this::nowNanos, this::perform));
      missed.add(new ArrayList<>());
    }
    for (ClusterSpec.Router router : spec.routers()) {
      listeners.add(
          new ArrayList<>(router.instances().stream().map(_ -> List.<Place>of()).toList()));
    }
    for (VirtualRouter virtual : spec.virtualRouters()) {
      for (Place from : virtual.places()) {
        listeners
            .get(from.router())
            .set(
                from.instance(),
                virtual.places().stream().filter(to -> reaches(from, to)).toList());
      }
    }
  }

  /** A unicast advert reaches the listed peers that are unicast too (V-35). */
  private boolean reaches(Place from, Place to) {
    ClusterSpec.Instance sender = spec.instance(from);
    ClusterSpec.Instance receiver = spec.instance(to);
    return from.router() != to.router()
        && sender.peers().isEmpty() == receiver.peers().isEmpty()
        && (sender.peers().isEmpty() || sender.peers().contains(receiver.address()));
  }

  /** Plans an event. Events of one moment happen in the order in which they were planned. */
  public void at(long atNanos, ClusterEvent happening) {
    heap.add(new Due(Math.max(now, atNanos), order++, new Task.Befalls(happening)));
  }

  /** Lets time pass until then. */
  public void runUntil(long untilNanos) {
    Due next;
    while ((next = heap.peek()) != null && next.at() <= untilNanos) {
      heap.poll();
      if (next.at() > now) {
        now = next.at();
      }
      switch (next.task()) {
        case Task.Befalls(ClusterEvent happening) -> {
          observer.moved(now);
          befall(happening);
        }
        case Task.Arrival(SimulatedRouter to, int instance, Packet packet) -> {
          observer.moved(now);
          if (to.running() && to.attached(instance) && !to.keep(instance, packet, now)) {
            deliver(to, instance, packet, now);
            settle(to);
          }
        }
        case Task.Question(SimulatedRouter to, InetAddress from) -> {
          observer.moved(now);
          if (!to.frozen()) {
            to.asked(from);
            settle(to);
          }
        }
        case Task.Tick(SimulatedRouter router) -> {
          if (router.armedAt == next.at()) {
            router.armedAt = VrrpTimers.NONE;
            if (router.deadline() <= now) {
              observer.moved(now);
              tick(router);
              settle(router);
            } else {
              arm(router);
            }
          }
        }
      }
    }
    now = Math.max(now, untilNanos);
    observer.moved(now);
  }

  /** The time since the start. */
  public long nowNanos() {
    return now;
  }

  /** The state of an instance; null: the daemon does not run. */
  public @Nullable InstanceState state(int router, int instance) {
    return routers.get(router).state(instance);
  }

  /** Whether an instance is MASTER, also of a router that stands still. */
  public boolean master(int router, int instance) {
    InstanceState state = state(router, instance);
    return state != null && state.kind() == VrrpState.MASTER;
  }

  private void befall(ClusterEvent happening) {
    if (waits(happening)) {
      return;
    }
    observer.happened(now, happening);
    switch (happening) {
      case ClusterEvent.Started(int r) -> routers.get(r).start();
      case ClusterEvent.Stopped(int r) -> routers.get(r).stop();
      case ClusterEvent.Killed(int r) -> {
        routers.get(r).kill();
        missed(r);
      }
      case ClusterEvent.Frozen(int r) -> routers.get(r).freeze();
      case ClusterEvent.Thawed(int r) -> {
        routers.get(r).thaw(this);
        missed(r);
      }
      case ClusterEvent.Cut(int from, int to, String link) -> network.cut(from, to, link, 1);
      case ClusterEvent.Mended(int from, int to, String link) -> network.cut(from, to, link, -1);
      case ClusterEvent.InterfaceDown(int r, String device) -> routers.get(r).device(device, false);
      case ClusterEvent.InterfaceUp(int r, String device) -> routers.get(r).device(device, true);
      case ClusterEvent.TermSet(int r, int instance, var source, String name, int value) ->
          routers.get(r).term(instance, new VrrpMachineEvent.PriorityTermSet(source, name, value));
      case ClusterEvent.NeighbourLost(int r, int neighbour) -> {
        ask(r, neighbour);
        routers.get(r).lost(spec.routers().get(neighbour));
      }
      case ClusterEvent.Reloaded(int r, var settings) -> routers.get(r).reload(settings);
      case ClusterEvent.NetworkIs(Conditions conditions) -> network.conditions(conditions);
    }
    for (SimulatedRouter router : routers) {
      settle(router);
    }
  }

  /** A router that stands still learns of some things only when it goes on. */
  private boolean waits(ClusterEvent happening) {
    int router =
        switch (happening) {
          case ClusterEvent.Stopped(int r) -> r;
          case ClusterEvent.TermSet term -> term.router();
          case ClusterEvent.NeighbourLost(int r, int _) -> r;
          case ClusterEvent.Reloaded(int r, var _) -> r;
          default -> -1;
        };
    return router >= 0 && routers.get(router).frozen() && missed.get(router).add(happening);
  }

  private void missed(int router) {
    List<ClusterEvent> late = List.copyOf(missed.get(router));
    missed.get(router).clear();
    late.forEach(this::befall);
  }

  /** Lets a router's timers fire. */
  void tick(SimulatedRouter router) {
    observer.ticked(now, router.index);
    router.due();
  }

  /** Gives a packet to an instance that accepts it. */
  void deliver(SimulatedRouter to, int instance, Packet packet, long arrivedNanos) {
    String refusal = packet.refusal(to.spec.instances().get(instance), to.settings(instance));
    if (refusal != null) {
      observer.refused(now, to.index, instance, packet.fromRouter(), refusal);
      return;
    }
    observer.heard(
        now,
        to.index,
        instance,
        packet.priority(),
        packet.intervalNanos(),
        packet.source(),
        arrivedNanos);
    to.hear(instance, packet, arrivedNanos);
  }

  private void settle(SimulatedRouter router) {
    observer.settled(now, router.index);
    arm(router);
  }

  /** A deadline that moved away leaves the earlier timer in the heap, which then finds nothing. */
  private void arm(SimulatedRouter router) {
    long deadline = router.deadline();
    if (deadline < router.armedAt) {
      router.armedAt = Math.max(now, deadline);
      heap.add(new Due(router.armedAt, order++, new Task.Tick(router)));
    }
  }

  private void perform(SimulatedRouter router, int instance, VrrpAction action) {
    observer.acted(now, router.index, instance, action);
    if (action instanceof VrrpAction.SendAdvert(int priority) && router.attached(instance)) {
      send(router, instance, priority);
    }
  }

  /** A session that times out tells the other end so, by any link. */
  private void ask(int router, int neighbour) {
    InetAddress from = spec.routers().get(router).instances().getFirst().address();
    for (String link :
        spec.routers().get(router).instances().stream()
            .map(ClusterSpec.Instance::link)
            .distinct()
            .toList()) {
      if (network.copies(router, neighbour, link) > 0) {
        long at = network.arrival(now, router, neighbour, link);
        heap.add(new Due(at, order++, new Task.Question(routers.get(neighbour), from)));
      }
    }
  }

  private void send(SimulatedRouter from, int instance, int priority) {
    ClusterSpec.Instance own = from.spec.instances().get(instance);
    Packet packet = new Packet(from.index, own, from.settings(instance), priority, own.address());
    for (Place to : listeners.get(from.index).get(instance)) {
      int copies = network.copies(from.index, to.router(), own.link());
      for (int i = 0; i < copies; i++) {
        heap.add(
            new Due(
                network.arrival(now, from.index, to.router(), own.link()),
                order++,
                new Task.Arrival(routers.get(to.router()), to.instance(), packet)));
      }
    }
  }
}
