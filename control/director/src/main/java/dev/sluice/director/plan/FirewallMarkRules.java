package dev.sluice.director.plan;

import dev.sluice.config.model.service.MarkMatch;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Prefix;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Handles the rules that assign packets to firewall mark services.
 *
 * <p>Such a service has no address of its own. Its {@code match} lines select packets by device,
 * addresses, protocol and ports. This class converts those lines to the data plane's {@link
 * MarkRule}s, and determines from the rules which VIPs a service has. It has no state.
 */
public final class FirewallMarkRules {
  private FirewallMarkRules() {}

  static MarkRule of(long mark, int ipVersion, MarkMatch m) {
    return new MarkRule(
        mark,
        ipVersion,
        m.device(),
        prefix(m.source()),
        prefix(m.destination()),
        m.protocol(),
        new Ports(m.firstSourcePort(), m.lastSourcePort()),
        new Ports(m.firstPort(), m.lastPort()));
  }

  /** Returns whether packets to this address can match a rule of the firewall mark service. */
  public static boolean canMatch(
      List<MarkRule> rules, VirtualServer.Key service, InetAddress address) {
    return rules.stream().anyMatch(rule -> belongsTo(rule, service) && matches(rule, address));
  }

  static boolean matches(MarkRule rule, InetAddress address) {
    Prefix destination = rule.destination();
    return (rule.ipVersion() == 6) == (address instanceof Inet6Address)
        && (destination == null || destination.contains(address));
  }

  /**
   * Returns the addresses to which a service's clients connect. A firewall mark service has such
   * addresses only if each of its rules names a single destination. Otherwise the set is empty,
   * because its clients may also come to addresses that the configuration does not list.
   */
  public static Set<InetAddress> addressesOf(List<MarkRule> rules, VirtualServer.Key service) {
    if (service.mark() == 0) {
      return Set.of(service.address());
    }
    Set<InetAddress> all = new LinkedHashSet<>();
    for (MarkRule rule : rules) {
      if (belongsTo(rule, service)) {
        Prefix destination = rule.destination();
        if (destination == null || destination.bits() != Addresses.width(destination.address())) {
          return Set.of();
        }
        all.add(destination.address());
      }
    }
    return all;
  }

  static boolean servesAny(List<MarkRule> rules, VirtualServer.Key service, Set<InetAddress> vips) {
    return service.mark() == 0
        ? vips.contains(service.address())
        : rules.stream()
            .filter(rule -> belongsTo(rule, service))
            .anyMatch(rule -> vips.stream().anyMatch(vip -> matches(rule, vip)));
  }

  private static boolean belongsTo(MarkRule rule, VirtualServer.Key service) {
    return rule.mark() == service.mark() && (rule.ipVersion() == 6) == service.ipv6();
  }

  private static @Nullable Prefix prefix(MarkMatch.@Nullable Net net) {
    return net == null ? null : new Prefix(net.address(), net.bits());
  }
}
