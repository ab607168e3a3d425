package dev.sluice.snmp.mib;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.RuleSpec.Action;
import dev.sluice.config.model.address.RuleSpec.Mark;
import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.snmp.agentx.SnmpValue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Defines the table of KEEPALIVED-MIB for policy routing rules, both static rules and those of VRRP
 * instances. Column numbers are those of the MIB.
 */
final class RuleMibTable {
  private static final long LOW_HALF = 0xffff_ffffL;

  private RuleMibTable() {}

  static MibTable<?> table() {
    MibTable<RouteOrRuleMibRow<RuleSpec>> table =
        new MibTable<>(
            MibRoots.VRRP.append(8, 1),
            state ->
                MibTableRows.of(
                    RouteOrRuleMibRow.all(state, StaticObjects::rules, VrrpInstance.Held::rules)));
    addLegacyColumns(table);
    packets(table);
    table
        .column(6, rule(RuleMibTable::lookup))
        .column(7, owned -> SnmpValue.truth(owned.set()))
        .column(18, rule(r -> RouteRealmValues.to(r.realms())))
        .column(19, rule(r -> RouteRealmValues.from(r.realms())))
        .column(
            22,
            rule(r ->
                r.action() instanceof Action.Goto(long to) ? MibValueConverter.gauge(to) : null))
        .column(23, rule(r -> MibValueConverter.number(action(r.action()))))
        .column(24, rule(RuleMibTable::lookup))
        .column(25, rule(r -> r.preference() == 0 ? null : MibValueConverter.gauge(r.preference())))
        .column(26, rule(r -> gauge(r.suppression().prefixLength())))
        .column(27, rule(r -> MibValueConverter.text(r.suppression().interfaceGroup())));
    return table;
  }

  private static Function<RouteOrRuleMibRow<RuleSpec>, @Nullable SnmpValue> rule(
      Function<RuleSpec, @Nullable SnmpValue> value) {
    return owned -> value.apply(owned.object());
  }

  private static @Nullable SnmpValue gauge(@Nullable Long number) {
    return number == null ? null : MibValueConverter.gauge(number);
  }

  private static @Nullable SnmpValue lookup(RuleSpec rule) {
    return rule.action() instanceof Action.Table(int number)
        ? MibValueConverter.gauge(number)
        : null;
  }

  /** Returns the MIB's RuleAction number, which equals the kernel's. */
  private static int action(Action action) {
    return switch (action) {
      case Action.Table _ -> 1;
      case Action.Goto _ -> 2;
      case Action.Plain(String keyword) ->
          switch (keyword) {
            case "nop" -> 3;
            case "blackhole" -> 6;
            case "unreachable" -> 7;
            default -> 8;
          };
    };
  }

  /** Adds the MIB's legacy columns, which describe only one address of a rule. */
  private static void addLegacyColumns(MibTable<RouteOrRuleMibRow<RuleSpec>> table) {
    table
        .column(2, rule(r -> SnmpValue.text(direction(r.selector()))))
        .column(3, rule(r -> family(destinationOrSource(r))))
        .column(4, rule(r -> RouteMibTables.address(destinationOrSource(r))))
        .column(5, rule(r -> RouteMibTables.length(destinationOrSource(r))));
  }

  private static String direction(RuleSpec.Selector packets) {
    if (packets.to() == null) {
      return packets.from() == null ? "" : "from";
    }
    return packets.from() == null ? "to" : "both";
  }

  private static @Nullable Prefix destinationOrSource(RuleSpec rule) {
    Prefix to = rule.selector().to();
    return to == null ? rule.selector().from() : to;
  }

  private static @Nullable SnmpValue family(@Nullable Prefix prefix) {
    return prefix == null ? null : MibValueConverter.family(prefix.address());
  }

  private static void packets(MibTable<RouteOrRuleMibRow<RuleSpec>> table) {
    table
        .column(8, packets(p -> SnmpValue.truth(p.not())))
        .column(9, packets(p -> family(p.to())))
        .column(10, packets(p -> RouteMibTables.address(p.to())))
        .column(11, packets(p -> RouteMibTables.length(p.to())))
        .column(12, packets(p -> family(p.from())))
        .column(13, packets(p -> RouteMibTables.address(p.from())))
        .column(14, packets(p -> RouteMibTables.length(p.from())))
        .column(15, packets(p -> MibValueConverter.gauge(p.tos() == null ? 0 : p.tos())))
        .column(16, packets(p -> mark(p.mark(), Mark::value)))
        .column(17, packets(p -> mark(p.mark(), Mark::mask)))
        .column(20, packets(p -> MibValueConverter.text(p.devices().in())))
        .column(21, packets(p -> MibValueConverter.text(p.devices().out())))
        .column(28, packets(p -> gauge(p.tunnelId() == null ? null : p.tunnelId() >>> 32)))
        .column(29, packets(p -> gauge(p.tunnelId() == null ? null : p.tunnelId() & LOW_HALF)))
        .column(30, packets(p -> uidBound(p.uidRange(), 0)))
        .column(31, packets(p -> uidBound(p.uidRange(), 1)))
        .column(32, packets(p -> p.devices().l3mdev() ? SnmpValue.truth(true) : null));
  }

  private static Function<RouteOrRuleMibRow<RuleSpec>, @Nullable SnmpValue> packets(
      Function<RuleSpec.Selector, @Nullable SnmpValue> value) {
    return owned -> value.apply(owned.object().selector());
  }

  private static @Nullable SnmpValue mark(
      @Nullable Mark mark, Function<Mark, @Nullable Long> part) {
    return mark == null ? null : gauge(part.apply(mark));
  }

  /**
   * Returns the lower ({@code end} 0) or upper ({@code end} 1) bound of a UID range such as {@code
   * 1000-1999}.
   */
  private static @Nullable SnmpValue uidBound(@Nullable String range, int end) {
    String[] ends = range == null ? new String[0] : range.split("-", 2);
    return ends.length == 2 && ends[end].matches("\\d{1,10}")
        ? MibValueConverter.gauge(Long.parseLong(ends[end]))
        : null;
  }
}
