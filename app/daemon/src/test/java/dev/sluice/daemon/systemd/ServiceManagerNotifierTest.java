package dev.sluice.daemon.systemd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.director.testing.Eventually;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ServiceManagerNotifierTest {
  private static final String STUCK = "a loop is stuck";

  @Test
  void sendsThreeHeartbeatsPerWatchdogTimeout() {
    assertThat(ServiceManagerNotifier.watchdogInterval(Map.of("WATCHDOG_USEC", "60000000"), 7))
        .isEqualTo(Duration.ofSeconds(20));
    assertThat(
            ServiceManagerNotifier.watchdogInterval(
                Map.of("WATCHDOG_USEC", "60000000", "WATCHDOG_PID", "7"), 7))
        .isEqualTo(Duration.ofSeconds(20));
  }

  @Test
  void sendsNoHeartbeatWithoutAWatchdogForThisProcess() {
    assertThat(ServiceManagerNotifier.watchdogInterval(Map.of(), 7)).isZero();
    assertThat(ServiceManagerNotifier.watchdogInterval(Map.of("WATCHDOG_USEC", "soon"), 7))
        .isZero();
    assertThat(
            ServiceManagerNotifier.watchdogInterval(
                Map.of("WATCHDOG_USEC", "60000000", "WATCHDOG_PID", "8"), 7))
        .isZero();
  }

  @Test
  void theStatusLineSaysWhyNothingIsForwarded() {
    assertThat(ServiceManagerNotifier.status(null)).isEqualTo("forwarding");
    assertThat(ServiceManagerNotifier.status("no virtual server is configured"))
        .isEqualTo("not forwarding: no virtual server is configured");
  }

  @Test
  void theStatusLineFollowsWhatReloadsChange() throws InterruptedException {
    var note = new AtomicReference<@Nullable String>("no virtual server is configured");
    var reported = new LinkedBlockingQueue<String>();
    var manager =
        new ServiceManagerNotifier.Manager(
            reported::add, () -> reported.add("ready"), () -> {}, () -> {});
    try (var _ =
        ServiceManagerNotifier.start(
            manager, new State(note, new CountDownLatch(0)), Duration.ZERO)) {
      assertThat(next(reported)).isEqualTo("not forwarding: no virtual server is configured");
      assertThat(next(reported)).isEqualTo("ready");
      note.set(null);
      assertThat(next(reported)).isEqualTo("forwarding");
      note.set("no virtual server is configured");
      assertThat(next(reported)).isEqualTo("not forwarding: no virtual server is configured");
    }
  }

  @Test
  void heartbeatsContinue() throws InterruptedException {
    var reported = new LinkedBlockingQueue<String>();
    var manager =
        new ServiceManagerNotifier.Manager(
            _ -> {}, () -> {}, () -> reported.add("alive"), () -> {});
    var subject = new State(new AtomicReference<>(), new CountDownLatch(0));
    try (var _ = ServiceManagerNotifier.start(manager, subject, Duration.ofMillis(20))) {
      for (int i = 0; i < 3; i++) {
        assertThat(next(reported)).isEqualTo("alive");
      }
    }
  }

  @Test
  void aDaemonWithAStuckLoopSendsNoHeartbeatUntilTheLoopContinues() throws InterruptedException {
    var note = new AtomicReference<@Nullable String>(STUCK);
    var reported = new LinkedBlockingQueue<String>();
    var manager =
        new ServiceManagerNotifier.Manager(
            reported::add, () -> {}, () -> reported.add("alive"), () -> {});
    try (var _ =
        ServiceManagerNotifier.start(
            manager, new State(note, new CountDownLatch(0)), Duration.ofMillis(20))) {
      assertThat(next(reported)).endsWith(STUCK);
      assertThat(reported.poll(200, TimeUnit.MILLISECONDS)).isNull();
      note.set(null);
      assertThat(List.of(next(reported), next(reported))).contains("forwarding", "alive");
    }
  }

  /** A reload during the start, as when a configuration is changed while the machine boots. */
  @Test
  void aReloadThatMeetsTheStartDoesNotEndIt() throws InterruptedException {
    var reported = new LinkedBlockingQueue<String>();
    var plane = new CountDownLatch(1);
    var manager =
        new ServiceManagerNotifier.Manager(
            _ -> {}, () -> reported.add("ready"), () -> {}, () -> reported.add("reloading"));
    var subject = new State(new AtomicReference<>(), plane);
    try (ServiceManagerNotifier supervision =
        ServiceManagerNotifier.start(manager, subject, Duration.ZERO)) {
      assertThat(supervision.reload(() -> "early")).isEqualTo("early");
      assertThat(reported).isEmpty();
      plane.countDown();
      assertThat(next(reported)).isEqualTo("ready");
      Eventually.until(
          "the reload is reported",
          () -> {
            String _ = supervision.reload(() -> "late");
            return !reported.isEmpty();
          });
      assertThat(reported).containsExactly("reloading", "ready");
    }
  }

  private static @Nullable String next(LinkedBlockingQueue<String> reported)
      throws InterruptedException {
    return reported.poll(30, TimeUnit.SECONDS);
  }

  /** A daemon that waits only for its plane. */
  private record State(AtomicReference<@Nullable String> note, CountDownLatch plane)
      implements ServiceManagerNotifier.SupervisedDaemon {
    @Override
    public void awaitPlane() {
      try {
        plane.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    @Override
    public @Nullable String planeNote() {
      return note.get();
    }

    @Override
    public void awaitConnections() {}

    @Override
    public boolean isAlive() {
      return !STUCK.equals(note.get());
    }
  }
}
