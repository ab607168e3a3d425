package dev.sluice.sim.invariant;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.World;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Says why a director's table has a server that is dead, or lacks one that a client needs. */
final class ServerExcuses extends Witness {
  private final Handicaps handicaps;
  private final ServerOrders orders;
  private final Placement placement;

  ServerExcuses(World world, Handicaps handicaps, ServerOrders orders, Placement placement) {
    super(world);
    this.handicaps = handicaps;
    this.orders = orders;
    this.placement = placement;
  }

  /** Why a client was sent to a server that does not answer; null: there is no reason. */
  @Nullable Excuse ofDead(Connection client, Machine at, InetAddress address) {
    long now = world.now();
    int director = at.index();
    int server = layout.servers().indexOf(address);
    Fault death = first(now, fault -> fault.hides(server, director));
    if (death == null) {
      return null;
    }
    if (server < 0 || isBoundTo(client, address)) {
      return !client.isUdp() && wasAvoidable(client, at, death) ? null : Excuse.SERVER_DOWN;
    }
    // An order that ends later needs a check that begins later.
    if (isDrained(client, at, address, death.from(), death.from())
        && handicaps.of(director, death.from() - windows.margin, handicaps::stalls).isEmpty()
        && !story.any(
            death.from(), now, fault -> fault.kind().restarts() && fault.director() == director)) {
      return null;
    }
    long since = handicaps.tableSince(director, handicaps.fall(director));
    if (death.from() > since) {
      return Excuse.CHECKS_PENDING;
    }
    if (layout.has(Option.HA_SUSPEND)
        && !placement.hasServed(at, client.service().address(), since)) {
      return Excuse.FIRST_CHECK;
    }
    boolean told =
        placement.tookKnowingly(client, at, death.from() + windows.fall, false, _ -> true);
    // The master's verdict is wrong for a server that only this director does not reach.
    if (!told
        && death.kind() == Kind.BLIND
        && !keepsOwnVerdicts(client, at, since)
        && world.machines().stream()
            .anyMatch(peer -> handicaps.followsVerdicts(director, peer.index()))) {
      return Excuse.FIRST_CHECK;
    }
    return !layout.has(Option.ALPHA)
            && (isNewInFile(client, director, server, since)
                || (hasStarted(director, since) && !told))
        ? Excuse.FIRST_CHECK
        : null;
  }

  /** A UDP flow that two directors have scheduled stays with the entry that sync leaves. */
  private static boolean isBoundTo(Connection client, InetAddress server) {
    return client.server() != null
        && (client.server().address().equals(server)
            || (client.isUdp()
                && client.entry() != null
                && client.entry().address().equals(server)));
  }

  /** Only a director that has served with a quorum of checked servers knows better than a peer. */
  private boolean keepsOwnVerdicts(Connection client, Machine at, long since) {
    int director = at.index();
    return placement.hasServed(at, client.service().address(), since)
        && !mayLackQuorum(client, director, since - windows.rise)
        && !hasStarted(director, since)
        && handicaps.of(director, since, fault -> fault.kind() == Kind.FREEZE).isEmpty();
  }

  private boolean mayLackQuorum(Connection client, int director, long since) {
    return IntStream.range(0, layout.servers().size())
            .filter(i -> !mayBeOut(client, director, i, since))
            .count()
        < quorum;
  }

  private boolean isDrained(
      Connection client, Machine at, InetAddress server, long begin, long end) {
    ServerOrders.Standing standing = orders.of(at.index(), client.service(), server, begin, end);
    return !standing.mayBeIn() && !standing.mayBe(Operation.SET);
  }

  private boolean hasAlpha() {
    return layout.has(Option.ALPHA) || layout.has(Option.HA_SUSPEND);
  }

