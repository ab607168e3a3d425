package dev.sluice.linux.socket;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.TwoNamespaces;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.socket.DestinationTap.Frame;
import java.lang.foreign.Arena;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("netns")
@Timeout(120)
class DestinationTapTest {
  private static final MacAddress ROUTER = MacAddress.parse("02:00:00:00:00:fe");
  private static final MacAddress DIRECTOR = MacAddress.parse("02:01:00:00:00:fe");

  private static Link link(String name) {
    try (RtnetlinkClient netlink = RtnetlinkClient.open()) {
      return netlink.link(name).orElseThrow();
    }
  }

  private static void send(
      PacketSocket socket, Link from, MacAddress sender, MacAddress station, InetAddress to) {
    send(socket, from, sender, station, to, to);
  }

  private static void send(
      PacketSocket socket,
      Link from,
      MacAddress sender,
      MacAddress station,
      InetAddress source,
      InetAddress to) {
    boolean ipv4 = to instanceof Inet4Address;
    ByteBuffer frame = ByteBuffer.allocate(60).put(station.bytes()).put(sender.bytes());
    frame.putShort((short) (ipv4 ? 0x0800 : 0x86dd)).put(ipv4 ? 30 : 38, to.getAddress());
    frame.put(ipv4 ? 26 : 22, source.getAddress());
    try (Arena arena = Arena.ofConfined()) {
      assertThat(socket.send(from.index(), arena.allocateFrom(JAVA_BYTE, frame.array()), 60))
          .isEqualTo(60);
    }
  }

  /** Every second address is selected, with the top bit of its last word set or not. */
  @ParameterizedTest
  @CsvSource({"%d.0.2.1, 1", "%d.0.2.1, 110", "2001:db8::%x00:1, 110"})
  void onlyFramesForThisHostAndASelectedAddressFromOtherSendersAreSampled(String form, int count)
      throws Exception {
    List<InetAddress> all =
        IntStream.range(1, 1 + 2 * count)
            .mapToObj(i -> InetAddress.ofLiteral(form.formatted(i)))
            .toList();
    List<InetAddress> selected = IntStream.range(0, count).mapToObj(i -> all.get(2 * i)).toList();
    try (TwoNamespaces pair = TwoNamespaces.make()) {
      Link left = pair.inLeft(() -> link("left"));
      Link right = pair.inRight(() -> link("right"));
      try (PacketSocket sender = pair.inLeft(PacketSocket::open);
          DestinationTap tap = pair.inRight(() -> DestinationTap.open(right.index()))) {
        tap.select(selected, List.of(DIRECTOR));
        List<Frame> seen = new ArrayList<>();
        for (InetAddress address : all) {
          send(sender, left, DIRECTOR, right.mac(), address);
          send(sender, left, MacAddress.parse("02:00:00:00:00:01"), DIRECTOR, address);
          send(sender, left, ROUTER, right.mac(), address);
          seen.addAll(tap.read());
        }
        while (seen.size() < count && !Thread.currentThread().isInterrupted()) {
          seen.addAll(tap.read());
        }
        assertThat(seen)
            .containsExactlyInAnyOrderElementsOf(
                selected.stream().map(a -> new Frame(a, a, ROUTER)).toList());
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"192.0.2.", "2001:db8::"})
  void onlyWhatASelectedSourceRoutesThroughThisHostIsSampled(String network) throws Exception {
    InetAddress own = InetAddress.ofLiteral(network + 1);
    InetAddress server = InetAddress.ofLiteral(network + 2);
    InetAddress client = InetAddress.ofLiteral(network + 3);
    try (TwoNamespaces pair = TwoNamespaces.make()) {
      Link left = pair.inLeft(() -> link("left"));
      Link right = pair.inRight(() -> link("right"));
      try (PacketSocket sender = pair.inLeft(PacketSocket::open);
          DestinationTap tap = pair.inRight(() -> DestinationTap.open(0))) {
        tap.selectRouted(List.of(server), List.of(own));
        send(sender, left, ROUTER, right.mac(), server, own);
        send(sender, left, ROUTER, right.mac(), client, server);
        send(sender, left, ROUTER, DIRECTOR, server, server);
        send(sender, left, ROUTER, right.mac(), server, client);
        List<Frame> seen = new ArrayList<>();
        while (seen.isEmpty() && !Thread.currentThread().isInterrupted()) {
          seen.addAll(tap.read());
        }
        assertThat(seen).containsExactly(new Frame(server, client, ROUTER));
      }
    }
  }
}
