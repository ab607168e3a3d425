package dev.sluice.config.read.track;

import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.config.text.TextSpan;
import java.net.InetAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** {@code bfd_instance} while it is read. */
public final class BfdBuilder {
  public final String name;
  final TextSpan at;
  @Nullable InetAddress neighbour;
  @Nullable InetAddress source;
  @Nullable TextSpan sourceAt;
  Duration minRx = Duration.ofMillis(10);
  Duration minTx = Duration.ofMillis(10);
  Duration idleTx = Duration.ofSeconds(1);
  int multiplier = 5;
  boolean passive;

  /** RFC 5881 5 wants 255 of IPv6 too, where keepalived's 64 keeps others from coming up. */
  int ttl = 255;

  int maxHops;
  boolean multihop;
  int weight;
  boolean reverse;
  boolean vrrp;
  boolean checker;
  boolean usedByVrrp;
  public boolean usedByChecker;
  final BfdAuthenticationLines authentication = new BfdAuthenticationLines();

  BfdBuilder(String name, TextSpan at) {
    this.name = name;
    this.at = at;
  }

  BfdInstance build(InetAddress neighbour) {
    return new BfdInstance(
        name,
        new BfdInstance.Transport(neighbour, source, multihop, ttl, maxHops),
        new BfdInstance.Timing(minRx, minTx, idleTx, multiplier),
        passive,
        new BfdInstance.Clients(vrrp || usedByVrrp, checker || usedByChecker, weight, reverse),
        authentication.build());
  }
}
