package dev.sluice.sim.invariant;

import dev.sluice.announce.RouteClass;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedClientConnection;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.VrrpAction;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks {@link Invariant#HANDOVER} for each connection that a switchover or a drain without {@code
 * --force} moves. The new director must be able to forward and must have the connection's server,
 * unless its fault is too recent for both directors to know of it. The class also checks that a
 * drained director gets no new clients. {@link InvariantChecker} creates one instance per run,
 * which is used only on the simulation's thread.
 */
final class HandoverInvariant extends AbstractChecker implements SimulationWatcher {
  /** A plane counts its connections once a second. */
  private static final long COUNTED = 1_500 * SimulationTime.MILLI;

  private final RunCoverage coverage;
  private final HandoverCommandLog commands;
  private final PlacementExcuses placement;
  private final long[] routeChanged;
  private long firstServed = SimulationTime.NEVER;

  /** When each director last resigned each VIP, by an advert with priority 0. */
  private final Map<Resignation, Long> resignedAt = new HashMap<>();

  private record Resignation(int director, InetAddress address) {}

  HandoverInvariant(
      SimulatedWorld world,
      HandoverCommandLog commands,
      PlacementExcuses placement,
      RunCoverage coverage) {
    super(world);
    this.coverage = coverage;
    this.commands = commands;
    this.placement = placement;
    this.routeChanged = new long[world.hosts().size()];
  }

  @Override
  public void onVrrpAction(SimulatedHost host, String instance, VrrpAction action) {
    if (action instanceof VrrpAction.SendAdvert(int priority) && priority == 0) {
      for (InetAddress address : host.addresses(instance)) {
        resignedAt.put(new Resignation(host.index(), address), world.now());
      }
    }
  }

  @Override
  public void routesChanged(SimulatedHost host) {
    routeChanged[host.index()] = world.now();
  }

  /**
   * Drains without {@code --force} must leave one director of a healthy cluster undrained, or the
   * operators switch all of them off. If they announce the VIP, that director must offer it.
   */
  @Override
  public void commandCompleted(SimulatedHost host, int number, HandoverCommand.Outcome outcome) {
    if (!layout.has(ClusterLayout.Option.CONNECTION_SYNC)
        || !commands.get(number).done
        || commands.notRefused().stream().anyMatch(it -> it.isForced() || it.at <= firstServed)
        || scenario.any(0, world.now(), fault -> !fault.kind().isHandover())) {
      return;
    }
    List<SimulatedHost> left =
        world.hosts().stream().filter(one -> !commands.isDrained(one, world.now())).toList();
    if (left.stream().noneMatch(one -> layout.usesVrrp() || offersVip(one))) {
      throw new Violation(Invariant.HANDOVER, "the drains have left no director that serves");
    }
  }

  private static boolean offersVip(SimulatedHost host) {
    return host.announced().values().stream().anyMatch(RouteClass::wantsClients);
  }

  /** The operator is about to switch a drained director off. */
  @Override
  public void forwarded(SimulatedClientConnection connection, SimulatedHost by) {
    firstServed = Math.min(firstServed, world.now());
    HandoverCommandLog.IssuedCommand drain =
        connection.openedAt() == world.now() ? commands.drainOf(by) : null;
    // A drain never blocks the takeover of an address that nobody serves.
    if (drain != null
        && drain.at > firstServed
        && !placement.wasForcedOn(by, connection.address())
        && !scenario.any(0, world.now() + Fault.HANDOVER_NANOS, Fault::isUpgrade)
        && !scenario.any(
            0,
            world.now(),
            fault ->
                !(fault.kind().isHandover()
                    || fault.kind() == Kind.RELOAD
                    || (fault.from() > drain.respondedAt
                        && (fault.is(Kind.KILL, by.index())
                            || fault.is(Kind.STOP, by.index())))))) {
      throw new Violation(Invariant.HANDOVER, by + " is drained, and gets " + connection);
    }
  }

