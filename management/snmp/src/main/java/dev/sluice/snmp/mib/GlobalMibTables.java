package dev.sluice.snmp.mib;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.snmp.agentx.SnmpValue;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Defines the group {@code global} of KEEPALIVED-MIB: the daemon's version, the settings of {@code
 * global_defs}, and the email recipients. Column numbers are those of the MIB.
 */
final class GlobalMibTables {
  private static final InetAddress UNSPECIFIED_ADDRESS = InetAddress.ofLiteral("0.0.0.0");

  private GlobalMibTables() {}

  static List<MibTable<?>> tables() {
    return List.of(daemon(), mail(), recipients());
  }

  private static GlobalDefs global(MibSnapshot state) {
    return state.configuration().global();
  }

  private static MibTable<MibSnapshot> daemon() {
    return MibTable.scalars(MibRoots.GLOBAL)
        .column(1, s -> MibValueConverter.text(s.daemon().version()))
        .column(2, s -> MibValueConverter.text(s.routerId()))
        .column(4, s -> SnmpValue.truth(s.daemon().snmpSettings().traps()))
        .column(
            5, s -> MibValueConverter.number(s.configuration().process().linkbeatPolling() ? 2 : 1))
        .column(6, s -> SnmpValue.truth(global(s).lvs().flush()))
        .column(7, _ -> SnmpValue.truth(true))
        .column(
            8,
            s -> {
              String namespace = s.configuration().process().networkNamespace();
              return SnmpValue.text(namespace == null ? "" : namespace);
            })
        .column(9, s -> SnmpValue.truth(global(s).monitoring().dbus().enabled()))
        .column(10, s -> SnmpValue.truth(global(s).vrrp().interfaces().dynamicInterfaces()))
        .column(
            11,
            s ->
                MibValueConverter.number(
                    switch (global(s).lvs().flushOnStop()) {
                      case ALL -> 1;
                      case NO -> 2;
                      case VIRTUAL_SERVERS -> 3;
                    }))
        .column(12, s -> SnmpValue.truth(global(s).vrrp().adverts().checksumAsV2()));
  }

  private static MibTable<MibSnapshot> mail() {
    return MibTable.scalars(MibRoots.GLOBAL.append(3))
        .column(1, s -> MibValueConverter.family(server(s)))
        .column(2, s -> MibValueConverter.address(server(s)))
        .column(3, s -> MibValueConverter.seconds(global(s).mail().server().connectTimeout()))
        .column(4, s -> MibValueConverter.text(global(s).mail().from()))
        .column(6, s -> MibValueConverter.gauge(global(s).mail().server().port()))
        .column(7, s -> SnmpValue.truth(!global(s).mail().noFaults()))
        .column(8, alerts(GlobalDefs.Mail::alert))
        .column(9, alerts(GlobalDefs.Mail::alertVrrp))
        .column(10, alerts(GlobalDefs.Mail::alertChecker));
  }

  /**
   * Returns the mail server's address, or 0.0.0.0 if none is configured as a literal. Host names
   * are not resolved.
   */
  private static InetAddress server(MibSnapshot state) {
    String host = global(state).mail().server().host();
    if (host != null) {
      try {
        return InetAddress.ofLiteral(host);
      } catch (IllegalArgumentException _) {
        // The server is given by name.
      }
    }
    return UNSPECIFIED_ADDRESS;
  }

  private static Function<MibSnapshot, @Nullable SnmpValue> alerts(
      Function<GlobalDefs.Mail, @Nullable Boolean> which) {
    return state -> {
      Boolean on = which.apply(global(state).mail());
      return on == null ? MibValueConverter.number(3) : SnmpValue.truth(on);
    };
  }

  private static MibTable<String> recipients() {
    return new MibTable<String>(
            MibRoots.GLOBAL.append(3, 5, 1),
            state -> MibTableRows.numbered(global(state).mail().to()))
        .column(2, MibValueConverter::text);
  }
}
