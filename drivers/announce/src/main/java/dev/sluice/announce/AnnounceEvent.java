package dev.sluice.announce;

import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * An event about the VIPs that this director announces to routers, or about the routing daemon
 * (BIRD or FRR) that exports them. The daemon writes these events to its journal. The names of the
 * records are part of the API.
 */
public sealed interface AnnounceEvent {
  /**
   * The route class of an address has changed.
   *
   * @param from the previous class, or null if the address was withdrawn
   * @param to the new class, or null if the address is withdrawn
   * @param troubled whether an unmet condition caused the change, and not an operator's command
   */
  record Changed(
      InetAddress address,
      @Nullable RouteClass from,
      @Nullable RouteClass to,
      String cause,
      boolean troubled)
      implements AnnounceEvent {}

  /**
   * The routing daemon is unreachable, has no working session, or does not export an address.
   *
   * @param text the problem and its fix
   */
  record RouterTrouble(String text) implements AnnounceEvent {}

  /** The problem of an earlier {@link RouterTrouble} has ended. */
  record RouterRecovered(String text) implements AnnounceEvent {}
}
