package dev.sluice.sim.invariant;

import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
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

/** Wants an {@link Excuse} for each failed client: a fault that explains where its packet died. */
final class ClientInvariant implements Watcher {
  /** With NAT, a plane that holds resets back does not follow an older half-open entry. */
  private static final long STALE_HANDSHAKE = 500 * Time.MILLI;

  private final World world;
  private final Story story;
  private final Windows windows;
  private final Handicaps handicaps;
  private final Placement placement;
  private final Records records;
  private final Custodies custodies;
  private final ServerExcuses servers;
  private final DeliveryInvariant delivery;
  private final Findings findings;
  private final BiConsumer<Loss, Excuse> excused;

  /** The clients that retransmit with an excuse. One that gives up would not have without it. */
  private final Map<Connection, Excuse> delayed = new HashMap<>();

  /**
   * Those whose lost packet has replaced their entry by a closed one or one of another server, with
   * an excuse.
   */
  private final Map<Connection, Excuse> rescheduled = new HashMap<>();

  /** The entries that unanswered SYNs have left on masters, and when. */
  private final Map<Attempt, Long> abandoned = new HashMap<>();

  private record Attempt(Connection client, Machine at, @Nullable RealKey server) {}

  ClientInvariant(
      World world,
      Windows windows,
      Orders orders,
      ServerOrders serverOrders,
      DeliveryInvariant delivery,
      Findings findings,
      BiConsumer<Loss, Excuse> excused) {
    this.world = world;
    this.story = world.story();
    this.windows = windows;
    this.findings = findings;
    this.delivery = delivery;
    this.excused = excused;
    this.handicaps = new Handicaps(world, windows);
    this.records = new Records(world, windows);
    var masters = new Masters(world);
    this.placement = new Placement(world, windows, handicaps, orders, masters);
    this.custodies = new Custodies(world, windows, orders, masters, placement, records, findings);
    this.servers = new ServerExcuses(world, windows, handicaps, serverOrders, placement);
    List.of(placement, masters, records, custodies).forEach(world::watch);
  }

  @Override
  public void forwarded(Connection connection, Machine by) {
    delayed.remove(connection);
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
      if (at != null && client.isNew() && loss.server() != null && story.layout().usesVrrp()) {
        abandoned.put(new Attempt(client, at, loss.server()), world.now());
      }
      delayed.computeIfAbsent(loss.connection(), _ -> excuse(loss));
      return;
    }
    findings.apply(Invariant.CLIENTS);
    Excuse earlier = delayed.remove(loss.connection());
    Excuse excuse = earlier != null && isTimeout(loss) ? earlier : excuse(loss);
    if (excuse == null && delivery.explains(loss)) {
      excuse = Excuse.FORCED;
    }
    if (excuse == null) {
      throw new Violation(
          Invariant.CLIENTS, loss.cause().text(), loss + custodies.history(loss.connection()));
    }
    findings.excuse(excuse);
    excused.accept(loss, excuse);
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
      case REPLY_LOST -> placement.ofReply(client, at, records);
    };
  }

  /**
   * Whether two masters gave a repeated SYN two servers, and sync could not settle that yet. The
   * record in question is the other master's, which would have replaced this one's own entry.
   */
  private boolean wasScheduledTwice(Connection client, Machine at) {
    Long sent = abandoned.get(new Attempt(client, at, client.entry()));
    boolean translates = story.layout().has(Option.NAT) || story.layout().has(Option.FULL_NAT);
    return sent != null
        && !(translates && world.now() - sent > STALE_HANDSHAKE)
        && placement.mayBeSplit(
            at, world.now() + windows.failover - Contact.RECONNECT, records.isMissing(client, at));
  }

  private @Nullable Excuse ofUnreached(Connection client, @Nullable Machine at) {
    Excuse excuse = placement.ofUnreached(client, at);
    if (excuse != null || story.layout().usesVrrp() || at != null) {
      return excuse;
    }
    // A director without servers withdraws its route.
    for (Machine machine : world.machines()) {
      if (handicaps.isFit(machine.index(), world.now(), world.now())) {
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
      return placement.tookKnowingly(
              at,
              client.service().address(),
              changed + windows.rise,
              false,
              other -> !lacksService(client, other, changed + windows.rise))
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
    return client.service().equals(story.layout().addedService())
        && !story.throughout(
            Math.min(since, handicaps.tableSince(director, windows.margin)),
            world.now(),
            fault -> fault.is(Kind.SERVICE_ADDED, director));
  }

  private @Nullable Excuse ofUnable(Connection client, Machine at, Predicate<Fault> explains) {
    for (Fault fault : handicaps.of(at.index(), handicaps.tableSince(at.index(), 0), explains)) {
      if (!placement.tookKnowingly(
          at, client.service().address(), fault.from() + windows.notice, true, _ -> true)) {
        Excuse excuse = placement.ofUnfit(client, at, fault.from(), windows.giveWay);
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
