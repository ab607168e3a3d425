package dev.sluice.sim.invariant;

import dev.sluice.announce.RouteClass;
import dev.sluice.director.port.Order;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import dev.sluice.vrrp.machine.Action;
import dev.sluice.vrrp.machine.InstanceState;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Judges each connection that an order moves. Its new director must not have had a handicap of its
 * own for so long that both could know of it.
 */
final class HandoverInvariant extends Witness implements Watcher {
  /** A plane counts its connections once a second. */
  private static final long COUNTED = 1_500 * Time.MILLI;

  private final Findings findings;
  private final Orders orders;
  private final Placement placement;
  private final long[] routeChanged;
  private long firstServed = Time.NEVER;

  /** When each director last offered each address to its backups. */
  private final Map<Offer, Long> offered = new HashMap<>();

  private record Offer(int director, InetAddress address) {}

  HandoverInvariant(World world, Orders orders, Placement placement, Findings findings) {
    super(world);
    this.findings = findings;
    this.orders = orders;
    this.placement = placement;
    this.routeChanged = new long[world.machines().size()];
  }

  @Override
  public void vrrp(Machine machine, String instance, Action action) {
    if (action instanceof Action.SendAdvert(int priority) && priority == 0) {
      for (InetAddress address : machine.addresses(instance)) {
        offered.put(new Offer(machine.index(), address), world.now());
      }
    }
  }

  @Override
  public void routesChanged(Machine machine) {
    routeChanged[machine.index()] = world.now();
  }

  /** The operator is about to switch a drained director off. */
  @Override
  public void forwarded(Connection connection, Machine by) {
    firstServed = Math.min(firstServed, world.now());
    Orders.Given drain = connection.openedAt() == world.now() ? orders.drainOf(by) : null;
    // A drain never blocks the takeover of an address that nobody serves.
    if (drain != null
        && drain.at > firstServed
        && !placement.wasForcedOn(by, connection.address())
        && !story.any(0, world.now() + Fault.HANDOVER_NANOS, Fault::isUpgrade)
        && !story.any(
            0,
            world.now(),
            fault ->
                !(fault.kind().isOrder()
                    || fault.kind() == Kind.RELOAD
                    || (fault.from() > drain.answeredAt
                        && (fault.is(Kind.KILL, by.index())
                            || fault.is(Kind.STOP, by.index())))))) {
      throw new Violation(Invariant.HANDOVER, by + " is drained, and gets " + connection);
    }
  }

  @Override
  public void moved(Connection connection, @Nullable Machine from) {
    Machine to = connection.via();
    Orders.Given order = from == null || to == null ? null : orders.planned();
    if (from == null || to == null || order == null || !sendsAway(order, from, to)) {
      return;
    }
    long known = order.at - story.checksNanos();
    int successor = to.index();
    InetAddress address = Objects.requireNonNull(connection.server()).address();
    int server = layout.servers().indexOf(address);
    // Addresses may also move for other reasons meanwhile.
    if (connection.establishedAt() > order.at - COUNTED
        || connection.isHalfOpenAt(from)
        || routeChanged[successor] > order.at - Contact.SCAN
        || !connection.isKnownAt(from)
        || !hasLeft(from, connection.service().address(), order)
        || isSurprise(order, successor)
        || story.any(
            known, world.now(), fault -> isOther(fault, from.index(), successor, server))) {
      return;
    }
    findings.apply(Invariant.HANDOVER);
    if (story.throughout(known, world.now(), fault -> fault.is(Kind.HOOKS_REFUSED, successor))) {
      throw violation(from, to, connection, "cannot forward");
    }
    // Another site gives a UDP flow to a server of its own.
    if (connection.isUdp() && !layout.siteOf(from.index()).equals(layout.siteOf(successor))) {
      return;
    }
    if (story.throughout(
        known,
        world.now(),
        fault ->
            (fault.hides(server, successor) && !layout.has(Layout.Option.HA_SUSPEND))
                || (fault.is(Kind.SERVER_REMOVED, successor)
                    && fault.detail() == server
                    && !isConfigured(to, address)))) {
      throw violation(from, to, connection, "lacks its server " + connection.server());
    }
  }

  /** Of two reloads that take a server away, the later one gives the first server back. */
  private static boolean isConfigured(Machine machine, InetAddress server) {
    return machine.setup().configuration().virtualServers().getFirst().realServers().stream()
        .anyMatch(real -> real.address().equals(server));
  }

  /**
   * Whether the election may have changed after the peers had answered: nothing keeps a director
   * from taking an order of its own, or from becoming able to forward, meanwhile.
   */
  private boolean isSurprise(Orders.Given order, int successor) {
    long now = world.now();
    Predicate<Fault> recovers =
        fault -> fault.is(Kind.HOOKS_REFUSED, successor) && fault.until() <= now;
    return orders.crossesAnother(order, now)
        || (layout.directors() > 2 && story.any(order.at - COUNTED, now, recovers));
  }

  /** Not if a backup preempted while the order was waiting. */
  private boolean hasLeft(Machine machine, InetAddress address, Orders.Given order) {
    InstanceState state = machine.vrrp(address);
    return state == null
        ? machine.announced().get(address) == RouteClass.DRAIN
        : state.standsBack()
            && offered.getOrDefault(new Offer(machine.index(), address), 0L) >= order.at;
  }

  private static boolean sendsAway(Orders.Given order, Machine from, Machine to) {
    if (order.isBack()) {
      return false;
    }
    return order.order instanceof Order.DrainSite(String site, var _)
        ? Layout.site(from.index()).equals(site) && !Layout.site(to.index()).equals(site)
        : order.machine == from;
  }

  private static boolean isOther(Fault fault, int leaving, int successor, int server) {
    return switch (fault.kind()) {
      case BLIND, SERVER_REMOVED ->
          fault.director() == leaving
              ? fault.detail() == server || fault.detail() == Fault.ALL_SERVERS
              : fault.director() != successor;
      case HOOKS_REFUSED -> fault.director() != successor;
      case SWITCHOVER, DRAIN, DRAIN_SITE, RELOAD, RENAME, DISK_FULL, CLOCK_STEP -> false;
      default -> true;
    };
  }

  private static Violation violation(Machine from, Machine to, Connection connection, String why) {
    return new Violation(
        Invariant.HANDOVER, from + " hands " + connection + " over to " + to + ", which " + why);
  }
}
