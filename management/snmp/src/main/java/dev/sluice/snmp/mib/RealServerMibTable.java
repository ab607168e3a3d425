package dev.sluice.snmp.mib;

import dev.sluice.api.ipvs.IpvsTable.Statistics;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer.SorryServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.SnmpValue;
import dev.sluice.snmp.subject.SnmpDataSource;
import dev.sluice.snmp.subject.SnmpDataSource.Server;
import dev.sluice.snmp.subject.SnmpDataSource.ServiceState;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Defines the real server table of KEEPALIVED-MIB. A row is indexed by the numbers of the virtual
 * server and the real server, and a sorry server is the first row of its virtual server. Rows are
 * created on demand. The weight is writable. Column numbers are those of the MIB.
 */
final class RealServerMibTable {
  private static final int MAX_WEIGHT = 65_535;

  private RealServerMibTable() {}

  /**
   * One row of the table.
   *
   * @param real the real server, or null for the sorry server
   * @param realIndex the index among the service's real servers
   */
  private record Row(VirtualServerMibRow service, @Nullable RealServer real, int realIndex) {
    @Nullable SorryServer sorry() {
      return service.config().pool().sorryServer();
    }

    InetAddress address() {
      SorryServer sorry = sorry();
      return real == null && sorry != null ? sorry.address() : configuredServer().address();
    }

    int port() {
      SorryServer sorry = sorry();
      return real == null && sorry != null ? sorry.port() : configuredServer().port();
    }

    Forwarding forwarding() {
      SorryServer sorry = sorry();
      return real == null && sorry != null ? sorry.forwarding() : configuredServer().forwarding();
    }

    private RealServer configuredServer() {
      return service.config().realServers().get(realIndex);
    }

    PoolStatus.@Nullable Real status() {
      ServiceState running = service.running();
      return running == null || realIndex >= running.status().reals().size()
          ? null
          : running.status().reals().get(realIndex);
    }

    @Nullable Server counters() {
      MibSnapshot state = service.state();
      Duration age = state.configuration().global().lvs().rsStatisticsInterval();
      return counters(state.service(service.serviceIndex(), age));
    }

    @Nullable Server counters(@Nullable ServiceState running) {
      if (running == null) {
        return null;
      }
      return real == null
          ? running.sorry()
          : realIndex < running.servers().size() ? running.servers().get(realIndex) : null;
    }

    Statistics traffic() {
      Server counters = counters();
      return counters == null ? Statistics.ZERO : counters.traffic();
    }
  }

  static MibTable<?> table() {
    MibTable<Row> table = new MibTable<>(MibRoots.CHECK.append(4, 1), RealServerMibTable::rows);
    table
        .column(2, r -> MibValueConverter.number(r.real == null ? 2 : 1))
        .column(3, r -> MibValueConverter.family(r.address()))
        .column(4, r -> MibValueConverter.address(r.address()))
        .column(5, r -> MibValueConverter.gauge(r.port()))
        .column(
            40, r -> MibValueConverter.number(ForwardingColumns.method(r.forwarding().method())));
    health(table);
    settings(table);
    checks(table);
    ForwardingColumns.columns(table, 52, Row::forwarding);
    table
        .column(15, counterColumn(Server::active))
        .column(16, counterColumn(Server::inactive))
        // Counting persistent clients reads the entire connection table, so skip services without
        // persistence.
        .column(
            17,
            r ->
                r.service.config().scheduling().persistenceTimeout().isZero()
                    ? MibValueConverter.gauge(0)
                    : MibValueConverter.gauge(
                        r.service
                            .state()
                            .persistentClientCount(
                                r.service.serviceIndex(), new RealKey(r.address(), r.port()))));
    TrafficColumns.add(table, 14, 4, Row::traffic);
    TrafficColumns.addLarge(table, 27, Row::traffic);
    TrafficColumns.addRates(table, 58, Row::traffic);
    return table;
  }

  private static MibTableRows<Row> rows(MibSnapshot state) {
    List<SnmpDataSource.Service> services = state.daemon().services();
    return (index, included) -> {
      long service = index.length() == 0 ? 0 : Integer.toUnsignedLong(index.at(0));
      long server = service == 0 ? 1 : MibRowNumbers.after(index, 1, included);
      service = Math.max(1, service);
      for (; service <= services.size(); service++, server = 1) {
        int serviceIndex = (int) service - 1;
        if (server <= services.get(serviceIndex).servers()) {
          return new MibTableRows.Row<>(
              Oid.of((int) service, (int) server),
              row(new VirtualServerMibRow(state, serviceIndex), (int) server - 1));
        }
      }
      return null;
    };
  }

