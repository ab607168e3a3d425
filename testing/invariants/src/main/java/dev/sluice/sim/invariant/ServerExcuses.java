package dev.sluice.sim.invariant;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.world.SimulatedClientConnection;
import dev.sluice.sim.world.SimulatedWorld;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@link Excuse} for a client that failed because a director's service table had a dead
 * real server, or lacked a server that the client needed. Typical excuses are that the health
 * checks cannot have noticed a failure yet, or that a command removed the server. {@link
 * ClientInvariant} creates the class, and calls it on the simulation's thread.
 */
final class ServerExcuses extends AbstractChecker {
  private final HandicapOracle handicaps;
  private final ServerCommandLog serverCommands;
  private final PlacementExcuses placement;

  ServerExcuses(
      SimulatedWorld world,
      HandicapOracle handicaps,
      ServerCommandLog serverCommands,
      PlacementExcuses placement) {
    super(world);
    this.handicaps = handicaps;
    this.serverCommands = serverCommands;
    this.placement = placement;
  }

  /**
   * Returns the excuse for sending a client to a server that does not respond, or null if there is
   * none.
   */
  @Nullable Excuse ofDead(SimulatedClientConnection client, SimulatedHost at, InetAddress address) {
    long now = world.now();
    int director = at.index();
    int server = layout.servers().indexOf(address);
    Fault death = first(now, fault -> fault.makesUnreachable(server, director));
    if (death == null) {
      return null;
    }
    if (server < 0 || isBoundTo(client, address)) {
      return !client.isUdp() && wasAvoidable(client, at, death) ? null : Excuse.SERVER_DOWN;
    }
    // If the server was drained when it died, the later undrain needs a check that begins after the
    // death.
    if (isDrained(client, at, address, death.from(), death.from())
        && handicaps.of(director, death.from() - windows.margin, handicaps::stalls).isEmpty()
        && !scenario.any(
            death.from(), now, fault -> fault.kind().restarts() && fault.director() == director)) {
      return null;
    }
    long since = handicaps.tableSince(director, handicaps.removalWindowNanos(director));
    if (death.from() > since) {
      return Excuse.CHECKS_PENDING;
    }
    if (layout.has(Option.HA_SUSPEND)
        && !placement.hasServed(at, client.service().address(), since)) {
      return Excuse.FIRST_CHECK;
    }
    boolean tookKnowingly =
        placement.tookKnowingly(client, at, death.from() + windows.fall, false, _ -> true);
    // The master's verdict is wrong for a server that only this director does not reach.
    if (!tookKnowingly
        && death.kind() == Kind.BLIND
        && !keepsLocalCheckResults(client, at, since)
        && world.hosts().stream()
            .anyMatch(peer -> handicaps.mayUsePeerCheckResults(director, peer.index()))) {
      return Excuse.FIRST_CHECK;
    }
    return !layout.has(Option.ALPHA)
            && (isNewInFile(client, director, server, since)
                || (hasStarted(director, since) && !tookKnowingly))
        ? Excuse.FIRST_CHECK
        : null;
  }

  /** A UDP flow that two directors have scheduled stays with the entry that sync leaves. */
  private static boolean isBoundTo(SimulatedClientConnection client, InetAddress server) {
    return client.server() != null
        && (client.server().address().equals(server)
            || (client.isUdp()
                && client.entry() != null
                && client.entry().address().equals(server)));
  }

  /** Only a director that has served with a quorum of checked servers knows better than a peer. */
  private boolean keepsLocalCheckResults(
      SimulatedClientConnection client, SimulatedHost at, long since) {
    int director = at.index();
    return placement.hasServed(at, client.service().address(), since)
        && !mayLackQuorum(client, director, since - windows.rise)
        && !hasStarted(director, since)
        && handicaps.of(director, since, fault -> fault.kind() == Kind.FREEZE).isEmpty();
  }

  private boolean mayLackQuorum(SimulatedClientConnection client, int director, long since) {
    return IntStream.range(0, layout.servers().size())
            .filter(i -> !mayBeOut(client, director, i, since))
            .count()
        < quorum;
  }

  private boolean isDrained(
      SimulatedClientConnection client,
      SimulatedHost at,
      InetAddress server,
      long begin,
      long end) {
    ServerCommandLog.PossibleState state =
        serverCommands.of(at.index(), client.service(), server, begin, end);
    return !state.mayBeIn() && !state.mayBe(Operation.SET);
  }

  private boolean hasAlpha() {
    return layout.has(Option.ALPHA) || layout.has(Option.HA_SUSPEND);
  }

