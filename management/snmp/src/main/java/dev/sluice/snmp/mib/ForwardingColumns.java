package dev.sluice.snmp.mib;

import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Tunnel;
import java.util.function.Function;

/**
 * Encodes the forwarding method and the tunnel settings for {@link VirtualServerMibTable} and
 * {@link RealServerMibTable}, with the numbers that KEEPALIVED-MIB assigns to them.
 */
final class ForwardingColumns {
  private ForwardingColumns() {}

  /**
   * Returns the MIB's number for a forwarding method. The MIB has no value for full NAT, so it is
   * reported as NAT.
   */
  static int method(ForwardingMethod method) {
    return switch (method) {
      case NAT, FULLNAT -> 1;
      case DR -> 2;
      case TUN -> 3;
    };
  }

  private static int type(Tunnel.Type type) {
    return switch (type) {
      case IPIP -> 1;
      case GUE -> 2;
      case GRE -> 3;
    };
  }

  private static int checksum(Tunnel.Checksum checksum) {
    return switch (checksum) {
      case NONE -> 1;
      case CSUM -> 2;
      case REMCSUM -> 3;
    };
  }

  /** Adds the columns for a tunnel's type, port and checksum, numbered from {@code first}. */
  static <R> void columns(MibTable<R> table, int first, Function<R, Forwarding> of) {
    table
        .column(
            first,
            row -> {
              Forwarding forwarding = of.apply(row);
              return forwarding.method() == ForwardingMethod.TUN
                  ? MibValueConverter.number(type(forwarding.tunnel().type()))
                  : null;
            })
        .column(
            first + 1,
            row -> {
              Forwarding forwarding = of.apply(row);
              return forwarding.method() == ForwardingMethod.TUN
                      && forwarding.tunnel().type() == Tunnel.Type.GUE
                  ? MibValueConverter.gauge(forwarding.tunnel().port())
                  : null;
            })
        .column(
            first + 2,
            row -> {
              Forwarding forwarding = of.apply(row);
              return forwarding.method() == ForwardingMethod.TUN
                      && forwarding.tunnel().type() != Tunnel.Type.IPIP
                  ? MibValueConverter.number(checksum(forwarding.tunnel().checksum()))
                  : null;
            });
  }
}
