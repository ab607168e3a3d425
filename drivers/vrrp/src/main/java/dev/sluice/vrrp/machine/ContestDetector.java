package dev.sluice.vrrp.machine;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Watches the steps of one instance for contests: its addresses are about to change hands between
 * two living routers, and this one may get the other's clients. Their connections may take seconds
 * to follow. Shorter races need no row here: a plane waits before it resets a connection.
 *
 * <pre>
 * BACKUP becomes MASTER while its master lives ........ a contest
 * MASTER hears another master, whoever wins ........... a contest, once while that one goes on
 * MASTER hears priority 0 ............................. the same: that router was master, too
 * the same, from the router that it has just relieved . none: an offer is repeated
 * MASTER wakes after a standstill ..................... a contest: its kernel answers ARP again
 * </pre>
 */
final class ContestDetector {
  /** Bounds the memory that adverts with ever new sources can take. */
  private static final int MOST_RIVALS = 16;

  /** Until when the adverts of other masters belong to a contest that was counted. */
  private final Map<InetAddress, Long> rivals = new HashMap<>();

  private @Nullable Predecessor predecessor;

  /** Whether the master has left another member of the sync group since it was heard last. */
  private boolean releasedElsewhere;

  /**
   * The master before us, whose last adverts may still arrive until {@code untilNanos}.
   *
   * @param preempted false: it left with priority 0
   */
  private record Predecessor(InetAddress address, boolean preempted, long untilNanos) {}

  /** Whether this step of the instance begins a contest. */
  boolean onStep(
      InstanceSettings settings,
      InstanceState before,
      MachineEvent event,
      InstanceState after,
      long now) {
    if (before.phase() instanceof Phase.Backup backup) {
      if (after.phase() instanceof Phase.Master && !after.offering()) {
        return onTakeover(settings, backup, now);
      }
      if (event instanceof MachineEvent.ReleasedElsewhere) {
        releasedElsewhere = true;
      } else if (event instanceof MachineEvent.AdvertSeen advert) {
        releasedElsewhere &= advert.priority() == 0;
      }
      return false;
    }
    releasedElsewhere = false;
    if (!(before.phase() instanceof Phase.Master) || before.offering()) {
      return false;
    }
    boolean meets =
        event instanceof MachineEvent.AdvertSeen advert
            && !advert.source().equals(after.local())
            && onRivalAdvert(settings, advert, now);
    return meets || (listens(after) && !listens(before));
  }

  private static boolean listens(InstanceState state) {
    return state.phase() instanceof Phase.Master master && master.listening();
  }

  private boolean onTakeover(InstanceSettings settings, Phase.Backup backup, long now) {
    rivals.clear();
    predecessor = null;
    Phase.MasterHeard heard = backup.heard();
    if (heard == null) {
      return false;
    }
    long interval = backup.masterIntervalNanos();
    long silence = settings.downTimerAdverts() * interval;
    if (backup.released() || releasedElsewhere) {
      predecessor = new Predecessor(heard.address(), false, now + gap(interval));
      return false;
    }
    if (backup.judgement() == Phase.Judgement.LOWER) {
      // Its adverts did not restart the timer, so the timer's end does not show that it is dead.
      silence =
          VrrpTimers.masterDownNanos(settings.version(), 1, interval, settings.downTimerAdverts());
    }
    // BFD may have lost the master before the one that is heard now.
    Phase.BfdLoss loss = backup.bfdLoss();
    if ((loss != null && loss.master().equals(heard.address()))
        || now - heard.atNanos() >= silence) {
      return false;
    }
    predecessor = new Predecessor(heard.address(), true, now + interval / 2);
    return true;
  }

  private boolean onRivalAdvert(
      InstanceSettings settings, MachineEvent.AdvertSeen advert, long now) {
    InetAddress source = advert.source();
    long interval = Math.max(settings.advertIntervalNanos(), advert.intervalNanos());
    long until = now + gap(interval);
    Predecessor last = predecessor;
    if (last != null && last.address().equals(source) && now < last.untilNanos()) {
      if (last.preempted()) {
        return false;
      }
      if (advert.priority() == 0) {
        predecessor = new Predecessor(source, false, until);
        return false;
      }
    }
    rivals.values().removeIf(end -> end <= now);
    if (rivals.size() == MOST_RIVALS && !rivals.containsKey(source)) {
      return false;
    }
    return rivals.put(source, until) == null;
  }

  /** One missed advert may have been a split, in which the other router got new connections. */
  private static long gap(long intervalNanos) {
    return intervalNanos * 3 / 2;
  }
}
