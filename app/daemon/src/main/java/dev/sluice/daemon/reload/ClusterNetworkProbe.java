package dev.sluice.daemon.reload;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.diagnose.symptom.VipOwnerProbe;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.socket.RawIpSocket;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.driver.PeerSummaryClient;
import dev.sluice.vrrp.codec.Advert;
import dev.sluice.vrrp.codec.AdvertDecoder;
import dev.sluice.vrrp.codec.IpsecAhAuthenticator;
import dev.sluice.vrrp.copy.AdvertCopyCodec;
import dev.sluice.vrrp.copy.AdvertCopySettings;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;

/**
 * Probes the real network for {@link SplitBrainConfigRule}, which refuses a configuration that
 * would make a director a second VRRP master. This class queries the peers on the sync port, asks
 * by ARP who owns a VIP, and listens for VRRP adverts on raw sockets. If a probe fails or is
 * inconclusive, its result is the one that does not cause a refusal.
 *
 * <p>The probes block the calling thread, which is the daemon's main thread, for up to several
 * seconds.
 */
final class ClusterNetworkProbe implements SplitBrainConfigRule.Network {
  private static final Duration MAX_LISTEN_TIME = Duration.ofSeconds(10);
  private static final long POLL_INTERVAL_NANOS = 5_000_000L;
  private static final int PACKET_BYTES = 8192;

  @Override
  public Map<InetAddress, List<DirectorSummary.Router>> queryRouters(
      Configuration configuration, List<InetAddress> directors) {
    ConnectionSync sync = configuration.connectionSync();
    Map<InetAddress, List<DirectorSummary.Router>> routersByPeer = new ConcurrentHashMap<>();
    if (sync != null) {
      // Query the peers in parallel. Platform threads that this thread starts inherit its network
      // namespace.
      try (var threads = Executors.newThreadPerTaskExecutor(Thread.ofPlatform().factory())) {
        for (InetAddress peer : directors) {
          threads.execute(() ->
              PeerSummaryClient.fetchSummary(sync.key(), peer, sync.port())
                  .ifPresent(summary -> routersByPeer.put(peer, summary.routers())));
        }
      }
    }
    return routersByPeer;
  }

  @Override
  public Optional<InetAddress> findVipOwner(VrrpInstance instance, List<InetAddress> directors) {
    String device = instance.interfaceName();
    try {
      return instance.held().addresses().stream()
          .findFirst()
          .flatMap(vip ->
              device == null
                  ? Optional.empty()
                  : VipOwnerProbe.findOwner(directors, vip.address(), device, source(instance)));
    } catch (SyscallException _) {
      return Optional.empty();
    }
  }

  @Override
  public boolean isSilent(Configuration configuration, VrrpInstance instance) {
    Duration listenTime = instance.timing().advertInterval().multipliedBy(3).plusSeconds(1);
    if (listenTime.compareTo(MAX_LISTEN_TIME) > 0) {
      return false;
    }
    InetAddress source = source(instance);
    boolean usesAh = instance.adverts().authentication() instanceof Authentication.Ah;
    AdvertCopySettings copies = AdvertCopySettings.of(configuration);
    boolean hasCopies = !copies.peersOf(instance, _ -> false).isEmpty();
    try (var arena = Arena.ofConfined();
        var socket =
            RawIpSocket.open(
                RawIpSocket.Family.of(source),
                usesAh ? IpsecAhAuthenticator.IP_PROTOCOL : Advert.IP_PROTOCOL);
        var udp = RawIpSocket.open(RawIpSocket.Family.of(source), AdvertCopyCodec.IP_PROTOCOL)) {
      socket.bind(source);
      udp.attachFilter(AdvertCopyCodec.filterByPort(copies.port()));
      udp.bind(source);
      MemorySegment packet = arena.allocate(PACKET_BYTES);
      long deadline = System.nanoTime() + listenTime.toNanos();
      while (System.nanoTime() - deadline < 0) {
        int length = socket.receive(packet);
        int id = length < 0 ? -1 : routerId(packet, length, source);
        if (length < 0 && hasCopies) {
          length = udp.receive(packet);
          id = length < 0 ? -1 : copiedRouterId(packet.asSlice(0, length), source);
        }
        if (id == instance.virtualRouterId()) {
          return false;
        }
        if (length < 0) {
          LockSupport.parkNanos(POLL_INTERVAL_NANOS);
        }
      }
      return true;
    } catch (SyscallException _) {
      return false;
    }
  }

  /**
   * Returns the virtual router ID of a received advert, or -1 if the packet is not an advert. An
   * IPv4 raw socket delivers the IP header, and an IPv6 socket does not.
   */
  private static int routerId(MemorySegment packet, int length, InetAddress localAddress) {
    if (!(localAddress instanceof Inet4Address)) {
      return length > 1 ? packet.get(JAVA_BYTE, 1) & 0xff : -1;
    }
    var decoder = new AdvertDecoder();
    return decoder.load4(packet, length) ? decoder.virtualRouterId() : -1;
  }

  /**
   * Returns the virtual router ID in the copy of an advert that directors also send over UDP, or -1
   * if the packet contains no advert. As with the adverts themselves, the signature is not
   * verified.
   */
  private static int copiedRouterId(MemorySegment packet, InetAddress localAddress) {
    // The low four bits of an IPv4 header's first byte are its length in 32-bit words.
    int ipHeader = localAddress instanceof Inet4Address ? (packet.get(JAVA_BYTE, 0) & 0xf) * 4 : 0;
    int start = ipHeader + AdvertCopyCodec.UDP_HEADER + AdvertCopyCodec.HEADER_BYTES;
    var decoder = new AdvertDecoder();
    return packet.byteSize() > start && decoder.load(packet.asSlice(start))
        ? decoder.virtualRouterId()
        : -1;
  }

  private static InetAddress source(VrrpInstance instance) {
    return Objects.requireNonNull(instance.transport().unicastSource());
  }
}
