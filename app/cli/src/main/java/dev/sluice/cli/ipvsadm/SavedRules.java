package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.ipvs.IpvsService;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.ipvs.ListingOrder;
import java.io.PrintStream;
import java.util.List;

/**
 * The table as {@code ipvsadm -S} prints it: the options that make it again. The original's form
 * has holes, which are kept: no thresholds, large marks negative, servers sorted. {@code --full}
 * has none of them, and every line of it is one that the original takes, too.
 */
final class SavedRules {
  private final boolean full;
  private final NameLookup names;
  private final StringBuilder out = new StringBuilder();

  private SavedRules(boolean full, NameLookup names) {
    this.full = full;
    this.names = names;
  }

  /** Prints one {@code -A} line per service, followed by its {@code -a} lines. */
  static void print(IpvsTable table, boolean full, NameLookup names, PrintStream to) {
    var saving = new SavedRules(full, names);
    for (IpvsTable.Service service : table.services()) {
      saving.service(service);
      to.print(saving.out);
      saving.out.setLength(0);
    }
  }

  private void service(IpvsTable.Service entry) {
    IpvsService s = entry.service();
    String key = key(s.key());
    out.append("-A ").append(key).append(" -s ").append(s.scheduler());
    if (s.persistentSeconds() > 0) {
      out.append(" -p ").append(s.persistentSeconds());
    }
    if (ListingFormat.masked(s) && (full || s.persistentSeconds() > 0)) {
      out.append(" -M ").append(ListingFormat.netmask(s));
    }
    if (s.engine() != null) {
      out.append(" --pe ").append(s.engine());
    }
    if (s.onePacket()) {
      out.append(" -o");
    }
    List<String> flags = ListingFormat.flags(s);
    if (!flags.isEmpty()) {
      out.append(" -b ").append(String.join(",", flags));
    }
    out.append('\n');
    s.seen().forEach(a -> out.append("-P ").append(key).append(" -z ").append(a).append('\n'));
    List<IpvsTable.Server> servers = full ? entry.servers() : ListingOrder.servers(entry);
    for (IpvsTable.Server r : servers) {
      server(key, s.key(), r.server());
    }
  }

  private String key(IpvsKey key) {
    if (key.kind() == IpvsKey.Kind.FWM) {
      String mark = full ? Long.toString(key.mark()) : ListingFormat.signedMark(key.mark());
      return "-f " + mark + (key.ipv6() ? " -6" : "");
    }
    String option =
        switch (key.kind()) {
          case TCP -> "-t ";
          case UDP -> "-u ";
          case SCTP -> "--sctp-service ";
          case FWM -> "-f ";
        };
    return option + ListingFormat.place(key.address(), key.port(), key.kind(), names);
  }

  private void server(String key, IpvsKey service, IpvsServer s) {
    out.append("-a ")
        .append(key)
        .append(" -r ")
        .append(ListingFormat.place(s.address(), s.port(), service.kind(), names))
        .append(
            switch (s.method()) {
              case MASQ -> " -m";
              case FULLNAT -> " -b";
              case TUNNEL -> " -i";
              case ROUTE, LOCAL, BYPASS -> " -g";
            })
        .append(" -w ")
        .append(s.weight());
    if (full && s.upperThreshold() > 0) {
      out.append(" -x ").append(s.upperThreshold());
    }
    if (full && s.lowerThreshold() > 0) {
      out.append(" -y ").append(s.lowerThreshold());
    }
    if (s.method() == IpvsServer.Method.TUNNEL) {
      tunnel(s.tunnel());
    }
    out.append('\n');
  }

  private void tunnel(IpvsServer.Tunnel tunnel) {
    String checksum =
        switch (tunnel.checksum()) {
          case NONE -> " --tun-nocsum";
          case FULL -> " --tun-csum";
          case REMOTE -> " --tun-remcsum";
        };
    switch (tunnel.type()) {
      case IPIP -> out.append(" --tun-type ipip");
      case GUE -> out.append(" --tun-type gue --tun-port ").append(tunnel.port()).append(checksum);
      case GRE -> out.append(" --tun-type gre").append(checksum);
    }
  }
}
