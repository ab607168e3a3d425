package dev.sluice.director.peer;

import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.util.List;

/**
 * Decides whether the connections of other directors are still on their way here. Pure. VRRP limits
 * how long an instance waits for them, from a master's first advert.
 */
public final class ConnectionGate {
  private ConnectionGate() {}

  /**
   * Whether connections are awaited: until one peer is in step, and no other one is about to send
   * everything. A peer that does not answer then may be dead.
   */
  public static boolean awaits(List<Peer> peers) {
    boolean inStep = peers.isEmpty();
    for (Peer peer : peers) {
      if (!isSettled(peer)) {
        return true;
      }
      inStep |= peer.taking().stage() == Stage.IN_STEP;
    }
    return !inStep;
  }

  private static boolean isSettled(Peer peer) {
    return switch (peer.taking().stage()) {
      case IN_STEP -> true;
      case APART -> peer.tried();
      case SNAPSHOT -> false;
    };
  }
}
