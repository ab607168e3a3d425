package dev.sluice.sim.invariant;

import dev.sluice.director.port.Input;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.invariant.Findings.Landmark;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Follows which director has each connection, and says why another one may not know it. There is no
 * reason if it had it itself, if its record has arrived, if sync had the time to bring it, or if it
 * came from a living director.
 */
final class Custodies extends Witness implements Watcher {
  /** The time from an election to the last gateway that follows it. */
  private static final long STRAGGLERS = 20 * Time.MILLI;

  /** A handshake is sent for 4 s after its SYN, and a scan must fall into that time. */
  private static final long HALF_OPEN = 4 * Time.SECOND - Contact.SCAN;

  private final Orders orders;
  private final Masters masters;
  private final Handicaps handicaps;
  private final Abilities abilities;
  private final Placement placement;
  private final Records records;
  private final Findings findings;

  private final Map<Integer, Custody> custodies = new HashMap<>();

  /** The custody in which each connection began. */
  private final Map<Integer, Custody> origins = new HashMap<>();

  /** When each director last read an advert of each other one, in each election. */
  private final long[][][] heard;

  /** When each daemon last ended a stop, which may be long after the signal. */
  private final long[] stopped;

  /** The last director that got a connection's packets, and knew it. */
  private static final class Custody {
    final Machine keeper;
    final @Nullable MemoryPlane plane;
    final long since;

    /** Whether the keeper's plane forwarded without a daemon then. */
    final boolean unattended;

    long until = Time.NEVER;

    /** From when on the keeper knew that the handshake had ended. */
    long established;

    /** Whether it passed between directors that were aware of each other, or by an order. */
    boolean orderly;

    /** Whether an order with {@code --force} took it away. */
    boolean forced;

    /** Whether one without it did. */
    boolean planned;

    Custody(Connection connection, Machine keeper, long since) {
      this.keeper = keeper;
      this.plane = keeper.plane();
      this.since = since;
      this.unattended = !keeper.runs();
      this.established = connection.isHalfOpenAt(keeper) ? Time.NEVER : since;
    }
  }

  Custodies(
      World world,
      Handicaps handicaps,
      Abilities abilities,
      Orders orders,
      Placement placement,
      Records records,
      Findings findings) {
    super(world);
    this.orders = orders;
    this.masters = placement.masters;
    this.abilities = abilities;
    this.handicaps = handicaps;
    this.placement = placement;
    this.records = records;
    this.findings = findings;
    this.stopped = new long[world.machines().size()];
    this.heard =
        new long[layout.virtualAddresses().size()][world.machines().size()]
            [world.machines().size()];
  }

  @Override
  public void heard(Machine to, String instance, Machine from, int priority) {
    heard[election(to.addresses(instance).getFirst())][to.index()][from.index()] = world.now();
  }

  /** An advert says nothing of the master of another instance, unless they form a sync group. */
  private int election(InetAddress address) {
    return layout.has(Layout.Option.SYNC_GROUP) ? 0 : layout.virtualAddresses().indexOf(address);
  }

  @Override
  public void input(Machine machine, Input input) {
    if (input instanceof Input.Stopped) {
      stopped[machine.index()] = world.now();
    }
  }

  @Override
  public void forwarded(Connection connection, Machine by) {
    Custody last = custodies.get(connection.number());
    if (last != null && last.keeper == by && last.plane == by.plane() && last.until == Time.NEVER) {
      last.established = Math.min(last.established, world.now());
      return;
    }
    if (last != null && last.keeper != by && last.orderly) {
      boolean split =
          layout.usesVrrp()
              && story.any(
                  last.since,
                  last.since,
                  fault -> fault.dropsAdverts(last.keeper.index(), by.index()));
      findings.reach(split ? Landmark.SPLIT_HEALED_WITH_CONNECTION : Landmark.CONNECTION_FOLLOWED);
    }
    var next = new Custody(connection, by, world.now());
    custodies.put(connection.number(), next);
    origins.putIfAbsent(connection.number(), next);
  }

  @Override
  public void moved(Connection connection, @Nullable Machine from) {
    Custody last = Objects.requireNonNull(custodies.get(connection.number()));
    Machine to = connection.via();
    long now = world.now();
    boolean first = last.until == Time.NEVER;
    last.until = Math.min(last.until, now);
    last.forced |= orders.isForcing();
    last.planned = orders.planned() != null;
    if (to == null) {
      return;
    }
    last.orderly = (first || last.orderly) && isOrderly(connection, last.keeper, to);
    if (connection.isKnownAt(to)) {
      if (!last.keeper.runs()) {
        findings.reach(Landmark.CONNECTION_SURVIVED_FAILURE);
      }
      var next = new Custody(connection, to, now);
      next.orderly = last.orderly;
      custodies.put(connection.number(), next);
    }
  }

