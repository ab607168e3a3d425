package dev.sluice.sim.invariant;

import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.Loss;
import dev.sluice.sim.world.Loss.Cause;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Wants an {@link Excuse} for each failed or stalled client: a fault that explains its losses. */
final class ClientInvariant extends Witness implements Watcher {
  /** With NAT, a plane that holds resets back does not follow an older half-open entry. */
  private static final long STALE_HANDSHAKE = 500 * Time.MILLI;

  /** A client that gets no answer for longer needs an excuse, even if it goes on. */
  private static final long STALL = 2 * Time.SECOND;

  private final Handicaps handicaps;
  private final Placement placement;
  private final Records records;
  private final Custodies custodies;
  private final ServerExcuses servers;
  private final Abilities abilities;
  private final Findings findings;
  private final BiConsumer<Loss, Excuse> excused;

  private final Map<Connection, Stall> stalls = new HashMap<>();

  /**
   * Those whose lost packet has replaced their entry by a closed one or one of another server, with
   * an excuse.
   */
  private final Map<Connection, Excuse> rescheduled = new HashMap<>();

  /** The entries that unanswered SYNs have left on masters, and when. */
  private final Map<Attempt, Long> abandoned = new HashMap<>();

  /**
   * A client that retransmits.
   *
   * @param excuse the first of a lost packet: the client would not give up without that loss
   * @param unexcusedSince from then on none of its lost packets had one
   */
  private record Stall(
      long since, Loss last, long lastAt, @Nullable Excuse excuse, long unexcusedSince) {}

  private record Attempt(Connection client, Machine at, @Nullable RealKey server) {}

  ClientInvariant(
      World world,
      Handicaps handicaps,
      Abilities abilities,
      Orders orders,
      Placement placement,
      ServerOrders serverOrders,
      Findings findings,
      BiConsumer<Loss, Excuse> excused) {
    super(world);
    this.findings = findings;
    this.abilities = abilities;
    this.excused = excused;
    this.handicaps = handicaps;
    this.records = new Records(world);
    this.placement = placement;
    this.custodies =
        new Custodies(world, handicaps, abilities, orders, placement, records, findings);
    this.servers = new ServerExcuses(world, handicaps, serverOrders, placement);
    List.of(placement, placement.masters, records, custodies).forEach(world::watch);
  }

  @Override
  public void forwarded(Connection connection, Machine by) {
    Stall stall = stalls.remove(connection);
    if (stall != null && world.now() - stall.since > STALL) {
      findings.stall(
          require(either(stall.excuse, () -> ofHold(stall.last, stall.lastAt)), stall.last));
    }
  }

