package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.check.CheckOutcome.Failure;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.Checker.Advisory;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** {@code half_open} and {@code advisory}. */
class AutomaticChecksTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Checker.Pace ONCE = Checks.pace(HOUR, 0, HOUR, false);

  private static CheckResult result(Checker checker) {
    var recorder = new Recorder();
    try (var engine = CheckEngine.start(recorder)) {
      engine.apply(List.of(new CheckTarget(Checks.id(1, 0), checker)));
      return recorder.first();
    }
  }

  private static Checker halfOpen(int port, Duration timeout) {
    return new Checker.Tcp(Checks.to(port, timeout), true, ONCE);
  }

  private static Checker advisory(int port, Advisory kind) {
    var to = Checks.to(port, Duration.ofMillis(90));
    return new Checker.Udp(to, null, false, null, 0, 255, kind, ONCE);
  }

  /** A pause of 200 ms completes a handshake, so this asks only for one unseen try. */
  @Test
  void theProgramSeesNoHalfOpenCheck() throws IOException {
    int seen = 0;
    for (int i = 0; i < 5; i++) {
      try (var server = new ServerSocket(0, 50, Checks.LOOPBACK)) {
        assertThat(result(halfOpen(server.getLocalPort(), HOUR)).up()).isTrue();
        try (var client = new Socket(Checks.LOOPBACK, server.getLocalPort());
            Socket first = server.accept()) {
          seen += first.getPort() == client.getLocalPort() ? 0 : 1;
        }
      }
    }
    assertThat(seen).isLessThan(5);
  }

  @Test
  void aHalfOpenCheckFailsAtAClosedPortAndAtAFullAcceptQueue() throws IOException {
    assertThat(result(halfOpen(Checks.reservePort(), HOUR)).refusing()).isTrue();
    try (var server = new ServerSocket(0, 1, Checks.LOOPBACK);
        var _ = new Socket(Checks.LOOPBACK, server.getLocalPort());
        var _ = new Socket(Checks.LOOPBACK, server.getLocalPort())) {
      CheckResult full = result(halfOpen(server.getLocalPort(), Duration.ofMillis(100)));
      assertThat(full.evidence()).startsWith("no connection within");
      assertThat(full.refusing()).isFalse();
    }
  }

  @Test
  void anAdvisoryCheckSendsThreeEmptyDatagrams() throws IOException {
    try (var server = new DatagramSocket(new InetSocketAddress(Checks.LOOPBACK, 0))) {
      server.setSoTimeout(60_000);
      assertThat(result(advisory(server.getLocalPort(), Advisory.ON)).up()).isTrue();
      for (int i = 0; i < 3; i++) {
        var packet = new DatagramPacket(new byte[64], 64);
        server.receive(packet);
        assertThat(packet.getLength()).isZero();
      }
    }
  }

  /**
   * Whether the last of these tries counts as a failure; + passes, - is refused, ? fails otherwise.
   */
  private static boolean fails(AdvisoryCheckFilter filter, String tries) {
    boolean passed = true;
    for (int i = 0; i < tries.length(); i++) {
      char c = tries.charAt(i);
      Failure failure = c == '-' ? Failure.REFUSED : Failure.OTHER;
      passed = filter.apply(new CheckOutcome(c == '+', null, "", 0, -1, 0, failure)).passed();
    }
    return !passed;
  }

  private static AdvisoryCheckFilter filter(Advisory kind) {
    return Objects.requireNonNull(AdvisoryCheckFilter.of(advisory(53, kind), null));
  }

  @Test
  void failuresCountOnlyAfterPassesInARow() {
    assertThat(fails(filter(Advisory.ON), "--+-+-")).isFalse();
    assertThat(fails(filter(Advisory.ON), "--++--")).isTrue();
    assertThat(fails(filter(Advisory.DIRECT), "++-")).isTrue();
    assertThat(fails(filter(Advisory.DIRECT), "?++-")).isTrue();
  }

  @Test
  void noSilenceArmsTheCheckOfADirectServerThatRefusedFirst() {
    AdvisoryCheckFilter refused = filter(Advisory.DIRECT);
    assertThat(fails(refused, "+-" + "+".repeat(1000) + "-")).isFalse();
    for (Advisory kind : List.of(Advisory.DIRECT, Advisory.ON)) {
      AdvisoryCheckFilter next = AdvisoryCheckFilter.of(advisory(53, kind), refused);
      assertThat(fails(Objects.requireNonNull(next), "++-")).isEqualTo(kind == Advisory.ON);
    }
  }

  @Test
  void aDirectServerThatStartsLateIsCheckedOnceItsPortIsOpen() throws IOException {
    var recorder = new Recorder();
    int port = Checks.reservePort();
    var check =
        new Checker.Udp(
            Checks.to(port, Duration.ofMillis(90)),
            null,
            false,
            null,
            0,
            255,
            Advisory.DIRECT,
            Checks.quick());
    try (var engine = CheckEngine.start(recorder)) {
      engine.apply(List.of(new CheckTarget(Checks.id(1, 0), check)));
      assertThat(recorder.first().evidence()).startsWith("ignored").endsWith("connection refused");
      try (var _ = new DatagramSocket(new InetSocketAddress(Checks.LOOPBACK, port))) {
        var passes = new java.util.concurrent.atomic.AtomicInteger();
        recorder.await(
            r -> r.evidence().startsWith("no ICMP error") && passes.incrementAndGet() >= 2);
      }
      assertThat(recorder.await(r -> r.changed() && !r.up()).evidence())
          .isEqualTo("connection refused");
    }
  }

  @Test
  void aChangedCheckKeepsThePassesOfItsPort() {
    AdvisoryCheckFilter passed = filter(Advisory.ON);
    assertThat(fails(passed, "++")).isFalse();
    for (int port : List.of(53, 54)) {
      AdvisoryCheckFilter next = AdvisoryCheckFilter.of(advisory(port, Advisory.ON), passed);
      assertThat(fails(Objects.requireNonNull(next), "-")).isEqualTo(port == 53);
    }
  }
}
