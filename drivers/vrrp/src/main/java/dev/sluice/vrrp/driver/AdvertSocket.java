package dev.sluice.vrrp.driver;

import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.socket.RawIpSocket;
import dev.sluice.vrrp.codec.Advert;
import dev.sluice.vrrp.codec.AdvertEncoder;
import dev.sluice.vrrp.codec.IpsecAhAuthenticator;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A raw IP socket that sends and receives VRRP adverts. All instances with the same {@link Key}
 * (interface, address family, and multicast group or unicast source) share one socket, which
 * indexes them by virtual router ID (VRID).
 *
 * <p>{@link AdvertTransport} opens, reads and closes these sockets on the VRRP thread.
 */
final class AdvertSocket implements AutoCloseable {
  /**
   * Holds about 2,000 adverts while the VRRP thread is stalled. That is two seconds of adverts for
   * 1,000 instances, and far more than Master_Down_Interval for a single instance.
   */
  private static final int DEFAULT_RECEIVE_BUFFER_BYTES = 1 << 20;

  /** The offset of the checksum in a VRRP message. */
  private static final int CHECKSUM_OFFSET = 6;

  /**
   * The socket's settings. Instances with equal keys share a socket.
   *
   * @param ifindex the index of the interface or VRF, or 0 for a unicast instance that has neither
   * @param unicastSource the local address to bind to, or null for multicast
   * @param group the multicast group to join, or null for unicast
   * @param usesAh whether adverts carry an IPsec Authentication Header, and so arrive as IP
   *     protocol 51
   */
  record Key(
      RawIpSocket.Family family,
      int ifindex,
      @Nullable String device,
      @Nullable InetAddress unicastSource,
      @Nullable InetAddress group,
      boolean usesAh) {}

  final Key key;
  final RawIpSocket socket;
  final List<RunningInstance> instances = new ArrayList<>();

  /** For each VRID, the first instance that uses the VRID on this socket. */
  private final @Nullable RunningInstance[] firstByVrid = new RunningInstance[256];

  private final int[] countByVrid = new int[256];
  private EventLoop.@Nullable Watch watch;

  /** The {@code kernel_rx_buf_size} that the socket has, or 0 for the default. */
  private long receiveBufferBytes;

  private AdvertSocket(Key key, RawIpSocket socket) {
    this.key = key;
    this.socket = socket;
  }

  /**
   * Opens and binds a socket. A multicast socket also joins its group.
   *
   * @param receiveBufferBytes the size of the receive buffer, or 0 for the default
   * @throws dev.sluice.linux.SyscallException if the process lacks CAP_NET_RAW, or the source
   *     address does not exist
   */
  static AdvertSocket open(Key key, long receiveBufferBytes) {
    RawIpSocket socket =
        RawIpSocket.open(
            key.family(), key.usesAh() ? IpsecAhAuthenticator.IP_PROTOCOL : Advert.IP_PROTOCOL);
    try {
      if (key.family() == RawIpSocket.Family.IPV4) {
        socket.setHeaderIncluded(true);
      } else {
        socket.setChecksumOffset(CHECKSUM_OFFSET);
        // A virtual MAC device sends from its parent interface's address, which is not assigned to
        // the device itself.
        socket.setFreebind(true);
      }
      socket.setTos(AdvertEncoder.TOS);
      // 6 is the highest queueing priority (SO_PRIORITY) that needs no privilege.
      socket.setPriority(6);
      AdvertSocket opened = new AdvertSocket(key, socket);
      opened.setReceiveBuffer(receiveBufferBytes);
      if (key.device() != null) {
        socket.bindDevice(key.device());
      }
      InetAddress group = key.group();
      if (group != null) {
        socket.setMulticastAll(false);
        socket.setMulticastLoop(false);
        socket.setMulticastTtl(255);
        socket.setMulticastInterface(key.ifindex());
        socket.bind(group);
        socket.joinMulticast(group, key.ifindex());
      } else if (key.unicastSource() != null) {
        socket.bind(key.unicastSource());
      }
      return opened;
    } catch (RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  /** Sets the size of the receive buffer, which is {@code kernel_rx_buf_size} or the default. */
  private void setReceiveBuffer(long bytes) {
    if (bytes > 0 && bytes < DEFAULT_RECEIVE_BUFFER_BYTES) {
      socket.setReceiveBuffer((int) bytes);
    } else {
      // Without force, net.core.rmem_max would make a larger size smaller than the default.
      socket.forceReceiveBuffer((int) Math.min(orDefault(bytes), Integer.MAX_VALUE));
    }
    receiveBufferBytes = bytes;
  }

  /** Gives the socket the largest receive buffer that any of its instances is configured with. */
  void resizeReceiveBuffer() {
    long largest = instances.getFirst().config().adverts().receiveBufferBytes();
    for (RunningInstance instance : instances) {
      long bytes = instance.config().adverts().receiveBufferBytes();
      largest = orDefault(bytes) > orDefault(largest) ? bytes : largest;
    }
    if (largest != receiveBufferBytes) {
      setReceiveBuffer(largest);
    }
  }

  private static long orDefault(long bytes) {
    return bytes > 0 ? bytes : DEFAULT_RECEIVE_BUFFER_BYTES;
  }

  /** Registers the socket with the loop, and closes the socket if that fails. */
  void watch(EventLoop loop, EventLoop.FdHandler handler) {
    try {
      watch = loop.watch(socket.fd(), EventLoop.READ, handler);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  void add(RunningInstance instance) {
    instances.add(instance);
    reindex(instance.config().virtualRouterId());
  }

  void remove(RunningInstance instance) {
    instances.remove(instance);
    reindex(instance.config().virtualRouterId());
  }

  private void reindex(int vrid) {
    firstByVrid[vrid] = null;
    countByVrid[vrid] = 0;
    for (RunningInstance instance : instances) {
      if (instance.config().virtualRouterId() == vrid && countByVrid[vrid]++ == 0) {
        firstByVrid[vrid] = instance;
      }
    }
  }

  /** Returns the first instance with this VRID, or null if there is none. */
  @Nullable RunningInstance firstInstance(int vrid) {
    return firstByVrid[vrid];
  }

  /**
   * Returns whether several instances use this VRID. Such instances differ in their unicast peers.
   */
  boolean isVridShared(int vrid) {
    return countByVrid[vrid] > 1;
  }

  @Override
  public void close() {
    if (watch != null) {
      watch.close();
    }
    socket.close();
  }
}
