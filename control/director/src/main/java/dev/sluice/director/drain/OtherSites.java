package dev.sluice.director.drain;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.director.readiness.Drains;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The other sites, as far as this director has heard of them. */
public final class OtherSites {
  private static final List<Net> EVERYWHERE =
      List.of(
          new Net(InetAddress.ofLiteral("0.0.0.0"), 0), new Net(InetAddress.ofLiteral("::"), 0));

  private final Drains drains;

  /** Kept while a site's directors are away: a drained site is often switched off in parts. */
  private final Map<String, List<Net>> networks = new TreeMap<>();

  private final Map<InetAddress, String> sites = new HashMap<>();

  /** Begins without any. */
  public OtherSites(Drains drains) {
    this.drains = drains;
  }

  /** Takes what the peers say of their sites. */
  public void hear(List<SyncSnapshot.Peer> peers) {
    sites.keySet().retainAll(peers.stream().map(SyncSnapshot.Peer::address).toList());
    for (SyncSnapshot.Peer peer : peers) {
      DirectorSummary its = peer.summary();
      if (its != null && its.site() == null) {
        sites.remove(peer.address());
      } else if (its != null && its.site() != null) {
        sites.put(peer.address(), its.site());
        if (its.standing() != null) {
          networks.put(its.site(), its.standing().networks());
        }
      }
    }
    networks.keySet().retainAll(sites.values());
  }

  /** Those of peers, and those that are drained. */
  private Set<String> names() {
    Set<String> names = new TreeSet<>(sites.values());
    drains.orders().bySite().keySet().stream().filter(drains.orders()::drained).forEach(names::add);
    names.removeIf(name -> name.equals(drains.siteName()));
    return names;
  }

  private boolean areAllDrained() {
    Set<String> names = names();
    return !names.isEmpty() && names.stream().allMatch(drains.orders()::drained);
  }

  /** The networks of those that are drained. If all are, nobody has to have named them. */
  public List<Net> drainedNetworks() {
    if (drains.site() == null || drains.orders().bySite().isEmpty()) {
      return List.of();
    }
    return areAllDrained()
        ? EVERYWHERE
        : names().stream()
            .filter(drains.orders()::drained)
            .flatMap(name -> networks.getOrDefault(name, List.of()).stream())
            .toList();
  }
}
