package dev.sluice.report.status;

import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.ClientRates;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.watch.ConnectionOutcomeMeter;
import dev.sluice.sync.ConnectionAttemptCounts;
import dev.sluice.sync.PeerConnectionAttempts;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds up the connection attempts that this director and its peers have counted, to give the client
 * rates of each service in the whole cluster. Each attempt is counted by one director, so the sum
 * is the same everywhere, even while a VIP moves.
 *
 * <p>{@link ServiceSnapshotPager} creates an instance for each report, and {@link #forPeers}
 * encodes the local counts for the peers. Use the class on the core thread.
 */
public final class ClusterClientRates {
  private static final int MINUTE_SECONDS = TrafficReport.MAX_HISTORY_SECONDS;

  /**
   * The number of fields in a {@link ClientCounts}. A peer sends two of them in one row: for the
   * last 5 seconds, and for the last minute.
   */
  private static final int COMPONENTS = ClientCounts.OUTCOMES;

  private static final String PEER_BLIND_SPOT =
      "The director that serves these clients cannot see the outcome of their attempts;"
          + " 'sluice why service ADDRESS' on that director says why";

  private final ConnectionOutcomeMeter meter;
  private final List<PeerConnectionAttempts> peers;

  ClusterClientRates(ConnectionOutcomeMeter meter, List<PeerConnectionAttempts> peers) {
    this.meter = meter;
    this.peers = peers;
  }

  /** Encodes this director's counts for its peers. */
  public static ConnectionAttemptCounts forPeers(ConnectionOutcomeMeter meter) {
    Map<VirtualServer.Key, List<Integer>> rows = new HashMap<>();
    for (VirtualServer.Key service : meter.services()) {
      rows.put(
          service,
          Stream.of(
                  meter.recent(service, ClientRates.SECONDS), meter.recent(service, MINUTE_SECONDS))
              .flatMapToLong(counts -> LongStream.of(counts.toArray()))
              .mapToObj(count -> Math.clamp(count, 0, Integer.MAX_VALUE))
              .toList());
    }
    return new ConnectionAttemptCounts(rows);
  }

  private static ClientCounts decode(List<Integer> row, int from) {
    return ClientCounts.fromArray(row.stream().skip(from).mapToLong(Integer::longValue).toArray());
  }

  /** The rates of a service, or null if no director has had an attempt in the last minute. */
  @Nullable ClientRates of(VirtualServer.Key service) {
    ClientCounts recent = meter.recent(service, ClientRates.SECONDS);
    ClientCounts minute = meter.recent(service, MINUTE_SECONDS);
    for (PeerConnectionAttempts peer : peers) {
      List<Integer> row = row(peer, service);
      if (row != null && row.size() >= 2 * COMPONENTS) {
        recent = recent.plus(decode(row, 0));
        minute = minute.plus(decode(row, COMPONENTS));
      }
    }
    if (minute.attempts() == 0) {
      return null;
    }
    String blindSpot = meter.blindSpot(service);
    return ClientRates.of(
        recent, minute, blindSpot == null && recent.unverified() > 0 ? PEER_BLIND_SPOT : blindSpot);
  }

  /**
   * Returns whether any director has recent attempts for a service. Its rates can then change
   * although nothing else does.
   */
  boolean hasAttempts(VirtualServer.Key service) {
    return meter.services().contains(service)
        || peers.stream().anyMatch(peer -> row(peer, service) != null);
  }

  private static @Nullable List<Integer> row(
      PeerConnectionAttempts peer, VirtualServer.Key service) {
    ConnectionAttemptCounts counts = peer.counts();
    return counts == null ? null : counts.services().get(service);
  }

  /** Returns this director's attempts of the last 5 seconds, in all services. */
  ClientCounts local() {
    return meter.services().stream()
        .map(service -> meter.recent(service, ClientRates.SECONDS))
        .reduce(ClientCounts.NONE, ClientCounts::plus);
  }

  /** Returns the same sum for each peer that has sent its counts, by the peer's address. */
  Map<InetAddress, ClientCounts> ofPeers() {
    Map<InetAddress, ClientCounts> sums = new HashMap<>();
    for (PeerConnectionAttempts peer : peers) {
      ConnectionAttemptCounts counts = peer.counts();
      if (counts != null) {
        sums.put(
            peer.peer().address(),
            counts.services().values().stream()
                .filter(row -> row.size() >= COMPONENTS)
                .map(row -> decode(row, 0))
                .reduce(ClientCounts.NONE, ClientCounts::plus));
      }
    }
    return sums;
  }

  /** Returns a sentence for each peer whose attempts are missing from the rates. */
  List<String> missingPeerMessages() {
    return peers.stream()
        .filter(peer -> peer.counts() == null)
        .map(peer -> peer.peer().label() + " " + reason(peer))
        .toList();
  }

  private static String reason(PeerConnectionAttempts peer) {
    if (peer.supported()) {
      return "did not send its rates in time";
    }
    return switch (peer.peer().inbound().stage()) {
      case APART -> "is not connected";
      case SNAPSHOT -> "is not in sync yet";
      case IN_STEP -> "runs an older version of sluice";
    };
  }
}