  /**
   * With {@code ha_suspend} a new master has no server yet, for a handshake as for a new client.
   */
  @Nullable Excuse ofStalledHandshake(Connection client, Machine at) {
    long since = handicaps.tableSince(at.index(), windows.rise);
    return !checksAsBackup()
            && client.isHalfOpenAt(at)
            && !client.goesOnAt(at)
            && !placement.hasServed(at, client.service().address(), since)
        ? Excuse.FIRST_CHECK
        : null;
  }

  private boolean checksAsBackup() {
    return !layout.has(Option.HA_SUSPEND);
  }

  private boolean hasStarted(int director, long since) {
    return since < Story.STARTED + windows.start
        || !handicaps.of(director, since, fault -> fault.kind().restarts()).isEmpty();
  }

  private boolean isNewInFile(Connection client, int director, int server, long since) {
    return story.any(
        since,
        world.now(),
        fault ->
            (fault.is(Kind.SERVER_REMOVED, director) && fault.detail() == server)
                || (fault.is(Kind.SERVICE_ADDED, director)
                    && fault.from() > since
                    && client.service().equals(layout.addedService())));
  }

  /** Why a director has dropped the server of a connection; null: there is no reason. */
  @Nullable Excuse ofDropped(Connection client, Machine at, boolean mustRecheck) {
    int director = at.index();
    InetAddress address = Objects.requireNonNull(client.server()).address();
    int server = layout.servers().indexOf(address);
    long now = world.now();
    long since = handicaps.tableSince(director, windows.rise);
    if (server < 0) {
      return Excuse.SERVER_DOWN; // the sorry server leaves when the others are back
    }
    if (layout.has(Option.SORRY_SERVER)
        && layout.has(Option.QUORUM_OF_TWO)
        && mayLackQuorum(client, director, since)) {
      return Excuse.SERVER_DOWN; // without a quorum the sorry server replaces all, as in keepalived
    }
    if (orders.of(director, client.service(), address, since, now).mayBe(Operation.REMOVE)) {
      return Excuse.GIVEN_UP;
    }
    for (Fault fault : story.faults()) {
      boolean removes = fault.is(Kind.SERVER_REMOVED, director) && fault.detail() == server;
      boolean fails =
          !layout.has(Option.INHIBIT_ON_FAILURE)
              && fault.failsChecks(server, director)
              && !(fault.kind().cutsOff() && mustRecheck)
              && !(fault.kind() == Kind.SERVER_SHUTS_DOWN
                  && isDrained(client, at, address, fault.from(), now));
      if ((removes || fails) && fault.overlaps(since, now) && !wasAvoidable(client, at, fault)) {
        return removes ? Excuse.GIVEN_UP : Excuse.SERVER_DOWN;
      }
    }
    return null;
  }

  /** Whether a director took a connection although it alone lacks or misses its server. */
  private boolean wasAvoidable(Connection client, Machine at, Fault fault) {
    boolean removes = fault.kind() == Kind.SERVER_REMOVED;
    return (removes || (fault.kind() == Kind.BLIND && checksAsBackup()))
        && placement.tookKnowingly(
            client,
            at,
            fault.from() + (removes ? windows.notice : windows.fall),
            false,
            // Another site may have other servers.
            other ->
                !(removes || hasWaitedForOtherSite(client, at))
                    || layout.siteOf(other).equals(layout.siteOf(at.index())));
  }

  /**
   * A site need not reach the servers of another, so it waits for them only for {@code sync_wait},
   * and an undrain does not wait.
   */
  private boolean hasWaitedForOtherSite(Connection client, Machine at) {
    long returned =
        story.lastChange(
            world.now(),
            fault ->
                fault.director() == at.index()
                    && (fault.kind().restarts() || fault.kind().cutsOff()));
    return !placement.hasServed(at, client.service().address(), returned + windows.syncWait)
        || story.any(
            returned, world.now(), fault -> fault.kind().isOrder() && fault.until() <= world.now());
  }

