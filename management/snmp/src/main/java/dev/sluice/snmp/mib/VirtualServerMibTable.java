package dev.sluice.snmp.mib;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.pool.ServiceState;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.SnmpValue;
import dev.sluice.snmp.subject.SnmpDataSource;
import java.net.Inet4Address;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Defines the virtual server table of KEEPALIVED-MIB. Rows are numbered from 1 in the order of the
 * configuration, and are created on demand. Column numbers are those of the MIB.
 */
final class VirtualServerMibTable {
  private static final List<String> SCHEDULERS =
      List.of(
          "rr", "wrr", "lc", "wlc", "lblc", "lblcr", "dh", "sh", "sed", "nq", "fo", "ovf", "mh",
          "twos");

  private static final int OTHER_SCHEDULER = 99;

  private VirtualServerMibTable() {}

  static MibTable<?> table() {
    MibTable<VirtualServerMibRow> table =
        new MibTable<>(MibRoots.CHECK.append(3, 1), VirtualServerMibTable::rows);
    identity(table);
    persistence(table);
    health(table);
    checks(table);
    scheduling(table);
    ForwardingColumns.columns(table, 68, row -> row.config().forwarding());
    TrafficColumns.add(table, 27, 1, VirtualServerMibRow::traffic);
    TrafficColumns.addLarge(table, 38, VirtualServerMibRow::traffic);
    TrafficColumns.addRates(table, 74, VirtualServerMibRow::traffic);
    return table;
  }

  private static MibTableRows<VirtualServerMibRow> rows(MibSnapshot state) {
    int size = state.daemon().services().size();
    return (index, included) -> {
      long number = MibRowNumbers.after(index, 0, included);
      return number > size
          ? null
          : new MibTableRows.Row<>(
              Oid.of((int) number), new VirtualServerMibRow(state, (int) number - 1));
    };
  }

  /**
   * Returns the MIB's type of a service: 1 for a firewall mark, 2 for an address, and 3 for a
   * group.
   */
  static int type(SnmpDataSource.Service service) {
    return service.group() != null ? 3 : service.config().mark() != 0 ? 1 : 2;
  }

  private static void identity(MibTable<VirtualServerMibRow> table) {
    table
        .column(2, r -> MibValueConverter.number(type(r.service())))
        .column(3, r -> MibValueConverter.text(r.service().group()))
        .column(4, r -> type(r.service()) == 1 ? MibValueConverter.gauge(r.config().mark()) : null)
        .column(5, r -> MibValueConverter.family(r.service().key().address()))
        .column(
            6, r -> type(r.service()) == 2 ? MibValueConverter.address(r.config().address()) : null)
        .column(7, r -> type(r.service()) == 2 ? MibValueConverter.gauge(r.config().port()) : null)
        .column(
            8,
            r ->
                type(r.service()) == 1
                    ? null
                    : MibValueConverter.number(protocol(r.config().protocol())))
        .column(
            10,
            r ->
                MibValueConverter.number(
                    ForwardingColumns.method(r.config().forwarding().method())))
        .column(12, r -> MibValueConverter.text(VirtualServerMibRow.virtualHost(r.checks())))
        .column(71, r -> MibValueConverter.text(r.config().notification().snmpName()));
  }

  static int protocol(Protocol protocol) {
    return switch (protocol) {
      case TCP -> 1;
      case UDP -> 2;
      case SCTP -> 3;
    };
  }

  private static void persistence(MibTable<VirtualServerMibRow> table) {
    table
        .column(13, r -> SnmpValue.truth(!r.config().scheduling().persistenceTimeout().isZero()))
        .column(
            14,
            r ->
                r.config().scheduling().persistenceTimeout().isZero()
                    ? null
                    : MibValueConverter.seconds(r.config().scheduling().persistenceTimeout()))
        .column(15, r -> ipv4(r) ? SnmpValue.Octets.of(mask(persistencePrefixLength(r, 32))) : null)
        .column(51, r -> ipv4(r) ? null : MibValueConverter.gauge(persistencePrefixLength(r, 128)));
  }

  private static boolean ipv4(VirtualServerMibRow row) {
    return row.service().key().address() instanceof Inet4Address;
  }

  private static int persistencePrefixLength(VirtualServerMibRow row, int all) {
    int configured = row.config().scheduling().persistenceMask();
    return configured == 0 ? all : configured;
  }

  private static byte[] mask(int bits) {
    int mask = bits == 0 ? 0 : -1 << (32 - bits);
    return new byte[] {(byte) (mask >> 24), (byte) (mask >> 16), (byte) (mask >> 8), (byte) mask};
  }

