package dev.sluice.bfd.driver;

import static dev.sluice.bfd.driver.TestSpeaker.to;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Endpoints;
import dev.sluice.bfd.BfdSettings.Timing;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.BfdAuthentication;
import dev.sluice.bfd.driver.RealPeer.Kind;
import dev.sluice.bfd.driver.RealPeer.Wish;
import dev.sluice.linux.testing.TestNet;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Sessions with FRR's bfdd, BIRD and keepalived. */
@Tag("netns")
@Tag("rest")
class RealPeersTest {
  private static final String THEM = "10.77.0.2";
  private static final Duration FIFTY = Duration.ofMillis(50);

  /** Two seconds: a busy machine stops a JVM, and peers without real-time threads, for long. */
  private static final int PATIENT = 40;

  private static final Duration DETECTION = FIFTY.multipliedBy(PATIENT);

  /** Ours at 10.77.0.1, the real one at 10.77.0.2. */
  private record Pair(TestNet net, TestSpeaker speaker, RealPeer peer) implements AutoCloseable {
    static Pair of(Kind kind, Wish wish) {
      TestNet net = TestNet.dualStack();
      TestSpeaker speaker = null;
      try {
        speaker = new TestSpeaker(net.host(1));
        return new Pair(net, speaker, new RealPeer(kind, net.host(2), wish));
      } catch (RuntimeException e) {
        if (speaker != null) {
          speaker.close();
        }
        net.close();
        throw e;
      }
    }

    @Override
    public void close() {
      peer.close();
      speaker.close();
      net.close();
    }
  }

  @ParameterizedTest
  @EnumSource(names = "FRR")
  void aPeerThatDiesIsNoticedAndComesBack(Kind kind) {
    try (Pair pair = Pair.of(kind, Wish.every(50, PATIENT))) {
      TestSpeaker speaker = pair.speaker().apply(to(THEM, 50, PATIENT));
      speaker.awaitUp(DETECTION);
      pair.peer().kill();
      assertThat(speaker.awaitEvent(BfdEvent.TimedOut.class).silence())
          .isGreaterThanOrEqualTo(FIFTY.multipliedBy(PATIENT));
      pair.peer().start();
      speaker.await(BfdState.UP);
    }
  }

  @ParameterizedTest
  @EnumSource(names = "FRR", mode = EnumSource.Mode.EXCLUDE)
  void otherPeersThatDieAreNoticedAndComeBack(Kind kind) {
    aPeerThatDiesIsNoticedAndComesBack(kind);
  }

  /** The new one has another discriminator, which the peer learns while it still knows the old. */
  @ParameterizedTest
  @EnumSource
  void weAreRestarted(Kind kind) {
    try (Pair pair = Pair.of(kind, Wish.every(50, PATIENT))) {
      pair.speaker().apply(to(THEM, 50, PATIENT)).await(BfdState.UP);
      pair.speaker().close();
      try (TestSpeaker again = new TestSpeaker(pair.speaker().namespace)) {
        again.apply(to(THEM, 50, PATIENT)).await(BfdState.UP);
      }
    }
  }

  /** B-06, B-08: what both sides go by, before and after a change of ours, without a flap. */
  @ParameterizedTest
  @EnumSource
  void intervalsDifferAndChangeWhileItIsUp(Kind kind) {
    Wish wish = new Wish(THEM, "10.77.0.1", 60, 80, 40, false, "");
    try (Pair pair = Pair.of(kind, wish)) {
      TestSpeaker speaker = pair.speaker().apply(to(THEM, 50, 50));
      speaker.await(
          "as both want",
          s ->
              s.txInterval().equals(Duration.ofMillis(80))
                  && s.detection().equals(Duration.ofMillis(40 * 60)));
      int discriminator = speaker.session().discriminator();
      speaker.apply(to(THEM, 200, 50));
      speaker.await(
          "slower",
          s ->
              s.txInterval().equals(Duration.ofMillis(200))
                  && s.detection().equals(Duration.ofMillis(40 * 200)));
      speaker.apply(to(THEM, 100, 50));
      speaker.await(
          "faster",
          s ->
              s.txInterval().equals(Duration.ofMillis(100))
                  && s.detection().equals(Duration.ofMillis(40 * 100)));
      assertThat(speaker.events).hasSize(1).first().isInstanceOf(BfdEvent.Up.class);
      assertThat(speaker.session().discriminator()).isEqualTo(discriminator);
    }
  }

