package dev.sluice.plane.xdp.service;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.route.NextHops;
import dev.sluice.plane.xdp.service.Service.Real;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.function.IntUnaryOperator;

/**
 * Manages the real servers of services: adds and changes them, keeps removed ones while connections
 * refer to them, and brings them back. The caller updates {@link Service#reals}.
 */
final class RealServers {
  /** How long a removed server is kept after its last entry: at least as long as IPVS does. */
  private static final int TRASH_SECONDS = 120;

  private final RealServerRecords lines;

  /** Servers that only other directors know may take this part of the room. */
  private static final int FOREIGN_SHARE = 4;

  private final ServerForwarding forwarding;
  private final TrafficCounters counting;
  private final MemorySegment streaks;
  private int foreign;

  RealServers(
      RealServerRecords lines,
      ServerForwarding forwarding,
      TrafficCounters counting,
      MemorySegment streaks) {
    this.lines = lines;
    this.forwarding = forwarding;
    this.counting = counting;
    this.streaks = streaks;
  }

  /** Whether {@link #edit} has something to do. */
  static boolean differs(Real real, ServiceTable.Real want) {
    return real.weight != want.weight()
        || real.lost != want.lost()
        || real.method != want.method()
        || !real.tunnel.equals(want.tunnel())
        || !real.fullNat.equals(want.fullNat())
        || thresholdsDiffer(real, want);
  }

  private static boolean thresholdsDiffer(Real real, ServiceTable.Real want) {
    return real.upperThreshold != (int) want.upperThreshold()
        || real.lowerThreshold != (int) want.lowerThreshold();
  }

  /** Adds a server, or brings a removed one back. */
  Real enter(Service service, ServiceTable.Real want) {
    Real real = service.trash.remove(want.key());
    if (real == null) {
      return add(service, want);
    }
    noLongerForeign(real);
    forgetFailedHandshakes(real);
    if (!real.hadEntries) {
      counting.retire(service, real.number);
    }
    lines.begin(real.number);
    forwarding.method(service, real, want);
    weight(real, want.weight());
    lost(real, want.lost());
    forwarding.begin(service, real);
    lines.byRoute(real.number, service.byRoute);
    lines.removed(real.number, false);
    lines.end(real.number);
    thresholds(real, want);
    return real;
  }

  private Real add(Service service, ServiceTable.Real want) {
    Real real = new Real(lines.allocate(), want.key(), want.weight());
    real.method = want.method();
    real.tunnel = want.tunnel();
    real.fullNat = want.fullNat();
    real.lost = want.lost();
    boolean fresh = lines.isFresh(real.number);
    if (!fresh) {
      counting.clear(real.number);
      forgetFailedHandshakes(real);
    }
    forwarding.enter(service, real);
    if (!fresh || thresholdsDiffer(real, want)) {
      thresholds(real, want);
    }
    return real;
  }

  /** Whether the full path has to decide for each packet if the service is active. */
  void byRoute(Service service, boolean asks) {
    service.byRoute = asks;
    service.allReals().keySet().forEach(real -> lines.byRoute(real, asks));
  }

  /** Changes a server as desired. */
  void edit(Service service, Real real, ServiceTable.Real want) {
    if (want.weight() != real.weight) {
      if (real.weight == 0) {
        forgetFailedHandshakes(real);
      }
      weight(real, want.weight());
    }
    lost(real, want.lost());
    thresholds(real, want);
    forwarding.method(service, real, want);
  }

  private void weight(Real real, int weight) {
    real.weight(weight);
    lines.weight(real.number, weight);
  }

  /**
   * For a server that gets clients again. Its next handshake would make the old failures look like
   * a false alarm, and the next alarm would come later (datapath/redispatch/handshake_stats.h).
   */
  private void forgetFailedHandshakes(Real real) {
    streaks.set(
        JAVA_INT,
        (long) real.number * Layout.HandshakeStats.SIZE + Layout.HandshakeStats.PENDING_SYNS,
        0);
  }

  private void lost(Real real, ServiceTable.Lost lost) {
    if (real.lost != lost) {
      real.lost = lost;
      lines.lost(real.number, lost);
    }
  }

  private void thresholds(Real real, ServiceTable.Real want) {
    if (thresholdsDiffer(real, want)) {
      real.upperThreshold = (int) want.upperThreshold();
      real.lowerThreshold = (int) want.lowerThreshold();
    }
    counting.thresholds(real.number, real.upperThreshold, real.lowerThreshold);
  }

  boolean full() {
    return lines.free() == 0;
  }

  /**
   * Whether another server that only others know would take room that those of the configuration
   * may need.
   */
  boolean crowded() {
    return full() || foreign >= lines.limit() / FOREIGN_SHARE;
  }

  private void noLongerForeign(Real real) {
    foreign -= real.foreign ? 1 : 0;
    real.foreign = false;
  }

  /** Adds a server that was removed before this plane was made, or that another director has. */
  void remember(Service service, RealKey key, ForwardingMethod method, int now) {
    Real real = new Real(lines.allocate(), key, 0);
    counting.clear(real.number);
    lines.enter(service, real, NextHops.Hop.NONE, true);
    if (method.translates()) {
      forwarding.method(service, real, new ServiceTable.Real(real.key, 0, method));
    }
    real.hadEntries = true;
    real.foreign = true;
    foreign++;
    real.idleSince = now;
    service.trash.put(key, real);
    service.serversChanged();
  }

  /** Removes a server: it gets no new connections. */
  void leave(Service service, Real real, int now) {
    lines.removed(real.number, true);
    forwarding.end(real);
    real.hadEntries = counting.hasEntries(real.number);
    real.idleSince = now;
    service.trash.put(real.key, real);
    service.serversChanged();
  }

  /**
   * Forgets what lies in the service's trash and nothing refers to any more.
   *
   * @param entriesOfReal entries in the connection tables by the server's number
   * @param now jiffies
   */
  void forgetIdle(Service service, IntUnaryOperator entriesOfReal, int now, int jiffiesPerSecond) {
    if (service.trash.isEmpty()) {
      return;
    }
    for (Real real : List.copyOf(service.trash.values())) {
      // The load is newer than the last sweep, but lacks templates.
      if (entriesOfReal.applyAsInt(real.number) > 0 || counting.hasEntries(real.number)) {
        real.idleSince = now;
      } else if (now - real.idleSince > TRASH_SECONDS * jiffiesPerSecond) {
        service.trash.remove(real.key);
        noLongerForeign(real);
        service.serversChanged();
        counting.retire(service, real.number);
        forwarding.forget(service, real);
        lines.free(real.number);
      }
    }
  }
}
