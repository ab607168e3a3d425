package dev.sluice.cli.ipvsadm;

import static dev.sluice.cli.ipvsadm.IpvsadmColumnFormatter.alignLeft;
import static dev.sluice.cli.ipvsadm.IpvsadmColumnFormatter.alignRight;

import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsListingSorter;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.ipvs.IpvsService;
import dev.sluice.api.ipvs.IpvsTable;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;

/**
 * Prints the service table as {@code ipvsadm -L} does, byte for byte, including trailing spaces
 * (docs/development/ipvs.md#ipvsadm-listings). {@link IpvsadmCommand} calls it, and the output is
 * flushed after each service.
 */
final class IpvsadmServiceListing {
  private static final String SERVER_HEADING = "  -> RemoteAddress:Port";
  private static final String SERVICE_HEADING = "Prot LocalAddress:Port";
  private static final int SERVICE_WIDTH = 33;
  private static final int SERVER_WIDTH = 28;

  private final ParsedIpvsadmCommand.List command;
  private final NameLookup names;
  private final PrintStream out;
  private final StringBuilder lines = new StringBuilder();

  private IpvsadmServiceListing(
      ParsedIpvsadmCommand.List command, NameLookup names, PrintStream out) {
    this.command = command;
    this.names = names;
    this.out = out;
  }

  /**
   * Prints all services, or only the one that the command selects. The version line is printed only
   * when all services are listed.
   */
  static void print(
      IpvsTable table, ParsedIpvsadmCommand.List command, NameLookup names, PrintStream out) {
    var listing = new IpvsadmServiceListing(command, names, out);
    if (command.only() == null) {
      listing.line("IP Virtual Server version 1.2.1 (size=" + table.size() + ")");
    }
    listing.titles();
    for (IpvsTable.Service service : listing.services(table)) {
      listing.service(service);
      for (IpvsTable.Server server : listing.servers(service)) {
        listing.server(service.service().key(), server);
      }
      listing.flush();
    }
    listing.flush();
  }

  private void flush() {
    out.print(lines);
    lines.setLength(0);
  }

  private void line(String text) {
    lines.append(text).append('\n');
  }

  private void titles() {
    switch (command.columns()) {
      case STATISTICS -> {
        line(alignLeft(SERVICE_HEADING, 33) + "    Conns   InPkts  OutPkts  InBytes OutBytes");
        line(SERVER_HEADING);
      }
      case RATES -> {
        line(alignLeft(SERVICE_HEADING, 33) + "      CPS    InPPS   OutPPS    InBPS   OutBPS");
        line(SERVER_HEADING);
      }
      case THRESHOLDS -> {
        line(alignLeft(SERVICE_HEADING, 34) + "Uthreshold Lthreshold ActiveConn InActConn ");
        line(SERVER_HEADING);
      }
      case PERSISTENT -> {
        line(alignLeft(SERVICE_HEADING, 34) + "Weight    PersistConn ActiveConn InActConn ");
        line(SERVER_HEADING);
      }
      case TUNNELS -> {
        line(SERVICE_HEADING + " Scheduler Flags");
        line(alignLeft(SERVER_HEADING, 34) + "Forward TunnelInfo    Weight ActiveConn InActConn");
      }
      case PLAIN -> {
        line(SERVICE_HEADING + " Scheduler Flags");
        line(alignLeft(SERVER_HEADING, 34) + "Forward Weight ActiveConn InActConn");
      }
    }
  }

  private List<IpvsTable.Service> services(IpvsTable table) {
    List<IpvsTable.Service> services = table.services();
    if (command.only() != null) {
      services = services.stream().filter(s -> command.only().equals(s.service().key())).toList();
    }
    return services;
  }

  private List<IpvsTable.Server> servers(IpvsTable.Service service) {
    // Unsorted output imitates the kernel, which lists the newest server first.
    return command.sorted() ? IpvsListingSorter.servers(service) : service.servers().reversed();
  }

  private void service(IpvsTable.Service service) {
    String name = serviceName(service.service().key());
    IpvsTable.Statistics s = service.statistics();
    switch (command.columns()) {
      case STATISTICS -> line(alignLeft(name, SERVICE_WIDTH) + statistics(s));
      case RATES -> line(alignLeft(name, SERVICE_WIDTH) + rates(s));
      case THRESHOLDS, PERSISTENT, TUNNELS, PLAIN -> line(name + " " + settings(service.service()));
    }
  }

