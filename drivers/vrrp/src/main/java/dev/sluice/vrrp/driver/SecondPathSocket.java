package dev.sluice.vrrp.driver;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.socket.PacketSocket;
import dev.sluice.linux.socket.ProbePackets;
import dev.sluice.linux.socket.SocketFilter;
import dev.sluice.vrrp.codec.GratuitousArp;
import dev.sluice.vrrp.codec.Ipv4AddressBits;
import dev.sluice.vrrp.copy.AdvertCopyCodec;
import dev.sluice.vrrp.copy.AdvertCopyMessage;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Exchanges signed datagrams and ARP probes with one peer on the network of the VIPs. It uses plain
 * Ethernet frames, which need no address in that network and no rule in an IP firewall
 * (docs/development/vrrp.md#the-second-path). {@link SecondPathTransport} uses it on the VRRP
 * thread.
 */
final class SecondPathSocket implements AutoCloseable {
  /** IEEE 802's first EtherType for local use. */
  private static final int ETHER_TYPE = 0x88b5;

  private static final int SOURCE_MAC_OFFSET = 6;
  private static final int LENGTH_OFFSET = 14;
  private static final int DATAGRAM_OFFSET = 16;
  private static final int ARP_SENDER_OFFSET = 28;

  /** A jump in a socket filter has eight bits, which limits the values that it can compare. */
  private static final int MAX_FILTER_VALUES = 250;

  /** The interface, and the addresses of the {@code cluster} block that the signatures cover. */
  record Path(int ifindex, String device, InetAddress local, InetAddress peer) {}

  private final Path path;
  private final MemorySegment in = Arena.ofAuto().allocate(AdvertCopySocket.MAX_PACKET_BYTES);
  private final MemorySegment out = Arena.ofAuto().allocate(AdvertCopySocket.MAX_PACKET_BYTES);
  private final Listener datagrams;
  private final Listener arp;
  private boolean closed;

  private record Listener(PacketSocket socket, EventLoop.Watch watch) {
    static Listener open(Path path, int etherType, EventLoop loop, Runnable onReadable) {
      PacketSocket socket = PacketSocket.listen(path.ifindex(), etherType);
      try {
        return new Listener(socket, loop.watch(socket.fd(), EventLoop.READ, _ -> onReadable.run()));
      } catch (RuntimeException e) {
        socket.close();
        throw e;
      }
    }

    void close() {
      watch.close();
      socket.close();
    }
  }

  /**
   * Opens the sockets, and registers them with the event loop.
   *
   * @throws dev.sluice.linux.SyscallException if the device no longer exists
   */
  SecondPathSocket(Path path, EventLoop loop, Runnable onReadable) {
    this.path = path;
    datagrams = Listener.open(path, ETHER_TYPE, loop, onReadable);
    try {
      arp = Listener.open(path, ProbePackets.ETHER_TYPE_ARP, loop, onReadable);
    } catch (RuntimeException e) {
      datagrams.close();
      throw e;
    }
  }

  /**
   * Keeps all frames from the VRRP thread, except those with our keys, and ARP of these senders.
   */
  void filter(AdvertCopyCodec codec, List<InetAddress> arpSenders) {
    datagrams.socket.attachFilter(codec.filterByKeys(new SocketFilter(), DATAGRAM_OFFSET));
    List<Integer> words =
        arpSenders.stream()
            .filter(Inet4Address.class::isInstance)
            .map(Ipv4AddressBits::toInt)
            .toList();
    arp.socket.attachFilter(
        words.size() > MAX_FILTER_VALUES
            ? new SocketFilter()
            : new SocketFilter().anyWord(List.of(ARP_SENDER_OFFSET), words));
  }

  /** Sends a message. Errors are ignored here; they show up as a peer that does not respond. */
  void send(AdvertCopyCodec codec, AdvertCopyMessage message, MacAddress from, MacAddress to) {
    int length = codec.write(message, path.local(), path.peer(), out.asSlice(DATAGRAM_OFFSET));
    out.asByteBuffer()
        .put(to.bytes())
        .put(from.bytes())
        .putShort((short) ETHER_TYPE)
        .putShort((short) length);
    int _ = datagrams.socket.send(path.ifindex(), out, DATAGRAM_OFFSET + length);
  }

  /** Asks by ARP who has an address. */
  void probe(MacAddress from, Inet4Address target) {
    int length = ProbePackets.arpProbe(from, MacAddress.BROADCAST, target, out);
    int _ = arp.socket.send(path.ifindex(), out, length);
  }

  /** Reads up to {@code max} frames, and passes on the authentic messages of the peer. */
  void readMessages(
      AdvertCopyCodec codec, int max, BiConsumer<AdvertCopyMessage, MacAddress> handler) {
    int size;
    for (int i = 0; i < max && !closed && (size = datagrams.socket.receive(in)) >= 0; i++) {
      int length = Short.toUnsignedInt(in.asByteBuffer().getShort(LENGTH_OFFSET));
      AdvertCopyMessage message =
          DATAGRAM_OFFSET + length > size
              ? null
              : codec.read(in.asSlice(DATAGRAM_OFFSET, length), path.peer(), path.local());
      if (message != null) {
        handler.accept(message, sourceMac());
      }
    }
  }

  /** Reads up to {@code max} ARP packets, and passes on the addresses of their senders. */
  void readArp(int max, BiConsumer<InetAddress, MacAddress> handler) {
    int size;
    for (int i = 0; i < max && !closed && (size = arp.socket.receive(in)) >= 0; i++) {
      if (size >= GratuitousArp.LENGTH) {
        ByteBuffer frame = in.asByteBuffer();
        handler.accept(Ipv4AddressBits.of(frame.getInt(ARP_SENDER_OFFSET)), sourceMac());
      }
    }
  }

  private MacAddress sourceMac() {
    byte[] mac = new byte[6];
    in.asByteBuffer().get(SOURCE_MAC_OFFSET, mac);
    return MacAddress.of(mac);
  }

  @Override
  public void close() {
    closed = true;
    datagrams.close();
    arp.close();
  }
}