  /** The peer polls; we answer, and wait longer from then on. */
  @ParameterizedTest
  @EnumSource
  void theirIntervalsChangeWhileItIsUp(Kind kind) {
    int multiplier = 2 * PATIENT; // a peer may be silent while it reloads
    Wish wish = Wish.every(50, multiplier);
    try (Pair pair = Pair.of(kind, wish)) {
      TestSpeaker speaker = pair.speaker().apply(to(THEM, 50, multiplier));
      speaker.awaitUp(FIFTY.multipliedBy(multiplier));
      if (kind == Kind.FRR) {
        pair.peer().vtysh("bfd", "peer 10.77.0.1 local-address 10.77.0.2", "transmit-interval 300");
      } else {
        pair.peer().reload(new Wish(THEM, "10.77.0.1", 300, 50, multiplier, false, ""));
      }
      speaker.await("slower", s -> s.detection().equals(Duration.ofMillis(300L * multiplier)));
      assertThat(speaker.events).hasSize(1).first().isInstanceOf(BfdEvent.Up.class);
    }
  }

  /** B-30: the peer waits for as long as we have announced, and afterwards as configured. */
  @ParameterizedTest
  @EnumSource
  void anAnnouncedPauseIsTolerated(Kind kind) {
    try (Pair pair = Pair.of(kind, Wish.every(50, PATIENT))) {
      TestSpeaker speaker = pair.speaker().apply(to(THEM, 50, PATIENT / 2));
      speaker.awaitUp(DETECTION);
      assertThat(speaker.driver.announcePause(Duration.ofSeconds(10))).succeedsWithin(DETECTION);
      mute(speaker, true);
      long heard = speaker.counter(BfdCounter.RECEIVED);
      speaker.await(
          "twice the configured detection time",
          s -> s.count(BfdCounter.RECEIVED) > heard + PATIENT || s.state() != BfdState.UP);
      mute(speaker, false);
      assertThat(speaker.driver.announcePause(Duration.ZERO)).succeedsWithin(DETECTION);
      assertThat(speaker.events).hasSize(1).first().isInstanceOf(BfdEvent.Up.class);

      long muted = System.nanoTime();
      mute(speaker, true);
      speaker.await("given up by the peer", s -> s.count(BfdCounter.LEFT_UP) > 0);
      assertThat(Duration.ofNanos(System.nanoTime() - muted)).isLessThan(Duration.ofSeconds(8));
    }
  }

  /** Sends our packets to nobody, while those of the peer still arrive. */
  private static void mute(TestSpeaker speaker, boolean on) {
    TestNet.all(
        speaker.namespace,
        on
            ? "neighbour replace " + THEM + " lladdr 02:00:00:00:00:99 dev eth0 nud permanent"
            : "neighbour delete " + THEM + " dev eth0");
  }

  /** B-10 from the other side. */
  @ParameterizedTest
  @EnumSource
  void ourAdminDownIsUnderstood(Kind kind) {
    try (Pair pair = Pair.of(kind, Wish.every(50, PATIENT))) {
      TestSpeaker speaker = pair.speaker().apply(to(THEM, 50, PATIENT));
      speaker.await(BfdState.UP);
      speaker.apply(to(THEM, 50, PATIENT).adminDown(true));
      speaker.await("peer Down", s -> s.peerState() == BfdState.DOWN);
      assertThat(speaker.state()).isEqualTo(BfdState.ADMIN_DOWN);
      speaker.apply(to(THEM, 50, PATIENT)).await(BfdState.UP);
    }
  }

  @ParameterizedTest
  @EnumSource(names = "KEEPALIVED")
  void byIpv6(Kind kind) {
    try (Pair pair = Pair.of(kind, Wish.every(50, PATIENT).between("fd77::2", "fd77::1"))) {
      pair.speaker().apply(to("fd77::2", 50, PATIENT)).awaitUp(DETECTION);
      pair.peer().kill();
      BfdEvent.TimedOut _ = pair.speaker().awaitEvent(BfdEvent.TimedOut.class);
    }
  }

  @ParameterizedTest
  @EnumSource(names = "KEEPALIVED", mode = EnumSource.Mode.EXCLUDE)
  void byIpv6WithTheOtherPeers(Kind kind) {
    byIpv6(kind);
  }

  /** B-13: they call, we answer. */
  @ParameterizedTest
  @EnumSource
  void inThePassiveRole(Kind kind) {
    try (Pair pair = Pair.of(kind, Wish.every(50, PATIENT))) {
      pair.speaker().apply(to(THEM, 50, PATIENT).passive(true)).await(BfdState.UP);
    }
  }