  private static Row row(VirtualServerMibRow service, int number) {
    int realIndex = service.config().pool().sorryServer() == null ? number : number - 1;
    return new Row(
        service, realIndex < 0 ? null : service.config().realServers().get(realIndex), realIndex);
  }

  private static void health(MibTable<Row> table) {
    table
        .column(6, status(s -> SnmpValue.truth(s.alive())))
        .column(
            7,
            status(s -> MibValueConverter.number(s.effectiveWeight())),
            RealServerMibTable::setWeight)
        .column(
            13,
            r -> {
              Server counters = r.counters(r.service.running());
              return r.real == null || counters == null
                  ? null
                  : MibValueConverter.gauge(counters.failedChecks());
            });
  }

  /**
   * Sets a server's weight as a runtime override, which takes precedence over the configuration
   * file.
   */
  private static int setWeight(Row row, SnmpValue wanted, boolean tryOnly) {
    if (row.real == null) {
      return MibTable.NOT_WRITABLE;
    }
    if (!(wanted instanceof SnmpValue.Int(int weight))) {
      return MibTable.WRONG_TYPE;
    }
    RealKey real = new RealKey(row.real.address(), row.real.port());
    return weight < 0
            || weight > MAX_WEIGHT
            || row.service.state().setWeight(row.service.serviceIndex(), real, weight, tryOnly)
                != null
        ? MibTable.WRONG_VALUE
        : 0;
  }

  private static Function<Row, @Nullable SnmpValue> status(
      Function<PoolStatus.Real, SnmpValue> value) {
    return row -> {
      PoolStatus.Real status = row.real == null ? null : row.status();
      return status == null ? null : value.apply(status);
    };
  }

  private static Function<Row, @Nullable SnmpValue> counterColumn(Function<Server, Long> which) {
    return row -> {
      Server counters = row.counters();
      return MibValueConverter.gauge(counters == null ? 0 : which.apply(counters));
    };
  }

  private static void settings(MibTable<Row> table) {
    table
        .column(8, real(r -> limit(r.thresholds().upper())))
        .column(9, real(r -> limit(r.thresholds().lower())))
        .column(10, real(r -> SnmpValue.truth(!r.inhibitOnFailure())))
        .column(11, real(r -> MibValueConverter.command(r.notification().up())))
        .column(12, real(r -> MibValueConverter.command(r.notification().down())))
        .column(42, r -> SnmpValue.truth(r.real != null && r.real.alpha()))
        .column(47, r -> SnmpValue.truth(r.real != null && r.real.notification().smtpAlert()))
        .column(55, real(r -> MibValueConverter.text(r.notification().snmpName())))
        .column(56, real(r -> MibValueConverter.program(r.notification().up())))
        .column(57, real(r -> MibValueConverter.program(r.notification().down())));
  }

  private static Function<Row, @Nullable SnmpValue> real(
      Function<RealServer, @Nullable SnmpValue> value) {
    return row -> row.real == null ? null : value.apply(row.real);
  }

  private static @Nullable SnmpValue limit(long connections) {
    return connections == 0 ? null : MibValueConverter.gauge(connections);
  }

  private static void checks(MibTable<Row> table) {
    table
        .column(
            41,
            real(r ->
                MibValueConverter.text(VirtualServerMibRow.virtualHost(r.checkers().stream()))))
        .column(43, check(c -> MibValueConverter.gauge(c.pace().retry())))
        .column(44, check(c -> MibValueConverter.seconds(c.pace().delayBeforeRetry())))
        .column(45, check(c -> MibValueConverter.seconds(c.pace().warmup())))
        .column(46, check(c -> MibValueConverter.seconds(c.pace().delayLoop())))
        .column(48, check(c -> MibValueConverter.micros(c.pace().delayBeforeRetry())))
        .column(49, check(c -> MibValueConverter.micros(c.pace().warmup())))
        .column(50, check(c -> MibValueConverter.micros(c.pace().delayLoop())))
        .column(51, check(c -> MibValueConverter.micros(c.timeout())));
  }

  private static Optional<Checker> first(RealServer of) {
    return of.checkers().stream().findFirst();
  }

  /**
   * Returns a column that reads a server's first health check. The value is 0 for a server without
   * checks, such as a sorry server.
   */
  private static Function<Row, @Nullable SnmpValue> check(Function<Checker, SnmpValue> value) {
    SnmpValue none = MibValueConverter.seconds(Duration.ZERO);
    return row -> row.real == null ? none : first(row.real).map(value).orElse(none);
  }
}
