package dev.sluice.director.election;

import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.codec.BfdAuthentication;
import dev.sluice.config.model.track.BfdInstance;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Converts a {@code bfd_instance} block of the configuration into the session settings of the BFD
 * driver. {@link BfdSessionPlanner} calls it for each block.
 */
final class BfdSettingsConverter {
  /** The value of {@code max_hops} that allows any number of routers on the path. */
  private static final int UNLIMITED_HOPS = 255;

  private BfdSettingsConverter() {}

  static BfdSettings convert(BfdInstance instance) {
    BfdInstance.Transport transport = instance.transport();
    BfdInstance.Timing timing = instance.timing();
    return new BfdSettings(
        instance.name(),
        new BfdSettings.Endpoints(
            transport.neighbour(),
            transport.source(),
            scopeInterface(transport.neighbour()),
            null,
            transport.multihop()),
        new BfdSettings.Timing(
            // A zero echo interval turns BFD's echo function off.
            timing.minTx(), timing.minRx(), timing.idleTx(), timing.multiplier(), Duration.ZERO),
        new BfdSettings.Hops(transport.ttl(), minTtl(transport)),
        instance.passive(),
        false,
        authentication(instance.authentication()));
  }

  private static BfdAuthentication authentication(BfdInstance.@Nullable Authentication configured) {
    if (configured == null) {
      return BfdAuthentication.none();
    }
    BfdAuthentication.Kind kind =
        switch (configured.type()) {
          case SIMPLE -> BfdAuthentication.Kind.SIMPLE;
          case MD5 -> BfdAuthentication.Kind.KEYED_MD5;
          case METICULOUS_MD5 -> BfdAuthentication.Kind.METICULOUS_MD5;
          case SHA1 -> BfdAuthentication.Kind.KEYED_SHA1;
          case METICULOUS_SHA1 -> BfdAuthentication.Kind.METICULOUS_SHA1;
        };
    return new BfdAuthentication(
        kind,
        configured.keys().stream()
            .map(key -> new BfdAuthentication.Key(key.id(), key.password()))
            .toList());
  }

  /**
   * Returns the lowest accepted TTL. As in keepalived, this is the TTL that we send minus {@code
   * max_hops}. A multihop session without {@code max_hops} crosses an unknown number of routers, so
   * it accepts any TTL.
   */
  private static int minTtl(BfdInstance.Transport transport) {
    boolean acceptAnyTtl =
        transport.maxHops() < 0
            || transport.maxHops() == UNLIMITED_HOPS
            || (transport.multihop() && transport.maxHops() == 0);
    return acceptAnyTtl ? 0 : Math.max(0, transport.ttl() - transport.maxHops());
  }

  /**
   * Returns the interface in the scope of a link-local IPv6 address, or null if the address has no
   * scope.
   */
  private static @Nullable String scopeInterface(InetAddress address) {
    NetworkInterface scope = address instanceof Inet6Address v6 ? v6.getScopedInterface() : null;
    return scope == null ? null : scope.getName();
  }
}
