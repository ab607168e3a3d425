package dev.sluice.bfd.driver;

import java.util.Arrays;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A hash table that finds a BFD session by its local discriminator, the random ID that the peer
 * repeats in its packets. It uses open addressing, so that a lookup allocates nothing. Used only by
 * the BFD thread.
 */
final class DiscriminatorTable {
  private @Nullable RunningBfdSession[] table = new RunningBfdSession[64];
  private int size;

  /**
   * Returns an unused discriminator other than 0. It is random, so that an attacker cannot guess
   * it.
   */
  int newDiscriminator(RandomGenerator random) {
    int candidate;
    do {
      candidate = random.nextInt();
    } while (candidate == 0 || get(candidate) != null);
    return candidate;
  }

  @Nullable RunningBfdSession get(int discriminator) {
    for (int i = slotOf(discriminator); ; i = i + 1 & table.length - 1) {
      RunningBfdSession found = table[i];
      if (found == null || found.session.discriminator() == discriminator) {
        return found;
      }
    }
  }

  void add(RunningBfdSession running) {
    if (2 * ++size > table.length) {
      rebuild(2 * table.length, null);
    }
    insert(running);
  }

  void remove(RunningBfdSession running) {
    size--;
    rebuild(table.length, running);
  }

  /**
   * Rehashes all sessions. Removal uses this too, because it is rare and a rehash is simpler than
   * closing the gap.
   */
  private void rebuild(int length, @Nullable RunningBfdSession without) {
    @Nullable RunningBfdSession[] before = table;
    table = new RunningBfdSession[length];
    Arrays.stream(before)
        .forEach(running -> {
          if (running != null && running != without) {
            insert(running);
          }
        });
  }

  private void insert(RunningBfdSession running) {
    int i = slotOf(running.session.discriminator());
    while (table[i] != null) {
      i = i + 1 & table.length - 1;
    }
    table[i] = running;
  }

  /** Returns the first slot to probe. Discriminators are random, so they need no hashing. */
  private int slotOf(int discriminator) {
    return discriminator & table.length - 1;
  }
}
