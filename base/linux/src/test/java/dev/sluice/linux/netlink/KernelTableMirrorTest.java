package dev.sluice.linux.netlink;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;

/**
 * A copy is right in the end, whatever is lost and however reading and news overtake each other.
 */
class KernelTableMirrorTest {
  private static final int PER_DRAIN = 3;
  private static final int KEYS = 5;

  /** A thing has this value now; 0: there is no such thing. */
  private record Set(int key, int value) {
    static final Set LOST = new Set(-1, 0);
  }

  /** A table with a queue of news as a netlink socket has it. */
  private static final class Kernel implements KernelTableMirror.Subscription<Set> {
    final Map<Integer, Integer> table = new TreeMap<>();
    private final Deque<Set> queue = new ArrayDeque<>();
    private final int room;
    private boolean congested;
    private boolean error;

    Kernel(int room) {
      this.room = room;
    }

    void change(int key, int value) {
      changeSilently(key, value);
      if (queue.size() >= room && !congested) {
        congested = true;
        error = true;
      }
      if (!congested) {
        queue.add(new Set(key, value));
      }
    }

    void changeSilently(int key, int value) {
      if (value == 0) {
        table.remove(key);
      } else {
        table.put(key, value);
      }
    }

    @Override
    public boolean drain(Consumer<Set> to) {
      for (int i = 0; i < PER_DRAIN; i++) {
        if (error) {
          error = false;
          to.accept(Set.LOST);
          continue;
        }
        Set next = queue.poll();
        congested &= !queue.isEmpty();
        if (next == null) {
          return true;
        }
        to.accept(next);
      }
      return false;
    }
  }

  private static final class Copy implements KernelTableMirror.Copy<Set, Map<Integer, Integer>> {
    Supplier<Map<Integer, Integer>> reader = Map::of;
    final Map<Integer, Integer> table = new TreeMap<>();
    final List<String> reported = new ArrayList<>();

    @Override
    public boolean isOverrun(Set news) {
      return news.equals(Set.LOST);
    }

    @Override
    public Object subject(Set news) {
      return news.key();
    }

    @Override
    public void onNotification(Set news) {
      reported.add(news.key() + "=" + news.value());
      if (news.value() == 0) {
        table.remove(news.key());
      } else {
        table.put(news.key(), news.value());
      }
    }

    @Override
    public Supplier<Map<Integer, Integer>> createDumpTask() {
      return reader;
    }

    @Override
    public void applyDump(Map<Integer, Integer> reading, Predicate<Object> newer, boolean lost) {
      for (int key = 0; key < KEYS; key++) {
        int is = reading.getOrDefault(key, 0);
        if (!newer.test(key) && table.getOrDefault(key, 0) != is) {
          onNotification(new Set(key, is));
        }
      }
    }
  }

  private final Copy copy = new Copy();

  private static void drainAll(KernelTableMirror<?, ?> follower) {
    boolean settled;
    do {
      settled = follower.drain();
    } while (!settled);
  }

  @Test
  void aDumpThatThrowsDoesNotBlockTheNextOne() {
    Kernel kernel = new Kernel(2);
    var follower = new KernelTableMirror<>(kernel, copy);
    kernel.changeSilently(1, 1);
    copy.reader =
        () -> {
          throw new IllegalStateException("unexpected");
        };
    assertThatThrownBy(follower::resync).isInstanceOf(IllegalStateException.class);
    assertThat(follower.isStale()).isTrue();

    copy.reader = () -> new TreeMap<>(kernel.table);
    follower.resync();
    assertThat(follower.drain()).isTrue();
    assertThat(copy.table).isEqualTo(kernel.table);
  }

  @Test
  void staleNotificationsAfterADumpAreIgnored() {
    Kernel kernel = new Kernel(2);
    copy.reader = () -> new TreeMap<>(kernel.table);
    var follower = new KernelTableMirror<>(kernel, copy);
    kernel.change(1, 1);
    drainAll(follower);
    copy.reported.clear();
    kernel.change(1, 0); // down
    kernel.change(2, 1);
    kernel.change(3, 1); // lost
    kernel.change(1, 1); // up again: lost
    drainAll(follower);
    assertThat(copy.table).isEqualTo(kernel.table);
    assertThat(copy.reported)
        .as("the device was never reported as down")
        .containsExactly("2=1", "3=1");
  }

