package dev.sluice.director.peer;

import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.util.List;

/**
 * Decides whether this director is still waiting to receive the connections of its peers. Until it
 * has them, taking over a VIP would break those connections.
 *
 * <p>The decision is a pure function of the state of the inbound sync links. A link is disconnected
 * ({@code APART}), copying the peer's connections ({@code SNAPSHOT}) or in sync ({@code IN_STEP}).
 * There is no timeout here: the callers limit the wait to {@code sync_wait}. VRRP starts that
 * timeout when it first receives an advert from the master that it would preempt.
 */
public final class ConnectionSyncGate {
  private ConnectionSyncGate() {}

  /**
   * Returns whether connections are still awaited. The wait ends when at least one peer is in sync,
   * no other peer is sending its initial snapshot, and every peer has been tried. A peer that does
   * not respond by then may be dead, and is not waited for. Without peers there is nothing to wait
   * for.
   */
  public static boolean awaitsConnections(List<Peer> peers) {
    boolean anyInSync = peers.isEmpty();
    for (Peer peer : peers) {
      if (!isSettled(peer)) {
        return true;
      }
      anyInSync |= peer.inbound().stage() == Stage.IN_STEP;
    }
    return !anyInSync;
  }

  private static boolean isSettled(Peer peer) {
    return switch (peer.inbound().stage()) {
      case IN_STEP -> true;
      case APART -> peer.connectAttempted();
      case SNAPSHOT -> false;
    };
  }
}
