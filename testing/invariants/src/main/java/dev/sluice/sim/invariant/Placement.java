package dev.sluice.sim.invariant;

import dev.sluice.announce.RouteClass;
import dev.sluice.director.handover.Handover;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.Network;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import dev.sluice.sync.machine.Timing;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.Action;
import dev.sluice.vrrp.machine.InstanceState;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Says why a client was sent to no director, or to one that a fault keeps from serving it. */
final class Placement extends Witness implements Watcher {
  /** A master that has heard nobody take its offer repeats it after this time. */
  private static final long NEXT_OFFER = 5 * Time.SECOND;

  final Masters masters;
  private final Handicaps handicaps;
  private final Orders orders;
  private final Abilities abilities;
  private final DeliveryInvariant delivery;
  private final Map<Seat, Arrival> arrivals = new HashMap<>();

  /**
   * By gateway, the directors whose last gratuitous ARP it has missed, or replaced by that of a
   * master whom they could not hear.
   */
  private final List<Set<Seat>> unheard = new ArrayList<>();

  private record Seat(int director, InetAddress address) {}

  /**
   * How a director got its clients.
   *
   * @param decided when the order was given that brought them; without one, {@code at}
   * @param forced by an order with {@code --force}, or by the provider of a floating address
   * @param displaced who served them and would have gone on
   */
  private record Arrival(long at, long decided, boolean forced, List<Machine> displaced) {}

  Placement(
      World world,
      Handicaps handicaps,
      Abilities abilities,
      Orders orders,
      DeliveryInvariant delivery) {
    super(world);
    this.handicaps = handicaps;
    this.orders = orders;
    this.abilities = abilities;
    this.delivery = delivery;
    this.masters = new Masters(world);
    for (int i = 0; i <= Network.SERVERS; i++) {
      unheard.add(new HashSet<>());
    }
  }

  @Override
  public void vrrp(Machine machine, String instance, Action action) {
    if (action instanceof Action.StateChanged change && change.to() == VrrpState.MASTER) {
      machine.addresses(instance).forEach(address -> arrive(machine, address));
    }
  }

  @Override
  public void routesChanged(Machine machine) {
    for (InetAddress address : machine.announced().keySet()) {
      if (serves(machine, address)) {
        arrive(machine, address);
      }
    }
  }

  @Override
  public void gratuitousArp(Machine machine, InetAddress address) {
    var seat = new Seat(machine.index(), address);
    for (int gateway = 0; gateway < unheard.size(); gateway++) {
      if (world.network().gateway(gateway, machine)) {
        unheard.get(gateway).remove(seat);
        for (Machine other : world.machines()) {
          if (other != machine
              && other.holds(address)
              && !contact.unbroken(
                  machine.index(), other.index(), world.now(), world.now() + windows.margin)) {
            unheard.get(gateway).add(new Seat(other.index(), address));
          }
        }
      } else {
        unheard.get(gateway).add(seat);
      }
    }
  }

  private void arrive(Machine machine, InetAddress address) {
    long now = world.now();
    List<Machine> displaced =
        world.machines().stream()
            .filter(other ->
                other != machine
                    && serves(other, address)
                    && !story.any(
                        now - windows.failover,
                        now,
                        fault -> fault.dropsAdverts(other.index(), machine.index())))
            .toList();
    Orders.Given order = orders.planned();
    long decided =
        order != null
                && (order.isBack()
                    ? order.machine == machine
                    : layout.usesVrrp() && displaced.contains(order.machine))
            ? order.at
            : now;
    boolean forced =
        orders.isForcing()
            || world.machines().stream()
                .anyMatch(other ->
                    isOffering(other, address)
                        && delivery.compels(other, abilities.hasQuorum(machine, now)));
    arrivals.put(new Seat(machine.index(), address), new Arrival(now, decided, forced, displaced));
  }

  private static boolean isOffering(Machine machine, InetAddress address) {
    InstanceState state = machine.vrrp(address);
    return state != null && state.offering();
  }

  private boolean serves(Machine machine, InetAddress address) {
    return world.isMaster(machine, address) || machine.announced().get(address) == RouteClass.UP;
  }

  boolean wasForcedOn(Machine machine, InetAddress address) {
    return arrival(machine, address).forced;
  }

  /** Whether a director has had an address all the time since then. */
  boolean hasServed(Machine machine, InetAddress address, long since) {
    return serves(machine, address) && arrival(machine, address).at < since;
  }

  /**
   * Directors that begin to announce together, or replace the same failed master, learn of each
   * other too late to compare.
   */
  private boolean wasKnownToServe(int director, InetAddress address, long at) {
    long served = at - arrival(world.machines().get(director), address).at;
    if (!layout.usesVrrp()) {
      return served > Contact.SCAN + windows.margin;
    }
    long since = at - windows.failover;
    return served > Contact.SCAN
        || !story.any(since, at, fault -> fault.from() > since && silences(fault));
  }

