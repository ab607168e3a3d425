package dev.sluice.plane.xdp.sweep;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;

/**
 * Finds the servers that have connections and the services that may have had packets. It reads the
 * shared counters only; those of packets have a row for each processor, and cost far more.
 */
final class LoadSurvey {
  /** Each service is looked at this often anyway: a flood can evict an entry before we see it. */
  private static final int ROUND_TICKS = 64;

  private static final int OWN_TIMEOUTS = 3;
  private static final long MIX = 0x9e3779b97f4a7c15L;

  private final PlaneMaps maps;
  private final long[] dropped;
  private final BitSet loadedServers = new BitSet();
  private final BitSet loadedServices = new BitSet();
  private final BitSet candidates = new BitSet();
  private int serverLimit;
  private int serviceLimit;
  private int round;
  private long connections;
  private long loadHash;
  private boolean loadChanged;
  private int shortestPersistence;
  private long timeoutsHash;
  private boolean timeoutsChanged;
  private boolean flooded;

  LoadSurvey(PlaneMaps maps) {
    this.maps = maps;
    dropped = new long[maps.serviceLimit()];
  }

  /** Includes all records in use, also those of removed services and servers. */
  void recordsChanged() {
    serverLimit = limit(maps.reals, Layout.Real.SIZE, Layout.Real.FLAGS, Layout.REAL_USED);
    serviceLimit =
        limit(maps.services, Layout.Service.SIZE, Layout.Service.FLAGS, Layout.SERVICE_USED);
  }

  private static int limit(MemorySegment records, int bytes, int flagsAt, int used) {
    long end = records.byteSize();
    while (end > 0 && (records.get(JAVA_BYTE, end - bytes + flagsAt) & used) == 0) {
      end -= bytes;
    }
    return (int) (end / bytes);
  }

  void run() {
    candidates.clear();
    candidates.or(loadedServices); // their last connection may have gone since
    surveyServers();
    candidates.or(loadedServices);
    surveyServices();
  }

  private void surveyServers() {
    loadedServers.clear();
    loadedServices.clear();
    connections = 0;
    long before = loadHash;
    loadHash = 0;
    for (int real = 1; real < serverLimit; real++) {
      long at = (long) real * Layout.RealLoad.SIZE;
      long active = maps.loads.get(JAVA_LONG, at + Layout.RealLoad.ACTIVE);
      long inactive = maps.loads.get(JAVA_LONG, at + Layout.RealLoad.INACTIVE);
      if ((active | inactive) != 0) {
        connections += active + inactive;
        loadHash = ((loadHash * MIX + real) * MIX + active) * MIX + inactive;
        loadedServers.set(real);
        loadedServices.set(
            maps.reals.get(JAVA_INT, (long) real * Layout.Real.SIZE + Layout.Real.SERVICE_IDX));
      }
    }
    loadChanged = loadHash != before;
  }

  private void surveyServices() {
    round = (round + 1) % ROUND_TICKS;
    flooded = false;
    shortestPersistence = Integer.MAX_VALUE;
    long hash = 0;
    for (int service = 1; service < serviceLimit; service++) {
      long at = (long) service * Layout.Service.SIZE;
      int persistence = maps.services.get(JAVA_INT, at + Layout.Service.PERSISTENCE);
      if (persistence > 0) {
        shortestPersistence = Math.min(shortestPersistence, persistence);
        hash = (hash * MIX + service) * MIX + persistence;
      }
      int flags = maps.services.get(JAVA_INT, at + Layout.Service.FLAGS);
      for (int i = 0; (flags & Layout.SERVICE_CUSTOM_TIMEOUTS) != 0 && i < OWN_TIMEOUTS; i++) {
        int timeout = maps.services.get(JAVA_INT, at + Layout.Service.TIMEOUT + i * 4L);
        hash = (hash * MIX + service) * MIX + timeout;
      }
      // These two kinds forward packets without an entry.
      boolean hashed = maps.services.get(JAVA_INT, at + Layout.Service.LAST_STATELESS_SYN) != 0;
      boolean onePacket = (flags & Layout.SERVICE_ONE_PACKET) != 0;
      flooded |= hashed;
      if (pollDrops(service) || hashed || onePacket || service % ROUND_TICKS == round) {
        candidates.set(service);
      }
    }
    timeoutsChanged = hash != timeoutsHash;
    timeoutsHash = hash;
  }

  private boolean pollDrops(int service) {
    long sum = 0;
    for (int at = 0; at < Layout.Drops.SIZE; at += Long.BYTES) {
      sum += maps.drops.get(JAVA_LONG, (long) service * Layout.Drops.SIZE + at);
    }
    boolean changed = sum != dropped[service];
    dropped[service] = sum;
    return changed;
  }

  /** The numbers of the servers with connections, half-open ones included. */
  BitSet loadedServers() {
    return loadedServers;
  }

  /** The numbers of the services that may have had packets since the run before. */
  BitSet candidates() {
    return candidates;
  }

  /** Whether a server has other counts of connections than at the run before. */
  boolean loadChanged() {
    return loadChanged;
  }

  long connections() {
    return connections;
  }

  /** The shortest persistence timeout, in jiffies. */
  int shortestPersistence() {
    return shortestPersistence;
  }

  /** Whether a service's persistence or own timeouts differ from the run before. */
  boolean timeoutsChanged() {
    return timeoutsChanged;
  }

  /** Whether a service has had a SYN flood lately. */
  boolean flooded() {
    return flooded;
  }
}
