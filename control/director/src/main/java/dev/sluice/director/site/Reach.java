package dev.sluice.director.site;

import dev.sluice.config.model.Configuration;
import java.net.InetAddress;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * What a director needs to serve its site's clients, besides healthy services.
 *
 * @param offered the announced addresses for which routers are asked to send clients here
 * @param programsDown whether no VRRP instance has its programs
 */
public record Reach(
    Supplier<Configuration> running,
    Supplier<Set<InetAddress>> offered,
    BooleanSupplier programsDown) {

  /** Whether clients can come to an address. */
  boolean isRouted(InetAddress address) {
    return !running.get().announces(address) || offered.get().contains(address);
  }

  /** The same for a site whose services name no address. */
  boolean isAnyRouted() {
    return running.get().announce() == null || !offered.get().isEmpty();
  }
}
