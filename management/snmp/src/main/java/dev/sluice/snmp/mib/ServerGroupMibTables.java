package dev.sluice.snmp.mib;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.service.VirtualServerGroup;
import dev.sluice.config.model.service.VirtualServerGroup.Entry;
import dev.sluice.snmp.agentx.SnmpValue;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Defines the parts of KEEPALIVED-MIB for {@code virtual_server_group} blocks and their entries,
 * the IPVS sync daemon, and the connection timeouts. Column numbers are those of the MIB.
 */
final class ServerGroupMibTables {
  private ServerGroupMibTables() {}

  static List<MibTable<?>> tables() {
    return List.of(groups(), entries(), syncDaemon(), timeouts());
  }

  private static List<VirtualServerGroup> groups(MibSnapshot state) {
    return state.configuration().lvs().groups();
  }

  private static MibTable<VirtualServerGroup> groups() {
    return new MibTable<VirtualServerGroup>(
            MibRoots.CHECK.append(1, 1), state -> MibTableRows.numbered(groups(state)))
        .column(2, g -> MibValueConverter.text(g.name()));
  }

  /**
   * Defines the table of group entries. Firewall marks come first, regardless of their order in the
   * configuration.
   */
  private static MibTable<Entry> entries() {
    return new MibTable<Entry>(
            MibRoots.CHECK.append(2, 1),
            state ->
                MibTableRows.nested(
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
                MibValueConverter.number(
                    switch (e) {
                      case Entry.Mark _ -> 1;
                      case Entry.Range r -> isSingleAddress(r) ? 2 : 3;
                    }))
        .column(
            3, e -> e instanceof Entry.Mark(long mark, _) ? MibValueConverter.gauge(mark) : null)
        .column(4, range(r -> MibValueConverter.family(r.first())))
        .column(5, range(r -> isSingleAddress(r) ? MibValueConverter.address(r.first()) : null))
        .column(6, range(r -> isSingleAddress(r) ? null : MibValueConverter.address(r.first())))
        .column(7, range(r -> isSingleAddress(r) ? null : MibValueConverter.address(r.last())))
        .column(8, range(r -> MibValueConverter.gauge(r.port())));
  }

  private static boolean isSingleAddress(Entry.Range range) {
    return range.first().equals(range.last());
  }

  private static Function<Entry, @Nullable SnmpValue> range(
      Function<Entry.Range, @Nullable SnmpValue> value) {
    return entry -> entry instanceof Entry.Range range ? value.apply(range) : null;
  }

  private static MibTable<MibSnapshot> syncDaemon() {
    return MibTable.scalars(MibRoots.CHECK.append(6))
        .column(1, s -> SnmpValue.truth(s.configuration().global().lvs().syncDaemon() != null))
        .column(2, sync(d -> MibValueConverter.text(d.interfaceName())))
        .column(3, sync(d -> MibValueConverter.text(d.vrrpInstance())))
        .column(4, sync(d -> d.id() == null ? null : MibValueConverter.number(d.id())))
        .column(5, sync(d -> MibValueConverter.number(d.maxLength())))
        .column(6, sync(d -> MibValueConverter.number(d.port())))
        .column(7, sync(d -> MibValueConverter.number(d.ttl())))
        .column(8, sync(d -> MibValueConverter.family(d.group())))
        .column(9, sync(d -> MibValueConverter.address(d.group())));
  }

  private static Function<MibSnapshot, @Nullable SnmpValue> sync(
      Function<GlobalDefs.SyncDaemon, @Nullable SnmpValue> value) {
    return state -> {
      GlobalDefs.SyncDaemon daemon = state.configuration().global().lvs().syncDaemon();
      return daemon == null ? null : value.apply(daemon);
    };
  }

  private static MibTable<MibSnapshot> timeouts() {
    return MibTable.scalars(MibRoots.CHECK.append(7))
        .column(1, timeout(GlobalDefs.Timeouts::tcp))
        .column(2, timeout(GlobalDefs.Timeouts::tcpFin))
        .column(3, timeout(GlobalDefs.Timeouts::udp));
  }

  private static Function<MibSnapshot, @Nullable SnmpValue> timeout(
      Function<GlobalDefs.Timeouts, @Nullable Duration> which) {
    return state -> {
      Duration configured = which.apply(state.configuration().global().lvs().timeouts());
      return configured == null ? null : MibValueConverter.number(configured.toSeconds());
    };
  }
}
