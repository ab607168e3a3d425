package dev.sluice.daemon.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class TaskCoalescerTest {
  private final Queue<Runnable> thread = new ArrayDeque<>();
  private final List<Integer> seen = new ArrayList<>();
  private int events;

  @Test
  void runsOnceForManyEventsAndMissesNone() {
    var together = new TaskCoalescer(thread::add, () -> seen.add(events));
    for (int i = 0; i < 1000; i++) {
      events++;
      together.requestRun();
    }
    thread.remove().run();
    events++;
    together.requestRun();
    thread.remove().run();
    assertThat(seen).containsExactly(1000, 1001);
    assertThat(thread).isEmpty();
  }

  @Test
  void anEventDuringARunCausesAnotherRun() {
    TaskCoalescer[] together = new TaskCoalescer[1];
    together[0] =
        new TaskCoalescer(
            thread::add,
            () -> {
              seen.add(events);
              if (events == 0) {
                events++;
                together[0].requestRun();
              }
            });
    together[0].requestRun();
    while (!thread.isEmpty()) {
      thread.remove().run();
    }
    assertThat(seen).containsExactly(0, 1);
  }
}
