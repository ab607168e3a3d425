package dev.sluice.lvs.scheduler;

import dev.sluice.lvs.scheduler.SchedulerServerOrder.Server;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToIntFunction;

/**
 * Builds the lookup tables of the hash schedulers {@code sh}, {@code dh}, {@code mh} and {@code
 * maglev}. The data plane hashes a packet's address to a slot, and the slot holds the index of a
 * server in the list. Except for sluice's own {@code maglev}, the tables are filled exactly as IPVS
 * fills them (docs/development/ipvs.md#schedulers).
 *
 * <p>All methods are pure functions, and a table is an empty array if there is no server. The eBPF
 * data plane writes the tables into its maps, and the simulator uses them too.
 */
public final class HashSchedulerTable {
  /** The number of slots in the tables of {@code sh} and {@code dh}. */
  public static final int SH_DH_SLOTS = 256;

  /** The number of slots in a Maglev table, which is the prime that the kernel uses by default. */
  public static final int MAGLEV_SLOTS = 4093;

  /**
   * The kernel's hash key for the first slot of a server's permutation, and for a client's slot.
   */
  private static final long START_KEY = 2654435761L;

  /** The kernel's hash key for the distance between two slots of a server's permutation. */
  private static final long SKIP_KEY = 2654446892L;

  /**
   * The kernel's {@code IP_VS_MH_TAB_BITS / 2}. Weights are scaled down to this many bits, so a
   * server claims at most 63 slots in one round.
   */
  private static final int TURN_BITS = 6;

  private HashSchedulerTable() {}

  /**
   * Builds the table of {@code sh}. Each server gets as many consecutive slots as its weight, and a
   * server with weight 0 still gets one.
   */
  public static <K> int[] sourceHash(List<Server<K>> servers) {
    return fillInRotation(servers, true);
  }

  /** Builds the table of {@code dh}. The servers get one slot each, in rotation. */
  public static <K> int[] destinationHash(List<Server<K>> servers) {
    return fillInRotation(servers, false);
  }

  private static <K> int[] fillInRotation(List<Server<K>> servers, boolean weighted) {
    if (servers.isEmpty()) {
      return new int[0];
    }
    int[] slots = new int[SH_DH_SLOTS];
    int server = 0;
    int remaining = weighted ? Math.max(1, servers.getFirst().weight()) : 1;
    for (int i = 0; i < SH_DH_SLOTS; i++) {
      slots[i] = server;
      if (--remaining == 0) {
        server = (server + 1) % servers.size();
        remaining = weighted ? Math.max(1, servers.get(server).weight()) : 1;
      }
    }
    return slots;
  }

  /**
   * Builds the table of {@code mh}. In each round, every server claims free slots along its own
   * permutation of the table (Eisenbud et al., Maglev, NSDI 2016, section 3.4). The weight
   * determines how many slots a server claims per round, which the kernel calls its turns.
   *
   * @param servers the servers, each with its last weight other than 0, or with 0 if it never had
   *     one
   * @param seed returns a server's hash input: its address folded to 32 bits, plus its port
   */
  public static <K> int[] maglev(List<Server<K>> servers, ToIntFunction<K> seed) {
    int divisor = 0;
    int maxWeight = 0;
    for (Server<K> s : servers) {
      divisor = gcd(divisor, s.weight());
      maxWeight = Math.max(maxWeight, s.weight());
    }
    if (divisor == 0) {
      return new int[0];
    }
    int shift = Math.max(0, 32 - Integer.numberOfLeadingZeros(maxWeight / divisor) - TURN_BITS);
    var filler = new MaglevFiller(servers, seed);
    while (true) {
      for (int i = 0; i < servers.size(); i++) {
        int weight = servers.get(i).weight();
        int turns = weight == 0 ? 0 : Math.max(1, (weight / divisor) >> shift);
        for (int turn = 0; turn < turns; turn++) {
          if (filler.claimNextSlot(i)) {
            return filler.slots;
          }
        }
      }
    }
  }

  /**
   * Builds the table of sluice's scheduler {@code maglev}. If all weights are equal, the table is
   * the same as that of {@link #maglev}. Otherwise a server still claims at most one slot per
   * round, and servers with lower weights skip rounds. This is fairer than IPVS, where a server
   * claims up to 63 slots in a row, so that the table can be full before the last servers have
   * claimed any.
   *
   * @param servers the servers, each with a weight above 0
   */
  public static <K> int[] evenMaglev(List<Server<K>> servers, ToIntFunction<K> seed) {
    int[] weights = servers.stream().mapToInt(Server::weight).toArray();
    long maxWeight = Arrays.stream(weights).max().orElse(0);
    if (maxWeight == 0) {
      return new int[0];
    }
    var filler = new MaglevFiller(servers, seed);
    int[] taken = new int[weights.length];
    for (long round = 0; ; round++) {
      for (int i = 0; i < weights.length; i++) {
        if (taken[i] * maxWeight <= round * weights[i]) {
          taken[i]++;
          if (filler.claimNextSlot(i)) {
            return filler.slots;
          }
        }
      }
    }
  }

  /**
   * Returns the slot of a Maglev table that is tried first for a client.
   *
   * @param client the client's address folded to 32 bits, plus its port if the service hashes ports
   */
  public static int maglevSlot(int client) {
    return Integer.remainderUnsigned(SipHash.hashInt(client, START_KEY), MAGLEV_SLOTS);
  }

  /** A Maglev table that is being filled, with each server's position in its permutation. */
  private static final class MaglevFiller {
    final int[] slots = new int[MAGLEV_SLOTS];
    private final int[] nextSlot;
    private final int[] skip;
    private int freeSlots = MAGLEV_SLOTS;

    <K> MaglevFiller(List<Server<K>> servers, ToIntFunction<K> seed) {
      Arrays.fill(slots, -1);
      nextSlot = new int[servers.size()];
      skip = new int[servers.size()];
      for (int i = 0; i < nextSlot.length; i++) {
        int value = seed.applyAsInt(servers.get(i).key());
        nextSlot[i] = Integer.remainderUnsigned(SipHash.hashInt(value, START_KEY), MAGLEV_SLOTS);
        skip[i] = Integer.remainderUnsigned(SipHash.hashInt(value, SKIP_KEY), MAGLEV_SLOTS - 1) + 1;
      }
    }

    /**
     * Assigns the next free slot of its permutation to a server. Returns true if the table is then
     * full.
     */
    boolean claimNextSlot(int server) {
      while (slots[nextSlot[server]] >= 0) {
        nextSlot[server] = (nextSlot[server] + skip[server]) % MAGLEV_SLOTS;
      }
      slots[nextSlot[server]] = server;
      return --freeSlots == 0;
    }
  }

  private static int gcd(int a, int b) {
    return b == 0 ? a : gcd(b, a % b);
  }
}
