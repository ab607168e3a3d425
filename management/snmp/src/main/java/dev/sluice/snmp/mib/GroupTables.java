package dev.sluice.snmp.mib;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.service.VirtualServerGroup;
import dev.sluice.config.model.service.VirtualServerGroup.Entry;
import dev.sluice.snmp.agentx.Value;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Groups of virtual servers, the sync daemon, and timeouts. */
final class GroupTables {
  private GroupTables() {}

  static List<Table<?>> tables() {
    return List.of(groups(), entries(), syncDaemon(), timeouts());
  }

  private static List<VirtualServerGroup> groups(State state) {
    return state.configuration().lvs().groups();
  }

  private static Table<VirtualServerGroup> groups() {
    return new Table<VirtualServerGroup>(
            Names.CHECK.then(1, 1), state -> Rows.numbered(groups(state)))
        .column(2, g -> Values.text(g.name()));
  }

  /** Marks come first, whatever their order in the file. */
  private static Table<Entry> entries() {
    return new Table<Entry>(
            Names.CHECK.then(2, 1),
            state ->
                Rows.nested(
                    groups(state),
                    (group, numbers) -> {
                      group.entries().stream()
                          .filter(e -> e instanceof Entry.Mark)
                          .forEach(numbers::add);
                      group.entries().stream()
                          .filter(e -> e instanceof Entry.Range)
                          .forEach(numbers::add);
                    }))
        .column(
            2,
            e ->
                Values.number(
                    switch (e) {
                      case Entry.Mark _ -> 1;
                      case Entry.Range r -> isOne(r) ? 2 : 3;
                    }))
        .column(3, e -> e instanceof Entry.Mark(long mark, _) ? Values.gauge(mark) : null)
        .column(4, range(r -> Values.family(r.first())))
        .column(5, range(r -> isOne(r) ? Values.address(r.first()) : null))
        .column(6, range(r -> isOne(r) ? null : Values.address(r.first())))
        .column(7, range(r -> isOne(r) ? null : Values.address(r.last())))
        .column(8, range(r -> Values.gauge(r.port())));
  }

  private static boolean isOne(Entry.Range range) {
    return range.first().equals(range.last());
  }

  private static Function<Entry, @Nullable Value> range(
      Function<Entry.Range, @Nullable Value> value) {
    return entry -> entry instanceof Entry.Range range ? value.apply(range) : null;
  }

  private static Table<State> syncDaemon() {
    return Table.single(Names.CHECK.then(6))
        .column(1, s -> Value.truth(s.configuration().global().lvs().syncDaemon() != null))
        .column(2, sync(d -> Values.text(d.interfaceName())))
        .column(3, sync(d -> Values.text(d.vrrpInstance())))
        .column(4, sync(d -> d.id() == null ? null : Values.number(d.id())))
        .column(5, sync(d -> Values.number(d.maxLength())))
        .column(6, sync(d -> Values.number(d.port())))
        .column(7, sync(d -> Values.number(d.ttl())))
        .column(8, sync(d -> Values.family(d.group())))
        .column(9, sync(d -> Values.address(d.group())));
  }

  private static Function<State, @Nullable Value> sync(
      Function<GlobalDefs.SyncDaemon, @Nullable Value> value) {
    return state -> {
      GlobalDefs.SyncDaemon daemon = state.configuration().global().lvs().syncDaemon();
      return daemon == null ? null : value.apply(daemon);
    };
  }

  private static Table<State> timeouts() {
    return Table.single(Names.CHECK.then(7))
        .column(1, timeout(GlobalDefs.Timeouts::tcp))
        .column(2, timeout(GlobalDefs.Timeouts::tcpFin))
        .column(3, timeout(GlobalDefs.Timeouts::udp));
  }

  private static Function<State, @Nullable Value> timeout(
      Function<GlobalDefs.Timeouts, @Nullable Duration> which) {
    return state -> {
      Duration written = which.apply(state.configuration().global().lvs().timeouts());
      return written == null ? null : Values.number(written.toSeconds());
    };
  }
}
