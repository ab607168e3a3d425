package dev.sluice.sim.plane;

import dev.sluice.lvs.ServiceTable.RealKey;

/** What a plane does with a packet. */
public sealed interface Verdict {

  /** It goes to this server. */
  record Forwarded(RealKey server) implements Verdict {}

  /** Nobody answers; the client will send it again. */
  record Dropped() implements Verdict {}

  /** The client is refused: the segment has no connection, or the service has no server. */
  record Reset() implements Verdict {}

  /** The plane leaves it to the machine, which resets the client if the address is its own. */
  record Passed() implements Verdict {}
}
