package dev.sluice.plane.xdp.service;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.plane.xdp.layout.EndpointHashTable;
import dev.sluice.plane.xdp.layout.EndpointHashTable.Endpoint;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.MemorySegment;

/**
 * Maintains the index by which the BPF programs recognize replies from NAT servers.
 *
 * <p>A hash table maps a server's address and port to the first server record with that endpoint. A
 * server that belongs to several services has one record for each service, and these records form a
 * linked list. The whole index lives in BPF maps, so a new daemon that adopts the plane has nothing
 * to rebuild. {@link ServerForwardingWriter} updates the index on the core thread.
 */
final class NatServerIndex {
  private final EndpointHashTable headByEndpoint;
  private final MemorySegment loads;
  private final MemorySegment config;

  NatServerIndex(PlaneMaps maps, RealServerRecords realRecords) {
    headByEndpoint = new EndpointHashTable(maps.natTable, real -> realRecords.key(real).address());
    loads = maps.loads;
    config = maps.config;
  }

  /**
   * Returns the offset in {@link #loads} of a server's pointer to the next server with the same
   * endpoint.
   */
  private static long nextPointerOffset(int real) {
    return (long) real * Layout.RealLoad.SIZE + Layout.RealLoad.NEXT_ALIAS_IDX;
  }

  /** Inserts a server at the head of its endpoint's list, so that its replies are recognized. */
  void link(int real, Endpoint endpoint) {
    long slot = headByEndpoint.find(endpoint);
    SharedMemory.putInt(loads, nextPointerOffset(real), slot < 0 ? 0 : headByEndpoint.get(slot));
    if (slot < 0) {
      headByEndpoint.add(endpoint, real);
    } else {
      headByEndpoint.replace(slot, real);
    }
    adjustServerCount(1);
  }

  /** Removes a server from its endpoint's list. */
  void unlink(int real, Endpoint endpoint) {
    int successor = loads.get(JAVA_INT, nextPointerOffset(real));
    int current = headByEndpoint.get(endpoint);
    if (current == real) {
      if (successor == 0) {
        headByEndpoint.remove(endpoint);
      } else {
        headByEndpoint.replace(headByEndpoint.find(endpoint), successor);
      }
      adjustServerCount(-1);
    } else {
      while (current != 0) {
        int next = loads.get(JAVA_INT, nextPointerOffset(current));
        if (next == real) {
          SharedMemory.putInt(loads, nextPointerOffset(current), successor);
          adjustServerCount(-1);
          break;
        }
        current = next;
      }
    }
    SharedMemory.putInt(loads, nextPointerOffset(real), 0);
  }

  /**
   * Updates the number of NAT servers. While it is 0, the programs do not check for replies at all.
   */
  private void adjustServerCount(int delta) {
    SharedMemory.putInt(
        config, Layout.Config.NAT_SERVERS, config.get(JAVA_INT, Layout.Config.NAT_SERVERS) + delta);
  }
}
