package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.SnmpValue;
import org.jspecify.annotations.Nullable;

/**
 * Converts the realms of a route or rule, which iproute2 writes as {@code FROM/TO} or {@code TO},
 * to SNMP values. A realm that is given by name has no value.
 */
final class RouteRealmValues {
  private RouteRealmValues() {}

  static @Nullable SnmpValue to(@Nullable String realms) {
    return realms == null ? null : number(realms.substring(realms.indexOf('/') + 1));
  }

  static @Nullable SnmpValue from(@Nullable String realms) {
    return realms == null ? null : number(realms.substring(0, Math.max(0, realms.indexOf('/'))));
  }

  private static @Nullable SnmpValue number(String text) {
    return text.matches("\\d{1,5}") && !text.matches("0+")
        ? MibValueConverter.gauge(Long.parseLong(text))
        : null;
  }
}
