package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.vrrp.ElectionKeywords.FAST_RELEASE;
import static dev.sluice.config.read.vrrp.InstanceGarpKeywords.VIP_LEASE;
import static dev.sluice.config.read.vrrp.NotifyKeywords.NOTIFY;
import static dev.sluice.config.read.vrrp.NotifyKeywords.NOTIFY_FAULT;
import static dev.sluice.config.read.vrrp.NotifyKeywords.NOTIFY_STOP;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.ParsedValues;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Restores keepalived's behavior where a default of sluice would break an instance that was written
 * for keepalived. A file with a {@code cluster} block was not, and keeps sluice's defaults.
 */
final class KeepalivedInstanceDefaults {
  /** The only prefix length from which hosts derive their own addresses (RFC 4862). */
  private static final int AUTOCONFIGURED_PREFIX = 64;

  private static final Duration FOREVER = Duration.ofSeconds(0xffff_ffffL);

  private final ConfigurationBuilder config;
  private final ParseContext context;

  KeepalivedInstanceDefaults(ConfigurationBuilder config, ParseContext context) {
    this.config = config;
    this.context = context;
  }

  /**
   * Turns {@code fast_release} off if a script runs when the master resigns. Such a script may need
   * the skew time to release something that the next master's script takes.
   *
   * @param group the instance's sync group, or null if it has none
   */
  void keepSkewForScripts(VrrpInstanceBuilder b, @Nullable ParsedValues group, int unicastPeers) {
    if (config.cluster == null
        && unicastPeers == 1
        && !b.has(FAST_RELEASE)
        && (runsScriptOnResigning(b) || (group != null && runsScriptOnResigning(group)))) {
      b.set(FAST_RELEASE, false);
    }
  }

  private static boolean runsScriptOnResigning(ParsedValues block) {
    return block.has(NOTIFY_STOP) || block.has(NOTIFY_FAULT) || block.has(NOTIFY);
  }

  /**
   * Keeps an IPv6 address from being deprecated if a virtual route names it as the source. The
   * subnet's own route often wins over that route, and then the kernel chooses. keepalived
   * deprecates a host address too.
   */
  VirtualAddress keepSourceAddress(VirtualAddress vip) {
    InetAddress address = vip.address();
    boolean source =
        config.cluster == null
            && address instanceof Inet6Address
            && vip.prefixLength() < 128
            && vip.preferredLifetime() == null
            && config.instances.values().stream()
                .flatMap(b -> b.all(VirtualAddressKeywords.VIRTUAL_ROUTES).stream())
                .anyMatch(route -> address.equals(route.source()))
            && config.virtualServers.stream().noneMatch(s -> s.hasAddress(address) || s.hasMark())
            && config.serverGroups.values().stream().noneMatch(g -> g.build().mayContain(address));
    return source ? vip.preferredFor(FOREVER) : vip;
  }

  /**
   * Keeps the IPv6 address of a gateway from being deprecated or leased. Programs that send router
   * advertisements copy the lifetimes of the address into the prefix that they announce.
   */
  VirtualAddress keepGatewayAddress(VrrpInstanceBuilder b, VirtualAddress address) {
    Duration preferred = address.preferredLifetime();
    boolean gateway =
        config.cluster == null
            && address.address() instanceof Inet6Address
            && address.prefixLength() == AUTOCONFIGURED_PREFIX
            && !address.address().isLinkLocalAddress()
            && !Duration.ZERO.equals(preferred)
            && context.environment().forwardsIpv6()
            && config.virtualServers.stream().noneMatch(s -> s.hasAddress(address.address()));
    if (!gateway) {
      return address;
    }
    VirtualAddress kept = preferred == null ? address.preferredFor(FOREVER) : address;
    return b.findConfigured(VIP_LEASE) == null ? kept.withoutLease() : kept;
  }
}
