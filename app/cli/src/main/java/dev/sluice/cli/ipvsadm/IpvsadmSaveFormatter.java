package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsListingSorter;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.ipvs.IpvsService;
import dev.sluice.api.ipvs.IpvsTable;
import java.io.PrintStream;
import java.util.List;

/**
 * Prints the service table as {@code ipvsadm -S} does: as the commands that recreate it.
 *
 * <p>ipvsadm's format loses information, and this class reproduces that: thresholds are omitted,
 * large firewall marks are negative, and servers are sorted. sluice's option {@code --full} avoids
 * these losses, with lines that the original ipvsadm accepts too.
 */
final class IpvsadmSaveFormatter {
  private final boolean full;
  private final NameLookup names;
  private final StringBuilder out = new StringBuilder();

  private IpvsadmSaveFormatter(boolean full, NameLookup names) {
    this.full = full;
    this.names = names;
  }

  /** Prints one {@code -A} line per service, followed by its {@code -a} lines. */
  static void print(IpvsTable table, boolean full, NameLookup names, PrintStream to) {
    var saving = new IpvsadmSaveFormatter(full, names);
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
    if (IpvsadmFieldFormatter.hasPersistenceNetmask(s) && (full || s.persistentSeconds() > 0)) {
      out.append(" -M ").append(IpvsadmFieldFormatter.netmask(s));
    }
    if (s.engine() != null) {
      out.append(" --pe ").append(s.engine());
    }
    if (s.onePacket()) {
      out.append(" -o");
    }
    List<String> flags = IpvsadmFieldFormatter.flags(s);
    if (!flags.isEmpty()) {
      out.append(" -b ").append(String.join(",", flags));
    }
    out.append('\n');
    s.localAddressesOrEmpty()
        .forEach(a -> out.append("-P ").append(key).append(" -z ").append(a).append('\n'));
    List<IpvsTable.Server> servers = full ? entry.servers() : IpvsListingSorter.servers(entry);
    for (IpvsTable.Server r : servers) {
      server(key, s.key(), r.server());
    }
  }

  private String key(IpvsKey key) {
    if (key.kind() == IpvsKey.Kind.FWM) {
      String mark = full ? Long.toString(key.mark()) : IpvsadmFieldFormatter.signedMark(key.mark());
      return "-f " + mark + (key.ipv6() ? " -6" : "");
    }
    String option =
        switch (key.kind()) {
          case TCP -> "-t ";
          case UDP -> "-u ";
          case SCTP -> "--sctp-service ";
          case FWM -> "-f ";
        };
    return option + IpvsadmFieldFormatter.endpoint(key.address(), key.port(), key.kind(), names);
  }

  private void server(String key, IpvsKey service, IpvsServer s) {
    out.append("-a ")
        .append(key)
        .append(" -r ")
        .append(IpvsadmFieldFormatter.endpoint(s.address(), s.port(), service.kind(), names))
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
