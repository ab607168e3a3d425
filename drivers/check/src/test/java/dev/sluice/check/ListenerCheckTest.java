package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.config.model.check.Checker;
import dev.sluice.linux.process.SocketOwner;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The automatic check of a tracked program: {@code half_open}, the socket table and /proc. */
class ListenerCheckTest {
  private static final InetAddress VIP = InetAddress.ofLiteral("127.0.0.1");
  private static final Duration INTERVAL = Duration.ofMillis(50);

  /** It prints its port, and never accepts a connection. Its argument says why not. */
  private static final String PROGRAM =
      """
      import os, select, signal, socket, sys
      listener = socket.create_server(("127.0.0.1", 0))
      events = select.epoll()
      if sys.argv[1] == "deadlocked":
          events.register(listener, select.EPOLLIN)
      if sys.argv[1] == "full, edge-triggered":
          events.register(listener, select.EPOLLIN | select.EPOLLET)
      if sys.argv[1].startswith("full"):
          other = socket.create_server(("127.0.0.1", 0))
          held = socket.create_connection(other.getsockname()), other.accept()
      channel = socket.socketpair()
      if sys.argv[1] == "full in a child":
          if os.fork() == 0:
              listener.close()
              signal.pause()
          del held
      if sys.argv[1] == "container runtime":
          with open("/proc/self/comm", "w") as name:
              name.write("conmon")
      # The worker must exist before the check looks for the port's owners.
      if sys.argv[1] == "worker stopped" and os.fork() == 0:
          os.kill(os.getpid(), signal.SIGSTOP)
      print(listener.getsockname()[1], flush=True)
      while sys.argv[1] == "reloading":
          pass
      if sys.argv[1] == "stopped":
          os.kill(os.getpid(), signal.SIGSTOP)
      signal.pause()
      """;

  private final Recorder recorder = new Recorder();
  private Process program;

  @AfterEach
  void endProgram() {
    if (program != null) {
      program.descendants().forEach(ProcessHandle::destroyForcibly);
      program.destroyForcibly();
    }
  }

  private int startProgram(String state) throws IOException {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/python3")), "needs python3");
    program = new ProcessBuilder("/usr/bin/python3", "-c", PROGRAM, state).start();
    return Integer.parseInt(program.inputReader().readLine());
  }

  private CheckEngine check(String address, int port) {
    var to =
        new Checker.Connection(
            InetAddress.ofLiteral(address), port, null, 0, null, 0, Duration.ofSeconds(20));
    var checker =
        new Checker.Tcp(to, true, Checks.pace(INTERVAL, 0, INTERVAL, false), false, List.of(VIP));
    var engine = CheckEngine.start(recorder);
    engine.apply(List.of(new CheckTarget(Checks.id(1, 0), checker)));
    return engine;
  }

  @Test
  void theProgramGetsNoConnection() throws IOException {
    try (var server = new ServerSocket(0, 50, VIP)) {
      try (var _ = check("127.0.0.1", server.getLocalPort())) {
        assertThat(recorder.first().evidence()).isEqualTo("listens");
      }
      server.setSoTimeout(1);
      assertThatThrownBy(server::accept).isInstanceOf(SocketTimeoutException.class);
    }
  }

  @Test
  void aListenerOnTheVipAlonePassesAndAClosedPortFails() throws IOException {
    var server = new ServerSocket(0, 50, VIP);
    try (var _ = check("127.0.0.2", server.getLocalPort())) {
      try (server) {
        assertThat(recorder.first().evidence()).isEqualTo("listens on 127.0.0.1");
      }
      assertThat(recorder.await(result -> !result.up()).evidence()).contains("refused");
    }
  }

  @Test
  void aStoppedProgramFailsWithoutAnyClient() throws IOException {
    try (var _ = check("127.0.0.1", startProgram("stopped"))) {
      assertThat(recorder.await(result -> !result.up()).evidence())
          .contains("process " + program.pid() + " is stopped");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"deadlocked", "worker stopped"})
  void aFrozenProgramFailsWhenAClientWaits(String state) throws IOException {
    int port = startProgram(state);
    try (var _ = new Socket(VIP, port);
        var _ = check("127.0.0.1", port)) {
      assertThat(recorder.await(result -> !result.up()).evidence())
          .contains(state.equals("deadlocked") ? "hangs" : "is stopped");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"full", "full, edge-triggered", "full in a child"})
  void aFullProgramIsNeverFrozen(String state) throws IOException {
    int port = startProgram(state);
    try (var _ = new Socket(VIP, port);
        var table = new ListeningSocketLookup()) {
      try (var _ = check("127.0.0.1", port)) {
        assertThat(recorder.await(result -> result.evidence().contains("waiting")).up()).isTrue();
      }
      var detector = new FrozenProgramDetector();
      var unattended = new UnattendedPortDetector();
      for (int sample = 0; sample < 20; sample++) {
        assertThat(
                detector.examine(
                    table.listenersOn(port), sample * FrozenProgramDetector.IDLE_NANOS))
            .isNull();
        assertThat(
                unattended.examine(
                    table,
                    port,
                    table.listenersOn(port),
                    detector.owners(),
                    sample * UnattendedPortDetector.WAIT_NANOS))
            .isNull();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"reloading", "container runtime"})
  void aProgramThatMayBeHealthyPassesWithoutAnyConnection(String state) throws IOException {
    int port = startProgram(state);
    var detector = new UnattendedPortDetector();
    try (var _ = new Socket(VIP, port);
        var table = new ListeningSocketLookup()) {
      List<SocketOwner> owners = SocketOwner.of(Set.of(table.listenersOn(port).getFirst().inode()));
      for (int sample = 0; sample < 5; sample++) {
        long now = sample * UnattendedPortDetector.WAIT_NANOS;
        assertThat(detector.examine(table, port, table.listenersOn(port), owners, now)).isNull();
      }
    }
  }

  @Test
  void aProgramWithoutWorkersFailsOnceAClientHasWaitedForThreeSeconds() throws IOException {
    int port = startProgram("without workers");
    var detector = new UnattendedPortDetector();
    try (var table = new ListeningSocketLookup()) {
      List<SocketOwner> owners = SocketOwner.of(Set.of(table.listenersOn(port).getFirst().inode()));
      while (owners.getFirst().isRunnable()) {
        LockSupport.parkNanos(INTERVAL.toNanos());
      }
      LongFunction<Boolean> failsAt =
          second ->
              detector.examine(
                      table, port, table.listenersOn(port), owners, second * 1_000_000_000L)
                  != null;
      assertThat(LongStream.of(0, 5, 10).mapToObj(failsAt)).as("idle").containsOnly(false);
      try (var client = new Socket(VIP, port)) {
        client.setSoLinger(true, 0);
        assertThat(LongStream.of(11, 13, 14, 15, 20).mapToObj(failsAt))
            .containsExactly(false, false, true, true, true);
      }
      assertThat(LongStream.of(25, 30).mapToObj(failsAt)).as("after the reset").containsOnly(true);
    }
  }
}
