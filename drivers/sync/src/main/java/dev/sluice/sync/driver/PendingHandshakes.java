package dev.sluice.sync.driver;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Accepted connections that have not shown the key yet. When there are too many, the oldest one
 * from an unknown address is closed: however many strangers connect, a peer finds a place.
 */
final class PendingHandshakes<T> {
  private final int places;
  private final Consumer<T> sendAway;
  private final List<T> peers = new ArrayList<>();
  private final List<T> strangers = new ArrayList<>();

  PendingHandshakes(int places, Consumer<T> sendAway) {
    this.places = places;
    this.sendAway = sendAway;
  }

  /**
   * Adds a connection.
   *
   * @param peer whether it comes from the address of a peer
   * @return whether there is a place
   */
  synchronized boolean comes(T who, boolean peer) {
    if (peers.size() + strangers.size() == places) {
      if (strangers.isEmpty() && !peer) {
        sendAway.accept(who);
        return false;
      }
      sendAway.accept((strangers.isEmpty() ? peers : strangers).removeFirst());
    }
    (peer ? peers : strangers).add(who);
    return true;
  }

  synchronized void leaves(T who) {
    boolean _ = peers.remove(who) || strangers.remove(who);
  }
}
