package dev.sluice.vrrp.machine;

import static dev.sluice.vrrp.machine.SampleInstances.SECOND;

import dev.sluice.vrrp.PlaneDependency;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.VrrpTakeoverHolds;
import dev.sluice.vrrp.machine.VrrpRouter.Effect;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.BooleanSupplier;

/** Routers with the same instances on a made-up clock; an advert takes a millisecond. */
final class Segment {
  static final long MILLI = SECOND / 1000;
  static final InetAddress VIP = InetAddress.ofLiteral("10.77.0.100");
  static final VrrpTakeoverHolds READY = holds(new TrackerReading.Up(), 0, Map.of());
  static final VrrpTakeoverHolds LOADING = holds(new TrackerReading.Pending(), 0, Map.of());

  /** The address of the first instance is not forwarded. */
  static final VrrpTakeoverHolds BARRED =
      holds(new TrackerReading.Up(), 0, Map.of(VIP, "table refused"));

  long now = 1_000 * SECOND;
  private final List<String> names;
  private final List<Node> nodes = new ArrayList<>();
  private final Queue<Advert> wire = new ArrayDeque<>();

  private record Advert(
      long atNanos, Node to, String instance, VrrpMachineEvent.AdvertReceived seen) {}

  /** Several instances form a sync group. */
  Segment(String... names) {
    this.names = List.of(names);
  }

  static VrrpTakeoverHolds holds(
      TrackerReading plane, int waitSeconds, Map<InetAddress, String> not) {
    return new VrrpTakeoverHolds(plane, "", Duration.ofSeconds(waitSeconds), not);
  }

  Node start(SampleInstances.Builder settings, VrrpTakeoverHolds holds) {
    Node node = new Node(InetAddress.ofLiteral("10.77.0." + (1 + nodes.size())));
    nodes.add(node);
    for (String name : names) {
      InstanceSettings own = (names.size() > 1 ? settings.group() : settings).name(name).build();
      InetAddress vip = InetAddress.ofLiteral("10.77.0." + (100 + node.facts.size()));
      node.facts.put(
          name,
          new StaticInstanceStatus(
              name, null, 51, "eth0", List.of(vip), List.of(), Duration.ofSeconds(1)));
      node.router.add(own, now);
      node.give(name, new VrrpMachineEvent.SourceAddressChanged(node.address));
    }
    node.holds(holds);
    if (names.size() > 1) {
      node.perform(node.router.groups(List.of(new VrrpRouter.GroupSpec("G", names)), now));
    }
    run(0);
    return node;
  }

  /** Starts a router and waits until it is MASTER. */
  Node master(SampleInstances.Builder settings, VrrpTakeoverHolds holds) {
    Node node = start(settings, holds);
    until(node::isMaster);
    run(10 * SECOND);
    return node;
  }

  /** Runs until the condition holds, for a minute at most; returns the nanoseconds that took. */
  long until(BooleanSupplier condition) {
    long began = now;
    while (!condition.getAsBoolean()) {
      if (now - began > 60 * SECOND) {
        throw new AssertionError("it did not happen within a minute");
      }
      run(MILLI);
    }
    return now - began;
  }

  void run(long nanos) {
    long end = now + nanos;
    for (long next = next(); next <= end; next = next()) {
      now = Math.max(now, next);
      while (!wire.isEmpty() && wire.peek().atNanos() <= now) {
        Advert advert = wire.remove();
        if (!advert.to().frozen) {
          advert.to().give(advert.instance(), advert.seen());
        }
      }
      for (Node node : nodes) {
        for (String name : node.frozen ? List.<String>of() : names) {
          node.perform(node.router.tick(name, now));
        }
      }
    }
    now = end;
  }

  private long next() {
    long next = wire.isEmpty() ? VrrpTimers.NONE : wire.peek().atNanos();
    for (Node node : nodes) {
      next = node.frozen ? next : Math.min(next, node.router.deadlineNanos());
    }
    return next;
  }

  final class Node {
    final VrrpRouter router = new VrrpRouter();
    final InetAddress address;
    boolean frozen;
    int announcements;

    /** The instances whose adverts do not reach this router, and whose own reach nobody. */
    List<String> cut = List.of();

    /** Whether no advert reaches this router, while its own still reach the others. */
    boolean deaf;

    private final Map<String, StaticInstanceStatus> facts = new LinkedHashMap<>();

    private Node(InetAddress address) {
      this.address = address;
    }

    void holds(VrrpTakeoverHolds holds) {
      facts.forEach((name, own) ->
          TakeoverHoldTranslator.eventsFor(
                  holds, PlaneDependency.ALL_ADDRESSES, own, router.state(name))
              .forEach(event -> give(name, event)));
    }

    void give(String instance, VrrpMachineEvent event) {
      perform(router.on(instance, event, now));
    }

    void perform(List<Effect> effects) {
      for (Effect effect : effects) {
        if (effect instanceof Effect.OfInstance(_, VrrpAction.SendGarp _)) {
          announcements++;
        }
        if (effect instanceof Effect.OfInstance(String name, VrrpAction.SendAdvert(int priority))) {
          var seen = new VrrpMachineEvent.AdvertReceived(priority, SECOND, address);
          for (Node to : nodes) {
            if (!to.equals(this) && !to.deaf && !cut.contains(name) && !to.cut.contains(name)) {
              wire.add(new Advert(now + MILLI, to, name, seen));
            }
          }
        }
      }
    }

    void stop() {
      names.forEach(name -> give(name, new VrrpMachineEvent.Stopped()));
    }

    List<VrrpStatus.Instance> status() {
      return facts.values().stream().map(own -> own.status(router, Instant.EPOCH, false)).toList();
    }

    boolean isMaster() {
      return names.stream().allMatch(name -> router.state(name).kind() == VrrpState.MASTER);
    }

    boolean isBackup() {
      return names.stream().allMatch(name -> router.state(name).kind() == VrrpState.BACKUP);
    }

    /** How often any of its instances has become MASTER. */
    long terms() {
      return names.stream().mapToLong(router::masterTerms).sum();
    }

    /** The last decision of an instance. */
    String why(String instance) {
      return router.state(instance).decisions().getLast().text();
    }
  }
}
