package dev.sluice.snmp.mib;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.snmp.agentx.Value;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The group {@code global}: {@code global_defs}. */
final class GlobalObjects {
  private static final InetAddress NOWHERE = InetAddress.ofLiteral("0.0.0.0");

  private GlobalObjects() {}

  static List<Table<?>> tables() {
    return List.of(daemon(), mail(), recipients());
  }

  private static GlobalDefs global(State state) {
    return state.configuration().global();
  }

  private static Table<State> daemon() {
    return Table.single(Names.GLOBAL)
        .column(1, s -> Values.text(s.now().version()))
        .column(2, s -> Values.text(s.routerId()))
        .column(4, s -> Value.truth(s.now().shown().traps()))
        .column(5, s -> Values.number(s.configuration().process().linkbeatPolling() ? 2 : 1))
        .column(6, s -> Value.truth(global(s).lvs().flush()))
        .column(7, _ -> Value.truth(true))
        .column(
            8,
            s -> {
              String namespace = s.configuration().process().networkNamespace();
              return Value.text(namespace == null ? "" : namespace);
            })
        .column(9, s -> Value.truth(global(s).monitoring().dbus().enabled()))
        .column(10, s -> Value.truth(global(s).vrrp().interfaces().dynamicInterfaces()))
        .column(
            11,
            s ->
                Values.number(
                    switch (global(s).lvs().flushOnStop()) {
                      case ALL -> 1;
                      case NO -> 2;
                      case VIRTUAL_SERVERS -> 3;
                    }))
        .column(12, s -> Value.truth(global(s).vrrp().adverts().checksumAsV2()));
  }

  private static Table<State> mail() {
    return Table.single(Names.GLOBAL.then(3))
        .column(1, s -> Values.family(server(s)))
        .column(2, s -> Values.address(server(s)))
        .column(3, s -> Values.seconds(global(s).mail().server().connectTimeout()))
        .column(4, s -> Values.text(global(s).mail().from()))
        .column(6, s -> Values.gauge(global(s).mail().server().port()))
        .column(7, s -> Value.truth(!global(s).mail().noFaults()))
        .column(8, alerts(GlobalDefs.Mail::alert))
        .column(9, alerts(GlobalDefs.Mail::alertVrrp))
        .column(10, alerts(GlobalDefs.Mail::alertChecker));
  }

  /** The address in the file; a name is not looked up for this. */
  private static InetAddress server(State state) {
    String host = global(state).mail().server().host();
    if (host != null) {
      try {
        return InetAddress.ofLiteral(host);
      } catch (IllegalArgumentException _) {
        // A name.
      }
    }
    return NOWHERE;
  }

  private static Function<State, @Nullable Value> alerts(
      Function<GlobalDefs.Mail, @Nullable Boolean> which) {
    return state -> {
      Boolean on = which.apply(global(state).mail());
      return on == null ? Values.number(3) : Value.truth(on);
    };
  }

  private static Table<String> recipients() {
    return new Table<String>(
            Names.GLOBAL.then(3, 5, 1), state -> Rows.numbered(global(state).mail().to()))
        .column(2, Values::text);
  }
}
