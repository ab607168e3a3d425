package dev.sluice.cli.ipvsadm;

import static dev.sluice.cli.ipvsadm.IpvsadmColumnFormatter.alignLeft;

import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsTable.Connection;
import java.util.Locale;

/** Formats connection table entries exactly as {@code ipvsadm -Lc} prints them. */
final class ConnectionListing {
  private final boolean showPersistenceEngines;
  private final NameLookup names;

  /**
   * Creates a formatter.
   *
   * @param engines whether to add each entry's persistence engine and its data, such as a SIP
   *     Call-ID
   */
  ConnectionListing(boolean engines, NameLookup names) {
    this.showPersistenceEngines = engines;
    this.names = names;
  }

  String titles() {
    return "IPVS connection entries\n"
        + "pro expire state       source             virtual            destination"
        + (showPersistenceEngines ? "        pe name          pe_data\n" : "\n");
  }

  /** Formats one connection entry as a line, including the newline. */
  String line(Connection c) {
    var out = new StringBuilder();
    IpvsKey.Kind kind = kind(c.protocol());
    String server = IpvsadmFieldFormatter.endpoint(c.server(), c.serverPort(), kind, names);
    boolean known = showPersistenceEngines && c.engine() != null;
    out.append(alignLeft(c.protocol(), 3))
        .append(' ')
        .append(alignLeft(minutes(c.expiresInSeconds()), 6))
        .append(' ')
        .append(alignLeft(c.state(), 11))
        .append(' ')
        .append(
            alignLeft(IpvsadmFieldFormatter.endpoint(c.client(), c.clientPort(), kind, names), 18))
        .append(' ')
        .append(
            alignLeft(
                IpvsadmFieldFormatter.endpoint(c.virtual(), c.virtualPort(), kind, names), 18))
        .append(' ')
        .append(known ? alignLeft(server, 16) : server);
    if (known) {
      out.append(' ').append(alignLeft(String.valueOf(c.engine()), 18));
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
