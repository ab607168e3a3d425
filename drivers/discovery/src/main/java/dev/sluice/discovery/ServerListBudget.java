package dev.sluice.discovery;

import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.ServerSource.Origin;
import dev.sluice.config.model.service.ServiceMemory;
import dev.sluice.linux.HeapLimit;
import dev.sluice.linux.Wording;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Limits the servers that all DNS names and files add together. A list counts once for each service
 * that uses it, so a small file can stand for more servers than the heap holds. Each {@link
 * ServerSourcePoller} asks before it accepts a longer list. Thread-safe.
 */
public final class ServerListBudget {
  /** The size to which the data plane grows for servers that are not in the file. */
  private static final int MAX_SERVERS = 131_071;

  /** What the operator can do about a list that does not fit. */
  public static final String REMEDY =
      "shorten the list, or use it in fewer services; a firewall mark serves many ports with one";

  private final HeapLimit heap;
  private final Map<Origin, Integer> sizes = new HashMap<>();
  private Map<Origin, Load> loadsPerEntry = Map.of();
  private long roomBytes;

  /** A number of servers, and the heap that they need. */
  public record Load(long servers, long bytes) {
    public static final Load NONE = new Load(0, 0);

    /** Returns the load of one entry of a source's list, in a pool that these services share. */
    public static Load perEntry(ServerSource source, int services) {
      return new Load(
          services,
          ServiceMemory.of(source.template()) + ServiceMemory.unchecked(0, services - 1L));
    }

    public Load plus(Load other) {
      return new Load(servers + other.servers, bytes + other.bytes);
    }

    public Load times(int entries) {
      return new Load(servers * entries, bytes * entries);
    }
  }

  public ServerListBudget(HeapLimit heap) {
    this.heap = heap;
  }

  /**
   * Sets the sources that are in use.
   *
   * @param room the heap that the configured services leave
   */
  public synchronized void configure(Map<Origin, Load> perEntry, long room) {
    loadsPerEntry = Map.copyOf(perEntry);
    roomBytes = room;
    sizes.keySet().retainAll(perEntry.keySet());
  }

  /** Records the size of the list that a source has. */
  synchronized void hold(Origin origin, int size) {
    if (loadsPerEntry.containsKey(origin)) {
      sizes.put(origin, size);
    }
  }

  /** Records the size of a source's next list, or throws if it is longer and does not fit. */
  synchronized void reserve(Origin origin, int size) throws ServerSourceException {
    Load perEntry = loadsPerEntry.get(origin);
    int added = size - sizes.getOrDefault(origin, 0);
    if (perEntry == null || added <= 0) {
      return;
    }
    Load total = perEntry.times(added);
    for (var held : sizes.entrySet()) {
      total =
          total.plus(loadsPerEntry.getOrDefault(held.getKey(), Load.NONE).times(held.getValue()));
    }
    String excess = describeExcess(total, roomBytes);
    if (excess != null) {
      throw new ServerSourceException(
          "it lists %d servers for %s, so %s"
              .formatted(size, Wording.count(perEntry.servers, "service"), excess),
          REMEDY);
    }
    sizes.put(origin, size);
  }

  /** Names the limit that the load of all sources exceeds, or returns null if the load fits. */
  public @Nullable String describeExcess(Load total, long room) {
    String fact = "all sources would have " + total.servers + " servers, but ";
    if (total.servers > MAX_SERVERS) {
      return fact + "they may have " + MAX_SERVERS;
    }
    return total.bytes <= Math.max(0, room)
        ? null
        : fact + heap.describe() + " holds " + Math.max(0, room) * total.servers / total.bytes;
  }
}
