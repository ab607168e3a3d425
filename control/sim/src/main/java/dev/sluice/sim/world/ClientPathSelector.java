package dev.sluice.sim.world;

import dev.sluice.sim.cluster.SimulatedHost;
import org.jspecify.annotations.Nullable;

/**
 * Decides which director receives a simulated client's packets. {@link GatewayArpCaches} implements
 * it with ARP caches for VRRP, and {@link SimulatedBgpRouters} with ECMP routes for announced
 * addresses. Both follow the directors' actions as watchers.
 */
interface ClientPathSelector extends SimulationWatcher {

  /**
   * Returns the director to which a connection's next packet would go, or null if there is none.
   */
  @Nullable SimulatedHost via(SimulatedClientConnection connection);

  /**
   * Returns the director to which a server sends a reply that must pass a director, or null if
   * there is none.
   */
  default @Nullable SimulatedHost replyDirector(SimulatedClientConnection connection) {
    return via(connection);
  }

  /** Called before a packet is sent, so that the path can be resolved, as by ARP. */
  default void beforeSend(SimulatedClientConnection connection) {}
}
