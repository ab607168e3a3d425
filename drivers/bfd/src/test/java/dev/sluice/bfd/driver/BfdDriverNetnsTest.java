package dev.sluice.bfd.driver;

import static dev.sluice.bfd.driver.TestSpeaker.to;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdDiagnostic;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Endpoints;
import dev.sluice.bfd.BfdSettings.Hops;
import dev.sluice.bfd.BfdSettings.Timing;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.BfdAuthentication;
import dev.sluice.bfd.driver.RealPeer.Kind;
import dev.sluice.bfd.driver.RealPeer.Wish;
import dev.sluice.linux.socket.PacketDestination;
import dev.sluice.linux.socket.RawIpSocket.Family;
import dev.sluice.linux.socket.UdpSocket;
import dev.sluice.linux.testing.TestNet;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two daemons of ours, with faults between them. */
@Tag("netns")
class BfdDriverNetnsTest {
  private static final String A = "10.77.0.1";
  private static final String B = "10.77.0.2";

  /**
   * A multiplier for tests that forbid a flap: a busy machine stops a JVM for longer than 150 ms.
   */
  private static final int PATIENT = 60;

  private static final Duration DETECTION = Duration.ofMillis(50).multipliedBy(PATIENT);

  @Test
  void aOneWayFailureIsSignaledToTheSideThatStillReceives() {
    try (TestNet net = TestNet.dualStack();
        TestSpeaker a = new TestSpeaker(net.host(1));
        TestSpeaker b = new TestSpeaker(net.host(2))) {
      a.apply(to(B, 50, 3 * PATIENT));
      b.apply(to(A, 50, PATIENT)).await(BfdState.UP);
      a.awaitUp(DETECTION);
      // Packets of b are lost, those of a arrive: a gives up first.
      TestNet.all(
          b.namespace,
          "neighbour replace " + A + " lladdr 02:00:00:00:00:99 dev eth0 nud permanent");
      assertThat(a.awaitEvent(BfdEvent.TimedOut.class).silence())
          .isGreaterThanOrEqualTo(Duration.ofSeconds(1));
      assertThat(b.awaitEvent(BfdEvent.PeerSaidDown.class).diagnostic())
          .isEqualTo(BfdDiagnostic.TIMED_OUT);
    }
  }

  @Test
  void aStopIsNotSignaledAsAFailure() {
    try (TestNet net = TestNet.dualStack();
        TestSpeaker a = new TestSpeaker(net.host(1));
        TestSpeaker b = new TestSpeaker(net.host(2))) {
      a.apply(to(B, 50, PATIENT));
      b.apply(to(A, 50, PATIENT)).await(BfdState.UP);
      a.await(BfdState.UP);
      b.apply();
      BfdEvent.PeerAdminDown _ = a.awaitEvent(BfdEvent.PeerAdminDown.class);
      assertThat(a.session().count(BfdCounter.TAKEN_DOWN)).isOne();
      b.apply(to(A, 50, PATIENT)).await(BfdState.UP);
      a.await(BfdState.UP);
      a.events.clear();
      Void _ = b.driver.stop().join();
      BfdEvent.PeerAdminDown _ = a.awaitEvent(BfdEvent.PeerAdminDown.class);
    }
  }

