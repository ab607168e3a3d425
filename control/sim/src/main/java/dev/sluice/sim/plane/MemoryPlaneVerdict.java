package dev.sluice.sim.plane;

import dev.sluice.lvs.ServiceTable.RealKey;

/**
 * What the simulated data plane does with a client's packet: forward it, drop it, reset the client,
 * or pass it to the host's network stack.
 */
public sealed interface MemoryPlaneVerdict {

  /** The packet is forwarded to this server. */
  record Forwarded(RealKey server) implements MemoryPlaneVerdict {}

  /** The packet is dropped, so the client will retransmit it. */
  record Dropped() implements MemoryPlaneVerdict {}

  /**
   * The client is reset, because the segment belongs to no connection or the service has no server.
   */
  record Reset() implements MemoryPlaneVerdict {}

  /**
   * The packet is passed to the host's network stack, which resets the client if the address is
   * local.
   */
  record Passed() implements MemoryPlaneVerdict {}
}
