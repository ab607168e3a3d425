package dev.sluice.snmp.mib;

import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.SnmpValue;
import dev.sluice.vrrp.VrrpCounter;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Defines the tables of VRRP-MIB (RFC 2787), which covers the IPv4 instances of VRRP version 2:
 * their settings, addresses and statistics. Column numbers are those of the RFC.
 */
final class VrrpV2MibTables {
  private static final Instant START =
      ProcessHandle.current().info().startInstant().orElseGet(Instant::now);

  private VrrpV2MibTables() {}

  static List<MibTable<?>> tables() {
    return List.of(node(), routers(), addresses(), errors(), statistics());
  }

  private static List<VirtualRouterRow> all(MibSnapshot state) {
    return VirtualRouterRow.all(state, r -> r.config().adverts().version() == 2 && !r.ipv6());
  }

  private static Map<Oid, VirtualRouterRow> rows(MibSnapshot state) {
    var rows = new LinkedHashMap<Oid, VirtualRouterRow>();
    all(state).forEach(router -> rows.put(router.index(), router));
    return rows;
  }

  private static MibTable<MibSnapshot> node() {
    return MibTable.scalars(MibRoots.RFC_2787.append(1))
        .column(1, _ -> MibValueConverter.number(2))
        .column(2, s -> SnmpValue.truth(s.daemon().snmpSettings().traps()));
  }

  private static MibTable<VirtualRouterRow> routers() {
    return new MibTable<VirtualRouterRow>(
            MibRoots.RFC_2787.append(1, 3, 1), state -> MibTableRows.of(rows(state)))
        .column(2, VirtualRouterRow::mac)
        .column(3, VirtualRouterRow::stateNumber)
        .column(4, _ -> MibValueConverter.number(1)) // the admin state is "up"
        .column(5, r -> MibValueConverter.number(r.config().election().priority()))
        .column(6, r -> MibValueConverter.number(r.config().held().addresses().size()))
        .column(7, r -> new SnmpValue.Address(r.master()))
        .column(8, r -> new SnmpValue.Address(r.primary()))
        .column(
            9,
            r ->
                MibValueConverter.number(
                    switch (r.config().adverts().authentication()) {
                      case Authentication.None _ -> 1;
                      case Authentication.Pass _ -> 2;
                      case Authentication.Ah _ -> 3;
                    }))
        // Column 10, the authentication key, is secret and is left out.
        .column(11, r -> MibValueConverter.number(r.config().timing().advertInterval().toSeconds()))
        .column(12, r -> SnmpValue.truth(r.config().election().preempt()))
        .column(
            13,
            r -> {
              Instant began = r.activeSince();
              return began == null ? new SnmpValue.Ticks(0) : VirtualRouterRow.ticks(START, began);
            })
        .column(14, _ -> MibValueConverter.number(1)) // the protocol is "ip"
        .column(15, _ -> MibValueConverter.number(1)); // the row status is "active"
  }

  private static MibTable<VirtualRouterRow> addresses() {
    return new MibTable<VirtualRouterRow>(
            MibRoots.RFC_2787.append(1, 4, 1),
            state ->
                MibTableRows.of(
                    VirtualRouterRow.byAddress(
                        all(state), (router, address) -> router.index().append(address))))
        .column(2, _ -> MibValueConverter.number(1)); // the row status is "active"
  }

  private static MibTable<MibSnapshot> errors() {
    return MibTable.scalars(MibRoots.RFC_2787.append(2))
        .column(1, total(VrrpCounter.CHECKSUM))
        .column(2, total(VrrpCounter.VERSION))
        .column(3, total(VrrpCounter.UNKNOWN_VRID));
  }

  private static Function<MibSnapshot, @Nullable SnmpValue> total(VrrpCounter counter) {
    return state -> new SnmpValue.Counter(total(state, all(state), counter));
  }

  /** Sums a counter over the routers, and adds the packets that matched no router. */
  static long total(MibSnapshot state, List<VirtualRouterRow> routers, VrrpCounter counter) {
    return state.daemon().vrrp().unmatched().getOrDefault(counter, 0L)
        + routers.stream().mapToLong(router -> router.count(counter)).sum();
  }

  private static MibTable<VirtualRouterRow> statistics() {
    MibTable<VirtualRouterRow> table =
        new MibTable<>(MibRoots.RFC_2787.append(2, 4, 1), state -> MibTableRows.of(rows(state)));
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
      table.column(i + 1, router -> new SnmpValue.Counter(router.count(counter)));
    }
    return table;
  }
}