  @Override
  public void moved(SimulatedClientConnection connection, @Nullable SimulatedHost from) {
    SimulatedHost to = connection.via();
    HandoverCommandLog.IssuedCommand order = from == null || to == null ? null : commands.planned();
    if (from == null || to == null || order == null || !sendsAway(order, from, to)) {
      return;
    }
    long known = order.at - scenario.checksNanos();
    int successor = to.index();
    InetAddress address = Objects.requireNonNull(connection.server()).address();
    int server = layout.servers().indexOf(address);
    // Addresses may also move for other reasons meanwhile.
    if (connection.establishedAt() > order.at - COUNTED
        || connection.isHalfOpenAt(from)
        || routeChanged[successor] > order.at - ConnectivityOracle.SCAN
        || !connection.isKnownAt(from)
        || !hasLeft(from, connection.service().address(), order)
        || isSurprise(order, successor)
        || scenario.any(
            known, world.now(), fault -> isOther(fault, from.index(), successor, server))) {
      return;
    }
    coverage.recordApplied(Invariant.HANDOVER);
    if (scenario.throughout(known, world.now(), fault -> fault.is(Kind.HOOKS_REFUSED, successor))) {
      throw violation(from, to, connection, "cannot forward");
    }
    // Another site gives a UDP flow to a server of its own.
    if (connection.isUdp() && !layout.siteOf(from.index()).equals(layout.siteOf(successor))) {
      return;
    }
    if (scenario.throughout(
        known,
        world.now(),
        fault ->
            (fault.makesUnreachable(server, successor)
                    && !layout.has(ClusterLayout.Option.HA_SUSPEND))
                || (fault.is(Kind.SERVER_REMOVED, successor)
                    && fault.detail() == server
                    && !isConfigured(to, address)))) {
      throw violation(from, to, connection, "lacks its server " + connection.server());
    }
  }

  /** Of two reloads that take a server away, the later one gives the first server back. */
  private static boolean isConfigured(SimulatedHost host, InetAddress server) {
    return host.setup().configuration().virtualServers().getFirst().realServers().stream()
        .anyMatch(real -> real.address().equals(server));
  }

  /**
   * Returns whether the election may have changed after the peers had sent their reports. In the
   * meantime, a director can accept a command of its own, or become able to forward.
   */
  private boolean isSurprise(HandoverCommandLog.IssuedCommand order, int successor) {
    long now = world.now();
    Predicate<Fault> recovers =
        fault -> fault.is(Kind.HOOKS_REFUSED, successor) && fault.until() <= now;
    return commands.crossesAnother(order, now)
        || (layout.directors() > 2 && scenario.any(order.at - COUNTED, now, recovers));
  }

  /**
   * Returns whether a director has given up a VIP because of this command. That is not the case if
   * a backup preempted while the command was waiting.
   */
  private boolean hasLeft(
      SimulatedHost host, InetAddress address, HandoverCommandLog.IssuedCommand order) {
    InstanceState state = host.vrrp(address);
    return state == null
        ? host.announced().get(address) == RouteClass.DRAIN
        : state.isStandby()
            && resignedAt.getOrDefault(new Resignation(host.index(), address), 0L) >= order.at;
  }

  private static boolean sendsAway(
      HandoverCommandLog.IssuedCommand order, SimulatedHost from, SimulatedHost to) {
    if (order.isBack()) {
      return false;
    }
    return order.command instanceof HandoverCommand.DrainSite(String site, var _)
        ? ClusterLayout.site(from.index()).equals(site)
            && !ClusterLayout.site(to.index()).equals(site)
        : order.host == from;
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

  private static Violation violation(
      SimulatedHost from, SimulatedHost to, SimulatedClientConnection connection, String why) {
    return new Violation(
        Invariant.HANDOVER, from + " hands " + connection + " over to " + to + ", which " + why);
  }
}
