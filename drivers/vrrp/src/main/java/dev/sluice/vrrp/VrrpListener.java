package dev.sluice.vrrp;

import java.util.Set;

/**
 * Receives the events and the status of the VRRP instances. The daemon and the simulator implement
 * this interface.
 *
 * <p>In the daemon, the methods are called on the VRRP thread, which also sends the adverts. They
 * must therefore neither block nor throw.
 */
@FunctionalInterface
public interface VrrpListener {
  /** Handles one event. */
  void on(VrrpEvent event);

  /**
   * Handles the complete status of all instances. Called once at the end of each event loop
   * iteration in which the status changed, after that iteration's events and after the kernel has
   * the addresses.
   */
  default void onStatusChanged(VrrpStatus status) {}

  /**
   * Signals a "dual master": addresses are about to move between two live routers, and this router
   * gets the other's clients, because it preempts or wins against another master. Called before the
   * advert and the gratuitous ARP that attract the clients. The other router's connections may not
   * have been replicated to this host yet, so the data plane (the kernel's forwarding code) must
   * stop resetting connections that it does not know.
   *
   * @param dualMasterCount how often this has happened since startup
   */
  default void onDualMaster(long dualMasterCount) {}

  /**
   * Acts as the heartbeat of a MASTER that uses a virtual MAC. If the VRRP thread stalls, the
   * kernel keeps answering ARP requests from that MAC, which would attract the next master's
   * clients to this host. The daemon therefore passes the deadline to the data plane, which
   * silences the MAC if no later deadline arrives in time.
   *
   * @param nanos the {@link System#nanoTime} at which the next call is overdue, or 0 if the
   *     instance has stopped sending adverts
   */
  default void virtualMacOverdueAt(long nanos) {}

  /**
   * Handles a change of the proofs that peers answer on the networks of the VIPs. The next daemon
   * passes these lines to {@code VrrpDriver.restoreSecondPathProofs}.
   */
  default void onSecondPathProofs(Set<String> proofs) {}
}
