package dev.sluice.hooks.track;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.config.model.global.GlobalDefs.Buffer;
import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import dev.sluice.linux.loop.EventLoop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The thread stands still while more processes begin and end than the kernel's buffer holds. */
@Tag("netns")
class ProcessOverrunTest {
  private static final long TIMEOUT_NANOS = Duration.ofSeconds(60).toNanos();
  private static final int ROUNDS = 5;

  /** Runs a copy of itself, with the same name, as long as the file "two" exists. */
  private static final String WORKER =
      """
      mkfifo wait
      pause() { read -t 0.05 <>wait || :; }
      while [ -d . ]; do
        if [ -e two ]; then (: >there; while [ -e two ]; do pause; done) & wait; rm -f there; fi
        pause
      done
      """;

  private final EventLoop loop = EventLoop.open("track");
  private final List<String> warnings = new CopyOnWriteArrayList<>();
  private final List<Boolean> reported = new CopyOnWriteArrayList<>();
  private @TempDir Path folder = Path.of("");

  private final class Sink implements FileAndProcessTrackers.Sink {
    @Override
    public void file(String name, long value, String evidence) {}

    @Override
    public void processes(String name, boolean up, int running, String evidence) {
      reported.add(up);
    }
  }

  private void await(String what, BooleanSupplier condition) {
    long deadline = System.nanoTime() + TIMEOUT_NANOS;
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - deadline)
          .as("waited in vain for %s; reported: %s, warned: %s", what, reported, warnings)
          .isNegative();
      LockSupport.parkNanos(5_000_000);
    }
  }

  private void two(boolean wanted) throws IOException {
    Path two = folder.resolve("two");
    if (wanted) {
      Files.createFile(two);
    } else {
      Files.delete(two);
    }
    await("a second one: " + wanted, () -> Files.exists(folder.resolve("there")) == wanted);
  }

  /** Number of process events that this process's subscriptions have lost: netlink(7). */
  private static long lost() {
    try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
      List<String> mine = descriptors.map(ProcessOverrunTest::target).toList();
      return Files.readAllLines(Path.of("/proc/self/net/netlink")).stream()
          .map(line -> line.strip().split(" +"))
          .filter(row -> row[1].equals("11") && mine.contains("socket:[" + row[9] + "]"))
          .mapToLong(row -> Long.parseLong(row[8]))
          .sum();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static String target(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).toString();
    } catch (IOException e) {
      return ""; // closed meanwhile
    }
  }

  private void lose() {
    long before = lost();
    await(
        "events to be lost",
        () -> {
          try {
            int _ =
                new ProcessBuilder("sh", "-c", "for i in $(seq 100); do (:); done")
                    .start()
                    .waitFor();
          } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
          }
          return lost() > before;
        });
  }

  /** Runs a task while the loop's thread stands still. */
  private void standingStill(Task task) throws Exception {
    CountDownLatch stands = new CountDownLatch(1);
    CountDownLatch go = new CountDownLatch(1);
    loop.execute(() -> {
      stands.countDown();
      try {
        go.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    });
    stands.await();
    try {
      task.run();
    } finally {
      go.countDown();
    }
  }

  private interface Task {
    void run() throws Exception;
  }

  @Test
  void aProcessWhoseEndWasLostIsNotCounted() throws Exception {
    assumeTrue(Capabilities.has(Capability.NET_ADMIN), "process events need root");
    Path bash = Path.of("/bin/bash");
    assumeTrue(Files.isExecutable(bash), "needs bash");
    Path program = Files.copy(bash, folder.resolve("slcworker"));
    TrackProcess two =
        new TrackProcess(
            "workers",
            List.of(program.getFileName().toString()),
            TrackProcess.Match.NONE,
            false,
            0,
            false,
            2,
            Integer.MAX_VALUE,
            Duration.ZERO,
            Duration.ZERO);
    Process worker =
        new ProcessBuilder(program.toString(), "-c", WORKER).directory(folder.toFile()).start();
    Thread thread = Thread.ofPlatform().daemon().start(loop::run);
    try {
      two(true);
      CompletableFuture<ProcessTracker> opened = new CompletableFuture<>();
      loop.execute(() -> opened.complete(new ProcessTracker(loop, new Sink(), warnings::add)));
      ProcessTracker tracking = opened.join();
      assumeTrue(warnings.isEmpty(), () -> warnings.toString());
      loop.execute(() -> {
        tracking.receiveBuffer(new Buffer(65536, false));
        tracking.apply(List.of(two));
      });
      await("both", () -> !reported.isEmpty() && reported.getLast());
      for (int i = 0; i < ROUNDS; i++) {
        // The start of another second process is reported, its end is lost.
        standingStill(() -> {
          two(false);
          two(true);
          lose();
          two(false);
        });
        await("one alone", () -> !reported.getLast());
        standingStill(() -> {
          lose();
          two(true);
        });
        await("both again", () -> reported.getLast());
      }
      assertThat(warnings)
          .isNotEmpty()
          .allMatch(text -> text.contains("the kernel's notifications were lost"));
      loop.execute(tracking::close);
    } finally {
      Files.deleteIfExists(folder.resolve("two"));
      worker.destroyForcibly().waitFor();
      loop.stop();
      thread.join();
      loop.close();
    }
  }
}