  private static void health(MibTable<VirtualServerMibRow> table) {
    table
        .column(11, running(s -> SnmpValue.truth(s.status().state() != ServiceState.DOWN)))
        .column(17, r -> SnmpValue.truth(r.config().pool().haSuspend()))
        .column(18, r -> SnmpValue.truth(r.config().pool().alpha()))
        .column(19, r -> SnmpValue.truth(r.config().pool().omega()))
        .column(20, r -> MibValueConverter.gauge(r.config().realServers().size()))
        .column(
            21,
            running(s ->
                MibValueConverter.gauge(
                    s.status().reals().stream().filter(real -> real.alive()).count())))
        .column(22, r -> MibValueConverter.gauge(r.config().pool().quorum()))
        .column(23, running(s -> SnmpValue.truth(s.status().quorumUp())))
        .column(24, r -> MibValueConverter.command(r.config().notification().up()))
        .column(25, r -> MibValueConverter.command(r.config().notification().down()))
        .column(26, r -> MibValueConverter.gauge(r.config().pool().hysteresis()))
        .column(56, r -> SnmpValue.truth(!allInhibitOnFailure(r.config())))
        .column(61, r -> SnmpValue.truth(sendsEmailAlerts(r)))
        .column(72, r -> MibValueConverter.program(r.config().notification().up()))
        .column(73, r -> MibValueConverter.program(r.config().notification().down()));
  }

  private static boolean sendsEmailAlerts(VirtualServerMibRow row) {
    return row.config().notification().smtpAlert()
        && row.state().configuration().global().mail().server().host() != null;
  }

  private static Function<VirtualServerMibRow, @Nullable SnmpValue> running(
      Function<SnmpDataSource.ServiceState, SnmpValue> value) {
    return row -> {
      SnmpDataSource.ServiceState running = row.running();
      return running == null ? null : value.apply(running);
    };
  }

  private static boolean allInhibitOnFailure(VirtualServer config) {
    return !config.realServers().isEmpty()
        && config.realServers().stream().allMatch(RealServer::inhibitOnFailure);
  }

  /**
   * Adds the health check columns. The loader has copied the service's defaults into each check, so
   * the first check stands for all.
   */
  private static void checks(MibTable<VirtualServerMibRow> table) {
    table
        .column(16, check(c -> MibValueConverter.seconds(c.pace().delayLoop())))
        .column(57, check(c -> MibValueConverter.gauge(c.pace().retry())))
        .column(58, check(c -> MibValueConverter.seconds(c.pace().delayBeforeRetry())))
        .column(59, check(c -> MibValueConverter.seconds(c.pace().warmup())))
        .column(64, check(c -> MibValueConverter.micros(c.pace().delayLoop())))
        .column(65, check(c -> MibValueConverter.micros(c.pace().delayBeforeRetry())))
        .column(66, check(c -> MibValueConverter.micros(c.pace().warmup())))
        .column(67, check(c -> MibValueConverter.micros(c.timeout())));
  }

  private static Function<VirtualServerMibRow, @Nullable SnmpValue> check(
      Function<Checker, SnmpValue> value) {
    return row -> row.check().map(value).orElse(null);
  }

  private static void scheduling(MibTable<VirtualServerMibRow> table) {
    table
        .column(
            9,
            r -> {
              int known = SCHEDULERS.indexOf(r.config().scheduling().scheduler());
              return MibValueConverter.number(known < 0 ? OTHER_SCHEDULER : known + 1);
            })
        .column(37, r -> SnmpValue.truth(r.config().scheduling().onePacket()))
        .column(52, r -> SnmpValue.truth(r.config().scheduling().hashed()))
        .column(53, flag("sh-fallback", "mh-fallback", "flag-1"))
        .column(54, flag("sh-port", "mh-port", "flag-2"))
        .column(55, flag("flag-3"))
        .column(62, flag("sh-fallback", "mh-fallback", "flag-1"))
        .column(63, flag("sh-port", "mh-port", "flag-2"));
  }

  /**
   * Returns a column that is true if a scheduler flag is set under any of these names. The
   * schedulers share three flag bits, each of which has several names.
   */
  private static Function<VirtualServerMibRow, @Nullable SnmpValue> flag(String... names) {
    return row ->
        SnmpValue.truth(
            row.config().scheduling().flags().stream().anyMatch(List.of(names)::contains));
  }
}
