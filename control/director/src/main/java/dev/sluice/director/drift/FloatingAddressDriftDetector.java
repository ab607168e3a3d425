package dev.sluice.director.drift;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.director.drift.DriftDurationTracker.Mismatch;
import dev.sluice.director.port.ClockReading;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Detects a peer that could become master of a floating address's VRRP instance, but lacks the
 * {@code floating_address} block, and so would not ask the provider for the address.
 */
public final class FloatingAddressDriftDetector {
  private static final Mismatch MISSING =
      new Mismatch(0L, null, LocalServiceDigests.GRACE_PERIOD_NANOS);

  /** The virtual_router_id of the instance that each floating address follows. */
  private Map<InetAddress, Integer> routerIds = Map.of();

  private Map<InetAddress, DriftDurationTracker> mismatchesByPeer = Map.of();
  private List<Problem> problems = List.of();

  FloatingAddressDriftDetector() {}

  void configure(Configuration configuration) {
    Map<InetAddress, Integer> next = new HashMap<>();
    for (FloatingAddress floating : configuration.floatingAddresses()) {
      configuration.vrrpInstances().stream()
          .filter(instance -> instance.name().equals(floating.instance()))
          .forEach(instance -> next.put(floating.address(), instance.virtualRouterId()));
    }
    routerIds = Map.copyOf(next);
  }

  /** Returns this director's floating addresses, which the peers receive. */
  public Set<InetAddress> addresses() {
    return routerIds.keySet();
  }

  /** Returns a problem for each peer that has lacked a block for longer than the grace period. */
  public List<Problem> problems() {
    return problems;
  }

  void compare(List<Peer> peers, ClockReading now) {
    Map<InetAddress, DriftDurationTracker> next = new HashMap<>();
    List<Problem> found = new ArrayList<>();
    for (Peer peer : routerIds.isEmpty() ? List.<Peer>of() : peers) {
      DriftDurationTracker tracker =
          mismatchesByPeer.getOrDefault(peer.address(), new DriftDurationTracker());
      tracker.update(missingAt(peer), _ -> false, now.nanos());
      next.put(peer.address(), tracker);
      if (!tracker.persistent().isEmpty()) {
        found.add(
            ProblemCode.PEER_LACKS_FLOATING_ADDRESS.of(
                Subject.peer(peer.address(), peer.name()),
                peer.label()
                    + " has no floating_address block for "
                    + String.join(", ", tracker.persistent())));
      }
    }
    mismatchesByPeer = next;
    problems = List.copyOf(found);
  }

  private Map<String, Mismatch> missingAt(Peer peer) {
    DirectorSummary summary = peer.summary();
    PeerReport report = summary == null ? null : summary.report();
    Set<InetAddress> remote = report == null ? null : report.floatingAddresses();
    if (summary == null || remote == null) {
      return Map.of();
    }
    Map<String, Mismatch> missing = new HashMap<>();
    routerIds.forEach((address, id) -> {
      if (!remote.contains(address)
          && summary.routers().stream().anyMatch(router -> router.id() == id)) {
        missing.put(Addresses.text(address), MISSING);
      }
    });
    return missing;
  }
}
