package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.SnmpValue;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpSnapshot;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Defines the tables of VRRPV3-MIB (RFC 6527): the settings, addresses and statistics of virtual
 * routers. Like Debian's keepalived, it lists the instances of both VRRP versions. Column numbers
 * are those of the RFC.
 */
final class VrrpV3MibTables {
  private static final long CENTISECOND_MILLIS = 10;

  private VrrpV3MibTables() {}

  static List<MibTable<?>> tables() {
    return List.of(routers(), addresses(), errors(), statistics());
  }

  private static List<VirtualRouterRow> all(MibSnapshot state) {
    return VirtualRouterRow.all(state, _ -> true);
  }

  private static Map<Oid, VirtualRouterRow> rows(MibSnapshot state) {
    var rows = new LinkedHashMap<Oid, VirtualRouterRow>();
    all(state).forEach(router -> rows.put(router.v3Index(), router));
    return rows;
  }

  private static MibTable<VirtualRouterRow> routers() {
    return new MibTable<VirtualRouterRow>(
            MibRoots.RFC_6527.append(1, 1, 1, 1), state -> MibTableRows.of(rows(state)))
        .column(3, r -> SnmpValue.address(r.master()))
        .column(4, r -> SnmpValue.address(r.primary()))
        .column(5, VirtualRouterRow::mac)
        .column(6, VirtualRouterRow::stateNumber)
        .column(7, r -> MibValueConverter.gauge(r.config().election().priority()))
        .column(8, r -> MibValueConverter.number(r.config().held().addresses().size()))
        .column(
            9,
            r ->
                MibValueConverter.number(
                    r.config().timing().advertInterval().toMillis() / CENTISECOND_MILLIS))
        .column(10, r -> SnmpValue.truth(r.config().election().preempt()))
        .column(11, r -> SnmpValue.truth(r.config().held().accept()))
        .column(
            12,
            r -> {
              Instant began = r.activeSince();
              return began == null
                  ? new SnmpValue.Ticks(0)
                  : VirtualRouterRow.ticks(began, Instant.now());
            })
        .column(13, _ -> MibValueConverter.number(1)); // the row status is "active"
  }

  private static MibTable<VirtualRouterRow> addresses() {
    return new MibTable<VirtualRouterRow>(
            MibRoots.RFC_6527.append(1, 1, 2, 1),
            state ->
                MibTableRows.of(
                    VirtualRouterRow.byAddress(
                        all(state), (router, address) -> router.v3Index().append(address))))
        .column(2, _ -> MibValueConverter.number(1)); // the row status is "active"
  }

  private static MibTable<MibSnapshot> errors() {
    return MibTable.scalars(MibRoots.RFC_6527.append(1, 2))
        .column(1, total(VrrpCounter.CHECKSUM))
        .column(2, total(VrrpCounter.VERSION))
        .column(3, total(VrrpCounter.UNKNOWN_VRID))
        .column(4, _ -> new SnmpValue.Ticks(0)); // the discontinuity time; counters are never reset
  }

  private static Function<MibSnapshot, @Nullable SnmpValue> total(VrrpCounter counter) {
    return state -> new SnmpValue.Counter64(VrrpV2MibTables.total(state, all(state), counter));
  }

  private static MibTable<VirtualRouterRow> statistics() {
    return new MibTable<VirtualRouterRow>(
            MibRoots.RFC_6527.append(1, 2, 5, 1), state -> MibTableRows.of(rows(state)))
        .column(1, r -> new SnmpValue.Counter(r.count(VrrpCounter.BECAME_MASTER)))
        .column(2, r -> MibValueConverter.number(masterReason(r)))
        .column(3, count(VrrpCounter.ADVERT_RECEIVED))
        .column(4, count(VrrpCounter.ADVERT_INTERVAL))
        .column(5, count(VrrpCounter.TTL))
        .column(6, r -> MibValueConverter.number(errorReason(r)))
        .column(7, count(VrrpCounter.PRIORITY_ZERO_RECEIVED))
        .column(8, count(VrrpCounter.PRIORITY_ZERO_SENT))
        .column(9, count(VrrpCounter.INVALID_TYPE))
        .column(10, count(VrrpCounter.ADDRESS_LIST))
        .column(11, count(VrrpCounter.LENGTH))
        .column(12, _ -> new SnmpValue.Ticks(0))
        .column(13, r -> MibValueConverter.gauge(r.config().timing().advertInterval().toMillis()));
  }

  private static Function<VirtualRouterRow, @Nullable SnmpValue> count(VrrpCounter counter) {
    return router -> new SnmpValue.Counter64(router.count(counter));
  }

  /**
   * Returns why the router is master: 0 if it is not, 1 if the previous master resigned, 2 if this
   * router preempted it, and 3 if no master responded.
   */
  static int masterReason(VirtualRouterRow router) {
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

  /**
   * Returns the code of the first error type (TTL, version, checksum) whose counter is not zero, or
   * 0 if there is none.
   */
  private static int errorReason(VirtualRouterRow router) {
    List<VrrpCounter> kinds = List.of(VrrpCounter.TTL, VrrpCounter.VERSION, VrrpCounter.CHECKSUM);
    for (int i = 0; i < kinds.size(); i++) {
      if (router.count(kinds.get(i)) > 0) {
        return i + 1;
      }
    }
    return 0;
  }
}
