package dev.sluice.diagnose.symptom;

import dev.sluice.diagnose.symptom.AddressProbeCodec.Claim;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.socket.PacketSocket;
import dev.sluice.linux.socket.ProbePackets;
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
import org.jspecify.annotations.Nullable;

/**
 * Finds out which hosts on a link claim some IP addresses. It sends an ARP probe or a neighbor
 * solicitation for each address, and collects the MAC addresses that reply. {@link LinkFaultProbe}
 * and {@link VipOwnerProbe} use it. A call blocks for 400 ms, so it must not run on a thread that
 * others wait for.
 */
final class AddressClaimProbe {
  private static final long TIMEOUT_NANOS = 400_000_000L;

  private AddressClaimProbe() {}

  /**
   * Probes the addresses, and returns the MAC addresses that replied for each one.
   *
   * @param solicitor the source of neighbor solicitations, or null to skip IPv6 addresses
   * @param localMacs the MAC addresses of this host, whose replies are ignored
   * @throws SyscallException without CAP_NET_RAW, or when the device is gone
   */
  static Map<InetAddress, Set<MacAddress>> probe(
      Link link,
      ProbeSourceSelector.@Nullable Solicitor solicitor,
      Collection<InetAddress> addresses,
      Set<MacAddress> localMacs) {
    return probe(link, solicitor, addresses, localMacs, null);
  }

  /**
   * Probes the addresses.
   *
   * @param only the MAC address to which the requests are sent, or null to ask all hosts
   */
  static Map<InetAddress, Set<MacAddress>> probe(
      Link link,
      ProbeSourceSelector.@Nullable Solicitor solicitor,
      Collection<InetAddress> addresses,
      Set<MacAddress> localMacs,
      @Nullable MacAddress only) {
    Map<InetAddress, Set<MacAddress>> claims = new HashMap<>();
    MacAddress from = link.mac();
    if (from == null || !link.running() || link.arpType() != Link.ETHERNET) {
      return claims;
    }
    MacAddress soliciting = solicitor == null ? null : solicitor.link().mac();
    boolean ipv6 =
        soliciting != null && addresses.stream().anyMatch(Inet6Address.class::isInstance);
    try (var arena = Arena.ofConfined();
        var arp = PacketSocket.listen(link.index(), ProbePackets.ETHER_TYPE_ARP);
        var ndp = ipv6 ? RawIpSocket.open(RawIpSocket.Family.IPV6, ProbePackets.ICMPV6) : null) {
      if (ndp != null && solicitor != null) {
        ndp.bindDevice(solicitor.link().name());
        ndp.bind(solicitor.address());
        ndp.setMulticastTtl(AddressProbeCodec.NDP_HOP_LIMIT);
        ndp.setMulticastLoop(false);
      }
      MemorySegment frame = arena.allocate(2048, 8);
      for (InetAddress address : addresses) {
        if (address instanceof Inet4Address ipv4) {
          MacAddress to = only == null ? MacAddress.BROADCAST : only;
          int _ = arp.send(link.index(), frame, ProbePackets.arpProbe(from, to, ipv4, frame));
        } else if (only != null && solicitor != null && soliciting != null) {
          int length =
              AddressProbeCodec.writeUnicastSolicitation(
                  soliciting, solicitor.address(), only, address, frame);
          int _ = arp.send(solicitor.link().index(), frame, length);
        } else if (ndp != null && soliciting != null) {
          int length = AddressProbeCodec.writeSolicitation(soliciting, address, frame);
          int _ = ndp.send(frame, length, AddressProbeCodec.solicitedNodes(address));
        }
      }
      Set<InetAddress> asked = new HashSet<>(addresses);
      ReplyPoller.poll(
          TIMEOUT_NANOS,
          () -> true,
          () -> {
            Claim claim = next(arp, ndp, frame);
            if (claim != null
                && asked.contains(claim.address())
                && !localMacs.contains(claim.mac())) {
              claims.computeIfAbsent(claim.address(), _ -> new HashSet<>()).add(claim.mac());
            }
            return claim != null;
          });
    }
    return claims;
  }

  /** Returns the next claim that has been received, or null if none is waiting. */
  private static @Nullable Claim next(
      PacketSocket arp, @Nullable RawIpSocket ndp, MemorySegment into) {
    for (int n = arp.receive(into); n > 0; n = arp.receive(into)) {
      Claim claim = AddressProbeCodec.fromArp(into, n);
      if (claim != null) {
        return claim;
      }
    }
    for (int n = ndp == null ? 0 : ndp.receive(into); n > 0 && ndp != null; n = ndp.receive(into)) {
      Claim claim = AddressProbeCodec.fromIcmp(into, n);
      if (claim != null) {
        return claim;
      }
    }
    return null;
  }
}
