package dev.sluice.sync.machine;

import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Keeps one inbound link for each configured peer, in the order of the configuration file. On a
 * reload, it opens and closes links as needed, and does not disturb the peers that remain. The sync
 * driver and the simulator use it. It is not thread-safe.
 *
 * <p>{@code R} is the object that runs the link to one peer.
 */
public final class InboundLinkTable<R> {
  private final Map<InetAddress, R> peers = new LinkedHashMap<>();
  private final Consumer<R> closer;

  /** Creates an empty table, which calls {@code closer} to end a link. */
  public InboundLinkTable(Consumer<R> closer) {
    this.closer = closer;
  }

  /** Opens links to new peers, and closes the links to peers that are no longer configured. */
  public void apply(List<InetAddress> configured, Function<InetAddress, R> opener) {
    // Open the new links first, so that the table still has every running link if that throws.
    for (InetAddress peer : configured) {
      R _ = peers.computeIfAbsent(peer, opener);
    }
    var before = new LinkedHashMap<>(peers);
    peers.clear();
    for (InetAddress peer : configured) {
      R link = before.remove(peer);
      if (link != null) {
        peers.put(peer, link);
      }
    }
    before.values().forEach(closer);
  }

  /** Closes all links. */
  public void clear() {
    peers.values().forEach(closer);
    peers.clear();
  }

  /** Returns a copy of the list of current links. */
  public List<R> all() {
    return List.copyOf(peers.values());
  }
}
