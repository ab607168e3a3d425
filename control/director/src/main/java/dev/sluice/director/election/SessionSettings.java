package dev.sluice.director.election;

import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.codec.BfdAuthentication;
import dev.sluice.config.model.track.BfdInstance;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Converts a {@code bfd_instance} to the settings of a session. */
final class SessionSettings {
  /** {@code max_hops}: any number of routers. */
  private static final int UNCHECKED = 255;

  private SessionSettings() {}

  static BfdSettings of(BfdInstance instance) {
    BfdInstance.Transport way = instance.transport();
    BfdInstance.Timing timing = instance.timing();
    return new BfdSettings(
        instance.name(),
        new BfdSettings.Ends(
            way.neighbour(), way.source(), link(way.neighbour()), null, way.multihop()),
        new BfdSettings.Pace(
            timing.minTx(), timing.minRx(), timing.idleTx(), timing.multiplier(), Duration.ZERO),
        new BfdSettings.Hops(way.ttl(), least(way)),
        instance.passive(),
        false,
        authentication(instance.authentication()));
  }

  private static BfdAuthentication authentication(BfdInstance.@Nullable Authentication wanted) {
    if (wanted == null) {
      return BfdAuthentication.none();
    }
    BfdAuthentication.Kind kind =
        switch (wanted.type()) {
          case SIMPLE -> BfdAuthentication.Kind.SIMPLE;
          case MD5 -> BfdAuthentication.Kind.KEYED_MD5;
          case METICULOUS_MD5 -> BfdAuthentication.Kind.METICULOUS_MD5;
          case SHA1 -> BfdAuthentication.Kind.KEYED_SHA1;
          case METICULOUS_SHA1 -> BfdAuthentication.Kind.METICULOUS_SHA1;
        };
    return new BfdAuthentication(
        kind,
        wanted.keys().stream()
            .map(key -> new BfdAuthentication.Key(key.id(), key.password()))
            .toList());
  }

  /**
   * The least accepted TTL: keepalived counts from the TTL that we send. A multihop session without
   * {@code max_hops} has an unknown number of routers on its way, so any is accepted.
   */
  private static int least(BfdInstance.Transport way) {
    boolean any =
        way.maxHops() < 0 || way.maxHops() == UNCHECKED || (way.multihop() && way.maxHops() == 0);
    return any ? 0 : Math.max(0, way.ttl() - way.maxHops());
  }

  /** The interface that a link-local address names. */
  private static @Nullable String link(InetAddress address) {
    NetworkInterface scope = address instanceof Inet6Address v6 ? v6.getScopedInterface() : null;
    return scope == null ? null : scope.getName();
  }
}