  private Arrival arrival(Machine machine, InetAddress address) {
    return arrivals.getOrDefault(
        new Seat(machine.index(), address), new Arrival(0, 0, false, List.of()));
  }

  /**
   * Whether a director took a client of its own accord from one that could have served it, when it
   * could know better. No excuse applies then.
   *
   * @param known from when on it could know of its handicap
   * @param alone whether it needs no peer for that
   * @param among the directors with which it has to compare itself
   */
  boolean tookKnowingly(
      Connection client, Machine machine, long known, boolean alone, IntPredicate among) {
    InetAddress address = client.address();
    Arrival arrival = arrival(machine, address);
    int director = machine.index();
    return arrival.decided > known
        && !arrival.forced
        // A daemon that has resumed since has decided nothing.
        && !story.any(
            arrival.at,
            world.now(),
            fault -> fault.is(Kind.KILL, director) && fault.from() > arrival.at)
        && serves(machine, address)
        && !story.any(
            arrival.at - windows.fall,
            arrival.at,
            fault -> fault.is(Kind.FREEZE, director) || fault.is(Kind.SLOW_DIRECTOR, director))
        && arrival.displaced.stream()
            .mapToInt(Machine::index)
            .anyMatch(other ->
                among.test(other)
                    && abilities.couldServe(world.machines().get(other), client, arrival.at)
                    && (alone
                        || (handicaps.couldAsk(director, other, arrival.at)
                            && wasKnownToServe(other, address, arrival.at))));
  }

  /**
   * Why a client is still sent to a director that has to give way; null: there is no reason.
   *
   * @param since when its handicap began
   * @param window the time that it needs to notice and give way
   */
  @Nullable Excuse ofUnfit(Connection client, Machine at, long since, long window) {
    long now = world.now();
    InetAddress address = client.service().address();
    long arrived = layout.usesVrrp() ? arrival(at, address).at : 0;
    long due = Math.max(since, arrived) + window;
    // Without sync a master offers at once, and then after pauses that double, up to a minute.
    long offered = now - window - NEXT_OFFER;
    long chance =
        layout.usesVrrp() && !layout.has(Option.CONNECTION_SYNC)
            ? Math.max(since, Math.max((since + offered) / 2, offered - 60 * Time.SECOND))
            : now - window;
    if (now < due
        || arrived > chance
        || (layout.usesVrrp() && (awaitsSilentBackup(at, due) || awaitsStalledBackup(at, due)))) {
      return Excuse.GIVING_WAY;
    }
    if (isStale(client.gateway(), client.service().address(), at)) {
      return Excuse.STALE_ARP;
    }
    if (missedMaster(at, address, now - window)) {
      return Excuse.TWO_MASTERS;
    }
    boolean successor =
        world.machines().stream()
            .anyMatch(other -> other != at && couldTakeOver(other, at, client, chance));
    return successor ? null : Excuse.NO_FIT_DIRECTOR;
  }

  /**
   * A master asks the next backup before it gives way, and only a timeout shows that it is gone.
   */
  private boolean awaitsSilentBackup(Machine master, long due) {
    long since = world.now() - Timing.SILENCE - layout.advertNanos() - windows.margin;
    return story.any(
        since,
        world.now(),
        fault ->
            fault.from() > since
                && fault.from() < due
                && world.machines().stream()
                    .anyMatch(backup ->
                        backup != master && stallsLink(fault, master.index(), backup.index())));
  }

  private static boolean stallsLink(Fault fault, int master, int backup) {
    return fault.dropsSync(master, backup)
        || fault.dropsSync(backup, master)
        || fault.is(Kind.POWER_CUT, backup)
        || fault.is(Kind.FREEZE, backup);
  }

  /** A stalled backup would win the election. Only a master with nothing to lose risks that. */
  private boolean awaitsStalledBackup(Machine master, long due) {
    long now = world.now();
    boolean mayServe = master.routes() && !world.has(Kind.HOOKS_REFUSED, master);
    return (mayServe || now < due + Handover.PEER_NANOS)
        && story.any(
            now - windows.giveWay,
            now,
            fault ->
                fault.kind() == Kind.SLOW_DIRECTOR
                    && fault.director() != master.index()
                    && fault.from() < due);
  }

  /** A master that gives way stays until it hears another one, which a fault may have prevented. */
  private boolean missedMaster(Machine at, InetAddress address, long since) {
    return world.machines().stream()
        .filter(other -> other != at && masters.servedSince(other, address, since - NEXT_OFFER))
        .anyMatch(other ->
            story.any(
                since,
                world.now(),
                fault -> !fault.kind().cutsOff() && fault.dropsAdverts(other.index(), at.index())));
  }

