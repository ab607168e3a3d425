package dev.sluice.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.Answer;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.control.ControlClient.Connection;
import dev.sluice.api.control.ControlClient.NoDaemonException;
import dev.sluice.api.control.ControlClient.RefusedException;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Request;
import dev.sluice.api.request.RequestLine;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Limits on clients, and the answers of those who exceed them. */
@Timeout(60)
class ClientLimitsTest {
  private static final Request STATUS = new Request.Status();

  @TempDir Path folder;
  private RuntimeDir runtime;

  @BeforeEach
  void place() {
    runtime = new RuntimeDir(folder.resolve("run"), folder.resolve("state"));
    // The first request of a JVM takes longer than some of these clients may be idle.
    String _ = new RequestLine(STATUS, null).toJson();
  }

  private ControlServer open(int clients, Duration idle, DaemonApi daemon) throws Exception {
    var limits = new ClientLimits(clients, idle, 1000);
    return ControlServer.open(runtime, daemon, limits, "no-such-group", "nor-this-one");
  }

  @Test
  void aClientOverTheLimitIsRefusedButMayReloadAndStop() throws Exception {
    try (var _ = open(2, Duration.ofMinutes(1), (_, _) -> Lines.EMPTY);
        Connection second = ControlClient.open(runtime)) {
      Connection first = ControlClient.open(runtime);
      assertThat(first.send(STATUS)).isEqualTo("{}");
      assertThat(second.send(STATUS)).isEqualTo("{}");
      assertThatThrownBy(() -> Lines.ask(runtime, STATUS))
          .isInstanceOf(RefusedException.class)
          .hasMessageStartingWith(
              "2 clients are connected to " + runtime.controlSocket() + " already");
      assertThat(Lines.ask(runtime, new Request.Reload(false))).isEqualTo("{}");
      assertThat(Lines.ask(runtime, new Request.Stop())).isEqualTo("{}");
      assertThat(first.send(STATUS)).isEqualTo("{}");
      first.close();
      while (isRefused()) {
        pass(Duration.ofMillis(10)); // until the daemon has seen that one has left
      }
    }
  }

  private boolean isRefused() throws NoDaemonException {
    try {
      return !Lines.ask(runtime, STATUS).equals("{}");
    } catch (RefusedException e) {
      return true;
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void anIdleClientIsNotifiedOfTheDisconnect() throws Exception {
    try (var _ = open(2, Duration.ofSeconds(2), (_, _) -> Lines.EMPTY);
        Connection idle = ControlClient.open(runtime)) {
      assertThatThrownBy(
              () -> {
                while (idle.send(STATUS).equals("{}")) {
                  pass(Duration.ofSeconds(3));
                }
              })
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("connect again");
      assertThat(Lines.ask(runtime, STATUS)).isEqualTo("{}");
    }
  }

  private static void pass(Duration time) throws InterruptedException {
    boolean _ = new CountDownLatch(1).await(time.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void anOccasionallyActiveClientStaysConnected() throws Exception {
    try (var _ = open(2, Duration.ofSeconds(2), (_, _) -> Lines.EMPTY);
        Connection monitor = ControlClient.open(runtime)) {
      long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(4);
      while (System.nanoTime() < end) {
        assertThat(monitor.send(STATUS)).isEqualTo("{}");
        pass(Duration.ofMillis(100));
      }
    }
  }

  /** A reload may take longer than a client may be idle. */
  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void aClientWaitingForTheDaemonStaysConnected() throws Exception {
    var slow = new CountDownLatch(1);
    try (var _ =
            open(
                2,
                Duration.ofSeconds(2),
                (_, _) -> {
                  try {
                    boolean _ = slow.await(4, TimeUnit.SECONDS);
                  } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                  }
                  return Lines.EMPTY;
                });
        Connection patient = ControlClient.open(runtime)) {
      assertThat(patient.send(new Request.Reload(false))).isEqualTo("{}");
    }
  }

  @Test
  void aClientThatDoesNotReadIsDisconnected() throws Exception {
    var gone = new CountDownLatch(1);
    Answer endless =
        out -> {
          try {
            while (true) {
              out.write(new byte[1 << 16]);
            }
          } finally {
            gone.countDown();
          }
        };
    try (var _ =
            open(
                2,
                Duration.ofSeconds(1),
                (r, _) -> r instanceof Request.Metrics ? endless : Lines.EMPTY);
        Connection lazy = ControlClient.open(runtime)) {
      var asked = new CountDownLatch(1);
      Thread reader =
          Thread.ofVirtual()
              .start(() ->
                  assertThatThrownBy(() -> lazy.copy(new Request.Metrics(), new Stuck(asked, gone)))
                      .isInstanceOf(NoDaemonException.class));
      assertThat(asked.await(30, TimeUnit.SECONDS)).isTrue();
      assertThat(gone.await(30, TimeUnit.SECONDS)).isTrue();
      assertThat(reader.join(Duration.ofSeconds(30))).isTrue();
      assertThat(Lines.ask(runtime, STATUS)).isEqualTo("{}");
    }
  }

  /** A pager that nobody scrolls. */
  private static final class Stuck extends OutputStream {
    private final CountDownLatch begun;
    private final CountDownLatch end;

    Stuck(CountDownLatch begun, CountDownLatch end) {
      this.begun = begun;
      this.end = end;
    }

    @Override
    public void write(int b) {
      begun.countDown();
      try {
        end.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @Test
  void aDefectInTheMiddleOfAnAnswerIsNoAnswer() throws Exception {
    Answer broken =
        out -> {
          out.write(new byte[1 << 20]);
          throw new IllegalStateException("secret detail");
        };
    try (var _ = open(2, Duration.ofMinutes(1), (_, _) -> broken)) {
      assertThatThrownBy(() -> Lines.ask(runtime, STATUS))
          .isInstanceOf(NoDaemonException.class)
          .hasMessageContaining("see its log");
    }
  }

  @Test
  void manyAtOnceAreAllServedWithinTheLimit() throws Exception {
    try (var _ = open(20, Duration.ofMinutes(1), (_, _) -> Lines.EMPTY)) {
      List<Connection> all = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        all.add(ControlClient.open(runtime));
      }
      for (Connection c : all) {
        assertThat(c.send(STATUS)).isEqualTo("{}");
        c.close();
      }
    }
  }
}
