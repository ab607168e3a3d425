package dev.sluice.sim.world;

import dev.sluice.director.port.Order;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.cluster.Observer;
import dev.sluice.sim.story.Fault;
import org.jspecify.annotations.Nullable;

/** Sees what happens in a world, besides what happens in its machines. */
public interface Watcher extends Observer {

  /** A fault begins or ends. */
  default void fault(Fault fault, boolean begins) {}

  /** The same for a fault that {@linkplain Fault#mustNotMatter must not matter}. */
  default void harmlessFault(Fault fault, boolean begins) {}

  /** An operator gives an order; {@code number} counts them. */
  default void ordered(Machine machine, int number, Order order) {}

  /** The answer to it. */
  default void answered(Machine machine, int number, Order.Outcome outcome) {}

  /** A connection's packets go to another machine from now on: {@link Connection#via}. */
  default void moved(Connection connection, @Nullable Machine from) {}

  /** The routers have a session with a director again, or have missed it. */
  default void session(Machine machine, boolean established) {}

  /** {@link Routers#shares} may have changed. */
  default void rerouted() {}

  /** A packet has reached the connection's server. */
  default void forwarded(Connection connection, Machine by) {}

  /** A packet was not served. */
  default void lost(Loss loss) {}

  /** An {@code undrain --wait} that began at {@code since} has succeeded. */
  default void reportedUp(Machine machine, int server, long since) {}
}
