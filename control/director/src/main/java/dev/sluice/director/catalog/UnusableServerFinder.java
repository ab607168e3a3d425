package dev.sluice.director.catalog;

import dev.sluice.check.CheckResult;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the real servers that must get no clients whatever their health checks say, and marks them
 * in their pools. A pool tracks the health of one virtual server's real servers.
 *
 * <p>A server is unusable if its BFD session is down ({@link BfdChecks}), if it is on a peer
 * director that is still booting ({@link BootingPeerDetector}), or if the data plane cannot reach
 * it. Inputs mark pools as dirty. {@link #reconcile} then asks the data plane about their servers,
 * and the response is combined with the other two causes.
 *
 * <p>{@link ServiceReconciler} owns the instance and uses it on the core thread.
 */
final class UnusableServerFinder {
  private final ServiceSourceMerger sources;
  private final ServiceCatalog catalog;
  private final PlaneLoader loader;
  private final EffectOutbox out;
  private final BfdChecks bfdChecks = new BfdChecks();
  private final BootingPeerDetector bootingPeers = new BootingPeerDetector();

  /** The pools that the next {@link #reconcile} evaluates. */
  private final Set<VirtualServer.Key> dirtyPools = new LinkedHashSet<>();

  private boolean allDirty;

  /** Whether the next {@link #reconcile} evaluates the services that were created with ipvsadm. */
  private boolean ipvsadmServicesDirty;

  /** The pools for which the data plane's response is pending. */
  private List<VirtualServer.Key> queriedPools = List.of();

  private boolean queriedIpvsadmServices;

  UnusableServerFinder(
      ServiceSourceMerger sources, ServiceCatalog catalog, PlaneLoader loader, EffectOutbox out) {
    this.sources = sources;
    this.catalog = catalog;
    this.loader = loader;
    this.out = out;
  }

  /** Marks these pools and all services created with ipvsadm for evaluation. */
  void scheduleEvaluation(Collection<VirtualServer.Key> pools) {
    dirtyPools.addAll(pools);
    ipvsadmServicesDirty = true;
  }

  Map<RealKey, Diagnosis> serversDownByBfd(VirtualServer service) {
    return bfdChecks.downServers(service);
  }

  void scheduleFullEvaluation() {
    allDirty = true;
    ipvsadmServicesDirty = true;
  }

  /** Records the state of a BFD session, and marks all pools as dirty if it has changed. */
  void on(DirectorInput.BfdSession session) {
    allDirty |= bfdChecks.onSessionState(session.name(), session.up(), session.evidence());
  }

  Stream<InetAddress> addressesOf(Peer peer) {
    return bootingPeers.addressesOf(peer);
  }

  void onPeers(List<Peer> peers) {
    allDirty |= bootingPeers.onPeers(peers);
  }

  /**
   * Marks a server as unusable if the check result shows that its director is booting. Call this
   * method before the result is passed to the pool, which would otherwise report the server as up.
   *
   * @param rejoinedNanos the time until which this director may itself have been cut off from the
   *     network, so that earlier timeouts prove nothing about the server
   */
  void onCheck(CheckResult result, long rejoinedNanos) {
    if (!bootingPeers.onCheck(result, rejoinedNanos)) {
      return;
    }
    for (ServicePool pool : List.copyOf(catalog.all())) {
      Map<RealKey, Diagnosis> servers = bootingPeers.serversWithoutVip(pool.config());
      if (!servers.isEmpty()) {
        for (PoolStatus.Real real : pool.status().reals()) {
          if (real.unusable() != null) {
            servers.put(real.key(), real.unusable());
          }
        }
        catalog.pools().setUnusable(pool, servers, result.atNanos());
      }
    }
  }

  /**
   * Asks the data plane about the servers of the dirty pools. If there is nothing to ask, or no
   * data plane, it updates the pools at once.
   */
  void reconcile(long now) {
    if (!allDirty && !ipvsadmServicesDirty && dirtyPools.isEmpty()) {
      return;
    }
    queriedPools =
        allDirty ? catalog.all().stream().map(ServicePool::key).toList() : List.copyOf(dirtyPools);
    queriedIpvsadmServices = ipvsadmServicesDirty;
    dirtyPools.clear();
    allDirty = false;
    ipvsadmServicesDirty = false;
    Map<VirtualServer.Key, List<ServiceTable.Real>> servers =
        loader.isOpen() ? serversToQuery() : Map.of();
    if (servers.isEmpty()) {
      on(Map.of(), now);
    } else {
      out.add(new DirectorEffect.FindUnusable(servers));
    }
  }

  private Map<VirtualServer.Key, List<ServiceTable.Real>> serversToQuery() {
    Map<VirtualServer.Key, List<ServiceTable.Real>> servers = new LinkedHashMap<>();
    for (VirtualServer.Key key : queriedPools) {
      ServicePool pool = catalog.pool(key);
      // A pool that several services of a virtual_server_group share is not queried.
      if (pool != null && catalog.plan().groups().hasSingleService(key)) {
        servers.put(key, pool.configuredServers());
      }
    }
    if (queriedIpvsadmServices) {
      sources.manualServices().stream()
          .filter(s -> !catalog.isConfigured(s.key()))
          .forEach(s -> servers.put(s.key(), s.reals()));
    }
    return servers;
  }

  /** Handles the data plane's response, and updates the unusable servers of the queried pools. */
  void on(Map<VirtualServer.Key, Map<RealKey, Diagnosis>> found, long now) {
    for (VirtualServer.Key key : queriedPools) {
      ServicePool pool = catalog.pool(key);
      if (pool != null) {
        Map<RealKey, Diagnosis> servers = bootingPeers.serversWithoutVip(pool.config());
        servers.putAll(bfdChecks.downServers(pool.config()));
        servers.putAll(found.getOrDefault(key, Map.of()));
        catalog.pools().setUnusable(pool, servers, now);
      }
    }
    queriedPools = List.of();
    if (queriedIpvsadmServices) {
      var manual = new HashMap<>(found);
      manual.keySet().removeIf(catalog::isConfigured);
      catalog.manualUnusable(manual);
    }
  }
}
