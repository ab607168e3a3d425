package dev.sluice.director.catalog;

import dev.sluice.check.CheckResult;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Outbox;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the servers that get no clients whatever their checks say: by BFD, by the plane, and on
 * directors that are booting.
 */
final class UnusableServers {
  private final ServiceSources sources;
  private final ServiceCatalog catalog;
  private final PlaneLoader loader;
  private final Outbox out;
  private final BfdChecks sessions = new BfdChecks();
  private final BootingDirectors booting = new BootingDirectors();

  /** The pools that are to be judged. */
  private final Set<VirtualServer.Key> due = new LinkedHashSet<>();

  private boolean allDue;
  private boolean manualDue;

  /** The pools that the plane is being asked about. */
  private List<VirtualServer.Key> asked = List.of();

  private boolean askedManual;

  UnusableServers(ServiceSources sources, ServiceCatalog catalog, PlaneLoader loader, Outbox out) {
    this.sources = sources;
    this.catalog = catalog;
    this.loader = loader;
    this.out = out;
  }

  /** Has these pools judged, and the services of ipvsadm. */
  void judge(Collection<VirtualServer.Key> pools) {
    due.addAll(pools);
    manualDue = true;
  }

  Map<RealKey, Diagnosis> lostToBfd(VirtualServer service) {
    return sessions.lost(service);
  }

  void judgeAll() {
    allDue = true;
    manualDue = true;
  }

  void on(Input.BfdSession session) {
    allDue |= sessions.session(session.name(), session.up(), session.evidence());
  }

  void onPeers(List<Peer> peers) {
    allDue |= booting.onPeers(peers);
  }

  /** To be called before the pool has the result, which would otherwise report the server up. */
  void onCheck(CheckResult result, long returnedNanos) {
    if (!booting.onCheck(result, returnedNanos)) {
      return;
    }
    for (ServicePool pool : List.copyOf(catalog.all())) {
      Map<RealKey, Diagnosis> servers = booting.unprepared(pool.config());
      if (!servers.isEmpty()) {
        for (PoolStatus.Real real : pool.status().reals()) {
          if (real.unusable() != null) {
            servers.put(real.key(), real.unusable());
          }
        }
        catalog.pools().unusable(pool, servers, result.atNanos());
      }
    }
  }

  void reconcile(long now) {
    if (!allDue && !manualDue && due.isEmpty()) {
      return;
    }
    asked = allDue ? catalog.all().stream().map(ServicePool::key).toList() : List.copyOf(due);
    askedManual = manualDue;
    due.clear();
    allDue = false;
    manualDue = false;
    Map<VirtualServer.Key, List<ServiceTable.Real>> servers =
        loader.isOpen() ? question() : Map.of();
    if (servers.isEmpty()) {
      on(Map.of(), now);
    } else {
      out.add(new Effect.FindUnusable(servers));
    }
  }

  private Map<VirtualServer.Key, List<ServiceTable.Real>> question() {
    Map<VirtualServer.Key, List<ServiceTable.Real>> servers = new LinkedHashMap<>();
    for (VirtualServer.Key key : asked) {
      ServicePool pool = catalog.pool(key);
      if (pool != null && catalog.plan().groups().isAlone(key)) {
        servers.put(key, pool.configured());
      }
    }
    if (askedManual) {
      sources.manual().stream()
          .filter(s -> !catalog.isConfigured(s.key()))
          .forEach(s -> servers.put(s.key(), s.reals()));
    }
    return servers;
  }

  /** Takes the plane's answer. */
  void on(Map<VirtualServer.Key, Map<RealKey, Diagnosis>> found, long now) {
    for (VirtualServer.Key key : asked) {
      ServicePool pool = catalog.pool(key);
      if (pool != null) {
        Map<RealKey, Diagnosis> servers = booting.unprepared(pool.config());
        servers.putAll(sessions.lost(pool.config()));
        servers.putAll(found.getOrDefault(key, Map.of()));
        catalog.pools().unusable(pool, servers, now);
      }
    }
    asked = List.of();
    if (askedManual) {
      var manual = new HashMap<>(found);
      manual.keySet().removeIf(catalog::isConfigured);
      catalog.manualUnusable(manual);
    }
  }
}
