package dev.sluice.sim.cluster;

import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.vrrp.machine.VrrpAction;
import java.net.InetAddress;
import java.util.function.Consumer;

/**
 * Receives callbacks for the events inside a simulated {@link SimulatedCluster}, such as adverts,
 * the directors' inputs and effects, and synced connections. The simulated network, the recorders
 * and the invariant checks implement it.
 *
 * <p>Callbacks run in the middle of a simulated task, so they must not change the cluster directly.
 * Use {@link SimulatedCluster#at} to schedule an action.
 */
public interface ClusterObserver {

  /** Called before an action of a VRRP instance is carried out. */
  default void onVrrpAction(SimulatedHost host, String instance, VrrpAction action) {}

  /** Called when a VRRP instance has received an advert. */
  default void advertReceived(
      SimulatedHost to, String instance, SimulatedHost from, int priority) {}

  /** Called when a VRRP instance has dropped an advert. */
  default void advertDropped(SimulatedHost to, String instance, SimulatedHost from, String why) {}

  /** Called when a BFD session with another host has timed out. */
  default void bfdTimedOut(SimulatedHost host, SimulatedHost neighbour) {}

  /** Called before an input is passed to the director. */
  default void input(SimulatedHost host, DirectorInput input) {}

  /** Called before an effect of the director is carried out. */
  default void effect(SimulatedHost host, DirectorEffect effect) {}

  /**
   * Called when a director has applied an operator's runtime override. {@code local} is true if the
   * command had {@code --local}.
   */
  default void overrideApplied(SimulatedHost host, ServiceChange change, boolean local) {}

  /** Called when the director has no more effects to carry out at this instant. */
  default void settled(SimulatedHost host) {}

  /** Called when {@link SimulatedHost#announced} has changed. */
  default void routesChanged(SimulatedHost host) {}

  /** Called when a VIP of VRRP has been removed from the host's kernel. */
  default void addressRemoved(SimulatedHost host, InetAddress address) {}

  /** Called when the host has sent a gratuitous ARP for an address. */
  default void gratuitousArp(SimulatedHost host, InetAddress address) {}

  /** Called when connection sync sends a connection entry to a peer. */
  default void connectionSynced(
      SimulatedHost from, SimulatedHost to, SyncedConnection connection) {}

  /**
   * Called when a sync record, the datagram that reports a new connection, has reached the socket
   * of the daemon that requested it.
   */
  default void recordArrived(SimulatedHost at, SyncedConnection record) {}

  /**
   * Called when the daemon has inserted a received sync record into its data plane, or has
   * discarded it.
   */
  default void recordRead(SimulatedHost at, SyncedConnection record, boolean entered) {}

  /**
   * Called when a director calls the cloud provider of a floating address. The observer may respond
   * later, through the callback.
   */
  default void providerCalled(
      SimulatedHost host, DirectorEffect.CallProvider call, Consumer<FloatingIpResponse> answer) {}
}
