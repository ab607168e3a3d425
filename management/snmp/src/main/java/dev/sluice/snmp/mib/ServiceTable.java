package dev.sluice.snmp.mib;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.pool.ServiceState;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.Value;
import dev.sluice.snmp.subject.Subject;
import java.net.Inet4Address;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The virtual servers. */
final class ServiceTable {
  private static final List<String> SCHEDULERS =
      List.of(
          "rr", "wrr", "lc", "wlc", "lblc", "lblcr", "dh", "sh", "sed", "nq", "fo", "ovf", "mh",
          "twos");

  private static final int OTHER_SCHEDULER = 99;

  private ServiceTable() {}

  static Table<?> table() {
    Table<ServiceRow> table = new Table<>(Names.CHECK.then(3, 1), ServiceTable::rows);
    identity(table);
    persistence(table);
    health(table);
    checks(table);
    scheduling(table);
    Tunnels.columns(table, 68, row -> row.config().forwarding());
    TrafficColumns.add(table, 27, 1, ServiceRow::traffic);
    TrafficColumns.addLarge(table, 38, ServiceRow::traffic);
    TrafficColumns.addRates(table, 74, ServiceRow::traffic);
    return table;
  }

  private static Rows<ServiceRow> rows(State state) {
    int size = state.now().services().size();
    return (index, included) -> {
      long number = Ordinal.after(index, 0, included);
      return number > size
          ? null
          : new Rows.Row<>(Oid.of((int) number), new ServiceRow(state, (int) number - 1));
    };
  }

  /** Which kind of service it is: by mark, by address, of a group. */
  static int type(Subject.Service service) {
    return service.group() != null ? 3 : service.config().mark() != 0 ? 1 : 2;
  }

  private static void identity(Table<ServiceRow> table) {
    table
        .column(2, r -> Values.number(type(r.service())))
        .column(3, r -> Values.text(r.service().group()))
        .column(4, r -> type(r.service()) == 1 ? Values.gauge(r.config().mark()) : null)
        .column(5, r -> Values.family(r.service().key().address()))
        .column(6, r -> type(r.service()) == 2 ? Values.address(r.config().address()) : null)
        .column(7, r -> type(r.service()) == 2 ? Values.gauge(r.config().port()) : null)
        .column(
            8, r -> type(r.service()) == 1 ? null : Values.number(protocol(r.config().protocol())))
        .column(10, r -> Values.number(Tunnels.method(r.config().forwarding().method())))
        .column(12, r -> Values.text(ServiceRow.virtualHost(r.checks())))
        .column(71, r -> Values.text(r.config().notification().snmpName()));
  }

  static int protocol(Protocol protocol) {
    return switch (protocol) {
      case TCP -> 1;
      case UDP -> 2;
      case SCTP -> 3;
    };
  }

  private static void persistence(Table<ServiceRow> table) {
    table
        .column(13, r -> Value.truth(!r.config().scheduling().persistenceTimeout().isZero()))
        .column(
            14,
            r ->
                r.config().scheduling().persistenceTimeout().isZero()
                    ? null
                    : Values.seconds(r.config().scheduling().persistenceTimeout()))
        .column(15, r -> ipv4(r) ? Value.Octets.of(mask(bits(r, 32))) : null)
        .column(51, r -> ipv4(r) ? null : Values.gauge(bits(r, 128)));
  }

  private static boolean ipv4(ServiceRow row) {
    return row.service().key().address() instanceof Inet4Address;
  }

  private static int bits(ServiceRow row, int all) {
    int written = row.config().scheduling().persistenceMask();
    return written == 0 ? all : written;
  }

  private static byte[] mask(int bits) {
    int mask = bits == 0 ? 0 : -1 << (32 - bits);
    return new byte[] {(byte) (mask >> 24), (byte) (mask >> 16), (byte) (mask >> 8), (byte) mask};
  }

  private static void health(Table<ServiceRow> table) {
    table
        .column(11, running(s -> Value.truth(s.status().state() != ServiceState.DOWN)))
        .column(17, r -> Value.truth(r.config().pool().haSuspend()))
        .column(18, r -> Value.truth(r.config().pool().alpha()))
        .column(19, r -> Value.truth(r.config().pool().omega()))
        .column(20, r -> Values.gauge(r.config().realServers().size()))
        .column(
            21,
            running(s ->
                Values.gauge(s.status().reals().stream().filter(real -> real.alive()).count())))
        .column(22, r -> Values.gauge(r.config().pool().quorum()))
        .column(23, running(s -> Value.truth(s.status().quorumUp())))
        .column(24, r -> Values.command(r.config().notification().up()))
        .column(25, r -> Values.command(r.config().notification().down()))
        .column(26, r -> Values.gauge(r.config().pool().hysteresis()))
        .column(56, r -> Value.truth(!inhibits(r.config())))
        .column(61, r -> Value.truth(mails(r)))
        .column(72, r -> Values.program(r.config().notification().up()))
        .column(73, r -> Values.program(r.config().notification().down()));
  }

  private static boolean mails(ServiceRow row) {
    return row.config().notification().smtpAlert()
        && row.state().configuration().global().mail().server().host() != null;
  }

  private static Function<ServiceRow, @Nullable Value> running(
      Function<Subject.ServiceState, Value> value) {
    return row -> {
      Subject.ServiceState running = row.running();
      return running == null ? null : value.apply(running);
    };
  }

  private static boolean inhibits(VirtualServer config) {
    return !config.realServers().isEmpty()
        && config.realServers().stream().allMatch(RealServer::inhibitOnFailure);
  }

  /** The file's defaults are in the checks themselves; the first one speaks for all. */
  private static void checks(Table<ServiceRow> table) {
    table
        .column(16, check(c -> Values.seconds(c.pace().delayLoop())))
        .column(57, check(c -> Values.gauge(c.pace().retry())))
        .column(58, check(c -> Values.seconds(c.pace().delayBeforeRetry())))
        .column(59, check(c -> Values.seconds(c.pace().warmup())))
        .column(64, check(c -> Values.micros(c.pace().delayLoop())))
        .column(65, check(c -> Values.micros(c.pace().delayBeforeRetry())))
        .column(66, check(c -> Values.micros(c.pace().warmup())))
        .column(67, check(c -> Values.micros(c.timeout())));
  }

  private static Function<ServiceRow, @Nullable Value> check(Function<Checker, Value> value) {
    return row -> row.check().map(value).orElse(null);
  }

  private static void scheduling(Table<ServiceRow> table) {
    table
        .column(
            9,
            r -> {
              int known = SCHEDULERS.indexOf(r.config().scheduling().scheduler());
              return Values.number(known < 0 ? OTHER_SCHEDULER : known + 1);
            })
        .column(37, r -> Value.truth(r.config().scheduling().onePacket()))
        .column(52, r -> Value.truth(r.config().scheduling().hashed()))
        .column(53, flag("sh-fallback", "mh-fallback", "flag-1"))
        .column(54, flag("sh-port", "mh-port", "flag-2"))
        .column(55, flag("flag-3"))
        .column(62, flag("sh-fallback", "mh-fallback", "flag-1"))
        .column(63, flag("sh-port", "mh-port", "flag-2"));
  }

  /** The schedulers share three flags, which have many names. */
  private static Function<ServiceRow, @Nullable Value> flag(String... names) {
    return row ->
        Value.truth(row.config().scheduling().flags().stream().anyMatch(List.of(names)::contains));
  }
}
