package dev.sluice.daemon.reload;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.diagnose.symptom.AddressHolder;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.socket.RawIpSocket;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.driver.PeerQuery;
import dev.sluice.vrrp.codec.Advert;
import dev.sluice.vrrp.codec.AdvertDecoder;
import dev.sluice.vrrp.codec.AhAssociation;
import dev.sluice.vrrp.copy.CopyCodec;
import dev.sluice.vrrp.copy.CopySettings;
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

/** Asks the real network for {@link SecondMaster}. What cannot be found out refuses nothing. */
final class ClusterNetwork implements SecondMaster.Network {
  private static final Duration LONGEST_WAIT = Duration.ofSeconds(10);
  private static final long PAUSE_NANOS = 5_000_000L;
  private static final int PACKET_BYTES = 8192;

  @Override
  public Map<InetAddress, List<DirectorSummary.Router>> routers(
      Configuration of, List<InetAddress> directors) {
    ConnectionSync sync = of.connectionSync();
    Map<InetAddress, List<DirectorSummary.Router>> told = new ConcurrentHashMap<>();
    if (sync != null) {
      // Threads of this one inherit its network namespace.
      try (var threads = Executors.newThreadPerTaskExecutor(Thread.ofPlatform().factory())) {
        for (InetAddress peer : directors) {
          threads.execute(() ->
              PeerQuery.summary(sync.key(), peer, sync.port())
                  .ifPresent(summary -> told.put(peer, summary.routers())));
        }
      }
    }
    return told;
  }

  @Override
  public Optional<InetAddress> holder(VrrpInstance instance, List<InetAddress> directors) {
    String device = instance.interfaceName();
    try {
      return instance.held().addresses().stream()
          .findFirst()
          .flatMap(vip ->
              device == null
                  ? Optional.empty()
                  : AddressHolder.among(directors, vip.address(), device, source(instance)));
    } catch (SyscallException _) {
      return Optional.empty();
    }
  }

  @Override
  public boolean isSilent(Configuration of, VrrpInstance instance) {
    Duration wait = instance.timing().advertInterval().multipliedBy(3).plusSeconds(1);
    if (wait.compareTo(LONGEST_WAIT) > 0) {
      return false;
    }
    InetAddress source = source(instance);
    boolean sealed = instance.adverts().authentication() instanceof Authentication.Ah;
    CopySettings copies = CopySettings.of(of);
    boolean hasCopies = !copies.peersOf(instance, _ -> false).isEmpty();
    try (var arena = Arena.ofConfined();
        var socket =
            RawIpSocket.open(
                RawIpSocket.Family.of(source),
                sealed ? AhAssociation.IP_PROTOCOL : Advert.IP_PROTOCOL);
        var udp = RawIpSocket.open(RawIpSocket.Family.of(source), CopyCodec.IP_PROTOCOL)) {
      socket.bind(source);
      udp.accept(CopyCodec.datagramsTo(copies.port()));
      udp.bind(source);
      MemorySegment packet = arena.allocate(PACKET_BYTES);
      long end = System.nanoTime() + wait.toNanos();
      while (System.nanoTime() - end < 0) {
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
          LockSupport.parkNanos(PAUSE_NANOS);
        }
      }
      return true;
    } catch (SyscallException _) {
      return false;
    }
  }

  /** An IPv6 socket delivers no IP header; -1: it is no advert. */
  private static int routerId(MemorySegment packet, int length, InetAddress family) {
    if (!(family instanceof Inet4Address)) {
      return length > 1 ? packet.get(JAVA_BYTE, 1) & 0xff : -1;
    }
    var decoder = new AdvertDecoder();
    return decoder.load4(packet, length) ? decoder.virtualRouterId() : -1;
  }

  /** The same of a UDP packet. Its signature is not checked, as that of an advert is not. */
  private static int copiedRouterId(MemorySegment packet, InetAddress family) {
    int ipHeader = family instanceof Inet4Address ? (packet.get(JAVA_BYTE, 0) & 0xf) * 4 : 0;
    int start = ipHeader + CopyCodec.UDP_HEADER + CopyCodec.HEADER_BYTES;
    var decoder = new AdvertDecoder();
    return packet.byteSize() > start && decoder.load(packet.asSlice(start))
        ? decoder.virtualRouterId()
        : -1;
  }

  private static InetAddress source(VrrpInstance of) {
    return Objects.requireNonNull(of.transport().unicastSource());
  }
}
