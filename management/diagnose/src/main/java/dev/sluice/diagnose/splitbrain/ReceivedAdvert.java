package dev.sluice.diagnose.splitbrain;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RouteNetlink;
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
 * An advert of another master that arrived at a device of this machine, even if it was dropped
 * then.
 *
 * @param destination the address that it was sent to; null: the multicast group
 */
public record ReceivedAdvert(
    String device,
    InetAddress sender,
    @Nullable InetAddress destination,
    int virtualRouterId,
    Set<InetAddress> addresses) {
  private static final long GLANCE_NANOS = 20_000_000L;
  private static final int IPV6_HEADER = 40;
  private static final int IPV6_SOURCE = 8;
  private static final int IPV6_DESTINATION = 24;

  public ReceivedAdvert {
    addresses = Set.copyOf(addresses);
  }

  /**
   * Listens for adverts. Takes its time: not for a thread that others wait for.
   *
   * @param masters our instances in MASTER, which give the families and devices
   * @throws dev.sluice.linux.SyscallException without CAP_NET_RAW
   */
  public static Set<ReceivedAdvert> listen(List<VrrpSnapshot.Instance> masters, Duration howLong) {
    var found = new HashSet<ReceivedAdvert>();
    Map<Integer, String> names = new HashMap<>();
    Set<InetAddress> own;
    try (var netlink = RouteNetlink.open()) {
      netlink.links().forEach(link -> names.put(link.index(), link.name()));
      own = netlink.addresses().stream().map(InterfaceAddress::address).collect(Collectors.toSet());
      Set<RawIpSocket.Family> families =
          masters.stream()
              .map(VrrpSnapshot.Instance::source)
              .filter(Objects::nonNull)
              .map(source -> RawIpSocket.Family.of(Objects.requireNonNull(source)))
              .collect(Collectors.toSet());
      var ears = new ArrayList<IncomingPacketSocket>();
      try (Arena arena = Arena.ofConfined()) {
        for (RawIpSocket.Family family : families) {
          IncomingPacketSocket ear = IncomingPacketSocket.open(family, Advert.IP_PROTOCOL);
          ears.add(ear);
          join(ear, family, netlink.links(), masters);
        }
        MemorySegment packet = arena.allocate(2048, 8);
        var decoder = new AdvertDecoder();
        long end = System.nanoTime() + howLong.toNanos();
        while (System.nanoTime() - end < 0) {
          for (IncomingPacketSocket ear : ears) {
            for (int n = ear.receive(packet); n > 0; n = ear.receive(packet)) {
              ReceivedAdvert one = read(decoder, packet, n, names.getOrDefault(ear.ifindex(), "?"));
              if (one != null && !own.contains(one.sender)) {
                found.add(one);
              }
            }
          }
          LockSupport.parkNanos(GLANCE_NANOS);
        }
      } finally {
        ears.forEach(IncomingPacketSocket::close);
      }
    }
    return found;
  }

  /** Joins the multicast group, without which a network card may drop its adverts. */
  private static void join(
      IncomingPacketSocket ear,
      RawIpSocket.Family family,
      List<Link> links,
      List<VrrpSnapshot.Instance> masters) {
    String group = family == RawIpSocket.Family.IPV4 ? "01:00:5e:00:00:12" : "33:33:00:00:00:12";
    for (Link link : links) {
      if (masters.stream()
          .anyMatch(i -> i.adverts().unicast() && i.interfaceName().equals(link.name()))) {
        ear.join(link.index(), MacAddress.parse(group).bytes());
      }
    }
  }

  /** Reads an advert; null: it is none, or its sender gives up. */
  private static @Nullable ReceivedAdvert read(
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
        : new ReceivedAdvert(
            device,
            sender,
            destination.isMulticastAddress() ? null : destination,
            decoder.virtualRouterId(),
            Set.copyOf(decoder.addresses()));
  }

  private static InetAddress address(MemorySegment packet, int at) {
    return Addresses.of(packet.asSlice(at, 16).toArray(ValueLayout.JAVA_BYTE));
  }

  /** Whether the sender has an address of this instance. */
  boolean concerns(VrrpSnapshot.Instance instance) {
    return sender instanceof Inet6Address == instance.source() instanceof Inet6Address
        && (instance.addresses().stream().anyMatch(a -> addresses.contains(a.address()))
            || instance.excluded().stream().anyMatch(a -> addresses.contains(a.address())));
  }
}
