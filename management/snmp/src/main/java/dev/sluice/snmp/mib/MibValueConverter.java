package dev.sluice.snmp.mib;

import dev.sluice.config.model.script.Script;
import dev.sluice.snmp.agentx.SnmpValue;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Converts Java values to SNMP values in the formats of KEEPALIVED-MIB. Where an argument may be
 * null, null is returned for it, which means that the row has no value in that column.
 */
final class MibValueConverter {
  private static final long NANOS_PER_MICRO = 1000;

  private MibValueConverter() {}

  static SnmpValue number(long value) {
    return new SnmpValue.Int((int) value);
  }

  static SnmpValue gauge(long value) {
    return new SnmpValue.Gauge(value);
  }

  static @Nullable SnmpValue text(@Nullable String text) {
    return text == null ? null : SnmpValue.text(text);
  }

  /** Returns the InetAddressType, which is 1 for IPv4 and 2 for IPv6. */
  static @Nullable SnmpValue family(@Nullable InetAddress address) {
    return address == null ? null : number(address instanceof Inet4Address ? 1 : 2);
  }

  static @Nullable SnmpValue address(@Nullable InetAddress address) {
    return address == null ? null : SnmpValue.address(address);
  }

  static SnmpValue seconds(Duration span) {
    return gauge(span.toSeconds());
  }

  static SnmpValue micros(Duration span) {
    return gauge(span.toNanos() / NANOS_PER_MICRO);
  }

  /** Returns the script's quoted command line, such as {@code '/usr/bin/true' 'a'}. */
  static @Nullable SnmpValue command(@Nullable Script script) {
    return script == null ? null : SnmpValue.text(script.quoted());
  }

  /** Returns the script's program without its arguments. */
  static @Nullable SnmpValue program(@Nullable Script script) {
    return script == null ? null : SnmpValue.text(script.command().getFirst());
  }

  /** Converts the kernel's RT_SCOPE value to an InetScopeType. */
  static SnmpValue scope(int scope) {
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
