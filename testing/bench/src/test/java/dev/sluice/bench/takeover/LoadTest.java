package dev.sluice.bench.takeover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.bench.takeover.Tally.Outcome;
import dev.sluice.lab.Await;
import dev.sluice.lab.Lab;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The benchmark's zeros count only if its clients notice each kind of failure. */
class LoadTest {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
  private static final InetSocketAddress ANY_PORT = new InetSocketAddress(LOOPBACK, 0);
  private static final int REQUESTS = 60;

  private final TrafficLoop loop = new TrafficLoop(() -> {});

  @AfterEach
  void close() {
    loop.close();
  }

  @Test
  void aWorkingServerFailsNothing() throws IOException {
    Tally.Cell cell = ask(MatrixColumn.PERSISTENCE, serve(1), Lab.AWAIT_TIMEOUT);
    assertThat(cell.failures).isEmpty();
    assertThat(cell.answered).isGreaterThanOrEqualTo(REQUESTS);
  }

  @Test
  void aClosedPortRefuses() throws IOException {
    try (SocketChannel reserved = SocketChannel.open().bind(ANY_PORT)) {
      var address = (InetSocketAddress) reserved.getLocalAddress();
      assertAllFail(ask(MatrixColumn.DR, address, Lab.AWAIT_TIMEOUT), Outcome.REFUSED);
    }
  }

  @Test
  void aSilentServerTimesOut() throws IOException {
    try (ServerSocketChannel silent = listener()) {
      var address = (InetSocketAddress) silent.getLocalAddress();
      assertAllFail(ask(MatrixColumn.DR, address, Duration.ofMillis(100)), Outcome.TIMED_OUT);
    }
  }

  @Test
  void aServerThatHangsUpResets() throws IOException {
    try (ServerSocketChannel rude = listener()) {
      Thread.ofPlatform()
          .start(() -> {
            try {
              while (true) {
                rude.accept().close();
              }
            } catch (IOException _) {
              // The test is over.
            }
          });
      var address = (InetSocketAddress) rude.getLocalAddress();
      assertAllFail(ask(MatrixColumn.DR, address, Lab.AWAIT_TIMEOUT), Outcome.RESET);
    }
  }

  @Test
  void aMissingProxyHeaderIsAWrongAnswer() throws IOException {
    assertAllFail(ask(MatrixColumn.PROXY, serve(1), Lab.AWAIT_TIMEOUT), Outcome.WRONG_ANSWER);
  }

  @Test
  void aPersistentClientAtAnotherServerFails() throws IOException {
    var load = new ColumnLoad(loop, Lab.AWAIT_TIMEOUT);
    assertThat(ask(load, MatrixColumn.PERSISTENCE, serve(1)).failures).isEmpty();
    assertThat(ask(load, MatrixColumn.PERSISTENCE, serve(2)).failures)
        .extracting(Tally.Failure::outcome)
        .containsExactly(Outcome.OTHER_SERVER);
  }

  @Test
  void aFaultOfTheClientsThemselvesEndsTheRun() {
    var broken = new TrafficLoop(() -> {});
    broken.execute(() ->
        broken.after(
            0,
            () -> {
              throw new IllegalStateException("no more descriptors");
            }));
    assertThatThrownBy(
            () -> Await.until("the end", Lab.AWAIT_TIMEOUT, () -> broken.call(() -> false)))
        .hasRootCauseMessage("no more descriptors");
  }

  private static void assertAllFail(Tally.Cell cell, Outcome outcome) {
    assertThat(cell.failures)
        .hasSize(cell.begun)
        .extracting(Tally.Failure::outcome)
        .containsOnly(outcome);
  }

  private static ServerSocketChannel listener() throws IOException {
    return ServerSocketChannel.open().bind(ANY_PORT, 4096);
  }

  private InetSocketAddress serve(int number) throws IOException {
    ServerSocketChannel listener = listener();
    new Server(loop, number).serve(List.of(listener));
    return (InetSocketAddress) listener.getLocalAddress();
  }

  private Tally.Cell ask(MatrixColumn column, InetSocketAddress server, Duration patience) {
    return ask(new ColumnLoad(loop, patience), column, server);
  }

  private Tally.Cell ask(ColumnLoad load, MatrixColumn column, InetSocketAddress server) {
    var service = new ColumnLoad.Service(column, server, _ -> LOOPBACK);
    Tally tally = loop.call(() -> load.start(List.of(service)));
    Await.until("requests", Lab.AWAIT_TIMEOUT, () -> loop.call(tally::requests) >= REQUESTS);
    loop.execute(load::stop);
    Await.until("their end", Lab.AWAIT_TIMEOUT, () -> loop.call(load::isIdle));
    assertThat(tally.isComplete()).isTrue();
    return tally.cell(column);
  }
}
