package dev.sluice.report.status;

import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.ClientRates;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.watch.TrafficMeter;
import dev.sluice.sync.PeerTraffic;
import dev.sluice.sync.TrafficCounts;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds up the connection attempts of this director and its peers. Each attempt is counted by one
 * director, so the sum is the same everywhere, also while a virtual address moves. Use it on the
 * core thread.
 */
public final class ClusterTraffic {
  private static final int MINUTE = TrafficReport.MAX_HISTORY_SECONDS;

  /** A peer sends the components of two {@link ClientCounts}: of 5 seconds, and of a minute. */
  private static final int COMPONENTS = ClientCounts.OUTCOMES;

  private static final String PEER_BLIND_SPOT =
      "The director that serves these clients cannot see the outcome of their attempts;"
          + " 'sluice why service ADDRESS' on that director says why";

  private final TrafficMeter meter;
  private final List<PeerTraffic> peers;

  ClusterTraffic(TrafficMeter meter, List<PeerTraffic> peers) {
    this.meter = meter;
    this.peers = peers;
  }

  /** This director's counts, as its peers get them. */
  public static TrafficCounts forPeers(TrafficMeter meter) {
    Map<VirtualServer.Key, List<Integer>> rows = new HashMap<>();
    for (VirtualServer.Key service : meter.services()) {
      rows.put(
          service,
          Stream.of(meter.recent(service, ClientRates.SECONDS), meter.recent(service, MINUTE))
              .flatMapToLong(counts -> LongStream.of(counts.toArray()))
              .mapToObj(count -> Math.clamp(count, 0, Integer.MAX_VALUE))
              .toList());
    }
    return new TrafficCounts(rows);
  }

  private static ClientCounts decode(List<Integer> row, int from) {
    return ClientCounts.fromArray(row.stream().skip(from).mapToLong(Integer::longValue).toArray());
  }

  /** The rates of a service, or null if no director has had an attempt in the last minute. */
  @Nullable ClientRates of(VirtualServer.Key service) {
    ClientCounts recent = meter.recent(service, ClientRates.SECONDS);
    ClientCounts minute = meter.recent(service, MINUTE);
    for (PeerTraffic peer : peers) {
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

  /** Whether the service's rates can change although nothing else does. */
  boolean hasAttempts(VirtualServer.Key service) {
    return meter.services().contains(service)
        || peers.stream().anyMatch(peer -> row(peer, service) != null);
  }

  private static @Nullable List<Integer> row(PeerTraffic peer, VirtualServer.Key service) {
    TrafficCounts counts = peer.counts();
    return counts == null ? null : counts.services().get(service);
  }

  /** A sentence for each peer whose attempts are missing from the rates. */
  List<String> lacking() {
    return peers.stream()
        .filter(peer -> peer.counts() == null)
        .map(peer -> peer.peer().label() + " " + reason(peer))
        .toList();
  }

  private static String reason(PeerTraffic peer) {
    if (peer.supported()) {
      return "did not send its rates in time";
    }
    return switch (peer.peer().taking().stage()) {
      case APART -> "is not connected";
      case SNAPSHOT -> "is not in sync yet";
      case IN_STEP -> "runs an older version of sluice";
    };
  }
}
