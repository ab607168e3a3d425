package dev.sluice.sim.world;

import dev.sluice.director.port.HandoverCommand;
import dev.sluice.sim.cluster.ClusterObserver;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.Fault;
import org.jspecify.annotations.Nullable;

/**
 * Receives callbacks for the events in a simulated {@link SimulatedWorld}: faults, operators'
 * commands, route changes, and forwarded or lost client packets. It also inherits the callbacks for
 * events inside the hosts. Register it with {@link SimulatedWorld#watch}; it is called on the
 * simulation's thread.
 */
public interface SimulationWatcher extends ClusterObserver {

  /** Called when a fault begins or ends. */
  default void fault(Fault fault, boolean begins) {}

  /**
   * Called instead of {@link #fault} for a fault that {@linkplain Fault#mustNotMatter must have no
   * effect}.
   */
  default void harmlessFault(Fault fault, boolean begins) {}

  /** An operator has submitted a handover command. {@code number} identifies the command. */
  default void commandSubmitted(SimulatedHost host, int number, HandoverCommand command) {}

  /** The director has responded to the command with this {@code number}. */
  default void commandCompleted(SimulatedHost host, int number, HandoverCommand.Outcome outcome) {}

  /**
   * Called when a connection's packets go to another director from now on. {@link
   * SimulatedClientConnection#via} returns the new one.
   */
  default void moved(SimulatedClientConnection connection, @Nullable SimulatedHost from) {}

  /**
   * Called when the routers have established a BGP session with a director, or have detected its
   * loss.
   */
  default void bgpSessionChanged(SimulatedHost host, boolean established) {}

  /** Called when {@link SimulatedBgpRouters#shares} may have changed. */
  default void rerouted() {}

  /** Called when a packet has reached the connection's server. */
  default void forwarded(SimulatedClientConnection connection, SimulatedHost by) {}

  /** Called when a packet was not served. */
  default void lost(ClientPacketLoss loss) {}

  /** Called when an {@code undrain --wait} that began at {@code since} has succeeded. */
  default void reportedUp(SimulatedHost host, int server, long since) {}
}
