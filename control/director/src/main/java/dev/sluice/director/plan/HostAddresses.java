package dev.sluice.director.plan;

import java.net.InetAddress;
import java.util.Set;

/**
 * This machine's addresses in the kernel.
 *
 * @param held addresses on devices other than the loopback
 * @param local all addresses on devices, and those that the routing table {@code local} has for
 *     this machine: {@code ip route add local …}
 * @param nowhere awaited addresses that the machine has no route to
 */
public record HostAddresses(
    Set<InetAddress> held, Set<InetAddress> local, Set<InetAddress> nowhere) {
  public HostAddresses {
    held = Set.copyOf(held);
    local = Set.copyOf(local);
    nowhere = Set.copyOf(nowhere);
  }
}
