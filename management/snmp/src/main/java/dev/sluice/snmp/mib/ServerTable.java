package dev.sluice.snmp.mib;

import dev.sluice.api.ipvs.IpvsTable.Statistics;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer.SorryServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.Value;
import dev.sluice.snmp.subject.Subject;
import dev.sluice.snmp.subject.Subject.Server;
import dev.sluice.snmp.subject.Subject.ServiceState;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The real servers of all virtual ones; a sorry server is the first of its own. */
final class ServerTable {
  private static final int MOST_WEIGHT = 65_535;

  private ServerTable() {}

  /**
   * A server.
   *
   * @param real null: the sorry server
   * @param place among the real servers
   */
  private record Row(ServiceRow service, @Nullable RealServer real, int place) {
    @Nullable SorryServer sorry() {
      return service.config().pool().sorryServer();
    }

    InetAddress address() {
      SorryServer sorry = sorry();
      return real == null && sorry != null ? sorry.address() : written().address();
    }

    int port() {
      SorryServer sorry = sorry();
      return real == null && sorry != null ? sorry.port() : written().port();
    }

    Forwarding forwarding() {
      SorryServer sorry = sorry();
      return real == null && sorry != null ? sorry.forwarding() : written().forwarding();
    }

    private RealServer written() {
      return service.config().realServers().get(place);
    }

    PoolStatus.@Nullable Real status() {
      ServiceState running = service.running();
      return running == null || place >= running.status().reals().size()
          ? null
          : running.status().reals().get(place);
    }

    @Nullable Server numbers() {
      State state = service.state();
      Duration age = state.configuration().global().lvs().rsStatisticsInterval();
      return numbers(state.service(service.place(), age));
    }

    @Nullable Server numbers(@Nullable ServiceState running) {
      if (running == null) {
        return null;
      }
      return real == null
          ? running.sorry()
          : place < running.servers().size() ? running.servers().get(place) : null;
    }

    Statistics traffic() {
      Server numbers = numbers();
      return numbers == null ? Statistics.ZERO : numbers.traffic();
    }
  }

  static Table<?> table() {
    Table<Row> table = new Table<>(Names.CHECK.then(4, 1), ServerTable::rows);
    table
        .column(2, r -> Values.number(r.real == null ? 2 : 1))
        .column(3, r -> Values.family(r.address()))
        .column(4, r -> Values.address(r.address()))
        .column(5, r -> Values.gauge(r.port()))
        .column(40, r -> Values.number(Tunnels.method(r.forwarding().method())));
    health(table);
    settings(table);
    checks(table);
    Tunnels.columns(table, 52, Row::forwarding);
    table
        .column(15, numbers(Server::active))
        .column(16, numbers(Server::inactive))
        // The whole connection table is read for it: only where there can be any.
        .column(
            17,
            r ->
                r.service.config().scheduling().persistenceTimeout().isZero()
                    ? Values.gauge(0)
                    : Values.gauge(
                        r.service
                            .state()
                            .persistent(r.service.place(), new RealKey(r.address(), r.port()))));
    TrafficColumns.add(table, 14, 4, Row::traffic);
    TrafficColumns.addLarge(table, 27, Row::traffic);
    TrafficColumns.addRates(table, 58, Row::traffic);
    return table;
  }

  private static Rows<Row> rows(State state) {
    List<Subject.Service> services = state.now().services();
    return (index, included) -> {
      long service = index.length() == 0 ? 0 : Integer.toUnsignedLong(index.at(0));
      long server = service == 0 ? 1 : Ordinal.after(index, 1, included);
      service = Math.max(1, service);
      for (; service <= services.size(); service++, server = 1) {
        int place = (int) service - 1;
        if (server <= services.get(place).servers()) {
          return new Rows.Row<>(
              Oid.of((int) service, (int) server),
              row(new ServiceRow(state, place), (int) server - 1));
        }
      }
      return null;
    };
  }

