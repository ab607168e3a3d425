package dev.sluice.linux.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import dev.sluice.linux.TwoNamespaces;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.loop.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.opentest4j.TestAbortedException;

@Timeout(120)
class ProcessEventMonitorTest {
  private static void until(ProcessEventMonitor events, Predicate<ProcessEvent> wanted) {
    List<ProcessEvent> seen = new ArrayList<>();
    boolean[] found = new boolean[1];
    EventLoop loop = EventLoop.open("processes");
    try {
      EventLoop.Watch _ =
          loop.watch(
              events.fd(),
              EventLoop.READ,
              _ -> {
                events.drain(event -> {
                  seen.add(event);
                  found[0] |= wanted.test(event);
                });
                if (found[0]) {
                  loop.stop();
                }
              });
      loop.timer(loop::stop).after(TimeUnit.SECONDS.toNanos(60));
      loop.run();
    } finally {
      loop.close();
    }
    assertThat(found[0]).as("seen: " + seen).isTrue();
  }

  private static void liveAndDie(ProcessEventMonitor events) throws Exception {
    Process process = new ProcessBuilder("sleep", "300").start();
    int pid = (int) process.pid();
    try {
      // The parent may be the JVM's own helper, which becomes the program: fork, then exec.
      until(events, e -> e.equals(new ProcessEvent.Executed(pid)));
      assertThat(ProcfsProcesses.of(pid).orElseThrow().name()).isEqualTo("sleep");
    } finally {
      process.destroyForcibly();
    }
    until(
        events,
        e -> e instanceof ProcessEvent.Exited(int gone, int status) && gone == pid && status == 9);
  }

  @Test
  @Tag("netns")
  void aProcessIsBornAndDies() throws Exception {
    assumeTrue(Capabilities.has(Capability.NET_ADMIN), "process events need root");
    try (ProcessEventMonitor events = open()) {
      liveAndDie(events);
    }
  }

  @Test
  @Tag("netns")
  void fromAnotherNetworkNamespace() throws Exception {
    try (TwoNamespaces pair = TwoNamespaces.make();
        ProcessEventMonitor events = pair.inLeft(ProcessEventMonitorTest::open)) {
      liveAndDie(events);
    }
  }

  private static ProcessEventMonitor open() {
    try {
      return ProcessEventMonitor.open();
    } catch (UnsupportedKernelException e) {
      throw new TestAbortedException(e.getMessage(), e);
    }
  }

  @Test
  void whatRuns() throws Exception {
    Process process = new ProcessBuilder("sleep", "301").start();
    try {
      int pid = (int) process.pid();
      // execve(2) sets the name before the arguments.
      while (!ProcfsProcesses.of(pid).orElseThrow().name().equals("sleep")
          || ProcfsProcesses.of(pid).orElseThrow().commandLine().size() < 2) {
        Thread.onSpinWait();
      }
      assertThat(ProcfsProcesses.of(pid).orElseThrow().commandLine())
          .containsExactly("sleep", "301");
      assertThat(ProcfsProcesses.all()).anyMatch(p -> p.pid() == pid && !p.zombie());
      assertThat(ProcfsProcesses.all())
          .anyMatch(p -> p.pid() == (int) ProcessHandle.current().pid());
      assertThat(ProcfsProcesses.of(0)).isEmpty();
    } finally {
      process.destroyForcibly();
    }
  }
}
