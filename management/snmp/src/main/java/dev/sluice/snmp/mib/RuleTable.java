package dev.sluice.snmp.mib;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.RuleSpec.Action;
import dev.sluice.config.model.address.RuleSpec.Mark;
import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.snmp.agentx.Value;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Static rules, and those of the instances. */
final class RuleTable {
  private static final long LOW_HALF = 0xffff_ffffL;

  private RuleTable() {}

  static Table<?> table() {
    Table<Held<RuleSpec>> table =
        new Table<>(
            Names.VRRP.then(8, 1),
            state -> Rows.of(Held.all(state, StaticObjects::rules, VrrpInstance.Held::rules)));
    olderColumns(table);
    packets(table);
    table
        .column(6, rule(RuleTable::lookup))
        .column(7, held -> Value.truth(held.set()))
        .column(18, rule(r -> Realms.to(r.realms())))
        .column(19, rule(r -> Realms.from(r.realms())))
        .column(22, rule(r -> r.action() instanceof Action.Goto(long to) ? Values.gauge(to) : null))
        .column(23, rule(r -> Values.number(action(r.action()))))
        .column(24, rule(RuleTable::lookup))
        .column(25, rule(r -> r.preference() == 0 ? null : Values.gauge(r.preference())))
        .column(26, rule(r -> gauge(r.suppression().prefixLength())))
        .column(27, rule(r -> Values.text(r.suppression().interfaceGroup())));
    return table;
  }

  private static Function<Held<RuleSpec>, @Nullable Value> rule(
      Function<RuleSpec, @Nullable Value> value) {
    return held -> value.apply(held.object());
  }

  private static @Nullable Value gauge(@Nullable Long number) {
    return number == null ? null : Values.gauge(number);
  }

  private static @Nullable Value lookup(RuleSpec rule) {
    return rule.action() instanceof Action.Table(int number) ? Values.gauge(number) : null;
  }

  /** RuleAction, the kernel's numbers. */
  private static int action(Action action) {
    return switch (action) {
      case Action.Table _ -> 1;
      case Action.Goto _ -> 2;
      case Action.Plain(String word) ->
          switch (word) {
            case "nop" -> 3;
            case "blackhole" -> 6;
            case "unreachable" -> 7;
            default -> 8;
          };
    };
  }

  /** From a time when a rule had one address. */
  private static void olderColumns(Table<Held<RuleSpec>> table) {
    table
        .column(2, rule(r -> Value.text(direction(r.selector()))))
        .column(3, rule(r -> family(either(r))))
        .column(4, rule(r -> RouteTables.address(either(r))))
        .column(5, rule(r -> RouteTables.length(either(r))));
  }

  private static String direction(RuleSpec.Selector packets) {
    if (packets.to() == null) {
      return packets.from() == null ? "" : "from";
    }
    return packets.from() == null ? "to" : "both";
  }

  private static @Nullable Prefix either(RuleSpec rule) {
    Prefix to = rule.selector().to();
    return to == null ? rule.selector().from() : to;
  }

  private static @Nullable Value family(@Nullable Prefix prefix) {
    return prefix == null ? null : Values.family(prefix.address());
  }

  private static void packets(Table<Held<RuleSpec>> table) {
    table
        .column(8, packets(p -> Value.truth(p.not())))
        .column(9, packets(p -> family(p.to())))
        .column(10, packets(p -> RouteTables.address(p.to())))
        .column(11, packets(p -> RouteTables.length(p.to())))
        .column(12, packets(p -> family(p.from())))
        .column(13, packets(p -> RouteTables.address(p.from())))
        .column(14, packets(p -> RouteTables.length(p.from())))
        .column(15, packets(p -> Values.gauge(p.tos() == null ? 0 : p.tos())))
        .column(16, packets(p -> mark(p.mark(), Mark::value)))
        .column(17, packets(p -> mark(p.mark(), Mark::mask)))
        .column(20, packets(p -> Values.text(p.devices().in())))
        .column(21, packets(p -> Values.text(p.devices().out())))
        .column(28, packets(p -> gauge(p.tunnelId() == null ? null : p.tunnelId() >>> 32)))
        .column(29, packets(p -> gauge(p.tunnelId() == null ? null : p.tunnelId() & LOW_HALF)))
        .column(30, packets(p -> user(p.uidRange(), 0)))
        .column(31, packets(p -> user(p.uidRange(), 1)))
        .column(32, packets(p -> p.devices().l3mdev() ? Value.truth(true) : null));
  }

  private static Function<Held<RuleSpec>, @Nullable Value> packets(
      Function<RuleSpec.Selector, @Nullable Value> value) {
    return held -> value.apply(held.object().selector());
  }

  private static @Nullable Value mark(@Nullable Mark mark, Function<Mark, @Nullable Long> part) {
    return mark == null ? null : gauge(part.apply(mark));
  }

  /** An end of {@code 1000-1999}. */
  private static @Nullable Value user(@Nullable String range, int end) {
    String[] ends = range == null ? new String[0] : range.split("-", 2);
    return ends.length == 2 && ends[end].matches("\\d{1,10}")
        ? Values.gauge(Long.parseLong(ends[end]))
        : null;
  }
}
