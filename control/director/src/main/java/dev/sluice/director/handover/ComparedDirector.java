package dev.sluice.director.handover;

import dev.sluice.sync.SyncSnapshot.Peer;

/**
 * One of the two directors (load balancer hosts) that are compared before VIPs move from one to the
 * other: either this director or one of its peers.
 */
sealed interface ComparedDirector {
  /** The director that runs this code. */
  ComparedDirector LOCAL = new Local();

  static ComparedDirector of(Peer peer) {
    return new Remote(peer);
  }

  /** The type of {@link #LOCAL}. */
  record Local() implements ComparedDirector {}

  /** Another director, as connection sync last saw it. */
  record Remote(Peer peer) implements ComparedDirector {}
}
