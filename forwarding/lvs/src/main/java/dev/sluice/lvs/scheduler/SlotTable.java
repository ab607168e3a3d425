package dev.sluice.lvs.scheduler;

import dev.sluice.lvs.scheduler.ServerOrder.Server;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToIntFunction;

/**
 * The tables of the hash schedulers: for each slot the index of a server, as IPVS fills them
 * (docs/development/ipvs.md#schedulers). Empty when there is no server.
 */
public final class SlotTable {
  /** Slots of {@code sh} and {@code dh}. */
  public static final int SMALL = 256;

  /** Slots of {@code mh}: the kernel's default prime. */
  public static final int MAGLEV = 4093;

  private static final long START_KEY = 2654435761L;
  private static final long SKIP_KEY = 2654446892L;

  /** {@code IP_VS_MH_TAB_BITS / 2}: a server takes at most so many bits of slots in one round. */
  private static final int TURN_BITS = 6;

  private SlotTable() {}

  /** {@code sh}: as many slots in a row as the weight says; weight 0 still takes one. */
  public static <K> int[] sourceHash(List<Server<K>> servers) {
    return inTurn(servers, true);
  }

  /** {@code dh}: a slot for each in turn. */
  public static <K> int[] destinationHash(List<Server<K>> servers) {
    return inTurn(servers, false);
  }

  private static <K> int[] inTurn(List<Server<K>> servers, boolean weighted) {
    if (servers.isEmpty()) {
      return new int[0];
    }
    int[] slots = new int[SMALL];
    int server = 0;
    int left = weighted ? Math.max(1, servers.getFirst().weight()) : 1;
    for (int i = 0; i < SMALL; i++) {
      slots[i] = server;
      if (--left == 0) {
        server = (server + 1) % servers.size();
        left = weighted ? Math.max(1, servers.get(server).weight()) : 1;
      }
    }
    return slots;
  }

  /**
   * {@code mh}: each server claims slots along its own permutation, in rounds (Eisenbud et al.,
   * Maglev, NSDI 2016, 3.4, with weights as turns).
   *
   * @param servers with the weights they had last when it was not 0; 0: never had one
   * @param seed a number for each server: its address folded to 32 bits, plus its port
   */
  public static <K> int[] maglev(List<Server<K>> servers, ToIntFunction<K> seed) {
    int divisor = 0;
    int most = 0;
    for (Server<K> s : servers) {
      divisor = gcd(divisor, s.weight());
      most = Math.max(most, s.weight());
    }
    if (divisor == 0) {
      return new int[0];
    }
    int shift = Math.max(0, 32 - Integer.numberOfLeadingZeros(most / divisor) - TURN_BITS);
    var claims = new Claims(servers, seed);
    while (true) {
      for (int i = 0; i < servers.size(); i++) {
        int weight = servers.get(i).weight();
        int turns = weight == 0 ? 0 : Math.max(1, (weight / divisor) >> shift);
        for (int turn = 0; turn < turns; turn++) {
          if (claims.fillsUp(i)) {
            return claims.slots;
          }
        }
      }
    }
  }

  /**
   * {@code maglev}: as {@link #maglev}, and the same table if all weights are equal. But a server
   * claims at most one slot in a round, and a lighter one sits rounds out. With the turns of IPVS,
   * up to 63 in a row, the table can be full before the last servers have had theirs.
   *
   * @param servers each with a weight above 0
   */
  public static <K> int[] evenMaglev(List<Server<K>> servers, ToIntFunction<K> seed) {
    int[] weights = servers.stream().mapToInt(Server::weight).toArray();
    long most = Arrays.stream(weights).max().orElse(0);
    if (most == 0) {
      return new int[0];
    }
    var claims = new Claims(servers, seed);
    int[] taken = new int[weights.length];
    for (long round = 0; ; round++) {
      for (int i = 0; i < weights.length; i++) {
        if (taken[i] * most <= round * weights[i]) {
          taken[i]++;
          if (claims.fillsUp(i)) {
            return claims.slots;
          }
        }
      }
    }
  }

  /**
   * The slot of {@code mh} that a client looks at first.
   *
   * @param client its address folded to 32 bits; where ports count, plus its port
   */
  public static int maglevSlot(int client) {
    return Integer.remainderUnsigned(SipHash.word(client, START_KEY), MAGLEV);
  }

  /** A Maglev table while it is filled, and where each server stands in its permutation. */
  private static final class Claims {
    final int[] slots = new int[MAGLEV];
    private final int[] at;
    private final int[] skip;
    private int free = MAGLEV;

    <K> Claims(List<Server<K>> servers, ToIntFunction<K> seed) {
      Arrays.fill(slots, -1);
      at = new int[servers.size()];
      skip = new int[servers.size()];
      for (int i = 0; i < at.length; i++) {
        int value = seed.applyAsInt(servers.get(i).key());
        at[i] = Integer.remainderUnsigned(SipHash.word(value, START_KEY), MAGLEV);
        skip[i] = Integer.remainderUnsigned(SipHash.word(value, SKIP_KEY), MAGLEV - 1) + 1;
      }
    }

    /** Gives a server its next free slot; true: that was the last one. */
    boolean fillsUp(int server) {
      while (slots[at[server]] >= 0) {
        at[server] = (at[server] + skip[server]) % MAGLEV;
      }
      slots[at[server]] = server;
      return --free == 0;
    }
  }

  private static int gcd(int a, int b) {
    return b == 0 ? a : gcd(b, a % b);
  }
}
