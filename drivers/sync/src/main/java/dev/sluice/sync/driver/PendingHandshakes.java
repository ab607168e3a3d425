package dev.sluice.sync.driver;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * A bounded set of accepted connections that have not completed their TLS handshake yet.
 *
 * <p>When the set is full, the oldest connection from an unknown address is closed, so a configured
 * peer always gets a slot however many other hosts connect. The acceptor thread adds connections,
 * and the sender threads remove them.
 *
 * <p>{@code T} is the type of a connection.
 */
final class PendingHandshakes<T> {
  private final int capacity;
  private final Consumer<T> closer;
  private final List<T> peers = new ArrayList<>();
  private final List<T> unknownHosts = new ArrayList<>();

  PendingHandshakes(int capacity, Consumer<T> closer) {
    this.capacity = capacity;
    this.closer = closer;
  }

  /**
   * Adds a connection, and closes an older one if the set is full.
   *
   * @param fromPeer whether the connection comes from the address of a configured peer
   * @return false if the new connection itself was closed, because it comes from an unknown address
   *     and peers occupy all slots
   */
  synchronized boolean tryAdd(T connection, boolean fromPeer) {
    if (peers.size() + unknownHosts.size() == capacity) {
      if (unknownHosts.isEmpty() && !fromPeer) {
        closer.accept(connection);
        return false;
      }
      closer.accept((unknownHosts.isEmpty() ? peers : unknownHosts).removeFirst());
    }
    (fromPeer ? peers : unknownHosts).add(connection);
    return true;
  }

  synchronized void remove(T connection) {
    boolean _ = peers.remove(connection) || unknownHosts.remove(connection);
  }
}
