package dev.sluice.vrrp;

import java.net.InetAddress;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Resets the connections of virtual addresses that are about to be removed. The VRRP thread calls
 * it, so no method may block or start a thread.
 */
public interface ConnectionReset {
  /** Whether the connections of this address are to be reset. */
  boolean appliesTo(InetAddress address);

  /** Begins in another thread. Cancelling the result ends the work early. */
  CompletableFuture<?> start(String instance, Set<InetAddress> addresses);
}
