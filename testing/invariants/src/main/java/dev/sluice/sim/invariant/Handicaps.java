package dev.sluice.sim.invariant;

import dev.sluice.director.handover.StopRules;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.world.World;
import java.util.List;
import java.util.function.Predicate;

/** Says from a story's faults what a director cannot do, or cannot know yet. */
final class Handicaps extends Witness {
  private static final long STOP = StopRules.HANDOVER_LIMIT.toNanos();

  private final DeliveryInvariant delivery;

  Handicaps(World world, DeliveryInvariant delivery) {
    super(world);
    this.delivery = delivery;
  }

  /** The faults of a director, of these kinds, that it may not have got over at {@code since}. */
  List<Fault> of(int director, long since, Predicate<Fault> which) {
    return story.faults().stream()
        .filter(fault ->
            fault.director() == director && which.test(fault) && lasts(fault, since, world.now()))
        .toList();
  }

  private boolean lasts(Fault fault, long begin, long end) {
    long recovery =
        switch (fault.kind()) {
          case POWER_CUT, KILL -> windows.start;
          case STOP -> windows.start + lateness(fault);
          case FREEZE, SLOW_DIRECTOR, TRACKED_LINK -> windows.margin;
          case HOOKS_REFUSED, TABLES_REFUSED, FORWARDING_OFF -> windows.notice;
          case PLANE_REFUSED -> Contact.PLANE_RETRY;
          case CABLE, ISOLATION, UPLINK -> windows.rise;
          default -> -1;
        };
    return recovery >= 0 && fault.overlaps(begin - recovery, end);
  }

  /** A thread that stalls at the signal delays the stop, and with it the next start. */
  private long lateness(Fault stop) {
    long late = 0;
    for (Fault stall : story.faults()) {
      if (stall.is(Fault.Kind.SLOW_DIRECTOR, stop.director())
          && stall.overlaps(stop.from(), stop.from() + windows.margin)) {
        late = Math.max(late, stall.until() - stop.until());
      }
    }
    return late;
  }

  /** Whether a fault keeps a director from changing its plane's table. */
  boolean stalls(Fault fault) {
    return switch (fault.kind()) {
      case KILL, FREEZE, SLOW_DIRECTOR, TABLES_REFUSED, PLANE_REFUSED -> true;
      // The plane of a killed daemon stays during a stop that follows.
      case STOP ->
          story.any(
              fault.from() - windows.start,
              fault.from() + windows.margin,
              kill -> kill.is(Fault.Kind.KILL, fault.director()));
      default -> false;
    };
  }

  /**
   * Until a dead server is out of a table. After a split, VRRP and sync each have a try repeated.
   */
  long fall(int director) {
    long now = world.now();
    boolean split =
        story.any(
            now - windows.fall - Contact.RECONNECT,
            now,
            fault ->
                world.machines().stream()
                    .mapToInt(Machine::index)
                    .anyMatch(peer ->
                        peer != director
                            && (fault.dropsAdverts(director, peer)
                                || fault.dropsAdverts(peer, director))));
    return windows.fall + (split ? windows.checkTimeout : 0);
  }

  /** From when on a plane's table may lack news that takes this long; stalls prolong that. */
  long tableSince(int director, long nanos) {
    return tableSince(director, nanos, world.now());
  }

  private long tableSince(int director, long nanos, long now) {
    long since = now - nanos;
    for (Fault fault : story.faults()) {
      if (fault.director() == director
          && stalls(fault)
          && fault.from() < now
          && lasts(fault, now - nanos, now)) {
        since = Math.min(since, tableSince(director, nanos, fault.from()));
      }
    }
    return since;
  }

  /** Whether a director was in the middle of a stop then that had to be a handover. */
  boolean hasHandedOver(int director, long at) {
    return story.any(
        at - STOP,
        at,
        fault ->
            fault.is(Fault.Kind.STOP, director) && fault.from() > at - STOP && isHarmless(fault));
  }

  private boolean isUndisturbedStop(Fault stop) {
    return layout.has(Option.CONNECTION_SYNC)
        && stop.from()
            > Story.STARTED
                + Math.max(Contact.RECONNECT + story.answerNanos(), windows.start + windows.join)
        && !story.any(
            0,
            stop.from() + STOP + windows.margin,
            other -> !other.equals(stop) && disturbs(other, stop.from()));
  }