  private boolean isOrderly(Connection connection, Machine from, Machine to) {
    long now = world.now();
    int sender = from.index();
    int receiver = to.index();
    if (!connection.isKnownAt(from) || !areInContact(from, to, now)) {
      return false;
    }
    if (!layout.usesVrrp()) {
      // Routers also move connections for reasons that no director knows in advance.
      return orders.planned() != null && isUndisturbed(now);
    }
    long apart = story.lastChange(now, fault -> Contact.separates(fault, sender, receiver));
    InetAddress address = connection.service().address();
    // The loser's last advert or announcement may send clients to it for a round trip.
    return heard[election(address)][receiver][sender] > apart
        && world.isMaster(to, address)
        // A daemon cannot hold resets back before it has its plane.
        && abilities.hasPlane(to)
        && abilities.hasPlane(from)
        && !world.has(Kind.TRACKED_LINK, from)
        && !orders.isForcing()
        && (masters.served(from, address, now, now)
            || masters.served(from, address, now - STRAGGLERS, now - STRAGGLERS));
  }

  /**
   * In a one-way split the winner hears the other master from the start, and its hold ends {@code
   * sync_wait} after that.
   */
  private boolean outlastedHold(Machine winner, Custody last) {
    return story.any(
        last.until - Contact.RECONNECT,
        last.until,
        fault ->
            fault.is(Kind.ONE_WAY, winner.index())
                && fault.detail() == last.keeper.index()
                && world.now() > fault.from() + windows.syncWait);
  }

  /** A daemon that stops hands nothing over, even if its next start has been asked for already. */
  private boolean areInContact(Machine sender, Machine receiver, long since) {
    return contact.unbroken(sender.index(), receiver.index(), since, world.now())
        && Stream.of(sender, receiver)
            .allMatch(one -> one.runs() && !one.stopping() && stopped[one.index()] < since);
  }

  private boolean isUndisturbed(long now) {
    long begin = now - windows.syncWait - story.checksNanos();
    return now > Story.STARTED + windows.start + windows.join
        && !story.any(begin, now, Custodies::movesRoutes);
  }

  /** Without a warning to the peers: a director fails, loses its servers or its contact to them. */
  private static boolean movesRoutes(Fault fault) {
    return switch (fault.kind()) {
      case POWER_CUT, KILL, STOP, FREEZE, SLOW_DIRECTOR, CABLE, ISOLATION, UPLINK -> true;
      case HOOKS_REFUSED, TABLES_REFUSED, PLANE_REFUSED, PARTITION, SYNC_FILTERED, ONE_WAY -> true;
      case SERVER_DIES, SERVER_SHUTS_DOWN, BLIND, SERVER_REMOVED, SERVICE_ADDED -> true;
      case DRAIN, DRAIN_SITE -> fault.detail() == Fault.FORCED;
      default -> ServerOrders.isOne(fault);
    };
  }

  /** Who had a connection last, as the end of a sentence. */
  String history(Connection connection) {
    Custody last = custodies.get(connection.number());
    return last == null
        ? ""
        : "; "
            + last.keeper
            + " had it from "
            + Time.text(last.since)
            + (last.until == Time.NEVER ? " on" : " to " + Time.text(last.until));
  }

  /** Why a director does not know a connection; null: there is no reason. */
  @Nullable Excuse excuse(Connection connection, Machine by) {
    Custody last = Objects.requireNonNull(custodies.get(connection.number()));
    if (mustKnow(connection, by, last)) {
      return null;
    }
    if (!shares()) {
      return Excuse.NO_SYNC;
    }
    if (last.forced) {
      return Excuse.FORCED;
    }
    long now = world.now();
    long left = Math.min(last.until, now);
    int keeper = last.keeper.index();
    if (hasRecord(connection, by, left) || handicaps.hasHandedOver(keeper, left)) {
      return null;
    }
    boolean unrecorded = records.isMissing(connection, by);
    int origin = Objects.requireNonNull(origins.get(connection.number())).keeper.index();
    Predicate<Fault> interrupts =
        fault ->
            !handicaps.isHarmless(fault)
                && (Contact.stopsSync(fault, keeper, by.index())
                    || Contact.stopsSync(fault, origin, by.index()));
    // A master that goes into FAULT stops sending on purpose.
    Predicate<Fault> fails =
        fault ->
            fault.is(Kind.TRACKED_LINK, keeper)
                || (unrecorded && interrupts.test(fault) && fault.from() > last.since);
    if (story.any(last.since, now, fails.and(f -> f.from() - Contact.SCAN < last.established))) {
      return Excuse.TOO_YOUNG;
    }
    if (story.any(last.since - Contact.RECONNECT, now, interrupts)
        || contact.awaitsPlane(by.index(), left, now)
        || contact.awaitsPlane(keeper, left, now)) {
      return Excuse.SYNC_INTERRUPTED;
    }
    if (!layout.usesVrrp()) {
      // A director that fails in the middle of its drain ends its peers' reset hold.
      return isUndisturbed(left) && isUndisturbed(Math.min(now, left + Contact.SCAN))
          ? null
          : Excuse.REROUTED;
    }
    return placement.mayBeSplit(connection, by, last.since, unrecorded) ? Excuse.TWO_MASTERS : null;
  }

