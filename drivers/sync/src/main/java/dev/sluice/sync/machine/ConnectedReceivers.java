package dev.sluice.sync.machine;

import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.SyncSnapshot.Way;
import dev.sluice.sync.codec.Message;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The directors that receive our connections, and the state of each. Any thread may use it.
 *
 * @param <T> a connection to one of them
 */
public final class ConnectedReceivers<T extends Transport> {
  /** Limit of directors at a time. */
  public static final int MOST = 16;

  private static final int REMEMBERED = 4 * MOST;
  private static final Way NOBODY =
      new Way(Stage.APART, "it does not receive our connections", 0, null);

  /**
   * Connections by the number of the receiver's process: one that connects again has lost its old
   * connection.
   */
  private final Map<Long, T> links = new HashMap<>();

  /** Receivers by the address that they connect from, the latest last. */
  private final Map<InetAddress, Known> known =
      new LinkedHashMap<>(REMEMBERED, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<InetAddress, Known> eldest) {
          return size() > REMEMBERED;
        }
      };

  private record Known(long director, DirectionStatus status) {}

  private final LinkHost host;

  /** Nobody is connected yet. */
  public ConnectedReceivers(LinkHost host) {
    this.host = host;
  }

  /**
   * Answers the first message of a director that has connected.
   *
   * @return null: close the connection, as it is this director itself or one too many
   * @throws IOException it is refused for the reason in the message, or the connection broke
   */
  public @Nullable SendingLink accept(InetAddress from, Message first, T link) throws IOException {
    if (!(first instanceof Message.Hello theirs)) {
      throw new IOException("it sent no greeting");
    }
    link.say(host.hello());
    if (Greeting.isItself(host.hello(), theirs)) {
      return null;
    }
    String refusal = Greeting.refusal(host.hello(), theirs);
    if (refusal != null) {
      throw new IOException(refusal);
    }
    DirectionStatus status = comes(from, theirs.director(), link);
    if (status == null) {
      link.end(MOST + " directors already receive our connections, which is the maximum");
      return null;
    }
    return new SendingLink(host, link, status, () -> leaves(theirs.director(), link));
  }

  /** Adds a director that has connected. Null: there are enough. */
  private @Nullable DirectionStatus comes(InetAddress from, long director, T link) {
    T before;
    DirectionStatus status;
    synchronized (this) {
      if (links.size() == MOST && !links.containsKey(director)) {
        return null;
      }
      before = links.put(director, link);
      Known old = known.get(from);
      status = old == null ? new DirectionStatus("", host) : old.status();
      known.put(from, new Known(director, status));
    }
    if (before != null) {
      before.close("it has connected again");
    }
    host.onChange();
    return status;
  }

  /** Removes a director whose connection ended. False: it has another one already. */
  private boolean leaves(long director, T link) {
    synchronized (this) {
      if (!links.remove(director, link)) {
        return false;
      }
    }
    host.onChange();
    return true;
  }

  /**
   * The state of the direction to a peer.
   *
   * @param director by which it is known if it comes from another address of its own; 0: not known
   */
  synchronized Way way(InetAddress peer, long director) {
    Known found = known.get(peer);
    if (found == null && director != 0) {
      found =
          known.values().stream().filter(k -> k.director() == director).findFirst().orElse(null);
    }
    return found == null ? NOBODY : found.status().way();
  }

  /** The directors that take our connections now, and are none of these peers. */
  public synchronized List<InetAddress> others(List<ReceivingLink> peers) {
    List<InetAddress> others = new ArrayList<>();
    known.forEach((from, one) -> {
      if (links.containsKey(one.director()) && !isAmong(peers, from, one.director())) {
        others.add(from);
      }
    });
    return List.copyOf(others);
  }

  private static boolean isAmong(List<ReceivingLink> peers, InetAddress from, long director) {
    for (ReceivingLink peer : peers) {
      if (peer.address().equals(from) || peer.director() == director) {
        return true;
      }
    }
    return false;
  }

  /** The open connections. */
  public synchronized List<T> links() {
    return List.copyOf(links.values());
  }
}
