package dev.sluice.snmp.mib;

import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.Value;
import dev.sluice.vrrp.VrrpCounter;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** VRRP-MIB: the routers of version 2. */
final class Rfc2787 {
  private static final Instant START =
      ProcessHandle.current().info().startInstant().orElseGet(Instant::now);

  private Rfc2787() {}

  static List<Table<?>> tables() {
    return List.of(node(), routers(), addresses(), errors(), statistics());
  }

  private static List<Router> all(State state) {
    return Router.all(state, r -> r.written().adverts().version() == 2 && !r.ipv6());
  }

  private static Map<Oid, Router> rows(State state) {
    var rows = new LinkedHashMap<Oid, Router>();
    all(state).forEach(router -> rows.put(router.index(), router));
    return rows;
  }

  private static Table<State> node() {
    return Table.single(Names.RFC_2787.then(1))
        .column(1, _ -> Values.number(2))
        .column(2, s -> Value.truth(s.now().shown().traps()));
  }

  private static Table<Router> routers() {
    return new Table<Router>(Names.RFC_2787.then(1, 3, 1), state -> Rows.of(rows(state)))
        .column(2, Router::mac)
        .column(3, Router::stateNumber)
        .column(4, _ -> Values.number(1)) // up
        .column(5, r -> Values.number(r.written().election().priority()))
        .column(6, r -> Values.number(r.written().held().addresses().size()))
        .column(7, r -> new Value.Address(r.master()))
        .column(8, r -> new Value.Address(r.primary()))
        .column(
            9,
            r ->
                Values.number(
                    switch (r.written().adverts().authentication()) {
                      case Authentication.None _ -> 1;
                      case Authentication.Pass _ -> 2;
                      case Authentication.Ah _ -> 3;
                    }))
        // The key, number 10, is nobody's business.
        .column(11, r -> Values.number(r.written().timing().advertInterval().toSeconds()))
        .column(12, r -> Value.truth(r.written().election().preempt()))
        .column(
            13,
            r -> {
              Instant began = r.began();
              return began == null ? new Value.Ticks(0) : Router.ticks(START, began);
            })
        .column(14, _ -> Values.number(1)) // IP
        .column(15, _ -> Values.number(1)); // active
  }

  private static Table<Router> addresses() {
    return new Table<Router>(
            Names.RFC_2787.then(1, 4, 1),
            state ->
                Rows.of(
                    Router.byAddress(
                        all(state), (router, address) -> router.index().then(address))))
        .column(2, _ -> Values.number(1)); // active
  }

  private static Table<State> errors() {
    return Table.single(Names.RFC_2787.then(2))
        .column(1, total(VrrpCounter.CHECKSUM))
        .column(2, total(VrrpCounter.VERSION))
        .column(3, total(VrrpCounter.UNKNOWN_VRID));
  }

  private static Function<State, @Nullable Value> total(VrrpCounter counter) {
    return state -> new Value.Counter(total(state, all(state), counter));
  }

  /** Also those packets that no router could be found for. */
  static long total(State state, List<Router> routers, VrrpCounter counter) {
    return state.now().vrrp().unmatched().getOrDefault(counter, 0L)
        + routers.stream().mapToLong(router -> router.count(counter)).sum();
  }

  private static Table<Router> statistics() {
    Table<Router> table = new Table<>(Names.RFC_2787.then(2, 4, 1), state -> Rows.of(rows(state)));
    List<VrrpCounter> counters =
        List.of(
            VrrpCounter.BECAME_MASTER,
            VrrpCounter.ADVERT_RECEIVED,
            VrrpCounter.ADVERT_INTERVAL,
            VrrpCounter.AUTH_FAILURE,
            VrrpCounter.TTL,
            VrrpCounter.PRIORITY_ZERO_RECEIVED,
            VrrpCounter.PRIORITY_ZERO_SENT,
            VrrpCounter.INVALID_TYPE,
            VrrpCounter.ADDRESS_LIST,
            VrrpCounter.AUTH_INVALID_TYPE,
            VrrpCounter.AUTH_TYPE_MISMATCH,
            VrrpCounter.LENGTH);
    for (int i = 0; i < counters.size(); i++) {
      VrrpCounter counter = counters.get(i);
      table.column(i + 1, router -> new Value.Counter(router.count(counter)));
    }
    return table;
  }
}