  /** Whether a fault may have the drain of a stop at this time refused, or make it fail. */
  private boolean disturbs(Fault fault, long stop) {
    long since = stop - windows.notice;
    return switch (fault.kind()) {
      case CLOCK_STEP, DISK_FULL, CLIENTS_LEAVE -> false;
      // Its two reloads are over in a moment.
      case RELOAD ->
          fault.from() > since
              || (fault.until() > since && fault.until() <= stop + STOP + windows.margin);
      // The way back from an order may have been refused.
      default -> fault.kind().isOrder() || fault.until() > stop - Contact.PLANE_RETRY;
    };
  }

  /** Whether a fault is a stop or an upgrade whose handover nothing stood in the way of. */
  boolean isHarmless(Fault fault) {
    if (fault.kind() == Fault.Kind.STOP) {
      return isUndisturbedStop(fault);
    }
    if (!fault.isUpgrade() || delivery.hasSpoiledUpgrade() || !layout.has(Option.CONNECTION_SYNC)) {
      return false;
    }
    long ordered = fault.from() - Fault.HANDOVER_NANOS;
    return ordered > Story.STARTED + Contact.RECONNECT + story.answerNanos()
        && !story.any(
            0,
            world.now() + Fault.HANDOVER_NANOS,
            other ->
                !other.equals(fault)
                    && (other.kind().isOrder() || other.until() > ordered - Contact.PLANE_RETRY));
  }

  /** Whether a director may have taken the verdict of a peer that sees a server differently. */
  boolean mayBeMisled(int server) {
    long now = world.now();
    return layout.has(Option.CONNECTION_SYNC)
        && story.any(
            now - 2 * windows.fall,
            now,
            fault -> fault.failsChecks(server, fault.director()) && !fault.failsChecks(server, -1));
  }

  /** Whether a director may go by the verdict of a peer that alone does not reach a server. */
  boolean followsBlindPeer(int director, int server) {
    long now = world.now();
    return story.any(
        now - 2 * windows.rise,
        now,
        fault ->
            fault.failsChecks(server, fault.director())
                && !fault.failsChecks(server, -1)
                && followsVerdicts(director, fault.director()));
  }

  /** Whether a director may go by a peer's verdicts: they have just met, and checks take time. */
  boolean followsVerdicts(int director, int peer) {
    long now = world.now();
    long since = tableSince(director, windows.fall);
    return peer != director
        && layout.has(Option.CONNECTION_SYNC)
        && (since < Story.STARTED + windows.start
            || story.any(
                since - Contact.RECONNECT,
                now,
                fault -> fault.until() <= now && Contact.separates(fault, director, peer)));
  }

  /**
   * Whether a {@code maglev} table changed when sync could not send the connections that it had
   * skipped.
   */
  boolean mayHashApart(int sender, int receiver, long since) {
    long now = world.now();
    long changed = story.lastChange(now, fault -> changesServers(fault) || changesHealth(fault));
    return skipsConnections()
        && changed > Story.STARTED
        && story.any(
            since,
            now,
            fault ->
                Contact.stopsSync(fault, sender, receiver)
                    && !isHarmless(fault)
                    && changed > fault.from() - windows.fall);
  }

  /** Whether such a table has changed so lately that the skipped connections are still unsent. */
  boolean hasJustRehashed(long at) {
    // One director tells of its table at its next tick, and the other compares at its own.
    long since = at - 2 * windows.notice - Contact.SCAN;
    return skipsConnections()
        && (story.lastChange(at, Handicaps::changesServers)
                > Math.max(Story.STARTED, since - story.answerNanos())
            || story.lastChange(at, Handicaps::changesHealth)
                > Math.max(Story.STARTED, since - windows.fall));
  }

  private boolean skipsConnections() {
    return layout.has(Option.SCHEDULE_ICMP) && layout.kind() == Layout.Kind.ANNOUNCE;
  }

  private static boolean changesServers(Fault fault) {
    return ServerOrders.isOne(fault) || fault.kind() == Fault.Kind.SERVER_REMOVED;
  }

  private static boolean changesHealth(Fault fault) {
    return switch (fault.kind()) {
      case SERVER_DIES, SERVER_SHUTS_DOWN, BLIND -> true;
      default -> false;
    };
  }

  /** Whether one director could have asked another for its services since its last start. */
  boolean couldAsk(int director, int other, long at) {
    return layout.has(Option.CONNECTION_SYNC)
        && !contact.awaitsPlane(other, at, at)
        && !story.any(
            at - Contact.RECONNECT,
            at,
            fault ->
                Contact.separates(fault, other, director)
                    && !(fault.director() == director && fault.kind().restarts()));
  }
}
