package dev.sluice.snmp.mib;

import dev.sluice.config.model.script.Script;
import dev.sluice.snmp.agentx.Value;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Values as keepalived's MIB has them; what is null has none. */
final class Values {
  private static final long MICROS = 1000;

  private Values() {}

  static Value number(long value) {
    return new Value.Int((int) value);
  }

  static Value gauge(long value) {
    return new Value.Gauge(value);
  }

  static @Nullable Value text(@Nullable String text) {
    return text == null ? null : Value.text(text);
  }

  /** InetAddressType: 1 or 2. */
  static @Nullable Value family(@Nullable InetAddress address) {
    return address == null ? null : number(address instanceof Inet4Address ? 1 : 2);
  }

  static @Nullable Value address(@Nullable InetAddress address) {
    return address == null ? null : Value.address(address);
  }

  static Value seconds(Duration span) {
    return gauge(span.toSeconds());
  }

  static Value micros(Duration span) {
    return gauge(span.toNanos() / MICROS);
  }

  /** {@code '/usr/bin/true' 'a'}. */
  static @Nullable Value command(@Nullable Script script) {
    return script == null ? null : Value.text(script.quoted());
  }

  /** The program alone. */
  static @Nullable Value program(@Nullable Script script) {
    return script == null ? null : Value.text(script.command().getFirst());
  }

  /** InetScopeType of the kernel's number. */
  static Value scope(int scope) {
    return number(
        switch (scope) {
          case 0 -> 14;
          case 254 -> 1;
          case 253 -> 2;
          case 200 -> 5;
          default -> 0;
        });
  }
}
