package dev.sluice.vrrp;

import java.net.InetAddress;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Resets the TCP connections of virtual addresses that are about to be removed from this host, so
 * that clients reconnect to the new master instead of waiting for a timeout.
 *
 * <p>The daemon implements this interface for instances that track a local program ({@code
 * vrrp_track_program}), such as a proxy. That program's connections end on this host, so they
 * cannot move with the address. The driver delays the removal of the addresses while the reset
 * runs. The VRRP thread calls both methods, so neither may block or start a thread.
 */
public interface ConnectionResetter {
  /**
   * Returns whether the connections of this address must be reset before the address is removed.
   */
  boolean appliesTo(InetAddress address);

  /** Starts the reset on another thread. Canceling the returned future ends the work early. */
  CompletableFuture<?> start(String instance, Set<InetAddress> addresses);
}