  /** B-27. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLostPacketDoesNotMakeAnEndAFailure(boolean stops) {
    assumeTrue(Files.isExecutable(Path.of("/usr/sbin/nft")), "needs nft");
    try (TestNet net = TestNet.dualStack();
        TestSpeaker a = new TestSpeaker(net.host(1));
        TestSpeaker b = new TestSpeaker(net.host(2))) {
      a.apply(to(B, 50, PATIENT));
      b.apply(to(A, 50, PATIENT)).await(BfdState.UP);
      a.await(BfdState.UP);
      // The first AdminDown: the state is in the first two bits of the packet's second byte.
      for (String line :
          List.of(
              "add table inet t",
              "add chain inet t in { type filter hook input priority 0; }",
              "add rule inet t in udp dport 3784 @th,72,2 0 limit rate 1/day burst 1 packets"
                  + " counter drop")) {
        String _ = TestNet.run(List.of("ip", "netns", "exec", a.namespace, "nft", line));
      }
      if (stops) {
        Void _ = b.driver.stop().join();
      } else {
        b.apply();
      }
      a.await("down", s -> s.state() != BfdState.UP);
      assertThat(TestNet.run(List.of("ip", "netns", "exec", a.namespace, "nft", "list ruleset")))
          .contains("counter packets 1 ");
      assertThat(a.events).last().isInstanceOf(BfdEvent.PeerAdminDown.class);
    }
  }

  /** B-19. */
  @Test
  void aSessionSurvivesAReloadUnderAnotherName() {
    try (TestNet net = TestNet.dualStack();
        TestSpeaker a = new TestSpeaker(net.host(1));
        TestSpeaker b = new TestSpeaker(net.host(2))) {
      b.apply(to(A, 50, PATIENT));
      a.apply(to(B, 50, PATIENT)).await(BfdState.UP);
      int before = a.session().discriminator();
      BfdSettings was = to(B, 50, PATIENT);
      a.apply(
          to("10.77.0.9", 50, PATIENT),
          BfdSettings.of("other", was.ends(), Timing.every(Duration.ofMillis(70), PATIENT)));
      a.await(
          "the new pace",
          s -> s.party().name().equals("other") && s.txInterval().equals(Duration.ofMillis(70)));
      a.await("the same", s -> s.discriminator() == before && s.state() == BfdState.UP);
      assertThat(a.events).hasOnlyElementsOfType(BfdEvent.Up.class).hasSize(1);
      assertThat(a.driver.snapshot().sessions())
          .as("in the order of the file")
          .extracting(s -> s.party().name())
          .containsExactly("10.77.0.9", "other");
    }
  }

  @Test
  void linkLocalNeighborsAreDistinguishedByInterface() {
    try (TestNet net = TestNet.dualStack();
        TestSpeaker a = new TestSpeaker(net.host(1));
        TestSpeaker b = new TestSpeaker(net.host(2))) {
      TestNet.ip("-n", a.namespace, "address", "add", "fe80::1/64", "dev", "eth0", "nodad");
      TestNet.ip("-n", b.namespace, "address", "add", "fe80::2/64", "dev", "eth0", "nodad");
      b.apply(between("fe80::2", "fe80::1"));
      a.apply(between("fe80::1", "fe80::2")).await(BfdState.UP);
      b.await(BfdState.UP);
    }
  }

  private static BfdSettings between(String ours, String theirs) {
    InetAddress own = InetAddress.ofLiteral(ours);
    return BfdSettings.of(
        theirs,
        new Endpoints(InetAddress.ofLiteral(theirs), own, "eth0", null, false),
        Timing.every(Duration.ofMillis(50), PATIENT));
  }

  /** B-20: what waited in the socket was no silence. */
  @Test
  void aStalledThreadTakesNobodyForDead() {
    try (TestNet net = TestNet.dualStack();
        TestSpeaker a = new TestSpeaker(net.host(1));
        TestSpeaker b = new TestSpeaker(net.host(2))) {
      b.apply(to(A, 50, 8));
      a.apply(to(B, 50, PATIENT)).await(BfdState.UP);
      a.await("fast", s -> s.detection().equals(Duration.ofMillis(400)));
      // A busy host may deliver b's first packet, which says Down, after its second.
      List<BfdEvent> ofTheStart = List.copyOf(a.events);
      for (int i = 0; i < 3; i++) {
        CompletableFuture<Void> stalled = new CompletableFuture<>();
        a.driver.requestSnapshot(_ -> {
          long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(500);
          while (end - System.nanoTime() > 0) {
            LockSupport.parkNanos(end - System.nanoTime());
          }
          stalled.complete(null);
        });
        stalled.join();
        a.await(
            "heard since",
            s -> s.sinceLastPacket() != null && s.sinceLastPacket().toMillis() < 100);
      }
      assertThat(a.events).containsExactlyElementsOf(ofTheStart);
    }
  }

