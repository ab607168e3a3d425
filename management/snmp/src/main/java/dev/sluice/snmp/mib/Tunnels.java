package dev.sluice.snmp.mib;

import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Tunnel;
import java.util.function.Function;

/** How packets get to a server. */
final class Tunnels {
  private Tunnels() {}

  /** The MIB does not know full NAT: to it that is NAT. */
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

  /** Type, port and checksum of a tunnel, numbered from {@code first}. */
  static <R> void columns(Table<R> table, int first, Function<R, Forwarding> of) {
    table
        .column(
            first,
            row -> {
              Forwarding way = of.apply(row);
              return way.method() == ForwardingMethod.TUN
                  ? Values.number(type(way.tunnel().type()))
                  : null;
            })
        .column(
            first + 1,
            row -> {
              Forwarding way = of.apply(row);
              return way.method() == ForwardingMethod.TUN && way.tunnel().type() == Tunnel.Type.GUE
                  ? Values.gauge(way.tunnel().port())
                  : null;
            })
        .column(
            first + 2,
            row -> {
              Forwarding way = of.apply(row);
              return way.method() == ForwardingMethod.TUN && way.tunnel().type() != Tunnel.Type.IPIP
                  ? Values.number(checksum(way.tunnel().checksum()))
                  : null;
            });
  }
}
