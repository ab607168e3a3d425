package dev.sluice.sim.invariant;

import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.ClientPacketLoss;
import dev.sluice.sim.world.ClientPacketLoss.Cause;
import dev.sluice.sim.world.SimulatedClientConnection;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks {@link Invariant#CLIENTS}: every client that fails, or stalls for more than 2 s, needs an
 * {@link Excuse}, which is an injected fault that made the loss unavoidable. A loss without an
 * excuse is a {@link Violation}.
 *
 * <p>The simulated world reports each lost packet with its cause. Depending on the cause, this
 * class consults {@link PlacementExcuses} (the client reached no director, or the wrong one),
 * {@link ServerExcuses} (the server was dead or missing) or {@link ConnectionOwnerTracker} (the
 * director did not know the connection). {@link InvariantChecker} creates one instance per run,
 * which is used only on the simulation's thread.
 */
final class ClientInvariant extends AbstractChecker implements SimulationWatcher {
  /** With NAT, a plane that holds resets back does not follow an older half-open entry. */
  private static final long STALE_HANDSHAKE = 500 * SimulationTime.MILLI;

  /** A client that gets no answer for longer needs an excuse, even if it goes on. */
  private static final long STALL = 2 * SimulationTime.SECOND;

  private final HandicapOracle handicaps;
  private final PlacementExcuses placement;
  private final SyncRecordTracker records;
  private final ConnectionOwnerTracker owners;
  private final ServerExcuses servers;
  private final CapabilityOracle abilities;
  private final RunCoverage coverage;
  private final BiConsumer<ClientPacketLoss, Excuse> excused;

  private final Map<SimulatedClientConnection, Stall> stalls = new HashMap<>();

  /**
   * The connections whose entry was replaced, because of a lost packet, by a closed entry or by one
   * with another server. The value is the excuse for that loss.
   */
  private final Map<SimulatedClientConnection, Excuse> rescheduled = new HashMap<>();

  /** The entries that unanswered SYNs have left on masters, and when. */
  private final Map<Attempt, Long> abandoned = new HashMap<>();

  /**
   * A client that is retransmitting.
   *
   * @param excuse the first excuse of any lost packet; it also excuses a later timeout, because the
   *     client would not give up without that loss
   * @param unexcusedSince the time since which none of the client's lost packets has had an excuse
   */
  private record Stall(
      long since,
      ClientPacketLoss last,
      long lastAt,
      @Nullable Excuse excuse,
      long unexcusedSince) {}

  private record Attempt(
      SimulatedClientConnection client, SimulatedHost at, @Nullable RealKey server) {}

  ClientInvariant(
      SimulatedWorld world,
      HandicapOracle handicaps,
      CapabilityOracle abilities,
      HandoverCommandLog commands,
      PlacementExcuses placement,
      ServerCommandLog serverCommands,
      RunCoverage coverage,
      BiConsumer<ClientPacketLoss, Excuse> excused) {
    super(world);
    this.coverage = coverage;
    this.abilities = abilities;
    this.excused = excused;
    this.handicaps = handicaps;
    this.records = new SyncRecordTracker(world);
    this.placement = placement;
    this.owners =
        new ConnectionOwnerTracker(
            world, handicaps, abilities, commands, placement, records, coverage);
    this.servers = new ServerExcuses(world, handicaps, serverCommands, placement);
    List.of(placement, placement.masters, records, owners).forEach(world::watch);
  }

  @Override
  public void forwarded(SimulatedClientConnection connection, SimulatedHost by) {
    Stall stall = stalls.remove(connection);
    if (stall != null && world.now() - stall.since > STALL) {
      coverage.recordExcusedStall(
          require(either(stall.excuse, () -> ofHold(stall.last, stall.lastAt)), stall.last));
    }
  }

  @Override
  public void lost(ClientPacketLoss loss) {
    if (!loss.fatal()) {
      SimulatedClientConnection client = loss.connection();
      SimulatedHost at = loss.at();
      if (at != null
          && loss.cause() == Cause.NOT_ROUTED
          && (!Objects.equals(loss.server(), client.server())
              || (client.entry() == null && client.isClosing()))) {
        rescheduled.computeIfAbsent(client, _ -> ofBroken(client, at));
      }
      if (at != null && client.isNew() && loss.server() != null && layout.usesVrrp()) {
        abandoned.put(new Attempt(client, at, loss.server()), world.now());
      }
      prolongStall(loss);
      return;
    }
    Stall stall = stalls.remove(loss.connection());
    Excuse earlier = stall != null && isTimeout(loss) ? stall.excuse : null;
    Excuse excuse = require(either(earlier, () -> excuse(loss)), loss);
    coverage.recordExcusedFailure(excuse);
    excused.accept(loss, excuse);
  }

  private void prolongStall(ClientPacketLoss loss) {
    long now = world.now();
    Excuse excuse = excuse(loss);
    Stall before = stalls.getOrDefault(loss.connection(), new Stall(now, loss, now, null, now));
    long unexcused = excuse == null ? Math.min(before.unexcusedSince, now) : SimulationTime.NEVER;
    if (unexcused < now - STALL) {
      require(ofHold(loss, now), loss);
    }
    stalls.put(
        loss.connection(),
        new Stall(before.since, loss, now, either(before.excuse, () -> excuse), unexcused));
  }

  /**
   * Returns the excuse for a packet that a director dropped instead of resetting it, as it does
   * after a split brain or while its checks are suspended, or null if there is none. This excuses
   * only a stall, never a failure.
   */
  private @Nullable Excuse ofHold(ClientPacketLoss loss, long lostAt) {
    SimulatedHost at = loss.at();
    SimulatedClientConnection client = loss.connection();
    if (at == null || loss.cause() != Cause.DROPPED) {
      return null;
    }
    if (placement.mayBeSplit(client, at, lostAt - windows.syncWait, true)) {
      return Excuse.TWO_MASTERS;
    }
    boolean checked = placement.masters.served(at, client.address(), lostAt - windows.rise, lostAt);
    return layout.has(Option.HA_SUSPEND) && !checked ? Excuse.FIRST_CHECK : null;
  }

  /**
   * Returns the excuse for a reply that a server sent through the previous master, or null if there
   * is none. In a scenario where gateways follow a move slowly, that director may be unable to pass
   * the reply on.
   */
  private @Nullable Excuse ofLateReply(ClientPacketLoss loss) {
    SimulatedClientConnection client = loss.connection();
    SimulatedHost back = client.replyDirector();
    long since = world.now() - windows.follow;
    if (windows.follow == 0
        || back == null
        || back == loss.at()
        || !placement.masters.servedSince(back, client.address(), since)) {
      return null;
    }
    if (!layout.has(Option.CONNECTION_SYNC)) {
      return Excuse.NO_SYNC;
    }
    boolean forwards = world.forwards(back, client.service()) && back.ipForwarding();
    boolean reaches =
        world.network().reachesServer(back, Objects.requireNonNull(loss.server()).address());
    return forwards && reaches ? null : Excuse.GIVING_WAY;
  }

  private Excuse require(@Nullable Excuse excuse, ClientPacketLoss loss) {
    coverage.recordApplied(Invariant.CLIENTS);
    if (excuse == null) {
      String stall = loss.fatal() ? "" : ", for more than 2 s";
      throw new Violation(
          Invariant.CLIENTS,
          loss.cause().text() + stall,
          loss + stall + owners.history(loss.connection()));
    }
    return excuse;
  }

  private static boolean isTimeout(ClientPacketLoss loss) {
    return switch (loss.cause()) {
      case SERVER_UNREACHABLE -> loss.connection().isRepeatingSyn();
      case NO_DIRECTOR, DIRECTOR_UNREACHABLE, DROPPED, REPLY_LOST -> true;
      default -> false;
    };
  }

  private @Nullable Excuse excuse(ClientPacketLoss loss) {
    SimulatedClientConnection client = loss.connection();
    SimulatedHost at = loss.at();
    if (loss.cause() == Cause.SERVER_STOPPED) {
      return Excuse.SERVER_DOWN;
    }
    if (at == null) {
      return ofUnreached(client, null);
    }
    return switch (loss.cause()) {
      case NO_DIRECTOR -> either(ofUnreached(client, at), () -> ofUnforwarded(client, at));
      case DIRECTOR_UNREACHABLE -> ofUnreached(client, at);
      case NOT_FORWARDED -> ofUnforwarded(client, at);
      case NOT_ROUTED -> ofUnable(client, at, fault -> fault.kind() == Kind.FORWARDING_OFF);
      case NO_SERVER -> servers.ofShortage(client, at, 0);
      case RESET -> either(rescheduled.get(client), () -> ofBroken(client, at));
      case DROPPED -> either(ofBroken(client, at), () -> servers.ofStalledHandshake(client, at));
      case OTHER_SERVER ->
          wasScheduledTwice(client, at)
              ? Excuse.TWO_MASTERS
              : either(rescheduled.get(client), () -> ofBroken(client, at));
      case SERVER_UNREACHABLE, SERVER_REFUSES, SERVER_STOPPED ->
          servers.ofDead(client, at, Objects.requireNonNull(loss.server()).address());
      case REPLY_LOST -> either(placement.ofReply(client, at, records), () -> ofLateReply(loss));
    };
  }

  /**
   * Whether two masters gave a repeated SYN two servers, and sync could not settle that yet. The
   * record in question is the other master's, which would have replaced this one's own entry.
   */
  private boolean wasScheduledTwice(SimulatedClientConnection client, SimulatedHost at) {
    Long sent = abandoned.get(new Attempt(client, at, client.entry()));
    boolean translates = layout.has(Option.NAT) || layout.has(Option.FULL_NAT);
    return sent != null
        && !(translates && world.now() - sent > STALE_HANDSHAKE)
        && placement.mayBeSplit(
            client,
            at,
            world.now() + windows.failover - ConnectivityOracle.RECONNECT,
            records.isMissing(client, at));
  }

  private @Nullable Excuse ofUnreached(
      SimulatedClientConnection client, @Nullable SimulatedHost at) {
    Excuse excuse = placement.ofUnreached(client, at);
    if (excuse != null || layout.usesVrrp() || at != null) {
      return excuse;
    }
    // A director without servers withdraws its route.
    for (SimulatedHost host : world.hosts()) {
      if (abilities.forwards(host, layout.serviceAt(client.address()), world.now())) {
        excuse = servers.ofShortage(client, host, windows.join);
        if (excuse == null) {
          return null;
        }
      }
    }
    return excuse;
  }

  private @Nullable Excuse ofBroken(SimulatedClientConnection client, SimulatedHost at) {
    if (!world.forwards(at, client.service())) {
      return ofUnforwarded(client, at);
    }
    if (client.isNew() || client.isUdp()) {
      return servers.ofShortage(client, at, 0);
    }
    if (lacksService(client, at.index(), client.openedAt())) {
      return Excuse.GIVEN_UP;
    }
    return either(
        servers.ofDropped(client, at, owners.mustRecheck(client, at)),
        () -> owners.excuse(client, at));
  }

  private @Nullable Excuse ofUnforwarded(SimulatedClientConnection client, SimulatedHost at) {
    if (lacksService(client, at.index(), world.now())) {
      long changed = scenario.lastChange(world.now(), fault -> fault.kind() == Kind.SERVICE_ADDED);
      return placement.tookKnowingly(client, at, changed + windows.rise, false, _ -> true)
          ? null
          : Excuse.GIVEN_UP;
    }
    return ofUnable(
        client,
        at,
        fault ->
            fault.kind() == Kind.HOOKS_REFUSED
                || fault.kind() == Kind.TABLES_REFUSED
                || fault.kind() == Kind.PLANE_REFUSED);
  }

  /** Whether a director's file has lacked a client's service at some time since then. */
  private boolean lacksService(SimulatedClientConnection client, int director, long since) {
    return client.service().equals(layout.addedService())
        && !scenario.throughout(
            Math.min(since, handicaps.tableSince(director, windows.margin)),
            world.now(),
            fault -> fault.is(Kind.SERVICE_ADDED, director));
  }

  private @Nullable Excuse ofUnable(
      SimulatedClientConnection client, SimulatedHost at, Predicate<Fault> explains) {
    for (Fault fault : handicaps.of(at.index(), handicaps.tableSince(at.index(), 0), explains)) {
      if (!placement.tookKnowingly(client, at, fault.from() + windows.notice, true, _ -> true)) {
        // Without sync, only a master that forwards nothing gives way.
        boolean stays =
            layout.usesVrrp() && !layout.has(Option.CONNECTION_SYNC) && handicaps.stalls(fault);
        Excuse excuse =
            stays
                ? Excuse.NO_FAILOVER_CONFIGURED
                : placement.ofIncapableDirector(client, at, fault.from(), windows.stepDown);
        if (excuse != null) {
          return excuse;
        }
      }
    }
    return null;
  }

  private static @Nullable Excuse either(
      @Nullable Excuse first, Supplier<@Nullable Excuse> second) {
    return first != null ? first : second.get();
  }
}
