package dev.sluice.vrrp.driver;

import static dev.sluice.vrrp.copy.CopyCodec.UDP_HEADER;

import dev.sluice.linux.Errno;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.socket.PacketBuffer;
import dev.sluice.linux.socket.PacketDestination;
import dev.sluice.linux.socket.RawIpSocket;
import dev.sluice.vrrp.codec.AdvertEncoder;
import dev.sluice.vrrp.copy.CopyCodec;
import dev.sluice.vrrp.copy.CopyMessage;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Sends and receives the datagrams of one peer on one interface.
 *
 * <p>Connection sync owns the UDP port. This is a raw socket, to which the kernel gives a clone of
 * each datagram that has passed the firewall and has one of our key IDs. So neither records nor a
 * stranger's flood share a queue with the copies, or wake the VRRP thread.
 */
final class CopySocket implements AutoCloseable {
  private static final int CHECKSUM_OFFSET = 6;
  private static final int RECEIVE_BUFFER = 1 << 20;

  /** The size of the buffers for sending and receiving. */
  static final int MAX_BYTES = 60 + UDP_HEADER + CopyCodec.HEADER_BYTES + VrrpEngine.RECEIVE_BYTES;

  /**
   * The two ends, and the way between them.
   *
   * @param ifindex of {@code device}, which may be created again under the same name
   * @param device the interface or VRF; null: a unicast instance has neither
   */
  record Path(
      int ifindex, @Nullable String device, InetAddress local, InetAddress peer, int port) {}

  private final Path path;
  private final RawIpSocket socket;
  private final PacketDestination target;
  private final EventLoop.Watch watch;
  private CopyCodec codec;

  /**
   * Opens the socket.
   *
   * @throws dev.sluice.linux.SyscallException the device or the address has gone
   */
  CopySocket(Path path, CopyCodec codec, EventLoop loop, Runnable readable) {
    this.path = path;
    this.codec = codec;
    target = new PacketDestination(Arena.ofAuto(), path.peer(), null, 0, -1);
    socket = RawIpSocket.open(RawIpSocket.Family.of(path.local()), CopyCodec.IP_PROTOCOL);
    try {
      useKeys(codec);
      if (!(path.local() instanceof Inet4Address)) {
        socket.setChecksumOffset(CHECKSUM_OFFSET);
      }
      socket.setTos(AdvertEncoder.TOS);
      socket.setPriority(6);
      socket.forceReceiveBuffer(RECEIVE_BUFFER);
      if (path.device() != null) {
        socket.bindDevice(path.device());
      }
      socket.bind(path.local());
      watch = loop.watch(socket.fd(), EventLoop.READ, _ -> readable.run());
    } catch (RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  /** Signs with these keys from now on, and accepts only them. */
  void useKeys(CopyCodec next) {
    codec = next;
    socket.accept(codec.withOurKeysTo(path.port()));
  }

  /** Sends a message; a failure shows as a peer that does not answer. */
  void send(CopyMessage message, MemorySegment buffer) {
    int length =
        UDP_HEADER + codec.write(message, path.local(), path.peer(), buffer.asSlice(UDP_HEADER));
    short port = (short) path.port();
    // IPv4 needs no UDP checksum, and the kernel fills in that of IPv6.
    buffer
        .asByteBuffer()
        .putShort(port)
        .putShort(port)
        .putShort((short) length)
        .putShort((short) 0);
    int _ = socket.send(buffer, length, target);
  }

  /** Reads the next datagram into a buffer; false: none is waiting. */
  boolean receive(PacketBuffer in) {
    int length;
    do {
      length = socket.receive(in);
    } while (length == -Errno.EINTR);
    return length >= 0;
  }

  /** The message in a received datagram; null: it is not an authentic one from the peer. */
  @Nullable CopyMessage decode(PacketBuffer in) {
    int ipHeader = in.ipv4() ? (in.data().asByteBuffer().get(0) & 0xf) * 4 : 0;
    int start = ipHeader + UDP_HEADER;
    return in.length() < start || !in.source().equals(path.peer())
        ? null
        : codec.read(in.data().asSlice(start, in.length() - start), path.peer(), path.local());
  }

  /** See {@link RawIpSocket#dropped}. */
  int dropped() {
    return socket.dropped();
  }

  @Override
  public void close() {
    watch.close();
    socket.close();
  }
}