  private boolean mayBeOut(Connection client, int director, int server, long since) {
    long now = world.now();
    return story.any(
            since,
            now,
            fault ->
                fault.failsChecks(server, director)
                    || (fault.is(Kind.SERVER_REMOVED, director) && fault.detail() == server))
        || !orders
            .of(director, client.service(), layout.servers().get(server), since, now)
            .out()
            .isEmpty();
  }

  /** Why a director has too few servers for a new client; null: there is no reason. */
  @Nullable Excuse ofShortage(Connection client, Machine at, long afterwards) {
    int director = at.index();
    long now = world.now();
    long since = handicaps.tableSince(director, windows.rise + afterwards);
    if (layout.has(Option.SORRY_SERVER) && afterwards == 0) {
      return null;
    }
    Excuse shared = null;
    int promised = 0;
    int hidden = 0;
    int usable = 0;
    long hiddenSince = 0;
    for (int i = 0; i < layout.servers().size(); i++) {
      int server = i;
      List<ServiceChange> out =
          orders.of(director, client.service(), layout.servers().get(i), since, now).out();
      Fault failure = first(since, fault -> fault.failsChecks(server, director));
      if (story.any(since, now, fault -> fault.failsChecks(server, -1))) {
        shared = Excuse.SERVER_DOWN;
      } else if (out.stream().anyMatch(change -> change.keep() == null)
          || story.any(
              since,
              now,
              fault -> fault.is(Kind.SERVER_REMOVED, director) && fault.detail() == server)
          || (hasAlpha() && isNewInFile(client, director, server, since))) {
        shared = Objects.requireNonNullElse(shared, Excuse.GIVEN_UP);
      } else if (failure != null) {
        hidden++;
        hiddenSince =
            Math.max(
                hiddenSince, story.lastChange(now, fault -> fault.failsChecks(server, director)));
      } else if (handicaps.followsBlindPeer(director, server) && hasStarted(director, since)) {
        shared = Objects.requireNonNullElse(shared, Excuse.FIRST_CHECK);
      } else if (!out.isEmpty()) {
        promised++;
      } else {
        usable++;
      }
    }
    // Orders with --keep alone never take the last server.
    usable += promised == layout.servers().size() ? 1 : 0;
    InetAddress address = client.service().address();
    if (usable + hidden < quorum) {
      return Objects.requireNonNullElse(shared, Excuse.GIVEN_UP);
    }
    if (layout.has(Option.HA_SUSPEND) && !placement.hasServed(at, address, since)) {
      return Excuse.FIRST_CHECK;
    }
    if (hasAlpha()
        && hasStarted(director, since)
        && !placement.tookKnowingly(client, at, since, false, _ -> true)) {
      return Excuse.FIRST_CHECK;
    }
    if (usable >= quorum
        || (checksAsBackup()
            && placement.tookKnowingly(client, at, hiddenSince + windows.fall, false, _ -> true))) {
      return null;
    }
    if (layout.usesVrrp() && !layout.has(Option.TRACK_QUORUM)) {
      return Excuse.NO_FAILOVER_CONFIGURED;
    }
    // A server that a reload brings counts as alive at first, so the quorum is lost again.
    long reloaded =
        story.lastChange(
            now,
            fault ->
                fault.is(Kind.SERVER_REMOVED, director)
                    || (!layout.usesVrrp() && fault.is(Kind.SERVICE_ADDED, director)));
    return placement.ofUnfit(
        client,
        at,
        Math.max(hiddenSince, reloaded),
        windows.fall + (layout.usesVrrp() ? windows.rise + windows.giveWay : 0));
  }

  /** The earliest of such faults that has been the case since then; null: none. */
  private @Nullable Fault first(long since, Predicate<Fault> which) {
    return story.faults().stream()
        .filter(fault -> fault.overlaps(since, world.now()) && which.test(fault))
        .min(Comparator.comparingLong(Fault::from))
        .orElse(null);
  }
}
