package dev.sluice.sync.machine;

import dev.sluice.sync.SyncSnapshot.Direction;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.codec.SyncMessage;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The registry of the directors that have connected to receive the local connections (the outbound
 * direction of connection sync).
 *
 * <p>It validates each director's hello, limits the number of receivers, and creates a {@link
 * SendingLink} for each accepted link. It keeps a receiver's state after its link has ended, so
 * that the status can still show the reason. All sender threads share one instance, which is
 * thread-safe.
 *
 * <p>{@code T} is the type of a link to a receiver.
 */
public final class ConnectedReceivers<T extends SyncMessageSink> {
  /** The maximum number of receivers at the same time. */
  public static final int MAX_RECEIVERS = 64;

  private static final int MAX_REMEMBERED_ADDRESSES = 4 * MAX_RECEIVERS;
  private static final Direction NOT_CONNECTED =
      new Direction(Stage.APART, "it does not receive our connections", 0, null);

  /**
   * The open links, by the incarnation ID (random process ID) of the receiver. If a process
   * connects again, it has lost its old link, which is then closed.
   */
  private final Map<Long, T> links = new HashMap<>();

  /**
   * The current and former receivers, by the address from which they connect, in
   * least-recently-used order.
   */
  private final Map<InetAddress, KnownReceiver> byAddress =
      new LinkedHashMap<>(MAX_REMEMBERED_ADDRESSES, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<InetAddress, KnownReceiver> eldest) {
          return size() > MAX_REMEMBERED_ADDRESSES;
        }
      };

  private record KnownReceiver(long incarnationId, SyncDirectionTracker status) {}

  private final SyncLinkEnvironment host;

  /** Creates an empty registry. */
  public ConnectedReceivers(SyncLinkEnvironment host) {
    this.host = host;
  }

  /**
   * Handles the first message of a director that has connected, and responds with the local hello.
   *
   * @return the state machine for the link, or null if the caller must close the link, because it
   *     comes from this director itself or exceeds the limit
   * @throws IOException if the director is refused for the reason in the message, or the link has
   *     failed
   */
  public @Nullable SendingLink accept(InetAddress remoteAddress, SyncMessage first, T link)
      throws IOException {
    if (!(first instanceof SyncMessage.Hello remoteHello)) {
      throw new IOException("it sent no greeting");
    }
    link.send(host.hello());
    if (VersionNegotiation.isSelf(host.hello(), remoteHello)) {
      return null;
    }
    String refusal = VersionNegotiation.refusalReason(host.hello(), remoteHello);
    if (refusal != null) {
      throw new IOException(refusal);
    }
    SyncDirectionTracker status = register(remoteAddress, remoteHello.incarnationId(), link);
    if (status == null) {
      link.sendBye(
          MAX_RECEIVERS + " directors already receive our connections, which is the maximum");
      return null;
    }
    return new SendingLink(
        host,
        link,
        status,
        peer -> isSame(peer, remoteAddress, remoteHello.incarnationId()),
        () -> unregister(remoteHello.incarnationId(), link));
  }

  /**
   * Registers a receiver, and closes its previous link if it has one. Returns null if the limit is
   * reached.
   */
  private @Nullable SyncDirectionTracker register(
      InetAddress remoteAddress, long incarnationId, T link) {
    T replaced;
    SyncDirectionTracker status;
    synchronized (this) {
      if (links.size() == MAX_RECEIVERS && !links.containsKey(incarnationId)) {
        return null;
      }
      replaced = links.put(incarnationId, link);
      KnownReceiver old = byAddress.get(remoteAddress);
      status = old == null ? new SyncDirectionTracker("", host) : old.status();
      byAddress.put(remoteAddress, new KnownReceiver(incarnationId, status));
    }
    if (replaced != null) {
      replaced.close("it has connected again");
    }
    host.onChange();
    return status;
  }

  /** Removes a link that has ended. Returns false if the receiver already has a newer link. */
  private boolean unregister(long incarnationId, T link) {
    synchronized (this) {
      if (!links.remove(incarnationId, link)) {
        return false;
      }
    }
    host.onChange();
    return true;
  }

  /**
   * Returns the state of the outbound direction to a peer.
   *
   * @param incarnationId identifies the peer if it connects from another of its addresses; 0 if
   *     unknown
   */
  synchronized Direction outboundState(InetAddress peer, long incarnationId) {
    KnownReceiver found = byAddress.get(peer);
    if (found == null && incarnationId != 0) {
      found =
          byAddress.values().stream()
              .filter(k -> k.incarnationId() == incarnationId)
              .findFirst()
              .orElse(null);
    }
    return found == null ? NOT_CONNECTED : found.status().snapshot();
  }

  /** Returns the addresses of the connected receivers that are not among the given peers. */
  public synchronized List<InetAddress> unconfiguredReceivers(List<ReceivingLink> peers) {
    List<InetAddress> others = new ArrayList<>();
    byAddress.forEach((remoteAddress, receiver) -> {
      if (links.containsKey(receiver.incarnationId())
          && peers.stream()
              .noneMatch(peer -> isSame(peer, remoteAddress, receiver.incarnationId()))) {
        others.add(remoteAddress);
      }
    });
    return List.copyOf(others);
  }

  private static boolean isSame(ReceivingLink peer, InetAddress remoteAddress, long incarnationId) {
    return peer.address().equals(remoteAddress) || peer.incarnationId() == incarnationId;
  }

  /** Returns the open links. */
  public synchronized List<T> links() {
    return List.copyOf(links.values());
  }
}
