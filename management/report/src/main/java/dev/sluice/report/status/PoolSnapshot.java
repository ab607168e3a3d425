package dev.sluice.report.status;

import dev.sluice.api.override.ServerDrain;
import dev.sluice.api.status.ClientRates;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.Serving;
import dev.sluice.api.status.StatusReport;
import dev.sluice.check.CheckId;
import dev.sluice.check.CheckSnapshot;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.catalog.BfdChecks;
import dev.sluice.director.readiness.Hold;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.ServicePool;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A service of the configuration as the core thread saw it. Nothing of it changes any more, so the
 * rest is done by the thread that wants to know.
 *
 * @param service the pool's own, or an entry of its group
 * @param places of the pool's servers, in their order
 * @param seen addresses of this machine that servers with full NAT see
 * @param reached whether any packet is for it
 * @param unforwarded why this director cannot forward it; null: it can
 * @param hold what keeps {@code /healthz} from counting it; null: nothing does
 */
record PoolSnapshot(
    ServicePool pool,
    VirtualServer.Key service,
    Plane.@Nullable ServiceCounters counted,
    List<Place> places,
    boolean reached,
    Serving serving,
    @Nullable String unforwarded,
    @Nullable Hold hold,
    List<String> seen,
    boolean synProxy,
    @Nullable ClientRates clients) {

  /**
   * The address where the service's packets reach a server, and whether new clients are kept from
   * it.
   */
  record Place(
      RealKey key,
      boolean silent,
      boolean returning,
      @Nullable ServerDrain drain,
      @Nullable Diagnosis bfdDown,
      @Nullable String paused,
      long redispatched) {}

  /** With the pool's checks, as they were written. */
  ServiceSnapshot of(List<CheckSnapshot> checks) {
    PoolStatus status = pool.status();
    VirtualServer config = pool.config();
    Map<RealKey, String> sessions = BfdChecks.calm(config);
    var own = new ServerCounters(counted);
    var checked = new Checks(checks);
    var reals = new ArrayList<ServiceSnapshot.Real>(places.size());
    for (int i = 0; i < places.size(); i++) {
      PoolStatus.Real real = status.reals().get(i);
      Place place = places.get(i);
      reals.add(
          new ServiceSnapshot.Real(
              place.key,
              ServerCondition.valueOf(real.state().name()),
              place.silent || place.paused != null || place.returning ? 0 : real.weight(),
              real.configuredWeight(),
              own.of(place.key),
              real.sinceNanos(),
              real.unusable(),
              sessions.isEmpty() || !Objects.equals(real.unusable(), place.bfdDown)
                  ? null
                  : sessions.get(real.key()),
              checked.of(real.key()),
              place.silent,
              real.reserve(),
              config.realServers().get(i).name(),
              place.drain,
              place.silent ? StatusReport.Real.SILENT : place.paused,
              config.limits().redispatch() ? place.redispatched : null,
              real.weightSource()));
    }
    return new ServiceSnapshot(
        service,
        config.scheduling().scheduler(),
        config.forwarding().method().keyword(),
        reached ? ServiceCondition.valueOf(status.state().name()) : ServiceCondition.NEVER_REACHED,
        status.quorumUp(),
        status.quorum(),
        status.sorry(),
        status.sorryActive(),
        pool.failsOpen(),
        counted == null ? Plane.Counters.NONE : counted.counters(),
        counted == null ? Map.of() : counted.drops(),
        reals,
        seen,
        synProxy,
        false,
        serving,
        unforwarded,
        hold,
        pool.desired().persistence(),
        config.name(),
        clients);
  }

  /** Checks by server. They come server by server, in the order of the servers that have some. */
  private static final class Checks {
    private final List<CheckSnapshot> all;
    private int next;
    private @Nullable Map<RealKey, List<CheckSnapshot>> byServer;

    Checks(List<CheckSnapshot> all) {
      this.all = all;
    }

    List<CheckSnapshot> of(RealKey server) {
      int from = next;
      while (next < all.size() && isOf(all.get(next).id(), server)) {
        next++;
      }
      return next > from || all.isEmpty() ? all.subList(from, next) : elsewhere(server);
    }

    private static boolean isOf(CheckId id, RealKey server) {
      return id.port() == server.port() && id.address().equals(server.address());
    }

    private List<CheckSnapshot> elsewhere(RealKey server) {
      Map<RealKey, List<CheckSnapshot>> known = byServer;
      if (known == null) {
        known = new HashMap<>();
        for (CheckSnapshot check : all) {
          CheckId id = check.id();
          known
              .computeIfAbsent(new RealKey(id.address(), id.port()), _ -> new ArrayList<>(1))
              .add(check);
        }
        byServer = known;
      }
      return known.getOrDefault(server, List.of());
    }
  }
}
