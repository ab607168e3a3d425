package dev.sluice.plane.ipvs;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.lab.Await;
import dev.sluice.lab.ExternalCommand;
import dev.sluice.lab.LabHost;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.socket.PacketSocket;
import dev.sluice.linux.socket.RawIpSocket;
import dev.sluice.lvs.contract.PlaneContract;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;

/**
 * The far end of the cable of a director with 192.0.2.10: sends single packets of the client
 * 198.51.100.1, and sees what becomes of them. Servers 10.2.0.11 to 13 have hardware addresses that
 * end in their number. For the thread of one test.
 */
final class Wire implements AutoCloseable {
  static final int SYN = 0x02;
  static final int ACK = 0x10;

  /** Where the IP header begins in a frame. */
  static final int IP = 14;

  private static final int ETH_P_IP = 0x0800;
  private static final int ICMP = 1;
  private static final int TCP = 6;
  private static final int UDP = 17;
  private static final int EXPERIMENTAL = 253;
  private static final int IFINDEX = 50;

  /** Only the end that comes up last sends at once, and our markers must not get lost. */
  private static final String SETUP =
      """
      link add c0 index 50 type veth peer name d0 index 51 address 02:00:00:00:00:fe
      link set d0 up
      link set c0 up
      address add 10.2.0.254/24 dev d0
      address add 192.0.2.10/32 dev d0
      route add 198.51.100.0/24 dev d0
      neighbour add 198.51.100.1 lladdr 02:00:00:00:00:01 dev d0
      neighbour add 10.2.0.11 lladdr 02:00:00:00:00:0b dev d0
      neighbour add 10.2.0.12 lladdr 02:00:00:00:00:0c dev d0
      neighbour add 10.2.0.13 lladdr 02:00:00:00:00:0d dev d0
      """;

  private final Arena arena = Arena.ofConfined();
  private final MemorySegment buffer = arena.allocate(2048);
  private final PacketSocket cable;
  private final RawIpSocket tcpAtHost = RawIpSocket.open(TCP);
  private final RawIpSocket udpAtHost = RawIpSocket.open(UDP);
  private final RawIpSocket marker = RawIpSocket.open(EXPERIMENTAL);
  private byte[] frame = {};

  Wire(LabHost director) {
    List<String> ip = List.of("ip", "-n", director.namespace(), "-batch", "-");
    ExternalCommand.run(ip, SETUP, Duration.ofMinutes(1)).orThrow();
    Sysctl.write("net.ipv4.icmp_ratemask", "0");
    cable = PacketSocket.listen(IFINDEX, ETH_P_IP);
    // Until the kernel has noticed the carrier, the director's end sends nothing.
    Await.until(
        "the cable to carry",
        Duration.ofMinutes(1),
        () -> send(UDP, datagram(9, 9), udpAtHost) == PlaneContract.PASSED && frame.length > 0);
  }

  /** As {@link PlaneContract.Subject#tcp}. */
  int tcp(int clientPort, int flags) {
    ByteBuffer segment = ByteBuffer.allocate(20).putShort((short) clientPort).putShort((short) 80);
    segment.putInt(1).putInt(1).put((byte) 0x50).put((byte) flags).putShort((short) 1000);
    return send(TCP, segment.array(), tcpAtHost);
  }

  /** As {@link PlaneContract.Subject#udp}. */
  int udp(int clientPort) {
    return send(UDP, datagram(clientPort, 53), udpAtHost);
  }

  /** The frame that the last packet caused. */
  ByteBuffer frame() {
    return ByteBuffer.wrap(frame);
  }

  private static byte[] datagram(int from, int to) {
    return ByteBuffer.allocate(28)
        .putShort((short) from)
        .putShort((short) to)
        .putShort((short) 28)
        .array();
  }

  private int send(int protocol, byte[] payload, RawIpSocket atHost) {
    put(protocol, payload);
    // The guest has one processor, and so one queue. Behind the first marker the packet has been
    // handled, behind the second one what it caused.
    for (int i = 0; i < 2; i++) {
      put(EXPERIMENTAL, new byte[8]);
      Await.until("a marker", Duration.ofMinutes(1), () -> marker.receive(buffer) > 0);
    }
    boolean passed = atHost.receive(buffer) > 0;
    frame = buffer.asSlice(0, Math.max(0, cable.receive(buffer))).toArray(JAVA_BYTE);
    if (passed) {
      return PlaneContract.PASSED;
    }
    if (frame.length == 0) {
      return PlaneContract.DROPPED;
    }
    return frame[IP + 9] == ICMP ? PlaneContract.REFUSED : frame[5];
  }

  private void put(int protocol, byte[] payload) {
    ByteBuffer out = ByteBuffer.allocate(IP + 20 + payload.length);
    out.put(HexFormat.of().parseHex("0200000000fe" + "020000000001" + "0800" + "4500"));
    out.putShort((short) (20 + payload.length)).putInt(0).put((byte) 64).put((byte) protocol);
    out.putShort((short) 0).put(InetAddress.ofLiteral("198.51.100.1").getAddress());
    out.put(InetAddress.ofLiteral("192.0.2.10").getAddress()).put(payload);
    int sum = 0;
    for (int at = IP; at < IP + 20; at += 2) {
      sum += out.getChar(at);
    }
    out.putShort(IP + 10, (short) ~(sum % 0xffff));
    buffer.copyFrom(MemorySegment.ofArray(out.array()));
    if (cable.send(IFINDEX, buffer, out.capacity()) < 0) {
      throw new AssertionError("cannot send a frame");
    }
  }

  @Override
  public void close() {
    cable.close();
    tcpAtHost.close();
    udpAtHost.close();
    marker.close();
    arena.close();
  }
}
