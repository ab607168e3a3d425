package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdDesiredState;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Endpoints;
import dev.sluice.bfd.BfdSettings.Timing;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.bfd.BfdState;
import dev.sluice.linux.testing.TestNet;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/** A driver in a namespace, and what it said. */
final class TestSpeaker implements AutoCloseable {
  final String namespace;
  final List<BfdEvent> events = new CopyOnWriteArrayList<>();
  final BfdDriver driver;

  TestSpeaker(String namespace) {
    this.namespace = namespace;
    this.driver = TestNet.in(namespace, () -> BfdDriver.start(events::add));
  }

  /** To a neighbour on eth0. */
  static BfdSettings to(String peer, int millis, int multiplier) {
    return BfdSettings.of(
        peer,
        new Endpoints(InetAddress.ofLiteral(peer), null, "eth0", null, false),
        Timing.every(Duration.ofMillis(millis), multiplier));
  }

  TestSpeaker apply(BfdSettings... sessions) {
    driver.apply(BfdDesiredState.of(List.of(sessions))).join();
    return this;
  }

  BfdSnapshot.Session session() {
    return driver.snapshot().sessions().getFirst();
  }

  BfdState state() {
    return session().state();
  }

  long counter(BfdCounter counter) {
    return session().count(counter);
  }

  void await(BfdState state) {
    await("session in " + state, s -> s.state() == state);
  }

  /** Waits for the negotiated detection time: a session comes Up with intervals of a second. */
  void awaitUp(Duration detection) {
    await(
        "Up, with a detection time of " + detection,
        s -> s.state() == BfdState.UP && s.detection().equals(detection));
  }

  void await(String what, Predicate<BfdSnapshot.Session> condition) {
    TestNet.await(
        namespace + ": " + what,
        () -> driver.snapshot().sessions().stream().anyMatch(condition),
        () -> driver.snapshot() + " after " + events);
  }

  <T extends BfdEvent> T awaitEvent(Class<T> type) {
    TestNet.await(
        namespace + ": " + type.getSimpleName(),
        () -> events.stream().anyMatch(type::isInstance),
        () -> events);
    return events.stream().filter(type::isInstance).map(type::cast).findFirst().orElseThrow();
  }

  @Override
  public void close() {
    driver.close();
  }
}