  @Test
  void notificationsDuringADumpWinWhetherOlderOrNewer() {
    Kernel kernel = new Kernel(10);
    copy.reader =
        () -> {
          kernel.change(1, 5); // older than the reading of it
          Map<Integer, Integer> found = new TreeMap<>(kernel.table);
          kernel.change(2, 6); // newer
          return found;
        };
    var follower = new KernelTableMirror<>(kernel, copy);
    kernel.change(1, 1);
    kernel.change(2, 2);
    drainAll(follower);
    kernel.changeSilently(3, 3);
    follower.resync();
    drainAll(follower);
    assertThat(copy.table).isEqualTo(Map.of(1, 5, 2, 6, 3, 3));
  }

  @Test
  void aReadingThatFailsIsTriedAgain() {
    Kernel kernel = new Kernel(1);
    boolean[] works = new boolean[1];
    copy.reader =
        () -> {
          if (!works[0]) {
            throw new SyscallException("netlink", Errno.EAGAIN, "read the table");
          }
          return new TreeMap<>(kernel.table);
        };
    var follower = new KernelTableMirror<>(kernel, copy);
    kernel.change(1, 1);
    kernel.change(2, 2);
    for (int i = 0; i < 4; i++) {
      assertThat(follower.drain()).isFalse();
    }
    assertThat(follower.isStale()).isTrue();
    kernel.change(3, 3);
    assertThat(follower.drain()).isFalse();
    assertThat(copy.table).as("news go on").containsKey(3);
    works[0] = true;
    follower.resync();
    drainAll(follower);
    assertThat(copy.table).isEqualTo(kernel.table);
  }

  /** Changes, partial drains and readings in any order; while it reads, the table changes too. */
  @RepeatedTest(500)
  void inTheEndTheCopyIsRight(RepetitionInfo repetition) {
    Random random = new Random(repetition.getCurrentRepetition());
    Kernel kernel = new Kernel(1 + random.nextInt(6));
    Deque<Runnable> there = new ArrayDeque<>();
    Deque<Runnable> here = new ArrayDeque<>();
    boolean[] quiet = new boolean[1];
    copy.reader =
        () -> {
          Map<Integer, Integer> found = new TreeMap<>();
          for (int key = 0; key < KEYS; key++) {
            while (!quiet[0] && random.nextInt(3) == 0) {
              kernel.change(random.nextInt(KEYS), random.nextInt(4));
            }
            if (kernel.table.containsKey(key)) {
              found.put(key, kernel.table.get(key));
            }
          }
          return found;
        };
    var follower = new KernelTableMirror<>(kernel, copy, there::add, here::add);
    for (int step = 0; step < 200; step++) {
      switch (random.nextInt(10)) {
        case 0 -> run(there);
        case 1 -> run(here);
        case 2 -> follower.resync();
        case 3, 4, 5 -> {
          boolean _ = follower.drain();
        }
        default -> kernel.change(random.nextInt(KEYS), random.nextInt(4));
      }
    }
    quiet[0] = true;
    boolean silent = random.nextBoolean();
    if (silent) {
      settle(follower, there, here);
      kernel.changeSilently(0, 9);
      follower.resync();
    }
    settle(follower, there, here);
    assertThat(copy.table).isEqualTo(kernel.table);
  }

  private static void settle(
      KernelTableMirror<?, ?> follower, Deque<Runnable> there, Deque<Runnable> here) {
    while (!follower.drain() || !there.isEmpty() || !here.isEmpty()) {
      run(there);
      run(here);
    }
  }

  private static void run(Deque<Runnable> tasks) {
    Runnable next = tasks.poll();
    if (next != null) {
      next.run();
    }
  }
}