  /** RFC 5883, through a router; keepalived 2.2.7 cannot do that. */
  @ParameterizedTest
  @EnumSource(names = "KEEPALIVED", mode = EnumSource.Mode.EXCLUDE)
  void overARouter(Kind kind) {
    Wish wish = Wish.every(50, PATIENT).between("10.78.0.2", "10.77.0.1").overRouters();
    try (TestNet net = TestNet.dualStack();
        TestSpeaker speaker = new TestSpeaker(net.host(1))) {
      String far = behindRouter(net, speaker.namespace);
      try (RealPeer peer = new RealPeer(kind, far, wish)) {
        BfdSettings settings =
            BfdSettings.of(
                "far",
                new Endpoints(
                    InetAddress.ofLiteral("10.78.0.2"),
                    InetAddress.ofLiteral("10.77.0.1"),
                    null,
                    null,
                    true),
                Timing.every(FIFTY, PATIENT));
        speaker.apply(settings).awaitUp(DETECTION);
        peer.kill();
        BfdEvent.TimedOut _ = speaker.awaitEvent(BfdEvent.TimedOut.class);
      }
    }
  }

  @Test
  void frrsAdminDownIsNoFailure() {
    try (Pair pair = Pair.of(Kind.FRR, Wish.every(50, PATIENT))) {
      TestSpeaker speaker = pair.speaker().apply(to(THEM, 50, PATIENT));
      speaker.await(BfdState.UP);
      pair.peer().vtysh("bfd", "peer 10.77.0.1 local-address 10.77.0.2", "shutdown");
      BfdEvent.PeerAdminDown _ = speaker.awaitEvent(BfdEvent.PeerAdminDown.class);
      assertThat(speaker.session().peerState()).isEqualTo(BfdState.ADMIN_DOWN);
    }
  }

  /** BIRD alone can authenticate. */
  @ParameterizedTest
  @EnumSource(names = "METICULOUS_SHA1")
  void withAuthentication(BfdAuthentication.Kind kind) {
    String words =
        switch (kind) {
          case NONE -> "none";
          case SIMPLE -> "simple";
          case KEYED_MD5 -> "keyed md5";
          case METICULOUS_MD5 -> "meticulous keyed md5";
          case KEYED_SHA1 -> "keyed sha1";
          case METICULOUS_SHA1 -> "meticulous keyed sha1";
        };
    String lines = "authentication " + words + "; password \"s3cret12\" { id 7; };";
    try (Pair pair = Pair.of(Kind.BIRD, Wish.every(50, PATIENT).with(lines))) {
      TestSpeaker speaker =
          pair.speaker().apply(to(THEM, 50, PATIENT).with(BfdAuthentication.of(kind, 7, "wrong")));
      assertThat(speaker.awaitEvent(BfdEvent.AuthenticationFailed.class).reason())
          .isEqualTo(BfdCounter.AUTH_FAILED);
      speaker.apply(to(THEM, 50, PATIENT).with(BfdAuthentication.of(kind, 7, "s3cret12")));
      speaker.awaitUp(DETECTION);
      pair.peer().kill();
      speaker.await(BfdState.DOWN);
      pair.peer().start();
      speaker.await(BfdState.UP);
    }
  }

  @ParameterizedTest
  @EnumSource(
      names = {"NONE", "METICULOUS_SHA1"},
      mode = EnumSource.Mode.EXCLUDE)
  void withAuthenticationOfTheOtherKinds(BfdAuthentication.Kind kind) {
    withAuthentication(kind);
  }

  /** Adds the host 10.78.0.2, which reaches {@code near} only by a router. */
  private static String behindRouter(TestNet net, String near) {
    String router = net.host(254);
    String far = net.host(2);
    TestNet.all(router, "address add 10.78.0.254/24 dev eth0");
    for (String setting :
        List.of("ip_forward=1", "conf.all.send_redirects=0", "conf.eth0.send_redirects=0")) {
      TestNet.run(List.of("ip", "netns", "exec", router, "sysctl", "-qw", "net.ipv4." + setting));
    }
    TestNet.ip("-n", far, "address", "flush", "dev", "eth0", "scope", "global");
    TestNet.all(far, "address add 10.78.0.2/24 dev eth0", "route add default via 10.78.0.254");
    TestNet.all(near, "route add 10.78.0.0/24 via 10.77.0.254");
    return far;
  }
}
