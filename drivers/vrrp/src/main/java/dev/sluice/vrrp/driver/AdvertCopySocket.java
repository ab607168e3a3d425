package dev.sluice.vrrp.driver;

import static dev.sluice.vrrp.copy.AdvertCopyCodec.UDP_HEADER;

import dev.sluice.linux.Errno;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.socket.PacketBuffer;
import dev.sluice.linux.socket.PacketDestination;
import dev.sluice.linux.socket.RawIpSocket;
import dev.sluice.vrrp.codec.AdvertEncoder;
import dev.sluice.vrrp.copy.AdvertCopyCodec;
import dev.sluice.vrrp.copy.AdvertCopyMessage;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * The socket over which this host exchanges advert copies with one peer on one interface. A copy is
 * a VRRP advert that is sent a second time, as an authenticated UDP datagram, in case the network
 * blocks VRRP itself.
 *
 * <p>Copies share their UDP port with connection sync, which replicates connections between the
 * peers. Connection sync has bound that port, so this class uses a raw socket. The kernel gives the
 * raw socket a clone of each datagram that has passed the firewall and carries one of our key IDs.
 * As a result, neither sync datagrams nor a flood from an outsider can fill this socket's queue or
 * wake the VRRP thread.
 *
 * <p>{@link AdvertCopyTransport} creates these sockets and uses them on the VRRP thread.
 */
final class AdvertCopySocket implements AutoCloseable {
  /** The offset of the checksum in the UDP header. */
  private static final int CHECKSUM_OFFSET = 6;

  private static final int RECEIVE_BUFFER_BYTES = 1 << 20;

  /** The size of the send and receive buffers. 60 bytes is the maximum length of an IPv4 header. */
  static final int MAX_PACKET_BYTES =
      60 + UDP_HEADER + AdvertCopyCodec.HEADER_BYTES + VrrpEventLoop.MAX_RECEIVE_BYTES;

  /**
   * The two endpoints of an exchange of copies, and the interface between them.
   *
   * @param ifindex the index of {@code device}, which changes if the device is recreated under the
   *     same name
   * @param device the interface or VRF, or null for a unicast instance that has neither
   */
  record Path(
      int ifindex, @Nullable String device, InetAddress local, InetAddress peer, int port) {}

  private final Path path;
  private final RawIpSocket socket;
  private final PacketDestination target;
  private final EventLoop.Watch watch;
  private AdvertCopyCodec codec;

  /**
   * Opens the socket, and registers it with the event loop.
   *
   * @throws dev.sluice.linux.SyscallException if the device or the local address no longer exists
   */
  AdvertCopySocket(Path path, AdvertCopyCodec codec, EventLoop loop, Runnable onReadable) {
    this.path = path;
    this.codec = codec;
    target = new PacketDestination(Arena.ofAuto(), path.peer(), null, 0, -1);
    socket = RawIpSocket.open(RawIpSocket.Family.of(path.local()), AdvertCopyCodec.IP_PROTOCOL);
    try {
      useKeys(codec);
      if (!(path.local() instanceof Inet4Address)) {
        socket.setChecksumOffset(CHECKSUM_OFFSET);
      }
      socket.setTos(AdvertEncoder.TOS);
      // 6 is the highest queueing priority (SO_PRIORITY) that needs no privilege.
      socket.setPriority(6);
      socket.forceReceiveBuffer(RECEIVE_BUFFER_BYTES);
      if (path.device() != null) {
        socket.bindDevice(path.device());
      }
      socket.bind(path.local());
      watch = loop.watch(socket.fd(), EventLoop.READ, _ -> onReadable.run());
    } catch (RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  /** Signs with the keys of the given codec from now on, and accepts only those keys. */
  void useKeys(AdvertCopyCodec newCodec) {
    codec = newCodec;
    socket.attachFilter(codec.filterByPortAndKeys(path.port()));
  }

  /** Sends a message. Errors are ignored here; they show up as a peer that does not respond. */
  void send(AdvertCopyMessage message, MemorySegment buffer) {
    int length =
        UDP_HEADER + codec.write(message, path.local(), path.peer(), buffer.asSlice(UDP_HEADER));
    short port = (short) path.port();
    // Write the UDP header with a zero checksum. The checksum is optional for IPv4, and the kernel
    // fills it in for IPv6.
    buffer
        .asByteBuffer()
        .putShort(port)
        .putShort(port)
        .putShort((short) length)
        .putShort((short) 0);
    int _ = socket.send(buffer, length, target);
  }

  /** Reads the next datagram into a buffer. Returns false if no datagram is queued. */
  boolean receive(PacketBuffer packet) {
    int length;
    do {
      length = socket.receive(packet);
    } while (length == -Errno.EINTR);
    return length >= 0;
  }

  /**
   * Returns the message in a received datagram, or null unless it is authentic and from the peer.
   */
  @Nullable AdvertCopyMessage decode(PacketBuffer packet) {
    // A raw IPv4 socket delivers the IP header, whose IHL field gives its length in 32-bit words. A
    // raw IPv6 socket does not deliver the header.
    int ipHeaderBytes = packet.ipv4() ? (packet.data().asByteBuffer().get(0) & 0xf) * 4 : 0;
    int start = ipHeaderBytes + UDP_HEADER;
    return packet.length() < start || !packet.source().equals(path.peer())
        ? null
        : codec.read(
            packet.data().asSlice(start, packet.length() - start), path.peer(), path.local());
  }

  /** Returns the socket's drop counter; see {@link RawIpSocket#dropped}. */
  int dropped() {
    return socket.dropped();
  }

  @Override
  public void close() {
    watch.close();
    socket.close();
  }
}
