package dev.sluice.director.site;

import dev.sluice.config.model.Configuration;
import java.net.InetAddress;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Checks whether clients can reach this director's services at all. Healthy servers are not enough.
 * A VIP that is announced through BIRD or FRR also needs a route, and a VIP that a program on the
 * director serves, such as a proxy under {@code track_program}, needs that program. {@link
 * SiteHealth} uses this for the state that it reports for its site (data center). The components
 * are suppliers that read the director's current state on the core thread.
 *
 * @param offeredAddresses the announced addresses for which routers are asked to send clients here
 * @param programsDown whether every VRRP instance is in FAULT or has a tracked program that is down
 */
public record SiteReachability(
    Supplier<Configuration> configuration,
    Supplier<Set<InetAddress>> offeredAddresses,
    BooleanSupplier programsDown) {

  /**
   * Returns whether clients can reach an address: it either needs no announcement, or is offered to
   * the routers.
   */
  boolean isRouted(InetAddress address) {
    return !configuration.get().announces(address) || offeredAddresses.get().contains(address);
  }

  /**
   * Returns whether clients can reach any address. This is for a site whose services name no
   * address, as with firewall marks.
   */
  boolean isAnyRouted() {
    return configuration.get().announce() == null || !offeredAddresses.get().isEmpty();
  }
}
