package dev.sluice.bench.takeover;

import java.nio.file.Path;
import java.util.List;

/**
 * Generates the configuration files of the directors in a {@link Network}: for sluice, and for
 * keepalived with HAProxy as the reference. {@link ClusterFile} reuses some of the blocks.
 */
final class Configurations {
  /** The address prefix of a cable between the directors' eth2, which only they use. */
  static final String CABLE = "10.99.0.";

  private Configurations() {}

  /**
   * The README's file, with an instance for each family and a service for each column. The
   * directors know each other by the first family.
   */
  static String sluice(List<Family> families, List<MatrixColumn> columns, Path key, int weight) {
    return sluice(families, columns, key, weight, false);
  }

  /** The same file, but with {@code cable} the directors know each other by the {@link #CABLE}. */
  static String sluice(
      List<Family> families, List<MatrixColumn> columns, Path key, int weight, boolean cable) {
    var text = new StringBuilder(cluster(cable ? CABLE : families.getFirst().front, key));
    for (Family family : families) {
      text.append(instance(family, "", List.of(family.vip()), cable));
      for (MatrixColumn column : columns) {
        text.append(
            """
            virtual_server %1$s %2$d {
              lb_kind %3$s
              %4$s
              real_server %5$s %2$d {
                weight %7$d
              }
              real_server %6$s %2$d { }
            }
            """
                .formatted(
                    family.vip(),
                    column.port(),
                    column.kind,
                    column.line,
                    column.server(family, 1),
                    column.server(family, 2),
                    weight));
      }
    }
    return text.toString();
  }

  /** With the timers that the {@code cluster} block gives sluice. */
  static String keepalived(List<Family> families, int priority, boolean cable) {
    var text = new StringBuilder();
    String lines =
        "interface %s\n  version 3\n  advert_int 0.25\n  priority %d"
            .formatted(cable ? "eth2" : "eth0", priority);
    families.forEach(family -> text.append(instance(family, lines, List.of(family.vip()), cable)));
    return text.toString();
  }

  /** The block that names both directors by their addresses with this prefix. */
  static String cluster(String prefix, Path key) {
    return """
    cluster {
      key %s
      director lb1 %2$s11
      director lb2 %2$s12
    }
    """
        .formatted(key, prefix);
  }

  /** A family's VRRP instance with further lines, its VIPs and the servers' gateway. */
  static String instance(Family family, String lines, List<String> vips, boolean cable) {
    String device = cable ? " dev eth0" : "";
    return """
    vrrp_instance %s {
      virtual_router_id 51
      %s
      virtual_ipaddress {
        %s
        %s dev eth1
      }
    }
    """
        .formatted(
            family.optionName(),
            lines,
            String.join(
                "\n    ", vips.stream().map(vip -> family.withLength(vip) + device).toList()),
            family.withLength(family.gateway()));
  }

  /**
   * Returns HAProxy's configuration for the port and the servers of a column. HAProxy connects from
   * the director's address with this number, because the servers treat the VIP as their own
   * address.
   */
  static String haproxy(List<Family> families, MatrixColumn column, int number) {
    var text =
        new StringBuilder(
            """
            global
              maxconn 8000
            defaults
              mode tcp
              balance leastconn
              option redispatch
              timeout connect 2s
              timeout client 30s
              timeout server 30s
            """);
    for (Family family : families) {
      text.append(
          """
          listen %1$s
            bind %2$s:%3$d transparent
            source %6$s:0
            server web1 %4$s:%3$d check
            server web2 %5$s:%3$d check
          """
              .formatted(
                  family.optionName(),
                  family.vip(),
                  column.port(),
                  column.server(family, 1),
                  column.server(family, 2),
                  column.serverNetwork(family) + number));
    }
    return text.toString();
  }
}
