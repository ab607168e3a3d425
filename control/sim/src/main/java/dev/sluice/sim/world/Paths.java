package dev.sluice.sim.world;

import dev.sluice.sim.cluster.Machine;
import org.jspecify.annotations.Nullable;

/** Decides which machine gets a client's packets. */
interface Paths extends Watcher {

  /** Where a connection's next packet would go; null: nowhere. */
  @Nullable Machine via(Connection connection);

  /** Where a server sends a reply that has to pass a director; null: nowhere. */
  default @Nullable Machine back(Connection connection) {
    return via(connection);
  }

  /** A packet is about to be sent; the path may be looked up for it. */
  default void use(Connection connection) {}
}