  /**
   * A record that is missing without a cause counts, too. So does one that is still queued, unless
   * the daemon stalls or the plane never waits.
   */
  private boolean hasRecord(Connection connection, Machine by, long since) {
    return switch (records.of(connection, by)) {
      case MISSING -> false;
      case QUEUED ->
          !layout.has(Layout.Option.SLOPPY_TCP)
              && handicaps.of(by.index(), since, handicaps::stalls).isEmpty();
      case ENTERED, OWED -> true;
    };
  }

  private boolean shares() {
    return layout.has(Layout.Option.CONNECTION_SYNC);
  }

  /**
   * A director that was cut off has to try its servers before it takes clients from another one.
   */
  boolean mustRecheck(Connection connection, Machine by) {
    Custody last = Objects.requireNonNull(custodies.get(connection.number()));
    long now = world.now();
    return shares()
        && last.orderly
        && !story.any(
            Math.min(last.until, last.keeper == by ? last.since : now),
            now,
            fault -> fault.kind().cutsOff() && fault.director() == by.index());
  }

  private boolean mustKnow(Connection connection, Machine by, Custody last) {
    long now = world.now();
    if (last.keeper == by) {
      return last.plane == by.plane();
    }
    if (!shares()
        || isStuckHandshake(connection, by, last)
        || handicaps.mayHashApart(last.keeper.index(), by.index(), last.since)) {
      return false;
    }
    // Its next daemon may reach one peer before it stops sending, and a master passes on only its
    // own.
    Custody origin = Objects.requireNonNull(origins.get(connection.number()));
    if (origin.unattended && origin.keeper != last.keeper && origin.keeper != by) {
      return false;
    }
    if (last.orderly
        && (layout.usesVrrp() || isUndisturbed(now))
        && connection.isKnownAt(last.keeper)
        && areInContact(last.keeper, by, last.until)
        && !outlastedHold(by, last)) {
      return true;
    }
    // A director that returns announces only when it has the connections.
    if (!layout.usesVrrp()
        && story.any(
            last.until - Contact.RECONNECT,
            now,
            fault ->
                fault.kind().restarts()
                    && fault.director() == by.index()
                    && fault.until() < last.until)
        && !story.any(
            last.until, now, fault -> Contact.stopsSync(fault, last.keeper.index(), by.index()))
        && origin.keeper == last.keeper
        && placement.tookKnowingly(
            connection,
            by,
            last.until - windows.margin,
            false,
            other -> other == last.keeper.index())) {
      return true;
    }
    // Without VRRP there is no takeover, so a director passes on the connections of others only to
    // a daemon that starts. The rest has to come from where it began.
    boolean passedOn =
        layout.usesVrrp()
            || hadTime(connection, origin, by)
            || story.any(last.since, now, f -> f.kind().restarts() && f.director() == by.index());
    // The table may also change between the move and the client's next packet.
    boolean rehashed =
        handicaps.hasJustRehashed(Math.min(last.until, now)) || handicaps.hasJustRehashed(now);
    return passedOn && hadTime(connection, last, by) && (last.planned || !rehashed);
  }

  /**
   * Whether a connection was half-open for too long before it could be sent. Older handshakes are
   * left out on purpose: under a SYN flood they fill the table.
   */
  private boolean isStuckHandshake(Connection connection, Machine by, Custody last) {
    long limit = connection.openedAt() + HALF_OPEN;
    if (last.established != Time.NEVER || world.now() <= limit) {
      return false;
    }
    int sender = last.keeper.index();
    return last.until > limit
        || story.any(
            limit - Contact.RECONNECT,
            limit,
            fault -> Contact.stopsSync(fault, sender, by.index()));
  }

  private boolean hadTime(Connection connection, Custody custody, Machine receiver) {
    InetAddress address = connection.service().address();
    // A stop that came late has taken the connection with it, whatever the story says.
    long stop = stopped[custody.keeper.index()];
    long end = Math.min(custody.until, stop > custody.since ? stop : world.now());
    return contact.hadTime(
        custody.keeper.index(),
        receiver.index(),
        // Outside a handover, sync sends no half-open connection.
        Math.min(custody.established, world.now()),
        end,
        world.now(),
        at -> masters.served(custody.keeper, address, at - Contact.SCAN, at));
  }
}
