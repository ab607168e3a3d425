package dev.sluice.vrrp.driver;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.socket.PacketBuffer;
import dev.sluice.linux.socket.PacketDestination;
import dev.sluice.linux.socket.RawIpSocket;
import dev.sluice.linux.socket.SocketFilter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.copy.Ipv6Reachability;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Stops the exchange of IPv6 adverts over IPv4 with one peer while {@link Ipv6Reachability} shows
 * that IPv6 has failed. It sends the neighbor solicitations (RFC 4861 4.3), and reads the answers.
 *
 * <p>The exchange stops in both directions, because this director may be the one without IPv6. Its
 * copies must then not displace the healthy master. Only the VRRP thread uses this class.
 */
final class Ipv6CopyGuard {
  private static final int IPPROTO_ICMPV6 = 58;
  private static final int NEIGHBOR_SOLICITATION = 135;
  private static final int NEIGHBOR_ADVERTISEMENT = 136;
  private static final int TARGET_OFFSET = 8;
  private static final int MESSAGE_BYTES = 24;
  private static final int HOP_LIMIT = 255;
  private static final int MAX_PACKETS_PER_ITERATION = 64;

  private final VrrpEventLoop engine;
  private final AdvertCopySocket.Path path;
  private final Map<RunningInstance, Ipv6Reachability> byInstance = new LinkedHashMap<>();
  private @Nullable Prober prober;

  private record Prober(RawIpSocket socket, EventLoop.Watch watch, PacketBuffer buffer) {}

  Ipv6CopyGuard(VrrpEventLoop engine, AdvertCopySocket.Path path) {
    this.engine = engine;
    this.path = path;
  }

  /** Returns whether an instance must neither send copies to the peer nor use the peer's. */
  boolean blocks(RunningInstance instance) {
    Ipv6Reachability reachability = byInstance.get(instance);
    return reachability != null && reachability.hasFailed();
  }

  /**
   * Records an authentic copy of an advert from {@code source}.
   *
   * @param alone whether the advert has not also arrived directly
   */
  void onCopy(RunningInstance instance, InetAddress source, boolean alone, long intervalNanos) {
    if (!(source instanceof Inet6Address && path.peer() instanceof Inet4Address)) {
      return;
    }
    Ipv6Reachability reachability = byInstance.get(instance);
    if (reachability == null || !reachability.address().equals(source)) {
      reachability = new Ipv6Reachability(source);
      byInstance.put(instance, reachability);
    }
    if (alone) {
      readAnswers();
    }
    boolean failedBefore = reachability.hasFailed();
    if (reachability.onCopy(alone, intervalNanos, System.nanoTime())) {
      probe(instance, source);
    }
    if (reachability.hasFailed() && !failedBefore) {
      String text =
          "IPv6 has failed between this director and "
              + Addresses.text(path.peer())
              + ": "
              + Addresses.text(source)
              + " no longer answers neighbor solicitations, so the copies of its adverts are"
              + " ignored; check IPv6 on both directors and on their switch ports";
      engine.listener.on(new VrrpEvent.Warning(instance.name(), text));
    }
  }

  void onDirectAdvert(RunningInstance instance, InetAddress source) {
    Ipv6Reachability reachability = byInstance.get(instance);
    if (reachability != null && reachability.address().equals(source)) {
      reachability.onDirectAdvert();
    }
  }

  /** Probes the addresses that have failed. Called at least once a second. */
  void tick() {
    byInstance.forEach((instance, reachability) -> {
      if (reachability.pollRecoveryProbe(System.nanoTime())) {
        probe(instance, reachability.address());
      }
    });
  }

  void forget(RunningInstance instance) {
    byInstance.remove(instance);
  }

  private void probe(RunningInstance instance, InetAddress target) {
    Prober current = prober == null ? open() : prober;
    prober = current;
    if (current == null) {
      return;
    }
    try (Arena arena = Arena.ofConfined()) {
      // The kernel fills in the checksum of ICMPv6.
      MemorySegment message = arena.allocate(MESSAGE_BYTES);
      message
          .asByteBuffer()
          .put((byte) NEIGHBOR_SOLICITATION)
          .put(TARGET_OFFSET, target.getAddress());
      var destination =
          new PacketDestination(arena, target, instance.sourceAddress(), path.ifindex(), HOP_LIMIT);
      int _ = current.socket().send(message, MESSAGE_BYTES, destination);
    }
  }

  /** Returns null if the socket cannot be opened. There is no evidence then, so copies count. */
  private @Nullable Prober open() {
    RawIpSocket socket = null;
    try {
      socket = RawIpSocket.open(RawIpSocket.Family.IPV6, IPPROTO_ICMPV6);
      socket.attachFilter(new SocketFilter().bits(0, 0xff, NEIGHBOR_ADVERTISEMENT));
      if (path.device() != null) {
        socket.bindDevice(path.device());
      }
      EventLoop.Watch watch = engine.loop.watch(socket.fd(), EventLoop.READ, _ -> readAnswers());
      return new Prober(socket, watch, new PacketBuffer(Arena.ofAuto(), 128));
    } catch (SyscallException _) {
      if (socket != null) {
        socket.close();
      }
      return null;
    }
  }

  private void readAnswers() {
    Prober current = prober;
    if (current == null) {
      return;
    }
    PacketBuffer buffer = current.buffer();
    byte[] target = new byte[MESSAGE_BYTES - TARGET_OFFSET];
    for (int i = 0; i < MAX_PACKETS_PER_ITERATION && current.socket().receive(buffer) >= 0; i++) {
      if (buffer.length() >= MESSAGE_BYTES) {
        buffer.data().asByteBuffer().get(TARGET_OFFSET, target);
        for (Ipv6Reachability reachability : byInstance.values()) {
          if (Arrays.equals(target, reachability.address().getAddress())) {
            reachability.onAnswer();
          }
        }
      }
    }
  }

  void close() {
    if (prober != null) {
      prober.watch().close();
      prober.socket().close();
    }
    prober = null;
    byInstance.clear();
  }
}
