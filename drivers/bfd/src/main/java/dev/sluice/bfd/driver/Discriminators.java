package dev.sluice.bfd.driver;

import java.util.Arrays;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Sessions by their discriminator: open addressing, so that looking one up allocates nothing. */
final class Discriminators {
  private @Nullable RunningSession[] table = new RunningSession[64];
  private int size;

  /** A number that is not 0 and nobody's; hard to guess for an attacker. */
  int fresh(RandomGenerator random) {
    int candidate;
    do {
      candidate = random.nextInt();
    } while (candidate == 0 || get(candidate) != null);
    return candidate;
  }

  @Nullable RunningSession get(int discriminator) {
    for (int i = place(discriminator); ; i = i + 1 & table.length - 1) {
      RunningSession found = table[i];
      if (found == null || found.session.discriminator() == discriminator) {
        return found;
      }
    }
  }

  void add(RunningSession running) {
    if (2 * ++size > table.length) {
      rebuild(2 * table.length, null);
    }
    insert(running);
  }

  void remove(RunningSession running) {
    size--;
    rebuild(table.length, running);
  }

  /** Rare, and simpler than closing gaps. */
  private void rebuild(int length, @Nullable RunningSession without) {
    @Nullable RunningSession[] before = table;
    table = new RunningSession[length];
    Arrays.stream(before)
        .forEach(running -> {
          if (running != null && running != without) {
            insert(running);
          }
        });
  }

  private void insert(RunningSession running) {
    int i = place(running.session.discriminator());
    while (table[i] != null) {
      i = i + 1 & table.length - 1;
    }
    table[i] = running;
  }

  /** The numbers are random already. */
  private int place(int discriminator) {
    return discriminator & table.length - 1;
  }
}
