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
 * Decides which running instance corresponds to which instance of a reloaded configuration, so that
 * a reload does not restart it.
 *
 * <p>The identity of an instance is its virtual router as other routers see it: the virtual router
 * ID, the address family, the interface and VRF, and the multicast group or unicast source. The
 * name is only a local label. As in keepalived, the name, priority, addresses, timers, version and
 * virtual MAC may all change while the instance runs.
 */
public final class InstanceIdentity {
  private InstanceIdentity() {}

  /**
   * A running instance.
   *
   * @param local the source address of its adverts, or null if it has none
   */
  public record Running(VrrpInstance config, @Nullable InetAddress local) {}

  /**
   * Returns the running instances that survive a reload, as a map from their current names to their
   * new names. An instance that is not in the map must stop. A match under the same name takes
   * precedence over a rename.
   *
   * @param next the instances of the new configuration, no two of which have the same identity
   */
  public static Map<String, String> matchRunningInstances(
      Collection<Running> running, Collection<VrrpInstance> next) {
    Map<String, VrrpInstance> unmatched = new LinkedHashMap<>();
    next.forEach(config -> unmatched.putIfAbsent(config.name(), config));
    Map<String, String> names = new LinkedHashMap<>();
    for (Running instance : running) {
      String name = instance.config().name();
      VrrpInstance sameName = unmatched.get(name);
      if (sameName != null && isSameVirtualRouter(instance, sameName)) {
        names.put(name, name);
        unmatched.remove(name);
      }
    }
    for (Running instance : running) {
      String name = instance.config().name();
      if (names.containsKey(name)) {
        continue;
      }
      for (VrrpInstance candidate : unmatched.values()) {
        if (isSameVirtualRouter(instance, candidate)) {
          names.put(name, candidate.name());
          unmatched.remove(candidate.name());
          break;
        }
      }
    }
    return names;
  }

  static boolean isSameVirtualRouter(Running running, VrrpInstance next) {
    VrrpInstance before = running.config();
    return before.virtualRouterId() == next.virtualRouterId()
        && Objects.equals(before.interfaceName(), next.interfaceName())
        && Objects.equals(before.link().vrf(), next.link().vrf())
        && isIpv6(before) == isIpv6(next)
        && before.unicast() == next.unicast()
        && (before.unicast()
            ? Objects.equals(source(before, running.local()), source(next, running.local()))
            : before.transport().multicastGroup().equals(next.transport().multicastGroup()));
  }

  /** Returns whether an instance uses IPv6. */
  public static boolean isIpv6(VrrpInstance config) {
    return config.transport().ipv6()
        || !(config.transport().multicastGroup() instanceof Inet4Address);
  }

  /**
   * Returns the key under which an instance finds the last advert of a killed daemon. This identity
   * is stricter than that of a reload, as it also covers the version, the unicast peers and the use
   * of a virtual MAC. The key is stored, so its format must not change.
   */
  public static String wireIdentity(VrrpInstance config) {
    return String.join(
        " ",
        String.valueOf(
            config.interfaceName() == null ? config.link().vrf() : config.interfaceName()),
        Integer.toString(config.virtualRouterId()),
        "v" + config.adverts().version(),
        isIpv6(config) ? "ipv6" : "ipv4",
        config.unicast()
            ? config.transport().unicastSource()
                + " to "
                + Integer.toHexString(
                    config.transport().unicastPeers().stream()
                        .map(peer -> Addresses.uncompressedText(peer.address()))
                        .sorted()
                        .toList()
                        .hashCode())
            : String.valueOf(config.transport().multicastGroup()),
        config.link().vmac() == null ? "mac" : "vmac");
  }

  /** Returns the configured unicast source or, if there is none, the interface's own address. */
  private static @Nullable InetAddress source(VrrpInstance config, @Nullable InetAddress local) {
    return config.transport().unicastSource() != null ? config.transport().unicastSource() : local;
  }

  /**
   * Returns whether two instances are on the same interface and have a virtual address in common.
   */
  public static boolean shareAddress(VrrpInstance first, VrrpInstance second) {
    if (!Objects.equals(first.interfaceName(), second.interfaceName())
        || !Objects.equals(first.link().vrf(), second.link().vrf())) {
      return false;
    }
    Set<InetAddress> addresses = new HashSet<>();
    first.held().addresses().forEach(address -> addresses.add(address.address()));
    return second.held().addresses().stream()
        .anyMatch(address -> addresses.contains(address.address()));
  }
}
