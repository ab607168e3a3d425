package dev.sluice.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.control.ControlClient.NoDaemonException;
import dev.sluice.api.request.Request;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A daemon that is there and does not answer. */
@Timeout(60)
class StuckDaemonTest {
  @TempDir Path folder;
  private RuntimeDir runtime;
  private Process other;

  /** Opened when the daemon may answer. */
  private final CountDownLatch answer = new CountDownLatch(1);

  @BeforeEach
  void begin() throws IOException {
    runtime = new RuntimeDir(folder.resolve("run"), folder.resolve("state"));
    // Its thread has the name of the one that takes commands; it waits for input.
    String likeADaemon = "printf sluice-control > /proc/$$/comm && echo named && read _";
    other = new ProcessBuilder("sh", "-c", likeADaemon).start();
    assertThat(other.inputReader().readLine()).isEqualTo("named");
  }

  @AfterEach
  void end() {
    answer.countDown();
    other.destroyForcibly();
  }

  /** Answers after so many seconds; its process is said to be {@code pid}. */
  private ControlServer daemon(long pid, int seconds) throws IOException {
    ControlServer server =
        ControlServer.open(
            runtime,
            (_, _) -> {
              try {
                boolean _ = answer.await(seconds, TimeUnit.SECONDS);
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
              return Lines.EMPTY;
            });
    Files.writeString(runtime.pidFile(), pid + "\n");
    return server;
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void aStoppedProcessIsNamedWithWhatLetsItGoOn() throws Exception {
    long pid = other.pid();
    assertThat(new ProcessBuilder("kill", "-STOP", Long.toString(pid)).start().waitFor()).isZero();
    try (var _ = daemon(pid, 50)) {
      assertThatThrownBy(() -> Lines.ask(runtime, new Request.Status()))
          .isInstanceOf(NoDaemonException.class)
          .hasMessage(
              ("the daemon (process %d) does not answer: it is stopped; 'kill -CONT %d'"
                      + " resumes it")
                  .formatted(pid, pid));
      assertThatThrownBy(() -> Lines.ask(runtime, new Request.Reload(false)))
          .isInstanceOf(NoDaemonException.class)
          .hasMessageEndingWith("The command is cancelled, unless the daemon had begun it before");
    }
  }

  /** A daemon in a container has a number there that is another process's here. */
  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void anotherProcessWithItsNumberSaysNothingOfIt() throws Exception {
    Process stranger = new ProcessBuilder("sleep", "600").start();
    try (var _ = daemon(stranger.pid(), 5)) {
      assertThat(Lines.ask(runtime, new Request.Status())).isEqualTo("{}");
    } finally {
      stranger.destroyForcibly();
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void oneThatWorksMayTakeItsTime() throws Exception {
    try (var _ = daemon(ProcessHandle.current().pid(), 5)) {
      assertThat(Lines.ask(runtime, new Request.Status())).isEqualTo("{}");
    }
  }
}