  @Override
  public void lost(Loss loss) {
    if (!loss.fatal()) {
      Connection client = loss.connection();
      Machine at = loss.at();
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
    findings.excuse(excuse);
    excused.accept(loss, excuse);
  }

  private void prolongStall(Loss loss) {
    long now = world.now();
    Excuse excuse = excuse(loss);
    Stall before = stalls.getOrDefault(loss.connection(), new Stall(now, loss, now, null, now));
    long unexcused = excuse == null ? Math.min(before.unexcusedSince, now) : Time.NEVER;
    if (unexcused < now - STALL) {
      require(ofHold(loss, now), loss);
    }
    stalls.put(
        loss.connection(),
        new Stall(before.since, loss, now, either(before.excuse, () -> excuse), unexcused));
  }

  /** The reset hold after a split, or for suspended checks. It excuses only a stall. */
  private @Nullable Excuse ofHold(Loss loss, long lostAt) {
    Machine at = loss.at();
    Connection client = loss.connection();
    if (at == null || loss.cause() != Cause.DROPPED) {
      return null;
    }
    if (placement.mayBeSplit(client, at, lostAt - windows.syncWait, true)) {
      return Excuse.TWO_MASTERS;
    }
    boolean checked = placement.masters.served(at, client.address(), lostAt - windows.rise, lostAt);
    return layout.has(Option.HA_SUSPEND) && !checked ? Excuse.FIRST_CHECK : null;
  }

  /** In a slow world, servers still reply to the last master, which may be unable to pass it on. */
  private @Nullable Excuse ofLateReply(Loss loss) {
    Connection client = loss.connection();
    Machine back = client.back();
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
    boolean forwards = world.forwards(back, client.service()) && back.routes();
    boolean reaches = world.network().server(back, Objects.requireNonNull(loss.server()).address());
    return forwards && reaches ? null : Excuse.GIVING_WAY;
  }

  private Excuse require(@Nullable Excuse excuse, Loss loss) {
    findings.apply(Invariant.CLIENTS);
    if (excuse == null) {
      String stall = loss.fatal() ? "" : ", for more than 2 s";
      throw new Violation(
          Invariant.CLIENTS,
          loss.cause().text() + stall,
          loss + stall + custodies.history(loss.connection()));
    }
    return excuse;
  }

  private static boolean isTimeout(Loss loss) {
    return switch (loss.cause()) {
      case SERVER_UNREACHABLE -> loss.connection().isRepeatingSyn();
      case NO_DIRECTOR, DIRECTOR_UNREACHABLE, DROPPED, REPLY_LOST -> true;
      default -> false;
    };
  }

  private @Nullable Excuse excuse(Loss loss) {
    Connection client = loss.connection();
    Machine at = loss.at();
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
  private boolean wasScheduledTwice(Connection client, Machine at) {
    Long sent = abandoned.get(new Attempt(client, at, client.entry()));
    boolean translates = layout.has(Option.NAT) || layout.has(Option.FULL_NAT);
    return sent != null
        && !(translates && world.now() - sent > STALE_HANDSHAKE)
        && placement.mayBeSplit(
            client,
            at,
            world.now() + windows.failover - Contact.RECONNECT,
            records.isMissing(client, at));
  }

  private @Nullable Excuse ofUnreached(Connection client, @Nullable Machine at) {
    Excuse excuse = placement.ofUnreached(client, at);
    if (excuse != null || layout.usesVrrp() || at != null) {
      return excuse;
    }
    // A director without servers withdraws its route.
    for (Machine machine : world.machines()) {
      if (abilities.forwards(machine, layout.serviceAt(client.address()), world.now())) {
        excuse = servers.ofShortage(client, machine, windows.join);
        if (excuse == null) {
          return null;
        }
      }
    }
    return excuse;
  }

  private @Nullable Excuse ofBroken(Connection client, Machine at) {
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
        servers.ofDropped(client, at, custodies.mustRecheck(client, at)),
        () -> custodies.excuse(client, at));
  }

  private @Nullable Excuse ofUnforwarded(Connection client, Machine at) {
    if (lacksService(client, at.index(), world.now())) {
      long changed = story.lastChange(world.now(), fault -> fault.kind() == Kind.SERVICE_ADDED);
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
  private boolean lacksService(Connection client, int director, long since) {
    return client.service().equals(layout.addedService())
        && !story.throughout(
            Math.min(since, handicaps.tableSince(director, windows.margin)),
            world.now(),
            fault -> fault.is(Kind.SERVICE_ADDED, director));
  }

  private @Nullable Excuse ofUnable(Connection client, Machine at, Predicate<Fault> explains) {
    for (Fault fault : handicaps.of(at.index(), handicaps.tableSince(at.index(), 0), explains)) {
      if (!placement.tookKnowingly(client, at, fault.from() + windows.notice, true, _ -> true)) {
        // Without sync, only a master that forwards nothing gives way.
        boolean stays =
            layout.usesVrrp() && !layout.has(Option.CONNECTION_SYNC) && handicaps.stalls(fault);
        Excuse excuse =
            stays
                ? Excuse.NO_FAILOVER_CONFIGURED
                : placement.ofUnfit(client, at, fault.from(), windows.giveWay);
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
