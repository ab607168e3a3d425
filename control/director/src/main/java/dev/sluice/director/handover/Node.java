package dev.sluice.director.handover;

import dev.sluice.sync.SyncSnapshot.Peer;

/** One side of a comparison between directors: either this director or one of its peers. */
sealed interface Node {
  /** The director that runs this code. */
  Node LOCAL = new Local();

  static Node of(Peer peer) {
    return new Remote(peer);
  }

  /** The type of {@link #LOCAL}. */
  record Local() implements Node {}

  /** Another director, as connection sync last saw it. */
  record Remote(Peer peer) implements Node {}
}
