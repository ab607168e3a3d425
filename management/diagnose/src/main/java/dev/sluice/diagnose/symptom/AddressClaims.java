package dev.sluice.diagnose.symptom;

import dev.sluice.diagnose.symptom.AddressProbe.Claim;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.socket.PacketSocket;
import dev.sluice.linux.socket.RawIpSocket;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Asks the machines on a link which of them have some addresses. Takes its time: not for a thread
 * that others wait for.
 */
final class AddressClaims {
  private static final long PATIENCE_NANOS = 400_000_000L;
  private static final long PAUSE_NANOS = 5_000_000L;
  private static final int ICMPV6 = 58;
  private static final int NDP_HOP_LIMIT = 255;

  private AddressClaims() {}

  /**
   * Asks, and returns the hardware addresses that answered.
   *
   * @param solicitor null: nobody is asked for IPv6 addresses
   * @param ours hardware addresses of this machine, whose answers are ignored
   * @throws SyscallException without CAP_NET_RAW, or when the device is gone
   */
  static Map<InetAddress, Set<MacAddress>> ask(
      Link link,
      ProbeSource.@Nullable Solicitor solicitor,
      Collection<InetAddress> addresses,
      Set<MacAddress> ours) {
    Map<InetAddress, Set<MacAddress>> claims = new HashMap<>();
    MacAddress from = link.mac();
    if (from == null || !link.running() || link.arpType() != Link.ETHERNET) {
      return claims;
    }
    MacAddress soliciting = solicitor == null ? null : solicitor.link().mac();
    boolean ipv6 =
        soliciting != null && addresses.stream().anyMatch(Inet6Address.class::isInstance);
    try (var arena = Arena.ofConfined();
        var arp = PacketSocket.listen(link.index(), AddressProbe.ARP);
        var ndp = ipv6 ? RawIpSocket.open(RawIpSocket.Family.IPV6, ICMPV6) : null) {
      if (ndp != null && solicitor != null) {
        ndp.bindDevice(solicitor.link().name());
        ndp.bind(solicitor.address());
        ndp.setMulticastTtl(NDP_HOP_LIMIT);
        ndp.setMulticastLoop(false);
      }
      MemorySegment frame = arena.allocate(2048, 8);
      for (InetAddress address : addresses) {
        if (address instanceof Inet4Address ipv4) {
          int _ = arp.send(link.index(), frame, AddressProbe.writeArp(from, ipv4, frame));
        } else if (ndp != null && soliciting != null) {
          int length = AddressProbe.writeSolicitation(soliciting, address, frame);
          int _ = ndp.send(frame, length, AddressProbe.solicitedNodes(address));
        }
      }
      Set<InetAddress> asked = new HashSet<>(addresses);
      long end = System.nanoTime() + PATIENCE_NANOS;
      while (System.nanoTime() - end < 0) {
        Claim claim = next(arp, ndp, frame);
        if (claim == null) {
          LockSupport.parkNanos(PAUSE_NANOS);
        } else if (asked.contains(claim.address()) && !ours.contains(claim.mac())) {
          claims.computeIfAbsent(claim.address(), _ -> new HashSet<>()).add(claim.mac());
        }
      }
    }
    return claims;
  }

  /** The next received answer; null: none. */
  private static @Nullable Claim next(
      PacketSocket arp, @Nullable RawIpSocket ndp, MemorySegment into) {
    for (int n = arp.receive(into); n > 0; n = arp.receive(into)) {
      Claim claim = AddressProbe.fromArp(into, n);
      if (claim != null) {
        return claim;
      }
    }
    for (int n = ndp == null ? 0 : ndp.receive(into); n > 0 && ndp != null; n = ndp.receive(into)) {
      Claim claim = AddressProbe.fromIcmp(into, n);
      if (claim != null) {
        return claim;
      }
    }
    return null;
  }
}
