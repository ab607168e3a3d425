package dev.sluice.diagnose.machine;

import dev.sluice.linux.SyscallException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/** The gateways that do not answer, and the missing default routes, once that has lasted. */
final class DeadHops {
  /** Two rounds of ARP requests, and longer than a takeover between the routers themselves. */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(6);

  private static final int START_POLLS = 30;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final Map<NextHop, Long> silentSince = new HashMap<>();
  private Set<NextHop> dead = Set.of();

  /** At the start there is no time for patience: this director is about to preempt. */
  boolean start(Set<NextHop> hops, Kernel kernel, long now) {
    for (int i = 0;
        i < START_POLLS
            && hops.stream()
                .anyMatch(hop -> hop instanceof NextHop.Gateway && isSilent(hop, kernel));
        i++) {
      LockSupport.parkNanos(POLL_NANOS);
    }
    hops.forEach(hop -> silentSince.put(hop, now - PATIENCE_NANOS));
    return update(hops, kernel, now);
  }

  /** Probes these, forgets all others, and returns whether the result has changed. */
  boolean update(Set<NextHop> hops, Kernel kernel, long now) {
    Set<NextHop> silent =
        hops.stream().filter(hop -> isSilent(hop, kernel)).collect(Collectors.toSet());
    silentSince.keySet().retainAll(silent);
    Set<NextHop> before = dead;
    dead =
        silent.stream()
            .filter(hop -> now - silentSince.computeIfAbsent(hop, _ -> now) >= PATIENCE_NANOS)
            .collect(Collectors.toSet());
    return !dead.equals(before);
  }

  boolean contains(NextHop hop) {
    return dead.contains(hop);
  }

  private static boolean isSilent(NextHop hop, Kernel kernel) {
    try {
      return hop instanceof NextHop.NoRoute
          || (hop instanceof NextHop.Gateway gateway
              && kernel.isUnresolved(gateway.ifindex(), gateway.address()));
    } catch (SyscallException _) {
      return false; // the interface has just gone, and its routes with it
    }
  }
}
