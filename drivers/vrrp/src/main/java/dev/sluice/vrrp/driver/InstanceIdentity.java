package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VrrpInstance;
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
 * family, interface, multicast group or unicast source). Its name is ours alone, and so are
 * priority, addresses, timers, version and virtual MAC: they change while it runs, as with
 * keepalived.
 */
final class InstanceIdentity {
  private InstanceIdentity() {}

  /**
   * An instance that runs.
   *
   * @param local the source of its adverts; null: it has none
   */
  record Known(VrrpInstance config, @Nullable InetAddress local) {}

  /**
   * The instances that go on, with their present and their next names. An instance that is missing
   * ends.
   *
   * @param next the configuration's instances, no two of them alike
   */
  static Map<String, String> survivors(Collection<Known> running, Collection<VrrpInstance> next) {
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
        && InstancePackets.ipv6(before) == InstancePackets.ipv6(next)
        && before.unicast() == next.unicast()
        && (before.unicast()
            ? Objects.equals(source(before, running.local()), source(next, running.local()))
            : before.transport().multicastGroup().equals(next.transport().multicastGroup()));
  }

  /** A source that is not written is the interface's own address. */
  private static @Nullable InetAddress source(VrrpInstance config, @Nullable InetAddress local) {
    return config.transport().unicastSource() != null ? config.transport().unicastSource() : local;
  }

  /** Whether two instances, though not the same, have an address in common on one interface. */
  static boolean shareAddress(VrrpInstance one, VrrpInstance other) {
    if (!Objects.equals(one.interfaceName(), other.interfaceName())) {
      return false;
    }
    Set<InetAddress> addresses = new HashSet<>();
    one.held().addresses().forEach(address -> addresses.add(address.address()));
    return other.held().addresses().stream()
        .anyMatch(address -> addresses.contains(address.address()));
  }
}