  private String serviceName(IpvsKey key) {
    if (key.kind() == IpvsKey.Kind.FWM) {
      return "FWM  " + IpvsadmFieldFormatter.signedMark(key.mark()) + (key.ipv6() ? " IPv6" : "");
    }
    String text =
        alignLeft(key.kind().name(), 4)
            + " "
            + IpvsadmFieldFormatter.endpoint(key.address(), key.port(), key.kind(), names);
    return key.ipv6() ? text : truncate(text, SERVICE_WIDTH);
  }

  private static String truncate(String text, int maxLength) {
    return text.length() <= maxLength ? text : text.substring(0, maxLength);
  }

  private static String settings(IpvsService s) {
    var text = new StringBuilder(s.scheduler());
    List<String> flags = IpvsadmFieldFormatter.flags(s);
    if (!flags.isEmpty()) {
      text.append(" (").append(String.join(",", flags)).append(')');
    }
    if (s.persistentSeconds() > 0) {
      text.append(" persistent ").append(s.persistentSeconds());
      if (IpvsadmFieldFormatter.hasPersistenceNetmask(s)) {
        text.append(" mask ").append(IpvsadmFieldFormatter.netmask(s));
      }
    }
    if (s.engine() != null) {
      text.append(" pe ").append(s.engine());
    }
    if (s.onePacket()) {
      text.append(" ops");
    }
    return text.toString();
  }

  private void server(IpvsKey service, IpvsTable.Server entry) {
    IpvsServer s = entry.server();
    String endpoint = IpvsadmFieldFormatter.endpoint(s.address(), s.port(), service.kind(), names);
    boolean ipv6 = s.address().indexOf(':') >= 0;
    String name =
        "  -> " + alignLeft(ipv6 ? endpoint : truncate(endpoint, SERVER_WIDTH), SERVER_WIDTH);
    line(
        name
            + switch (command.columns()) {
              case STATISTICS -> statistics(entry.statistics());
              case RATES -> rates(entry.statistics());
              case THRESHOLDS ->
                  " "
                      + alignLeft(s.upperThreshold(), 10)
                      + " "
                      + alignLeft(s.lowerThreshold(), 10)
                      + connectionCounts(entry);
              case PERSISTENT ->
                  " "
                      + alignLeft(s.weight(), 9)
                      + " "
                      + alignLeft(entry.persistent(), 11)
                      + connectionCounts(entry);
              case TUNNELS ->
                  " "
                      + alignLeft(s.method().label(), 7)
                      + " "
                      + alignLeft(tunnel(s), 13)
                      + " "
                      + alignLeft(s.weight(), 6)
                      + connectionCounts(entry);
              case PLAIN ->
                  " "
                      + alignLeft(s.method().label(), 7)
                      + " "
                      + alignLeft(s.weight(), 6)
                      + connectionCounts(entry);
            });
  }

  private static String connectionCounts(IpvsTable.Server entry) {
    return " " + alignLeft(entry.active(), 10) + " " + alignLeft(entry.inactive(), 10);
  }

  private static String tunnel(IpvsServer s) {
    if (s.method() != IpvsServer.Method.TUNNEL) {
      return "n/a";
    }
    String checksum =
        switch (s.tunnel().checksum()) {
          case NONE -> "-c";
          case FULL -> "+c";
          case REMOTE -> "r+c";
        };
    return switch (s.tunnel().type()) {
      case IPIP -> "ipip";
      case GUE -> "gue:" + s.tunnel().port() + ":" + checksum;
      case GRE -> s.tunnel().type().name().toLowerCase(Locale.ROOT) + ":" + checksum;
    };
  }

  private String statistics(IpvsTable.Statistics s) {
    return counter(s.connections())
        + counter(s.inPackets())
        + counter(s.outPackets())
        + counter(s.inBytes())
        + counter(s.outBytes());
  }

  private String rates(IpvsTable.Statistics s) {
    return " "
        + alignRight(Long.toString(s.connectionsPerSecond()), 8)
        + " "
        + alignRight(Long.toString(s.inPacketsPerSecond()), 8)
        + " "
        + alignRight(Long.toString(s.outPacketsPerSecond()), 8)
        + counter(s.inBytesPerSecond())
        + counter(s.outBytesPerSecond());
  }

  private String counter(long n) {
    return IpvsadmColumnFormatter.column(n, command.exact());
  }
}