  private boolean couldTakeOver(Machine other, Machine from, Connection client, long since) {
    long now = world.now();
    if (!abilities.couldServe(other, client, since)) {
      return false;
    }
    if (layout.usesVrrp()) {
      return layout.has(Option.CONNECTION_SYNC)
          ? contact.isUp(from.index(), other.index(), since, now)
          : contact.unbroken(from.index(), other.index(), since, now);
    }
    return hasServed(other, client.address(), now - windows.margin)
        && handicaps
            .of(
                from.index(),
                since,
                fault -> handicaps.stalls(fault) && fault.kind() != Kind.TABLES_REFUSED)
            .isEmpty();
  }

  /** Why a client reaches no director that has its address; null: there is no reason. */
  @Nullable Excuse ofUnreached(Connection client, @Nullable Machine at) {
    long now = world.now();
    long since = now - (hasBfd() ? windows.fastFailover : windows.failover);
    // The failure of a successor restarts the window.
    if (story.any(since, now, fault -> fault.from() > since && silences(fault))
        && (at == null
            || story.any(
                since - windows.failover,
                now,
                fault ->
                    silences(fault)
                        && (fault.kind() == Kind.SPLIT || fault.director() == at.index())))) {
      return Excuse.FAILOVER;
    }
    if (at != null && isStale(client.gateway(), client.service().address(), at)) {
      return Excuse.STALE_ARP;
    }
    // Two masters each yield to the other if their adverts cross a change of priority.
    if (story.any(
        since,
        now,
        fault ->
            fault.kind() == Kind.FREEZE
                && fault.until() <= now
                && story.lastChange(now, reload -> reload.kind() == Kind.PRIORITY_RAISED)
                    > fault.from())) {
      return Excuse.TWO_MASTERS;
    }
    boolean fit =
        world.machines().stream()
            .anyMatch(one ->
                abilities.forwards(one, layout.serviceAt(client.address()), now)
                    && world.network().gateway(client.gateway(), one));
    boolean starting = now < Story.STARTED + windows.start + windows.join;
    return fit ? null : starting ? Excuse.STARTING : Excuse.NO_FIT_DIRECTOR;
  }

  /** Whether BFD had the time to come up before the only fault so far. */
  private boolean hasBfd() {
    return layout.has(Option.FAST_FAILOVER)
        && story.faults().stream().filter(fault -> fault.from() <= world.now()).count() == 1
        && !story.any(0, Story.STARTED + windows.start + 2 * windows.failover, _ -> true);
  }

  private boolean silences(Fault fault) {
    return switch (fault.kind()) {
      case POWER_CUT, CABLE, ISOLATION, UPLINK, SPLIT, FREEZE, TRACKED_LINK -> true;
      case KILL -> !handicaps.isHarmless(fault);
      // A stop does not wait for a slow world.
      case STOP -> !handicaps.isHarmless(fault) || windows.follow > 0;
      default -> false;
    };
  }

  /** With sync, a master repeats its gratuitous ARP when it hears a peer again. */
  private boolean isStale(int gateway, InetAddress address, Machine at) {
    long now = world.now();
    return world.machines().stream()
        .anyMatch(master ->
            master != at
                && master.holds(address)
                && unheard.get(gateway).contains(new Seat(master.index(), address))
                && !(layout.has(Option.CONNECTION_SYNC)
                    && contact.isUp(master.index(), at.index(), now, now)));
  }

  /** Why a server's reply does not come back through a director; null: there is no reason. */
  @Nullable Excuse ofReply(Connection client, Machine at, Records records) {
    Machine reached = client.back();
    boolean unrecorded = reached != null && reached != at && records.isMissing(client, reached);
    if (mayBeSplit(client, at, world.now(), unrecorded)) {
      return Excuse.TWO_MASTERS;
    }
    // The servers may follow a failover later than the client's gateway.
    if (windows.follow > 0 && reached != null && ofUnreached(client, reached) == Excuse.FAILOVER) {
      return Excuse.FAILOVER;
    }
    return world.machines().stream()
            .anyMatch(back -> isStale(Network.SERVERS, client.service().address(), back))
        ? Excuse.STALE_ARP
        : ofUnreached(client, at);
  }

  /**
   * Whether a fault has left a client's address on two masters since then.
   *
   * @param unrecorded whether the connection's record is missing: a plane sends it without its
   *     daemon
   */
  boolean mayBeSplit(Connection client, Machine at, long since, boolean unrecorded) {
    long begin = since - windows.failover;
    IntPredicate rivalled = director -> masters.hadRival(director, client.address(), begin);
    return story.any(
        begin,
        world.now(),
        fault ->
            (fault.kind() == Kind.FREEZE || fault.kind() == Kind.KILL)
                ? unrecorded && !handicaps.isHarmless(fault) && rivalled.test(fault.director())
                : IntStream.range(0, layout.directors())
                    .filter(other -> other != at.index() && rivalled.test(other))
                    .anyMatch(other ->
                        fault.dropsAdverts(at.index(), other)
                            || fault.dropsAdverts(other, at.index())));
  }
}