  @Test
  void rubbishIsCountedAndDisturbsNothing() throws Exception {
    try (TestNet net = TestNet.dualStack();
        TestSpeaker a = new TestSpeaker(net.host(1));
        TestSpeaker b = new TestSpeaker(net.host(2))) {
      b.apply(to(A, 50, PATIENT));
      a.apply(to(B, 50, PATIENT)).await(BfdState.UP);
      Random random = new Random(7);
      try (Arena arena = Arena.ofConfined();
          UdpSocket socket = TestNet.in(b.namespace, () -> UdpSocket.open(Family.IPV4))) {
        socket.setTtl(255);
        MemorySegment packet = arena.allocate(80);
        var to = new PacketDestination(arena, InetAddress.ofLiteral(A), 3784, null, 0, -1);
        for (int i = 0; i < 2_000; i++) {
          byte[] bytes = new byte[random.nextInt(80)];
          random.nextBytes(bytes);
          if (bytes.length > 3 && i % 2 == 0) {
            bytes[0] = 0x20;
            bytes[3] = (byte) bytes.length;
          }
          MemorySegment.copy(bytes, 0, packet, ValueLayout.JAVA_BYTE, 0, bytes.length);
          assertThat(socket.send(packet, bytes.length, to)).isEqualTo(bytes.length);
        }
      }
      TestNet.await(
          "counted",
          () ->
              a.driver.snapshot().unmatched().values().stream().mapToLong(n -> n).sum()
                      + a.counter(BfdCounter.TTL)
                  == 2_000,
          () -> a.driver.snapshot().unmatched());
      assertThat(a.state()).isEqualTo(BfdState.UP);
      assertThat(a.events)
          .filteredOn(BfdEvent.PacketRejected.class::isInstance)
          .as("each reason is reported once")
          .hasSizeBetween(5, 15);
    }
  }

  /** B-11. */
  @Test
  void routedPacketsAreIgnored() {
    try (TestNet net = TestNet.dualStack();
        TestSpeaker a = new TestSpeaker(net.host(1));
        TestSpeaker b = new TestSpeaker(net.host(2))) {
      b.apply(to(A, 50, PATIENT).with(new Hops(254, 255)));
      a.apply(to(B, 50, PATIENT)).await("dropped", s -> s.count(BfdCounter.TTL) > 0);
      assertThat(a.counter(BfdCounter.RECEIVED)).isZero();
      a.apply(to(B, 50, PATIENT).with(new Hops(255, 254))).await(BfdState.UP);
    }
  }

  @Test
  void aWrongPasswordIsReportedWhileItsPacketsArrive() {
    try (TestNet net = TestNet.dualStack();
        TestSpeaker a = new TestSpeaker(net.host(1));
        TestSpeaker b = new TestSpeaker(net.host(2))) {
      BfdAuthentication ours = BfdAuthentication.of(BfdAuthentication.Kind.SIMPLE, 1, "ours");
      BfdAuthentication theirs = BfdAuthentication.of(BfdAuthentication.Kind.SIMPLE, 1, "theirs");
      b.apply(to(A, 50, PATIENT).with(theirs));
      a.apply(to(B, 50, PATIENT).with(ours))
          .await("dropped", s -> s.dropping() == BfdCounter.AUTH_FAILED);
      b.apply();
      a.await("silence", s -> s.dropping() == null);
      b.apply(to(A, 50, PATIENT).with(ours)).await(BfdState.UP);
      a.await("up", s -> s.state() == BfdState.UP && s.dropping() == null);
    }
  }

  // --- places -----------------------------------------------------------------------------------

  /** B-26. */
  @Test
  @Tag("rest")
  void aPortInUseIsReportedAndBoundWhenFree() {
    for (Kind kind : Kind.values()) {
      try (TestNet net = TestNet.dualStack();
          TestSpeaker a = new TestSpeaker(net.host(1));
          TestSpeaker b = new TestSpeaker(net.host(2))) {
        b.apply(to(A, 50, PATIENT));
        try (RealPeer other =
            new RealPeer(kind, a.namespace, Wish.every(50, PATIENT).between(A, "10.77.0.7"))) {
          TestNet.await(
              kind + " to take the port",
              () ->
                  TestNet.run(List.of("ip", "netns", "exec", a.namespace, "ss", "-Huln"))
                      .contains(":3784"),
              other::log);
          BfdEvent.PortHeld held = a.apply(to(B, 50, PATIENT)).awaitEvent(BfdEvent.PortHeld.class);
          assertThat(held.holder())
              .matches("(bfdd|bird|keepalived|keepalived_bfd) \\(process \\d+\\)");
          assertThat(a.session().waitsFor()).isEqualTo("another program has UDP port 3784");
        }
        BfdEvent.PortFree _ = a.awaitEvent(BfdEvent.PortFree.class);
        a.await(BfdState.UP);
      }
    }
  }

