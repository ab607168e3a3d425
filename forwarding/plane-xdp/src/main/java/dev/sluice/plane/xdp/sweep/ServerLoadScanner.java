package dev.sluice.plane.xdp.sweep;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;

/**
 * Scans the counters of all servers and services once per tick (second), to find out cheaply how
 * much work a {@link ConnectionTableSweep}, the pass that expires connection entries, has to do.
 * The scan finds the <em>loaded</em> servers, which have connections, and the <em>candidate</em>
 * services, which may have had packets. It also detects changed connection counts and timeouts, by
 * comparing hashes with those of the previous scan.
 *
 * <p>The scan reads only the counters that all CPUs share. The packet counters have one row for
 * each CPU, and cost far more to read. The scan runs on the sweep thread.
 */
final class ServerLoadScanner {
  /**
   * Every service becomes a candidate once in this many ticks, even without connections, because a
   * flood can evict an entry before a scan sees it.
   */
  private static final int CANDIDATE_INTERVAL_TICKS = 64;

  private static final int TIMEOUTS_PER_SERVICE = 3;
  private static final long HASH_MULTIPLIER = 0x9e3779b97f4a7c15L;

  private final PlaneMaps maps;
  private final long[] lastDropSums;
  private final BitSet loadedServers = new BitSet();
  private final BitSet loadedServices = new BitSet();
  private final BitSet candidates = new BitSet();
  private int serverLimit;
  private int serviceLimit;
  private int rotationCursor;
  private long connections;
  private long loadHash;
  private boolean loadChanged;
  private int shortestPersistence;
  private long timeoutsHash;
  private boolean timeoutsChanged;
  private boolean flooded;

  ServerLoadScanner(PlaneMaps maps) {
    this.maps = maps;
    lastDropSums = new long[maps.serviceLimit()];
  }

  /**
   * Recomputes how many service and server records a scan has to cover. Records of removed services
   * and servers are included.
   */
  void onRecordsChanged() {
    serverLimit = usedLimit(maps.reals, Layout.Real.SIZE, Layout.Real.FLAGS, Layout.REAL_USED);
    serviceLimit =
        usedLimit(maps.services, Layout.Service.SIZE, Layout.Service.FLAGS, Layout.SERVICE_USED);
  }

  private static int usedLimit(
      MemorySegment records, int recordBytes, int flagsOffset, int usedFlag) {
    long end = records.byteSize();
    while (end > 0 && (records.get(JAVA_BYTE, end - recordBytes + flagsOffset) & usedFlag) == 0) {
      end -= recordBytes;
    }
    return (int) (end / recordBytes);
  }

  void scan() {
    candidates.clear();
    // A service that was loaded in the previous scan may have lost its last connection since.
    candidates.or(loadedServices);
    scanServers();
    candidates.or(loadedServices);
    scanServices();
  }

  private void scanServers() {
    loadedServers.clear();
    loadedServices.clear();
    connections = 0;
    long previousHash = loadHash;
    loadHash = 0;
    for (int real = 1; real < serverLimit; real++) {
      long offset = (long) real * Layout.RealLoad.SIZE;
      long active = maps.loads.get(JAVA_LONG, offset + Layout.RealLoad.ACTIVE);
      long inactive = maps.loads.get(JAVA_LONG, offset + Layout.RealLoad.INACTIVE);
      if ((active | inactive) != 0) {
        connections += active + inactive;
        loadHash =
            ((loadHash * HASH_MULTIPLIER + real) * HASH_MULTIPLIER + active) * HASH_MULTIPLIER
                + inactive;
        loadedServers.set(real);
        loadedServices.set(
            maps.reals.get(JAVA_INT, (long) real * Layout.Real.SIZE + Layout.Real.SERVICE_IDX));
      }
    }
    loadChanged = loadHash != previousHash;
  }

  private void scanServices() {
    rotationCursor = (rotationCursor + 1) % CANDIDATE_INTERVAL_TICKS;
    flooded = false;
    shortestPersistence = Integer.MAX_VALUE;
    long hash = 0;
    for (int service = 1; service < serviceLimit; service++) {
      long offset = (long) service * Layout.Service.SIZE;
      int persistence = maps.services.get(JAVA_INT, offset + Layout.Service.PERSISTENCE);
      if (persistence > 0) {
        shortestPersistence = Math.min(shortestPersistence, persistence);
        hash = (hash * HASH_MULTIPLIER + service) * HASH_MULTIPLIER + persistence;
      }
      int flags = maps.services.get(JAVA_INT, offset + Layout.Service.FLAGS);
      for (int i = 0;
          (flags & Layout.SERVICE_CUSTOM_TIMEOUTS) != 0 && i < TIMEOUTS_PER_SERVICE;
          i++) {
        int timeout = maps.services.get(JAVA_INT, offset + Layout.Service.TIMEOUT + i * 4L);
        hash = (hash * HASH_MULTIPLIER + service) * HASH_MULTIPLIER + timeout;
      }
      // A service under a SYN flood and a one-packet service forward packets without creating
      // connection entries.
      boolean statelessSyns =
          maps.services.get(JAVA_INT, offset + Layout.Service.LAST_STATELESS_SYN) != 0;
      boolean onePacket = (flags & Layout.SERVICE_ONE_PACKET) != 0;
      flooded |= statelessSyns;
      if (pollDrops(service)
          || statelessSyns
          || onePacket
          || service % CANDIDATE_INTERVAL_TICKS == rotationCursor) {
        candidates.set(service);
      }
    }
    timeoutsChanged = hash != timeoutsHash;
    timeoutsHash = hash;
  }

  private boolean pollDrops(int service) {
    long sum = 0;
    for (int offset = 0; offset < Layout.Drops.SIZE; offset += Long.BYTES) {
      sum += maps.drops.get(JAVA_LONG, (long) service * Layout.Drops.SIZE + offset);
    }
    boolean changed = sum != lastDropSums[service];
    lastDropSums[service] = sum;
    return changed;
  }

  /** Returns the indexes of the servers that have connections, including half-open ones. */
  BitSet loadedServers() {
    return loadedServers;
  }

  /** Returns the indexes of the services that may have had packets since the previous scan. */
  BitSet candidates() {
    return candidates;
  }

  /** Returns whether any server's connection counts differ from those of the previous scan. */
  boolean loadChanged() {
    return loadChanged;
  }

  long connections() {
    return connections;
  }

  /**
   * Returns the shortest persistence timeout in jiffies, or {@link Integer#MAX_VALUE} if no service
   * is persistent.
   */
  int shortestPersistence() {
    return shortestPersistence;
  }

  /**
   * Returns whether any service's persistence or connection timeouts have changed since the
   * previous scan.
   */
  boolean timeoutsChanged() {
    return timeoutsChanged;
  }

  /** Returns whether any service has recently been under a SYN flood. */
  boolean flooded() {
    return flooded;
  }
}
