package dev.sluice.vrrp.lifecycle;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The identity by which a reload recognises an instance: its virtual router as others see it (id,
 * family, interface or VRF, multicast group or unicast source). Its name is ours alone, and so are
 * priority, addresses, timers, version and virtual MAC: they change while it runs, as with
 * keepalived.
 */
public final class InstanceIdentity {
  private InstanceIdentity() {}

  /**
   * An instance that runs.
   *
   * @param local the source of its adverts; null: it has none
   */
  public record Known(VrrpInstance config, @Nullable InetAddress local) {}

  /**
   * The instances that go on, with their present and their next names. An instance that is missing
   * ends.
   *
   * @param next the configuration's instances, no two of them alike
   */
  public static Map<String, String> survivors(
      Collection<Known> running, Collection<VrrpInstance> next) {
    Map<String, VrrpInstance> free = new LinkedHashMap<>();
    next.forEach(config -> free.putIfAbsent(config.name(), config));
    Map<String, String> names = new LinkedHashMap<>();
    for (Known one : running) {
      String name = one.config().name();
      VrrpInstance same = free.get(name);
      if (same != null && same(one, same)) {
        names.put(name, name);
        free.remove(name);
      }
    }
    for (Known one : running) {
      String name = one.config().name();
      if (names.containsKey(name)) {
        continue;
      }
      for (VrrpInstance candidate : free.values()) {
        if (same(one, candidate)) {
          names.put(name, candidate.name());
          free.remove(candidate.name());
          break;
        }
      }
    }
    return names;
  }

  static boolean same(Known running, VrrpInstance next) {
    VrrpInstance before = running.config();
    return before.virtualRouterId() == next.virtualRouterId()
        && Objects.equals(before.interfaceName(), next.interfaceName())
        && Objects.equals(before.link().vrf(), next.link().vrf())
        && ipv6(before) == ipv6(next)
        && before.unicast() == next.unicast()
        && (before.unicast()
            ? Objects.equals(source(before, running.local()), source(next, running.local()))
            : before.transport().multicastGroup().equals(next.transport().multicastGroup()));
  }

  /** Whether an instance speaks IPv6. */
  public static boolean ipv6(VrrpInstance config) {
    return config.transport().ipv6()
        || !(config.transport().multicastGroup() instanceof Inet4Address);
  }

  /**
   * The stricter identity by which an instance finds the last advert of a killed daemon. It is
   * stored, so its text must not change.
   */
  public static String onWire(VrrpInstance of) {
    return String.join(
        " ",
        String.valueOf(of.interfaceName() == null ? of.link().vrf() : of.interfaceName()),
        Integer.toString(of.virtualRouterId()),
        "v" + of.adverts().version(),
        ipv6(of) ? "ipv6" : "ipv4",
        of.unicast()
            ? of.transport().unicastSource()
                + " to "
                + Integer.toHexString(
                    of.transport().unicastPeers().stream()
                        .map(peer -> Addresses.kept(peer.address()))
                        .sorted()
                        .toList()
                        .hashCode())
            : String.valueOf(of.transport().multicastGroup()),
        of.link().vmac() == null ? "mac" : "vmac");
  }

  /** A source that is not written is the interface's own address. */
  private static @Nullable InetAddress source(VrrpInstance config, @Nullable InetAddress local) {
    return config.transport().unicastSource() != null ? config.transport().unicastSource() : local;
  }

  /** Whether two instances, though not the same, have an address in common on one interface. */
  public static boolean shareAddress(VrrpInstance one, VrrpInstance other) {
    if (!Objects.equals(one.interfaceName(), other.interfaceName())
        || !Objects.equals(one.link().vrf(), other.link().vrf())) {
      return false;
    }
    Set<InetAddress> addresses = new HashSet<>();
    one.held().addresses().forEach(address -> addresses.add(address.address()));
    return other.held().addresses().stream()
        .anyMatch(address -> addresses.contains(address.address()));
  }
}