  private static Row row(ServiceRow service, int number) {
    int place = service.config().pool().sorryServer() == null ? number : number - 1;
    return new Row(service, place < 0 ? null : service.config().realServers().get(place), place);
  }

  private static void health(Table<Row> table) {
    table
        .column(6, status(s -> Value.truth(s.alive())))
        .column(7, status(s -> Values.number(s.effectiveWeight())), ServerTable::weigh)
        .column(
            13,
            r -> {
              Server numbers = r.numbers(r.service.running());
              return r.real == null || numbers == null
                  ? null
                  : Values.gauge(numbers.failedChecks());
            });
  }

  /** As an operator does it: it holds over the file. */
  private static int weigh(Row row, Value wanted, boolean tryOnly) {
    if (row.real == null) {
      return Table.NOT_WRITABLE;
    }
    if (!(wanted instanceof Value.Int(int weight))) {
      return Table.WRONG_TYPE;
    }
    RealKey real = new RealKey(row.real.address(), row.real.port());
    return weight < 0
            || weight > MOST_WEIGHT
            || row.service.state().weight(row.service.place(), real, weight, tryOnly) != null
        ? Table.WRONG_VALUE
        : 0;
  }

  private static Function<Row, @Nullable Value> status(Function<PoolStatus.Real, Value> value) {
    return row -> {
      PoolStatus.Real status = row.real == null ? null : row.status();
      return status == null ? null : value.apply(status);
    };
  }

  private static Function<Row, @Nullable Value> numbers(Function<Server, Long> which) {
    return row -> {
      Server numbers = row.numbers();
      return Values.gauge(numbers == null ? 0 : which.apply(numbers));
    };
  }

  private static void settings(Table<Row> table) {
    table
        .column(8, real(r -> limit(r.thresholds().upper())))
        .column(9, real(r -> limit(r.thresholds().lower())))
        .column(10, real(r -> Value.truth(!r.inhibitOnFailure())))
        .column(11, real(r -> Values.command(r.notification().up())))
        .column(12, real(r -> Values.command(r.notification().down())))
        .column(42, r -> Value.truth(r.real != null && r.real.alpha()))
        .column(47, r -> Value.truth(r.real != null && r.real.notification().smtpAlert()))
        .column(55, real(r -> Values.text(r.notification().snmpName())))
        .column(56, real(r -> Values.program(r.notification().up())))
        .column(57, real(r -> Values.program(r.notification().down())));
  }

  private static Function<Row, @Nullable Value> real(Function<RealServer, @Nullable Value> value) {
    return row -> row.real == null ? null : value.apply(row.real);
  }

  private static @Nullable Value limit(long connections) {
    return connections == 0 ? null : Values.gauge(connections);
  }

  private static void checks(Table<Row> table) {
    table
        .column(41, real(r -> Values.text(ServiceRow.virtualHost(r.checkers().stream()))))
        .column(43, check(c -> Values.gauge(c.pace().retry())))
        .column(44, check(c -> Values.seconds(c.pace().delayBeforeRetry())))
        .column(45, check(c -> Values.seconds(c.pace().warmup())))
        .column(46, check(c -> Values.seconds(c.pace().delayLoop())))
        .column(48, check(c -> Values.micros(c.pace().delayBeforeRetry())))
        .column(49, check(c -> Values.micros(c.pace().warmup())))
        .column(50, check(c -> Values.micros(c.pace().delayLoop())))
        .column(51, check(c -> Values.micros(c.timeout())));
  }

  private static Optional<Checker> first(RealServer of) {
    return of.checkers().stream().findFirst();
  }

  /** The values of the first check; 0 without one, as of a sorry server. */
  private static Function<Row, @Nullable Value> check(Function<Checker, Value> value) {
    Value none = Values.seconds(Duration.ZERO);
    return row -> row.real == null ? none : first(row.real).map(value).orElse(none);
  }
}
