package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.Value;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpSnapshot;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** VRRPV3-MIB: the routers of both versions, as Debian's keepalived shows them. */
final class Rfc6527 {
  private static final long CENTISECOND_MILLIS = 10;

  private Rfc6527() {}

  static List<Table<?>> tables() {
    return List.of(routers(), addresses(), errors(), statistics());
  }

  private static List<Router> all(State state) {
    return Router.all(state, _ -> true);
  }

  private static Map<Oid, Router> rows(State state) {
    var rows = new LinkedHashMap<Oid, Router>();
    all(state).forEach(router -> rows.put(router.longIndex(), router));
    return rows;
  }

  private static Table<Router> routers() {
    return new Table<Router>(Names.RFC_6527.then(1, 1, 1, 1), state -> Rows.of(rows(state)))
        .column(3, r -> Value.address(r.master()))
        .column(4, r -> Value.address(r.primary()))
        .column(5, Router::mac)
        .column(6, Router::stateNumber)
        .column(7, r -> Values.gauge(r.written().election().priority()))
        .column(8, r -> Values.number(r.written().held().addresses().size()))
        .column(
            9,
            r ->
                Values.number(
                    r.written().timing().advertInterval().toMillis() / CENTISECOND_MILLIS))
        .column(10, r -> Value.truth(r.written().election().preempt()))
        .column(11, r -> Value.truth(r.written().held().accept()))
        .column(
            12,
            r -> {
              Instant began = r.began();
              return began == null ? new Value.Ticks(0) : Router.ticks(began, Instant.now());
            })
        .column(13, _ -> Values.number(1)); // active
  }

  private static Table<Router> addresses() {
    return new Table<Router>(
            Names.RFC_6527.then(1, 1, 2, 1),
            state ->
                Rows.of(
                    Router.byAddress(
                        all(state), (router, address) -> router.longIndex().then(address))))
        .column(2, _ -> Values.number(1)); // active
  }

  private static Table<State> errors() {
    return Table.single(Names.RFC_6527.then(1, 2))
        .column(1, total(VrrpCounter.CHECKSUM))
        .column(2, total(VrrpCounter.VERSION))
        .column(3, total(VrrpCounter.UNKNOWN_VRID))
        .column(4, _ -> new Value.Ticks(0)); // no counter was ever set back
  }

  private static Function<State, @Nullable Value> total(VrrpCounter counter) {
    return state -> new Value.Counter64(Rfc2787.total(state, all(state), counter));
  }

  private static Table<Router> statistics() {
    return new Table<Router>(Names.RFC_6527.then(1, 2, 5, 1), state -> Rows.of(rows(state)))
        .column(1, r -> new Value.Counter(r.count(VrrpCounter.BECAME_MASTER)))
        .column(2, r -> Values.number(masterReason(r)))
        .column(3, count(VrrpCounter.ADVERT_RECEIVED))
        .column(4, count(VrrpCounter.ADVERT_INTERVAL))
        .column(5, count(VrrpCounter.TTL))
        .column(6, r -> Values.number(errorReason(r)))
        .column(7, count(VrrpCounter.PRIORITY_ZERO_RECEIVED))
        .column(8, count(VrrpCounter.PRIORITY_ZERO_SENT))
        .column(9, count(VrrpCounter.INVALID_TYPE))
        .column(10, count(VrrpCounter.ADDRESS_LIST))
        .column(11, count(VrrpCounter.LENGTH))
        .column(12, _ -> new Value.Ticks(0))
        .column(13, r -> Values.gauge(r.written().timing().advertInterval().toMillis()));
  }

  private static Function<Router, @Nullable Value> count(VrrpCounter counter) {
    return router -> new Value.Counter64(router.count(counter));
  }

  /** Why it is master; 0: it is not, 1: the other left, 2: it took over, 3: nobody answered. */
  static int masterReason(Router router) {
    VrrpSnapshot.Instance running = router.running();
    if (running == null || !router.isMaster()) {
      return 0;
    }
    List<VrrpSnapshot.Decision> decisions = running.election().decisions();
    if (decisions.isEmpty() || decisions.getLast().other() == null) {
      return 3;
    }
    return decisions.getLast().otherPriority() == 0 ? 1 : 2;
  }

  /** The kind of broken packets that came; of several kinds the first. */
  private static int errorReason(Router router) {
    List<VrrpCounter> kinds = List.of(VrrpCounter.TTL, VrrpCounter.VERSION, VrrpCounter.CHECKSUM);
    for (int i = 0; i < kinds.size(); i++) {
      if (router.count(kinds.get(i)) > 0) {
        return i + 1;
      }
    }
    return 0;
  }
}
