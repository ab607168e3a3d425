package dev.sluice.bench.takeover;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.lab.LabHost;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.socket.PacketSocket;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/**
 * Connects the clients' host to the router, and delays its frames by 20 ms to give the lab a
 * realistic round-trip time. It replaces netem, which not every kernel has.
 *
 * <p>The clients' gateway has a MAC address that no interface owns. The delay line reads the frames
 * for that address from a packet socket as they leave, and later sends them again to the router's
 * MAC address. It runs on the thread of the {@link TrafficLoop}.
 */
final class DelayLine implements AutoCloseable {
  static final int ROUND_TRIP_MILLIS = 20;
  private static final String NOBODY = "02:00:00:00:00:01";
  private static final String ROUTER = "02:00:00:00:00:02";

  private final byte[] nobody = MacAddress.parse(NOBODY).bytes();
  private final byte[] router = MacAddress.parse(ROUTER).bytes();
  private final MemorySegment buffer = Arena.ofAuto().allocate(2048);
  private final TrafficLoop loop;
  private final int ifindex;
  private final PacketSocket socket;

  /** The loop runs in the namespace of {@code clients}. */
  DelayLine(Network network, LabHost clients, TrafficLoop loop) {
    this.loop = loop;
    Network.ip(
        network.router,
        Family.IPV4,
        "link add name eth1 up address %s type veth peer name eth0 netns %s\n"
            .formatted(ROUTER, clients.namespace()));
    clients.ip("link", "set", "eth0", "up");
    clients.exec("ethtool", "-K", "eth0", "tx", "off"); // else frames lack their checksums
    clients.sysctl("net.ipv6.ip_nonlocal_bind", "1");
    network.families.forEach(family -> route(network.router, clients, family));
    ifindex = clients.ifindex("eth0");
    socket = loop.call(() -> PacketSocket.listen(ifindex, PacketSocket.ALL));
    socket.forceReceiveBuffer(32 << 20);
    loop.execute(() -> loop.always(this::receive));
  }

  private static void route(LabHost router, LabHost clients, Family family) {
    Network.ip(
        router,
        family,
        """
        addr add %s dev eth1
        route add %s via %s2
        """
            .formatted(family.withLength(family.uplink + 1), family.clients, family.uplink));
    Network.ip(
        clients,
        family,
        """
        addr add %1$s dev eth0
        route add local %2$s dev lo
        neighbour add %3$s3 lladdr %4$s dev eth0
        route add default via %3$s3
        """
            .formatted(
                family.withLength(family.uplink + 2), family.clients, family.uplink, NOBODY));
  }

  private void receive() {
    for (int bytes = socket.receive(buffer); bytes > 0; bytes = socket.receive(buffer)) {
      byte[] frame = buffer.asSlice(0, bytes).toArray(JAVA_BYTE);
      if (Arrays.equals(frame, 0, nobody.length, nobody, 0, nobody.length)) {
        System.arraycopy(router, 0, frame, 0, router.length);
        loop.after(ROUND_TRIP_MILLIS * TrafficLoop.MILLISECOND, () -> send(frame));
      }
    }
  }

  private void send(byte[] frame) {
    buffer.copyFrom(MemorySegment.ofArray(frame));
    int result = socket.send(ifindex, buffer, frame.length);
    if (result != frame.length) {
      throw new IllegalStateException("the delay line lost a frame: errno " + -result);
    }
  }

  /** To be called after the loop has ended. */
  @Override
  public void close() {
    socket.close();
  }
}
