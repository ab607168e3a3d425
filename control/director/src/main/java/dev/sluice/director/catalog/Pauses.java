package dev.sluice.director.catalog;

import dev.sluice.check.ProbeReport;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Outbox;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * {@code redispatch}: failed handshakes trigger a server's checks, and only those pause it. It
 * holds no state while handshakes succeed.
 */
public final class Pauses {
  /** Of all services together. Each check has a limit of its own, too. */
  private static final int MOST_TRIGGERS_A_SECOND = 200;

  private final ServiceCatalog catalog;
  private final ServiceFlow services;
  private final AddressTable addresses;
  private final Outbox out;
  private final Map<VirtualServer.Key, PoolPauses> pools = new LinkedHashMap<>();
  private int triggers;
  private long withholdings;
  private long returnedNanos;

  /** Connects the parts. */
  public Pauses(ServiceCatalog catalog, ServiceFlow services, AddressTable addresses, Outbox out) {
    this.catalog = catalog;
    this.services = services;
    this.addresses = addresses;
    this.out = out;
  }

  /** Has the server probed, within the limits. */
  public void on(Input.HandshakesFailed failed) {
    ServicePool pool = catalog.poolOf(failed.service());
    if (pool == null || !applies(pool) || triggers >= MOST_TRIGGERS_A_SECOND) {
      return;
    }
    PoolPauses its =
        pools.computeIfAbsent(pool.key(), key -> new PoolPauses(pool, withheld(key), out));
    for (RealKey server : pool.servers()) {
      if (server.address().equals(failed.server().address())
          && place(pool.key(), failed.service(), server).equals(failed.server())
          && its.suspect(server)) {
        triggers++;
      }
    }
  }

  /** Takes news of a probe, unless this director may have been cut off during it. */
  public void on(ProbeReport report) {
    PoolPauses its = pools.get(report.id().service());
    if (its != null
        && (report.kind() == ProbeReport.Kind.PASSED
            || report.beganNanos() >= services.returnedNanos())
        && its.on(report)) {
      services.checkRecoverable(its.pool());
    }
  }

  /** Once a second. */
  public void tick() {
    triggers = 0;
    pools.values().removeIf(its -> its.isIdle() && catalog.paused(its.pool().key()).isEmpty());
    pools.values().forEach(PoolPauses::tick);
  }

  /** Tells the catalog which servers are paused; directly before its table is made. */
  @SuppressWarnings("ReferenceEquality") // an unchanged pool is the same object
  public void reconcile() {
    boolean returned = returnedNanos != services.returnedNanos();
    returnedNanos = services.returnedNanos();
    for (var all = pools.values().iterator(); all.hasNext(); ) {
      PoolPauses its = all.next();
      VirtualServer.Key key = its.pool().key();
      ServicePool pool = catalog.pool(key);
      if (pool == null) {
        all.remove();
        catalog.pause(key, Map.of());
        continue;
      }
      if (pool != its.pool() || withholdings != catalog.withholdings()) {
        its.follow(pool, withheld(key));
      }
      if (!applies(pool)) {
        boolean on = pool.config().limits().redispatch();
        its.forget(_ -> true, on ? "its checks are suspended" : "redispatch is off");
      } else if (returned) {
        its.forgetFailures();
      }
      if (its.reconcile()) {
        catalog.pause(key, its.paused());
      }
    }
    withholdings = catalog.withholdings();
  }

  private boolean applies(ServicePool pool) {
    return pool.config().limits().redispatch() && !addresses.suspendsChecks(pool.config());
  }

  private Predicate<RealKey> withheld(VirtualServer.Key pool) {
    List<VirtualServer.Key> affected =
        catalog.plan().members(pool).stream().filter(catalog::keepsClients).toList();
    return server ->
        affected.stream()
            .anyMatch(service -> {
              RealKey place = place(pool, service, server);
              return catalog.isSilent(service, place) || catalog.isLooping(service, place);
            });
  }

  private RealKey place(VirtualServer.Key pool, VirtualServer.Key service, RealKey server) {
    return catalog.plan().groups().place(pool, service, server);
  }
}
