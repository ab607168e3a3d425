package dev.sluice.diagnose.host;

import dev.sluice.linux.SyscallException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * Tracks which next hops are dead: gateways that do not answer ARP or neighbor discovery, and
 * missing default routes. A hop counts as dead only after it has been silent for six seconds, so
 * that a short outage does not move the VIPs. {@link HostFaultScanner} updates the tracker once a
 * second on the core thread.
 */
final class DeadHopTracker {
  /**
   * The time for which a hop must be silent. It covers two rounds of ARP requests, and is longer
   * than a failover between the routers themselves.
   */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(6);

  private static final int START_POLLS = 30;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final Map<NextHop, Long> silentSince = new HashMap<>();
  private Set<NextHop> dead = Set.of();

  /**
   * Makes the first evaluation, and returns whether a hop is dead. The usual timeout does not
   * apply, because this director is about to preempt: the method waits up to 300 ms for the
   * gateways, and then counts the silent ones as dead.
   */
  boolean start(Set<NextHop> hops, HostNetworkState kernel, long now) {
    for (int i = 0;
        i < START_POLLS
            && hops.stream()
                .anyMatch(hop -> hop instanceof NextHop.Gateway && isSilent(hop, kernel));
        i++) {
      LockSupport.parkNanos(POLL_NANOS);
    }
    hops.forEach(hop -> silentSince.put(hop, now - TIMEOUT_NANOS));
    return update(hops, kernel, now);
  }

  /**
   * Probes these hops, forgets all others, and returns whether the set of dead hops has changed.
   */
  boolean update(Set<NextHop> hops, HostNetworkState kernel, long now) {
    Set<NextHop> silent =
        hops.stream().filter(hop -> isSilent(hop, kernel)).collect(Collectors.toSet());
    silentSince.keySet().retainAll(silent);
    Set<NextHop> before = dead;
    dead =
        silent.stream()
            .filter(hop -> now - silentSince.computeIfAbsent(hop, _ -> now) >= TIMEOUT_NANOS)
            .collect(Collectors.toSet());
    return !dead.equals(before);
  }

  boolean contains(NextHop hop) {
    return dead.contains(hop);
  }

  private static boolean isSilent(NextHop hop, HostNetworkState kernel) {
    try {
      return hop instanceof NextHop.NoRoute
          || (hop instanceof NextHop.Gateway gateway
              && kernel.isUnresolved(gateway.ifindex(), gateway.address()));
    } catch (SyscallException _) {
      return false; // the interface has just gone, and its routes with it
    }
  }
}
