package dev.sluice.sim.invariant;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.World;
import java.util.List;

/** The times that the configuration needs to get over a fault. Each includes {@link #margin}. */
final class Windows {

  /** A director reads its plane, and retries a refused table, this often. */
  private static final long TICK = Time.SECOND;

  /** docs/concepts/failover.md promises it. */
  private static final long PATIENCE = 2 * Time.SECOND;

  /** A quarter of a second, and four passes through the queues between threads. */
  final long margin;

  /** Until a director knows whether it can forward. */
  final long notice;

  /** What a slow world adds until clients follow a move, without the margin; mostly 0. */
  final long follow;

  /** Until the clients of a director that is gone go elsewhere. */
  final long failover;

  /** The same with {@code fast_failover}, whose sessions time out after 150 ms. */
  final long fastFailover;

  /** The same for one that cannot forward. */
  final long giveWay;

  /** Until a dead server is out of the table. */
  final long fall;

  /** Until a server that answers again is in it. */
  final long rise;

  /** Until a new daemon has its plane. */
  final long start;

  /** Until a director that is able to serve does so, if nobody else does. */
  final long join;

  final long syncWait;

  /** Of one try of a check, without the margin. */
  final long checkTimeout;

  Windows(World world) {
    Story story = world.story();
    long advert = 0;
    long masterDown =
        Math.max(story.layout().bgp().detectNanos(), story.layout().bgp().sessionNanos());
    long holdUp = 0;

    long wait = 0;
    long round = 0;
    long retries = 0;
    long timeout = 0;
    for (Machine machine : world.machines()) {
      Configuration file = machine.setup().configuration();
      for (VrrpInstance instance : file.vrrpInstances()) {
        advert = Math.max(advert, instance.timing().advertInterval().toNanos());
        masterDown = Math.max(masterDown, (instance.timing().downTimerAdverts() + 1) * advert);
      }
      if (file.announce() != null) {
        holdUp = Math.max(holdUp, file.announce().holdUp().toNanos());
      }
      if (file.connectionSync() != null) {
        wait = Math.max(wait, file.connectionSync().syncWait().toNanos());
      }
      for (Checker check : checks(file)) {
        Checker.Pace pace = check.pace();
        timeout = Math.max(timeout, timeout(check));
        round = Math.max(round, pace.delayLoop().toNanos() + timeout(check));
        retries =
            Math.max(retries, pace.retry() * (pace.delayBeforeRetry().toNanos() + timeout(check)));
      }
    }
    boolean vrrp = story.layout().usesVrrp();
    margin = Time.SECOND / 4 + 4 * story.physics().queueNanos();
    syncWait = wait;
    checkTimeout = timeout;
    notice = TICK + margin;
    follow = story.physics().followNanos();
    failover = masterDown + follow + margin;
    fastFailover = 150 * Time.MILLI + follow + margin;
    giveWay = notice + follow + (vrrp ? PATIENCE + TICK + advert : 0);
    // A director that takes over, or meets its peers again, repeats the try that is under way.
    rise = round + 2 * story.answerNanos() + margin;
    fall = round + story.answerNanos() + margin + retries + timeout;
    start = story.physics().planeOpensNanos() + margin;
    join = vrrp ? failover : rise + holdUp + failover;
  }

  private static List<Checker> checks(Configuration file) {
    return file.virtualServers().stream()
        .flatMap(service -> service.realServers().stream())
        .flatMap(server -> server.checkers().stream())
        .toList();
  }

  private static long timeout(Checker check) {
    return switch (check) {
      case Checker.Tcp tcp -> tcp.connection().timeout().toNanos();
      case Checker.Http http -> http.connection().timeout().toNanos();
      default -> check.pace().delayLoop().toNanos();
    };
  }
}
