package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.RealServerKeywords.LVS_METHOD;
import static dev.sluice.config.read.service.ServiceKeywords.IP_FAMILY;

import dev.sluice.config.model.service.VirtualServerGroup;
import dev.sluice.config.model.service.VirtualServerGroup.Entry;
import java.net.Inet4Address;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The addresses and marks of a service, whether it is named by an address, a firewall mark, or a
 * group of both. The same rules hold for all of them.
 *
 * @param ranges addresses with their ports
 * @param marks whether firewall marks select it, too
 * @param ipv4 whether its servers have IPv4 addresses: as the address or ip_family says, else as
 *     the first server that is not behind a tunnel
 */
record ServiceAddresses(List<Entry.Range> ranges, boolean marks, boolean ipv4) {
  ServiceAddresses {
    ranges = List.copyOf(ranges);
  }

  static ServiceAddresses of(VirtualServerBuilder b, Map<String, ServiceGroupBuilder> groups) {
    boolean ipv4 = ipv4(b);
    return switch (b.head) {
      case VirtualServerBuilder.Head.Address(var address, int port) ->
          new ServiceAddresses(List.of(new Entry.Range(address, address, port)), false, ipv4);
      case VirtualServerBuilder.Head.Mark _ -> new ServiceAddresses(List.of(), true, ipv4);
      case VirtualServerBuilder.Head.Group(String name) -> {
        ServiceGroupBuilder group = groups.get(name);
        yield group == null
            ? new ServiceAddresses(List.of(), false, ipv4)
            : of(group.build(), ipv4);
      }
    };
  }

  private static ServiceAddresses of(VirtualServerGroup group, boolean ipv4) {
    List<Entry.Range> ranges = new ArrayList<>();
    boolean marks = false;
    for (Entry entry : group.entries()) {
      switch (entry) {
        case Entry.Range range -> ranges.add(range);
        case Entry.Mark _ -> marks = true;
      }
    }
    return new ServiceAddresses(ranges, marks, ipv4);
  }

  boolean addresses() {
    return !ranges.isEmpty();
  }

  boolean allPorts() {
    return ranges.stream().anyMatch(range -> range.port() == 0);
  }

  /** The first port that clients ask for and a server's is not; null: they agree. */
  @Nullable Integer otherPort(int port) {
    for (Entry.Range range : ranges) {
      if (range.port() != port) {
        return range.port();
      }
    }
    return null;
  }

  /** Whether some of the addresses are of the other family than the servers. */
  boolean mixes() {
    return ranges.stream().anyMatch(range -> range.first() instanceof Inet4Address != ipv4);
  }

  private static boolean ipv4(VirtualServerBuilder b) {
    if (b.head instanceof VirtualServerBuilder.Head.Address(var address, int _)) {
      return address instanceof Inet4Address;
    }
    if (b.has(IP_FAMILY)) {
      return b.get(IP_FAMILY) == 4;
    }
    for (RealServerBuilder real : b.reals) {
      if (!real.get(LVS_METHOD).method().crossesFamilies()) {
        return real.address instanceof Inet4Address;
      }
    }
    return !b.reals.isEmpty() && b.reals.getFirst().address instanceof Inet4Address;
  }
}
