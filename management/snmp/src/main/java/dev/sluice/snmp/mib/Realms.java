package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.Value;
import org.jspecify.annotations.Nullable;

/** Realms as iproute2 writes them: {@code FROM/TO} or {@code TO}. Names have no number here. */
final class Realms {
  private Realms() {}

  static @Nullable Value to(@Nullable String realms) {
    return realms == null ? null : number(realms.substring(realms.indexOf('/') + 1));
  }

  static @Nullable Value from(@Nullable String realms) {
    return realms == null ? null : number(realms.substring(0, Math.max(0, realms.indexOf('/'))));
  }

  private static @Nullable Value number(String text) {
    return text.matches("\\d{1,5}") && !text.matches("0+")
        ? Values.gauge(Long.parseLong(text))
        : null;
  }
}
