package dev.sluice.bfd.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Endpoints;
import dev.sluice.bfd.BfdSettings.Timing;
import dev.sluice.bfd.BfdState;
import dev.sluice.linux.socket.PacketDestination;
import dev.sluice.linux.socket.RawIpSocket.Family;
import dev.sluice.linux.socket.UdpSocket;
import dev.sluice.linux.testing.TestNet;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Packets of senders that are not the neighbour. */
@Tag("netns")
class UnknownSendersNetnsTest {
  private static final String A = "10.77.0.1";
  private static final String B = "10.77.0.2";
  private static final int PATIENT = 60;

  /** AdminDown, as a neighbour says it that knows no discriminator of ours. */
  private static final byte[] ADMIN_DOWN =
      HexFormat.of().parseHex("200003180000000700000000000f4240000f424000000000");

  /** As a {@code bfd_instance} has it: no interface is named. */
  private static BfdSettings session(String peer) {
    return BfdSettings.of(
        peer,
        Endpoints.to(InetAddress.ofLiteral(peer)),
        Timing.every(Duration.ofMillis(50), PATIENT));
  }

  private static void reversePathFilterOff(String namespace) {
    for (String device : List.of("all", "eth1")) {
      String _ =
          TestNet.run(
              List.of(
                  "ip",
                  "netns",
                  "exec",
                  namespace,
                  "sysctl",
                  "-qw",
                  "net.ipv4.conf." + device + ".rp_filter=0"));
    }
  }

  /** B-28. */
  @Test
  void aPacketFromAnotherSegmentEndsNothing() {
    try (TestNet net = TestNet.dualStack();
        TestSpeaker a = new TestSpeaker(net.host(1));
        TestSpeaker b = new TestSpeaker(net.host(2))) {
      String forger = net.host(3);
      net.unplug(3);
      TestNet.connect(a.namespace, "eth1", forger, "eth1");
      TestNet.ip("-n", a.namespace, "address", "add", "10.79.0.1/24", "dev", "eth1");
      TestNet.ip("-n", forger, "address", "add", B + "/24", "dev", "eth1");
      reversePathFilterOff(a.namespace);
      b.apply(session(A));
      a.apply(session(B)).await(BfdState.UP);
      b.await(BfdState.UP);
      TestNet.await(
          "the forged packet to be dropped",
          () -> {
            forge(forger);
            return a.counter(BfdCounter.INTERFACE) > 0;
          },
          a.driver::snapshot);
      assertThat(a.state()).isEqualTo(BfdState.UP);
      assertThat(a.awaitEvent(BfdEvent.PacketRejected.class).reason())
          .isEqualTo(BfdCounter.INTERFACE);
      assertThat(a.events).filteredOn(BfdEvent.Down.class::isInstance).isEmpty();
    }
  }

  private static void forge(String namespace) {
    forge(namespace, 1);
  }

  private static void forge(String namespace, int times) {
    String _ =
        TestNet.in(
            namespace,
            () -> {
              try (Arena arena = Arena.ofConfined();
                  UdpSocket socket = UdpSocket.open(Family.IPV4)) {
                socket.setTtl(255);
                MemorySegment packet = arena.allocate(ADMIN_DOWN.length);
                packet.copyFrom(MemorySegment.ofArray(ADMIN_DOWN));
                var to = new PacketDestination(arena, InetAddress.ofLiteral(A), 3784, null, 0, -1);
                int sent = 0;
                for (int i = 0; i < times; i++) {
                  sent += socket.send(packet, ADMIN_DOWN.length, to);
                }
                return "sent " + sent;
              }
            });
  }

  /** B-28: as when a cable is replaced, or an interface becomes a port of a bridge. */
  @Test
  void aNeighbourThatIsReachedByAnotherInterfaceGoesOn() {
    try (TestNet net = TestNet.dualStack();
        TestSpeaker a = new TestSpeaker(net.host(1));
        TestSpeaker b = new TestSpeaker(net.host(2))) {
      b.apply(session(A));
      a.apply(session(B)).await(BfdState.UP);
      b.await(BfdState.UP);
      net.plugSecond(1);
      TestNet.all(
          a.namespace, "address delete " + A + "/24 dev eth0", "address add " + A + "/24 dev eth1");
      TestNet.ip("-n", b.namespace, "neighbour", "flush", "dev", "eth0");
      long heard = a.counter(BfdCounter.RECEIVED);
      a.await("goes on", s -> s.count(BfdCounter.RECEIVED) > heard + 20);
      assertThat(a.events).filteredOn(BfdEvent.Down.class::isInstance).isEmpty();
      assertThat(b.events).filteredOn(BfdEvent.Down.class::isInstance).isEmpty();
    }
  }

  /** B-29. */
  @Test
  void aCrowdOfStrangersIsLeftToTheKernel() throws Exception {
    try (TestNet net = TestNet.dualStack();
        TestSpeaker a = new TestSpeaker(net.host(1));
        TestSpeaker b = new TestSpeaker(net.host(2));
        TestSpeaker c = new TestSpeaker(net.host(3))) {
      b.apply(session(A));
      a.apply(session(B)).await(BfdState.UP);
      b.await(BfdState.UP);
      TestNet.await(
          "the kernel to drop packets",
          () -> {
            forge(c.namespace, 100);
            return a.events.stream().anyMatch(BfdEvent.Warning.class::isInstance)
                && drops(a.namespace) > 0;
          },
          () -> a.events);
      assertThat(a.awaitEvent(BfdEvent.Warning.class).text())
          .startsWith("more than 200 packets a second come to UDP port 3784")
          .contains("from 10.77.0.3");
      long heard = a.counter(BfdCounter.RECEIVED);
      a.await("goes on", s -> s.count(BfdCounter.RECEIVED) > heard + 20);
      assertThat(a.events).filteredOn(BfdEvent.Down.class::isInstance).isEmpty();
      // A neighbour that is configured now is heard at once.
      c.apply(session(A));
      a.apply(session(B), session("10.77.0.3"));
      c.await(BfdState.UP);
    }
  }

  /** The packets dropped at port 3784: the last column of the kernel's table. */
  private static long drops(String namespace) {
    return TestNet.run(List.of("ip", "netns", "exec", namespace, "cat", "/proc/net/udp"))
        .lines()
        .filter(line -> line.contains(":0EC8 "))
        .mapToLong(line -> Long.parseLong(line.strip().split(" +", -1)[12]))
        .sum();
  }

  /** RFC 5883 4. */
  @Test
  void aNeighbourHasASessionOfEachKind() {
    try (TestNet net = TestNet.dualStack();
        TestSpeaker a = new TestSpeaker(net.host(1));
        TestSpeaker b = new TestSpeaker(net.host(2))) {
      b.apply(session(A), far(A));
      a.apply(session(B), far(B));
      for (String name : List.of(B, "far")) {
        a.await(name, s -> s.party().name().equals(name) && s.state() == BfdState.UP);
      }
      b.apply(session(A));
      a.await("far ends", s -> s.party().name().equals("far") && s.state() != BfdState.UP);
      assertThat(a.state()).as("the other one").isEqualTo(BfdState.UP);
    }
  }

  private static BfdSettings far(String peer) {
    return BfdSettings.of(
        "far",
        new Endpoints(InetAddress.ofLiteral(peer), null, null, null, true),
        Timing.every(Duration.ofMillis(50), PATIENT));
  }
}
