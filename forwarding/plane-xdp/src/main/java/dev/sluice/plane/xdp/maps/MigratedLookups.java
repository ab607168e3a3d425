package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.plane.xdp.layout.TableDescription;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Map;

/**
 * Copies what an old plane remembers besides connections: which virtual address the clients of a
 * firewall mark's NAT servers connected to, which replies need, and which server a datagram's first
 * fragment went to.
 */
public final class MigratedLookups {
  private final TableDescription description;
  private final Map<String, BpfMap> from;
  private final PlaneMaps newPlane;

  /**
   * @param from that plane's maps {@code askers} and {@code fragments}, where they are as ours
   */
  MigratedLookups(TableDescription description, Map<String, BpfMap> from, PlaneMaps newPlane) {
    this.description = description;
    this.from = Map.copyOf(from);
    this.newPlane = newPlane;
  }

  /**
   * Copies entries that the new plane does not have.
   *
   * @param reals new numbers by old ones
   * @param services new numbers of services by old ones
   */
  public void enter(Map<Integer, Integer> reals, Map<Integer, Integer> services) {
    from.forEach((name, map) -> {
      if (!description.has(name + ".real")) {
        return;
      }
      BpfMap ours = newPlane.map(name);
      BpfMap.MapInfo info = map.info();
      try (Arena arena = Arena.ofConfined()) {
        int most = info.maxEntries();
        MemorySegment keys = arena.allocate((long) most * info.keySize(), 8);
        MemorySegment values = arena.allocate((long) most * info.valueSize(), 8);
        MemorySegment known = arena.allocate(info.valueSize(), 8);
        int count = map.lookupBatch(keys, values, most);
        for (int i = 0; i < count; i++) {
          MemorySegment key = keys.asSlice((long) i * info.keySize(), info.keySize());
          MemorySegment value = values.asSlice((long) i * info.valueSize(), info.valueSize());
          if (renumber(name, key, value, reals, services) && !ours.lookup(key, known)) {
            ours.update(key, value);
          }
        }
      }
    });
  }

  /** False: the server is not here. */
  private boolean renumber(
      String name,
      MemorySegment key,
      MemorySegment value,
      Map<Integer, Integer> reals,
      Map<Integer, Integer> services) {
    // The server is part of the client's key.
    MemorySegment at = name.equals("askers") ? key : value;
    long place = description.number(name + ".real");
    Integer real = reals.get(at.get(JAVA_INT, place));
    if (real == null) {
      return false;
    }
    at.set(JAVA_INT, place, real);
    if (description.has(name + ".service")) {
      long which = description.number(name + ".service");
      value.set(JAVA_INT, which, services.getOrDefault(value.get(JAVA_INT, which), 0));
    }
    return true;
  }
}