  /**
   * With {@code ha_suspend} a new master has no server yet, for a handshake as for a new client.
   */
  @Nullable Excuse ofStalledHandshake(SimulatedClientConnection client, SimulatedHost at) {
    long since = handicaps.tableSince(at.index(), windows.rise);
    return !checksAsBackup()
            && client.isHalfOpenAt(at)
            && !client.canContinueAt(at)
            && !placement.hasServed(at, client.service().address(), since)
        ? Excuse.FIRST_CHECK
        : null;
  }

  private boolean checksAsBackup() {
    return !layout.has(Option.HA_SUSPEND);
  }

  private boolean hasStarted(int director, long since) {
    return since < FaultScenario.STARTUP_WINDOW_NANOS + windows.start
        || !handicaps.of(director, since, fault -> fault.kind().restarts()).isEmpty();
  }

  private boolean isNewInFile(
      SimulatedClientConnection client, int director, int server, long since) {
    return scenario.any(
        since,
        world.now(),
        fault ->
            (fault.is(Kind.SERVER_REMOVED, director) && fault.detail() == server)
                || (fault.is(Kind.SERVICE_ADDED, director)
                    && fault.from() > since
                    && client.service().equals(layout.addedService())));
  }

  /**
   * Returns the excuse for a director having dropped the server of a connection, or null if there
   * is none.
   */
  @Nullable Excuse ofDropped(
      SimulatedClientConnection client, SimulatedHost at, boolean mustRecheck) {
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
    if (serverCommands
        .of(director, client.service(), address, since, now)
        .mayBe(Operation.REMOVE)) {
      return Excuse.GIVEN_UP;
    }
    for (Fault fault : scenario.faults()) {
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

  /**
   * Returns whether a director took over a connection although it is the only one that lacks or
   * cannot reach the connection's server.
   */
  private boolean wasAvoidable(SimulatedClientConnection client, SimulatedHost at, Fault fault) {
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
  private boolean hasWaitedForOtherSite(SimulatedClientConnection client, SimulatedHost at) {
    long returned =
        scenario.lastChange(
            world.now(),
            fault ->
                fault.director() == at.index()
                    && (fault.kind().restarts() || fault.kind().cutsOff()));
    return !placement.hasServed(at, client.service().address(), returned + windows.syncWait)
        || scenario.any(
            returned,
            world.now(),
            fault -> fault.kind().isHandover() && fault.until() <= world.now());
  }

  private boolean mayBeOut(SimulatedClientConnection client, int director, int server, long since) {
    long now = world.now();
    return scenario.any(
            since,
            now,
            fault ->
                fault.failsChecks(server, director)
                    || (fault.is(Kind.SERVER_REMOVED, director) && fault.detail() == server))
        || !serverCommands
            .of(director, client.service(), layout.servers().get(server), since, now)
            .out()
            .isEmpty();
  }

  /**
   * Returns the excuse for a director having too few servers for a new client, or null if there is
   * none.
   */
  @Nullable Excuse ofShortage(SimulatedClientConnection client, SimulatedHost at, long afterwards) {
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
          serverCommands.of(director, client.service(), layout.servers().get(i), since, now).out();
      Fault failure = first(since, fault -> fault.failsChecks(server, director));
      if (scenario.any(since, now, fault -> fault.failsChecks(server, -1))) {
        shared = Excuse.SERVER_DOWN;
      } else if (out.stream().anyMatch(change -> change.keep() == null)
          || scenario.any(
              since,
              now,
              fault -> fault.is(Kind.SERVER_REMOVED, director) && fault.detail() == server)
          || (hasAlpha() && isNewInFile(client, director, server, since))) {
        shared = Objects.requireNonNullElse(shared, Excuse.GIVEN_UP);
      } else if (failure != null) {
        hidden++;
        hiddenSince =
            Math.max(
                hiddenSince,
                scenario.lastChange(now, fault -> fault.failsChecks(server, director)));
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
        scenario.lastChange(
            now,
            fault ->
                fault.is(Kind.SERVER_REMOVED, director)
                    || (!layout.usesVrrp() && fault.is(Kind.SERVICE_ADDED, director)));
    return placement.ofIncapableDirector(
        client,
        at,
        Math.max(hiddenSince, reloaded),
        windows.fall + (layout.usesVrrp() ? windows.rise + windows.stepDown : windows.follow));
  }

  /**
   * Returns the earliest matching fault that was active at some time since {@code since}, or null.
   */
  private @Nullable Fault first(long since, Predicate<Fault> which) {
    return scenario.faults().stream()
        .filter(fault -> fault.overlaps(since, world.now()) && which.test(fault))
        .min(Comparator.comparingLong(Fault::from))
        .orElse(null);
  }
}
