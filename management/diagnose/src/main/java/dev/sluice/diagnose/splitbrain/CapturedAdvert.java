package dev.sluice.diagnose.splitbrain;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.socket.IncomingPacketSocket;
import dev.sluice.linux.socket.RawIpSocket;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.codec.Advert;
import dev.sluice.vrrp.codec.AdvertDecoder;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A VRRP advert of another master that arrived at an interface of this host, even if the kernel
 * dropped it afterward. {@link #listen} captures such adverts before the firewall sees them. {@link
 * SplitBrainWatch} calls it on a background thread, and compares the result with what the VRRP
 * instances received.
 *
 * @param destination the address that the advert was sent to, or null for the multicast group
 */
public record CapturedAdvert(
    String device,
    InetAddress sender,
    @Nullable InetAddress destination,
    int virtualRouterId,
    Set<InetAddress> addresses) {
  private static final long POLL_NANOS = 20_000_000L;
  private static final int IPV6_HEADER = 40;
  private static final int IPV6_SOURCE = 8;
  private static final int IPV6_DESTINATION = 24;

  public CapturedAdvert {
    addresses = Set.copyOf(addresses);
  }

  /**
   * Captures the adverts of other hosts. The call blocks for {@code howLong}, so it must not run on
   * a thread that others wait for.
   *
   * @param masters our instances in MASTER, which determine the address families and devices
   * @throws dev.sluice.linux.SyscallException without CAP_NET_RAW
   */
  public static Set<CapturedAdvert> listen(List<VrrpSnapshot.Instance> masters, Duration howLong) {
    var found = new HashSet<CapturedAdvert>();
    Map<Integer, String> names = new HashMap<>();
    Set<InetAddress> localAddresses;
    try (var netlink = RtnetlinkClient.open()) {
      netlink.links().forEach(link -> names.put(link.index(), link.name()));
      localAddresses =
          netlink.addresses().stream().map(InterfaceAddress::address).collect(Collectors.toSet());
      Set<RawIpSocket.Family> families =
          masters.stream()
              .map(VrrpSnapshot.Instance::source)
              .filter(Objects::nonNull)
              .map(source -> RawIpSocket.Family.of(Objects.requireNonNull(source)))
              .collect(Collectors.toSet());
      var sockets = new ArrayList<IncomingPacketSocket>();
      try (Arena arena = Arena.ofConfined()) {
        for (RawIpSocket.Family family : families) {
          IncomingPacketSocket socket = IncomingPacketSocket.open(family, Advert.IP_PROTOCOL);
          sockets.add(socket);
          join(socket, family, netlink.links(), masters);
        }
        MemorySegment packet = arena.allocate(2048, 8);
        var decoder = new AdvertDecoder();
        long end = System.nanoTime() + howLong.toNanos();
        while (System.nanoTime() - end < 0) {
          for (IncomingPacketSocket socket : sockets) {
            for (int n = socket.receive(packet); n > 0; n = socket.receive(packet)) {
              CapturedAdvert one =
                  read(decoder, packet, n, names.getOrDefault(socket.ifindex(), "?"));
              if (one != null && !localAddresses.contains(one.sender)) {
                found.add(one);
              }
            }
          }
          LockSupport.parkNanos(POLL_NANOS);
        }
      } finally {
        sockets.forEach(IncomingPacketSocket::close);
      }
    }
    return found;
  }

  /** Joins the multicast group, without which a network card may drop its adverts. */
  private static void join(
      IncomingPacketSocket socket,
      RawIpSocket.Family family,
      List<Link> links,
      List<VrrpSnapshot.Instance> masters) {
    String group = family == RawIpSocket.Family.IPV4 ? "01:00:5e:00:00:12" : "33:33:00:00:00:12";
    for (Link link : links) {
      if (masters.stream()
          .anyMatch(i -> i.adverts().unicast() && i.interfaceName().equals(link.name()))) {
        socket.join(link.index(), MacAddress.parse(group).bytes());
      }
    }
  }

  /**
   * Decodes a packet. Returns null if it is not an advert, or if its priority is 0, which means
   * that the sender resigns.
   */
  private static @Nullable CapturedAdvert read(
      AdvertDecoder decoder, MemorySegment packet, int length, String device) {
    InetAddress sender;
    InetAddress destination;
    if (packet.get(ValueLayout.JAVA_BYTE, 0) >> 4 == 4) {
      if (!decoder.load4(packet, length)) {
        return null;
      }
      sender = decoder.source();
      destination = decoder.destination();
    } else {
      if (length < IPV6_HEADER
          || !decoder.load6(packet.asSlice(IPV6_HEADER), length - IPV6_HEADER, 0, 0, 0, 0, 0)) {
        return null;
      }
      sender = address(packet, IPV6_SOURCE);
      destination = address(packet, IPV6_DESTINATION);
    }
    return decoder.priority() == 0
        ? null
        : new CapturedAdvert(
            device,
            sender,
            destination.isMulticastAddress() ? null : destination,
            decoder.virtualRouterId(),
            Set.copyOf(decoder.addresses()));
  }

  private static InetAddress address(MemorySegment packet, int at) {
    return Addresses.of(packet.asSlice(at, 16).toArray(ValueLayout.JAVA_BYTE));
  }

  /** Returns whether the advert lists an address of this instance. */
  boolean concerns(VrrpSnapshot.Instance instance) {
    return sender instanceof Inet6Address == instance.source() instanceof Inet6Address
        && (instance.addresses().stream().anyMatch(a -> addresses.contains(a.address()))
            || instance.excluded().stream().anyMatch(a -> addresses.contains(a.address())));
  }
}
