package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.BasicServiceKeywords.IP_FAMILY;
import static dev.sluice.config.read.service.RealServerKeywords.LVS_METHOD;

import dev.sluice.config.model.service.VirtualServerGroup;
import dev.sluice.config.model.service.VirtualServerGroup.Entry;
import java.net.Inet4Address;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The addresses and firewall marks that select a service's packets. The record lets the same
 * validation rules apply whether the service is defined by an address, a mark or a group.
 *
 * @param ranges the address ranges with their ports
 * @param marks whether firewall marks select the service
 * @param ipv4 whether the real servers have IPv4 addresses; this follows from the service's address
 *     or {@code ip_family}, or else from the first server whose forwarding method cannot mix IP
 *     versions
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

  boolean hasAddresses() {
    return !ranges.isEmpty();
  }

  boolean hasWildcardPort() {
    return ranges.stream().anyMatch(range -> range.port() == 0);
  }

  /**
   * Returns the first port of the service that differs from the given server port, or null if none
   * differs.
   */
  @Nullable Integer otherPort(int port) {
    for (Entry.Range range : ranges) {
      if (range.port() != port) {
        return range.port();
      }
    }
    return null;
  }

  /**
   * Returns whether any of the service's addresses has a different IP version from the real
   * servers.
   */
  boolean mixesFamilies() {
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
