package dev.sluice.plane.xdp.service;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.ServiceIndex;
import dev.sluice.plane.xdp.layout.ServiceIndex.Endpoint;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.MemorySegment;

/**
 * Links NAT servers so that the programs recognise their replies: address and port lead to the
 * first real server with them, and each to the next, one for every service it belongs to. All of
 * this is in the maps, so taking over a plane needs nothing else.
 */
final class NatServers {
  private final ServiceIndex index;
  private final MemorySegment loads;
  private final MemorySegment config;

  NatServers(PlaneMaps maps, RealServerRecords lines) {
    index = new ServiceIndex(maps.natTable, real -> lines.key(real).address());
    loads = maps.loads;
    config = maps.config;
  }

  private static long same(int real) {
    return (long) real * Layout.RealLoad.SIZE + Layout.RealLoad.NEXT_ALIAS_IDX;
  }

  /** Enters a server, whose replies are recognised from now on. */
  void link(int real, Endpoint endpoint) {
    long place = index.find(endpoint);
    SharedMemory.putInt(loads, same(real), place < 0 ? 0 : index.get(place));
    if (place < 0) {
      index.add(endpoint, real);
    } else {
      index.replace(place, real);
    }
    count(1);
  }

  /** Removes a server. */
  void unlink(int real, Endpoint endpoint) {
    int after = loads.get(JAVA_INT, same(real));
    int at = index.get(endpoint);
    if (at == real) {
      if (after == 0) {
        index.remove(endpoint);
      } else {
        index.replace(index.find(endpoint), after);
      }
      count(-1);
    } else {
      while (at != 0) {
        int next = loads.get(JAVA_INT, same(at));
        if (next == real) {
          SharedMemory.putInt(loads, same(at), after);
          count(-1);
          break;
        }
        at = next;
      }
    }
    SharedMemory.putInt(loads, same(real), 0);
  }

  private void count(int delta) {
    SharedMemory.putInt(
        config, Layout.Config.NAT_SERVERS, config.get(JAVA_INT, Layout.Config.NAT_SERVERS) + delta);
  }
}
