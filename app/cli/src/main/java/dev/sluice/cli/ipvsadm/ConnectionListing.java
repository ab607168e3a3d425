package dev.sluice.cli.ipvsadm;

import static dev.sluice.cli.ipvsadm.CounterFormat.fill;

import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsTable.Connection;
import java.util.Locale;

/** The entries as {@code ipvsadm -Lc} prints them. */
final class ConnectionListing {
  private final boolean engines;
  private final NameLookup names;

  /**
   * @param engines with the persistence engine of each entry, and what it knows the client by
   */
  ConnectionListing(boolean engines, NameLookup names) {
    this.engines = engines;
    this.names = names;
  }

  String titles() {
    return "IPVS connection entries\n"
        + "pro expire state       source             virtual            destination"
        + (engines ? "        pe name          pe_data\n" : "\n");
  }

  /** An entry with its end of line. */
  String line(Connection c) {
    var out = new StringBuilder();
    IpvsKey.Kind kind = kind(c.protocol());
    String server = ListingFormat.place(c.server(), c.serverPort(), kind, names);
    boolean known = engines && c.engine() != null;
    out.append(fill(c.protocol(), 3))
        .append(' ')
        .append(fill(minutes(c.expiresInSeconds()), 6))
        .append(' ')
        .append(fill(c.state(), 11))
        .append(' ')
        .append(fill(ListingFormat.place(c.client(), c.clientPort(), kind, names), 18))
        .append(' ')
        .append(fill(ListingFormat.place(c.virtual(), c.virtualPort(), kind, names), 18))
        .append(' ')
        .append(known ? fill(server, 16) : server);
    if (known) {
      out.append(' ').append(fill(String.valueOf(c.engine()), 18));
      out.append(' ').append(c.engineData() == null ? "" : c.engineData());
    }
    return out.append('\n').toString();
  }

  private static String minutes(long seconds) {
    return String.format(Locale.ROOT, "%02d:%02d", seconds / 60, seconds % 60);
  }

  private static IpvsKey.Kind kind(String protocol) {
    return switch (protocol) {
      case "UDP" -> IpvsKey.Kind.UDP;
      case "SCTP" -> IpvsKey.Kind.SCTP;
      default -> IpvsKey.Kind.TCP;
    };
  }
}
