package dev.sluice.sync.machine;

import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The configured peers, in the file's order. A reload does not disturb those that remain.
 *
 * @param <R> what runs the link to one of them
 */
public final class PeerTable<R> {
  private final Map<InetAddress, R> peers = new LinkedHashMap<>();
  private final Consumer<R> close;

  /** An empty table; {@code close} ends a link. */
  public PeerTable(Consumer<R> close) {
    this.close = close;
  }

  /** Opens the links to new peers, and closes those that are no longer wanted. */
  public void apply(List<InetAddress> wanted, Function<InetAddress, R> open) {
    var before = new LinkedHashMap<>(peers);
    peers.clear();
    for (InetAddress peer : wanted) {
      if (!peers.containsKey(peer)) {
        R kept = before.remove(peer);
        peers.put(peer, kept == null ? open.apply(peer) : kept);
      }
    }
    before.values().forEach(close);
  }

  /** Closes all links. */
  public void clear() {
    peers.values().forEach(close);
    peers.clear();
  }

  /** A copy of the present links. */
  public List<R> all() {
    return List.copyOf(peers.values());
  }
}
