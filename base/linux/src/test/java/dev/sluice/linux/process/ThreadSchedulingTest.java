package dev.sluice.linux.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class ThreadSchedulingTest {
  private static final int NICE = 16;
  private static final int POLICY = 38;

  @Test
  void aThreadStepsBackFromWhereItIs() throws Exception {
    int ours = nice();
    var task =
        new FutureTask<>(() -> {
          assertThat(ThreadScheduling.lowerNiceBy(-1))
              .isTrue(); // to step back is permitted to everybody
          assertThat(ThreadScheduling.lowerNiceBy(-1)).isTrue();
          return nice();
        });
    Thread _ = Thread.ofPlatform().start(task);
    assertThat(task.get()).isEqualTo(Math.min(19, ours + 2));
    assertThat(nice()).isEqualTo(ours);
  }

  /**
   * Otherwise VRRP's thread waits at each safepoint for a thread that competes with every process.
   * Other threads start and end meanwhile, as they do in a daemon that starts.
   */
  @Test
  void theVmThreadGetsRealTimePriorityWhileOtherThreadsEnd() throws Exception {
    var permitted = new FutureTask<>(() -> ThreadScheduling.roundRobin(1));
    Thread _ = Thread.ofPlatform().start(permitted);
    assumeTrue(permitted.get(), "needs the right to real-time priorities: ./dev test");

    for (int round = 0; round < 200; round++) {
      Thread shortLived = Thread.ofPlatform().start(() -> LockSupport.parkNanos(50_000));
      assertThat(ThreadScheduling.prioritizeJvmThreads(1)).isTrue();
      shortLived.join();
    }
    assertThat(policyOfTheVmThread()).isEqualTo("2"); // SCHED_RR
  }

  private static String policyOfTheVmThread() throws IOException {
    try (var tasks = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
      for (Path task : tasks) {
        if (ThreadScheduling.threadName(task).equals("VM Thread")) {
          return stat(task)[POLICY];
        }
      }
    }
    throw new AssertionError("this process has no VM Thread");
  }

  /** The nice value of the calling thread: proc(5), field 19. */
  private static int nice() throws IOException {
    return Integer.parseInt(stat(Path.of("/proc/thread-self"))[NICE]);
  }

  /** The fields of proc(5) from the third on. */
  private static String[] stat(Path task) throws IOException {
    String stat = Files.readString(task.resolve("stat"));
    return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
  }

  @Test
  void aPinnedThreadCountsTheCpusOfTheProcess() throws Exception {
    boolean unpinned = ThreadScheduling.isSafe();
    var pinned =
        new FutureTask<Boolean>(() -> {
          ThreadScheduling.affinity(List.of(0));
          return ThreadScheduling.isSafe();
        });
    new Thread(pinned).start();
    assertThat(pinned.get()).isEqualTo(unpinned);
  }
}