  @Test
  void anInterfaceMayAppearLaterAndBeRecreated() {
    try (TestNet net = TestNet.dualStack();
        TestSpeaker a = new TestSpeaker(net.host(1));
        TestSpeaker b = new TestSpeaker(net.host(2))) {
      b.apply(to(A, 50, PATIENT));
      for (int i = 0; i < 2; i++) {
        net.unplug(1);
        if (i == 0) {
          a.apply(to(B, 50, PATIENT));
          assertThat(a.awaitEvent(BfdEvent.SessionWaits.class).reason())
              .isEqualTo("there is no interface eth0");
        } else {
          BfdEvent.TimedOut _ = a.awaitEvent(BfdEvent.TimedOut.class);
        }
        net.plug(1);
        a.awaitUp(DETECTION);
      }
    }
  }

  /** Two sockets of one port. Where the kernel has no VRF, an interface stands for it. */
  @Test
  void eachVrfReceivesOnlyItsPackets() {
    try (TestNet net = TestNet.dualStack();
        TestSpeaker a = new TestSpeaker(net.host(1));
        TestSpeaker b = new TestSpeaker(net.host(2));
        TestSpeaker c = new TestSpeaker(net.host(3))) {
      TestNet.ip(
          "-n",
          a.namespace,
          "link",
          "add",
          "eth1",
          "type",
          "veth",
          "peer",
          "name",
          "eth1",
          "netns",
          c.namespace);
      @Nullable String vrf = null;
      try {
        TestNet.ip("-n", a.namespace, "link", "add", "blue", "type", "vrf", "table", "10");
        TestNet.ip("-n", a.namespace, "link", "set", "blue", "up");
        TestNet.ip("-n", a.namespace, "link", "set", "eth1", "master", "blue");
      } catch (IllegalStateException e) {
        vrf = "eth1";
      }
      TestNet.ip("-n", a.namespace, "link", "set", "eth1", "up");
      TestNet.ip("-n", c.namespace, "link", "set", "eth1", "up");
      TestNet.ip("-n", a.namespace, "address", "add", "10.79.0.1/24", "dev", "eth1");
      TestNet.ip("-n", c.namespace, "address", "add", "10.79.0.3/24", "dev", "eth1");
      Timing pace = Timing.every(Duration.ofMillis(50), PATIENT);
      b.apply(to(A, 50, PATIENT));
      c.apply(BfdSettings.of("a", Endpoints.to(InetAddress.ofLiteral("10.79.0.1")), pace));
      Endpoints blue = new Endpoints(InetAddress.ofLiteral("10.79.0.3"), null, "eth1", vrf, false);
      a.apply(to(B, 50, PATIENT), BfdSettings.of("blue", blue, pace));
      a.await("blue Up", s -> s.party().name().equals("blue") && s.state() == BfdState.UP);
      a.await("the other Up", s -> s.party().name().equals(B) && s.state() == BfdState.UP);
    }
  }

  /** Echo is returned by the kernel, where it forwards; only there we offer it (B-25). */
  @Test
  @Tag("rest")
  void echoIsOfferedWhereTheKernelReturnsIt() {
    for (boolean forwards : new boolean[] {true, false}) {
      try (TestNet net = TestNet.dualStack();
          TestSpeaker a = new TestSpeaker(net.host(1));
          RealPeer frr =
              new RealPeer(Kind.FRR, net.host(2), Wish.every(50, PATIENT).with("echo-mode"))) {
        TestNet.run(
            List.of(
                "ip",
                "netns",
                "exec",
                a.namespace,
                "sysctl",
                "-qw",
                "net.ipv4.conf.eth0.forwarding=" + (forwards ? 1 : 0)));
        Timing pace =
            new Timing(
                Duration.ofMillis(50),
                Duration.ofMillis(50),
                Duration.ofSeconds(1),
                PATIENT,
                Duration.ofMillis(50));
        a.apply(to(B, 50, PATIENT).with(pace)).await(BfdState.UP);
        a.await("many packets", s -> s.count(BfdCounter.RECEIVED) > 20);
        assertThat(a.events).as(frr.log()).hasOnlyElementsOfType(BfdEvent.Up.class);
      }
    }
  }
}
