package dev.sluice.bfd.driver;

import static dev.sluice.bfd.driver.TestSpeaker.to;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdDesiredState;
import dev.sluice.bfd.BfdDesiredState.UnsolicitedPolicy;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Endpoints;
import dev.sluice.bfd.BfdSettings.Hops;
import dev.sluice.bfd.BfdSettings.Timing;
import dev.sluice.bfd.BfdState;
import dev.sluice.linux.testing.TestNet;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Peers that are not configured and call (B-24). */
@Tag("netns")
class CallersNetnsTest {
  /** A second of patience: a busy machine stops a JVM for longer than 150 ms. */
  private static final Timing PACE = Timing.every(Duration.ofMillis(50), 20);

  private static final UnsolicitedPolicy ALL = new UnsolicitedPolicy(Set.of("eth0"), PACE);

  private static void answerAll(TestSpeaker speaker) {
    speaker.driver.apply(new BfdDesiredState(List.of(), ALL)).join();
  }

  @Test
  void aNeighbourThatCallsIsAnsweredAndForgottenWhenItIsGone() {
    for (String[] ends : new String[][] {{"10.77.0.1", "10.77.0.2"}, {"fd77::1", "fd77::2"}}) {
      try (TestNet net = TestNet.dualStack();
          TestSpeaker called = new TestSpeaker(net.host(1));
          TestSpeaker caller = new TestSpeaker(net.host(2))) {
        answerAll(called);
        caller.apply(to(ends[0], 50, 20)).await(BfdState.UP);
        BfdEvent.Up up = called.awaitEvent(BfdEvent.Up.class);
        assertThat(up.party().caller()).isTrue();
        assertThat(up.party().name()).isEqualTo(ends[1] + "%eth0");
        called.awaitUp(Duration.ofSeconds(1));
        caller.awaitUp(Duration.ofSeconds(1));
        net.cable(2, false);
        BfdEvent.TimedOut _ = called.awaitEvent(BfdEvent.TimedOut.class);
        BfdEvent.CallerLeft _ = called.awaitEvent(BfdEvent.CallerLeft.class);
        TestNet.await(
            "forgotten",
            () -> called.driver.snapshot().sessions().isEmpty(),
            called.driver::snapshot);
        BfdEvent.TimedOut _ = caller.awaitEvent(BfdEvent.TimedOut.class);
      }
    }
  }

  /** The caller becomes the configured end, and the session stays Up. */
  @Test
  void rolesAreExchangedWithoutAFlap() {
    var patient = new UnsolicitedPolicy(Set.of("eth0"), Timing.every(Duration.ofMillis(50), 100));
    try (TestNet net = TestNet.dualStack();
        TestSpeaker a = new TestSpeaker(net.host(1));
        TestSpeaker b = new TestSpeaker(net.host(2))) {
      a.driver.apply(new BfdDesiredState(List.of(), patient)).join();
      b.driver.apply(new BfdDesiredState(List.of(to("10.77.0.1", 50, 100)), patient)).join();
      a.await(BfdState.UP);
      b.await(BfdState.UP);
      a.driver.apply(new BfdDesiredState(List.of(to("10.77.0.2", 50, 100)), patient)).join();
      b.driver.apply(new BfdDesiredState(List.of(), patient)).join();
      a.await("is configured", s -> !s.party().caller());
      b.await("is a caller", s -> s.party().caller());
      long heard = b.counter(BfdCounter.RECEIVED);
      b.await("outlasts the detection time", s -> s.count(BfdCounter.RECEIVED) > heard + 140);
      assertThat(a.events).hasOnlyElementsOfType(BfdEvent.Up.class).hasSize(1);
      assertThat(b.events).hasOnlyElementsOfType(BfdEvent.Up.class).hasSize(1);
    }
  }

  @Test
  void unknownPeersAndTooManyAreNotAnswered() {
    try (TestNet net = TestNet.dualStack();
        TestSpeaker called = new TestSpeaker(net.host(1));
        TestSpeaker far = new TestSpeaker(net.host(2))) {
      answerAll(called);
      TestNet.ip("-n", far.namespace, "address", "add", "10.99.0.2/32", "dev", "eth0");
      InetAddress us = InetAddress.ofLiteral("10.77.0.1");
      BfdSettings stranger =
          BfdSettings.of(
              "s",
              new Endpoints(us, InetAddress.ofLiteral("10.99.0.2"), "eth0", null, false),
              PACE);
      far.apply(stranger);
      rejected(called, BfdCounter.STRANGER);
      far.apply(to("10.77.0.1", 50, 20).with(new Hops(254, 0)));
      rejected(called, BfdCounter.TTL);

      List<String> crowd =
          IntStream.range(0, UnsolicitedPolicy.MAX_UNSOLICITED_PEERS + 1)
              .mapToObj(i -> "10.77.0." + (100 + i))
              .toList();
      TestNet.all(
          far.namespace,
          crowd.stream()
              .map(address -> "address add " + address + "/24 dev eth0")
              .toArray(String[]::new));
      far.driver
          .apply(
              BfdDesiredState.of(
                  crowd.stream()
                      .map(InetAddress::ofLiteral)
                      .map(own -> new Endpoints(us, own, "eth0", null, false))
                      .map(ends -> BfdSettings.of(String.valueOf(ends.local()), ends, PACE))
                      .toList()))
          .join();
      rejected(called, BfdCounter.TOO_MANY_CALLERS);
      TestNet.await(
          "the first ones to be Up",
          () ->
              called.driver.snapshot().sessions().stream()
                      .filter(s -> s.state() == BfdState.UP)
                      .count()
                  == UnsolicitedPolicy.MAX_UNSOLICITED_PEERS,
          called.driver::snapshot);
    }
  }

  private static void rejected(TestSpeaker speaker, BfdCounter reason) {
    TestNet.await(
        reason + " counted",
        () -> speaker.driver.snapshot().unmatched().getOrDefault(reason, 0L) > 0,
        speaker.driver::snapshot);
  }
}
