package dev.sluice.director.path;

import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.port.ClockReading;
import dev.sluice.lvs.symptom.PathProbe;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Knows with which peers a probe can be compared. A forwarded SYN is answered to the peer, and the
 * servers may have no path to another site. A peer there is therefore a witness of that probe only
 * after the probe has passed with it, which is called the <em>baseline</em>.
 */
final class Witnesses {
  private static final long RETRY_NANOS = 60 * ClockReading.SECOND;

  private record Pairing(PathProbe probe, String peer) {}

  private final PathScope scope;
  private final PeerTracker peers;
  private final Set<Pairing> passed = new HashSet<>();
  private final Set<Pairing> tried = new HashSet<>();
  private long retryNanos = Long.MIN_VALUE;

  Witnesses(PathScope scope, PeerTracker peers) {
    this.scope = scope;
    this.peers = peers;
  }

  /**
   * Forgets the baselines, because another configuration may have other servers. A fault keeps its
   * witnesses, without which it could not end.
   */
  void reset(Predicate<PathProbe> isFault) {
    passed.removeIf(pairing -> !isFault.test(pairing.probe));
    tried.clear();
  }

  boolean exist() {
    return !names(peers.all()).isEmpty();
  }

  /**
   * Returns the peers in the order in which to ask them. This site comes first, and then takes
   * turns with the others, because a fault may hit a whole site.
   */
  List<String> of(PathProbe probe) {
    List<String> all = names(peers.electionPeers());
    int place = 1;
    for (String peer : ofOtherSites()) {
      if (probe.kind() != PathProbe.Kind.FORWARDING || passed.contains(new Pairing(probe, peer))) {
        all.add(Math.min(place, all.size()), peer);
        place += 2;
      }
    }
    return all;
  }

  void onForwarded(PathProbe probe, String peer) {
    passed.add(new Pairing(probe, peer));
  }

  /** Returns the trials for some of the baselines that these probes lack, one for each probe. */
  List<ProbeTrial> takeBaselines(Stream<PathProbe> probes, long now) {
    if (now >= retryNanos) {
      tried.clear();
      retryNanos = now + RETRY_NANOS;
    }
    List<String> far = ofOtherSites();
    return (far.isEmpty() ? Stream.<PathProbe>empty() : probes)
        .flatMap(probe ->
            far.stream()
                .map(peer -> new Pairing(probe, peer))
                .filter(pairing -> !passed.contains(pairing) && tried.add(pairing))
                .findFirst()
                .stream())
        .limit(PathProbe.MAX_PROBES)
        .map(pairing -> ProbeTrial.baseline(pairing.probe, pairing.peer, now))
        .toList();
  }

  private List<String> ofOtherSites() {
    List<String> far = names(peers.all());
    far.removeAll(names(peers.electionPeers()));
    return far;
  }

  private List<String> names(List<Peer> candidates) {
    List<String> names = new ArrayList<>();
    for (Peer peer : scope.name() == null ? List.<Peer>of() : candidates) {
      if (peer.summary() != null && peer.summary().paths() != null) {
        names.add(peer.summary().name());
      }
    }
    return names;
  }
}
