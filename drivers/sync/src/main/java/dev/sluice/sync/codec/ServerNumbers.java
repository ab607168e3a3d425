package dev.sluice.sync.codec;

import dev.sluice.lvs.connection.SharedConnection.Server;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Numbers for the servers that a receiver already knows. */
final class ServerNumbers {
  private static final int RECENT = 1 << 10;

  private final Map<Server, Integer> numbers = new HashMap<>();

  /**
   * A store names a server by the same object again and again, which is found without comparing.
   */
  private final @Nullable Server[] recent = new @Nullable Server[RECENT];

  private final int[] recentNumbers = new int[RECENT];

  /** The number of a server; -1: it has none yet. */
  @SuppressWarnings("ReferenceEquality")
  int of(Server server) {
    int place = System.identityHashCode(server) & RECENT - 1;
    if (recent[place] == server) {
      return recentNumbers[place];
    }
    Integer number = numbers.get(server);
    if (number == null) {
      return -1;
    }
    recent[place] = server;
    recentNumbers[place] = number;
    return number;
  }

  boolean full() {
    return numbers.size() == FrameFormat.MAX_SERVERS;
  }

  /** Gives it the next number. */
  int add(Server server) {
    int number = numbers.size();
    numbers.put(server, number);
    return number;
  }

  void forget() {
    numbers.clear();
    Arrays.fill(recent, null);
  }
}
