package dev.sluice.lab;

import dev.sluice.lab.FaultPlan.Settings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The configuration file of a {@link FaultyPair}'s directors, and what the master must have under
 * it: one sync group of an IPv4, an IPv6 and a NAT side.
 */
final class PairConfiguration {
  static final String VIP = "10.97.1.100";
  static final String VIP6 = "fd00:97:1::100";
  static final int PORT = 80;
  static final int NAT_PORT = 81;

  static final String CLIENT = "10.97.1.9";
  static final String FAR_VIP = "10.97.2.100";
  static final String ROUTE = "198.18.5.0/24 via " + CLIENT + " dev eth0";
  static final String RULE = "from 198.18.6.0/24 lookup 77";

  /** The VRRP instances and their sync group. */
  static final List<String> NAMES = List.of("near", "near6", "far", "all");

  private static final String MORE = "10.97.1.101";

  private PairConfiguration() {}

  /** The virtual addresses of the master. */
  static List<String> addresses(Settings settings) {
    List<String> all = new ArrayList<>(List.of(VIP + "/24", VIP6 + "/128", FAR_VIP + "/24"));
    if (settings.moreAddresses()) {
      all.add(MORE + "/24");
    }
    return all;
  }

  /** The file of director 0 or 1; {@code folder} has the key and the notify scripts. */
  static String file(int director, Settings settings, Path folder) {
    var common =
        """
        priority %d
          notify %s\
        """
            .formatted(
                director == settings.master() ? 150 : 100, folder.resolve("notify" + director));
    String near =
        common
            + """

            virtual_routes {
              %s
            }
            virtual_rules {
              %s
            }\
            """
                .formatted(ROUTE, RULE);
    String addresses = VIP + "/24" + (settings.moreAddresses() ? "\n    " + MORE + "/24" : "");
    return """
    global_defs {
      script_user root
    }
    connection_sync {
      key %s
      peer 10.97.1.1
      peer 10.97.1.2
    }
    vrrp_sync_group all {
      group {
        near
        near6
        far
      }
      notify %s
    }
    """
            .formatted(folder.resolve("sync.key"), folder.resolve("notify" + director))
        + instance("near", "eth0", addresses, near)
        + instance("near6", "eth0", VIP6 + "/128", common)
        + instance("far", "eth1", FAR_VIP + "/24", common)
        + service(VIP, PORT, "DR", servers("10.97.1.1", settings))
        + service(VIP6, PORT, "DR", servers("fd00:97:1::1", settings))
        + service(VIP, NAT_PORT, "NAT", server("10.97.2.11", 1));
  }

  private static String instance(String name, String device, String addresses, String lines) {
    return """
    vrrp_instance %s {
      version 3
      interface %s
      virtual_router_id 51
      advert_int 0.5
      virtual_ipaddress {
        %s
      }
      %s
    }
    """
        .formatted(name, device, addresses, lines);
  }

  private static String service(String address, int port, String method, String servers) {
    return """
    virtual_server %s %d {
      delay_loop 1
      lb_algo wrr
      lb_kind %s
      protocol TCP
    %s}
    """
        .formatted(address, port, method, servers);
  }

  /** Two, and the spare one. */
  private static String servers(String begin, Settings settings) {
    return server(begin + 1, settings.weight())
        + server(begin + 2, 1)
        + (settings.spare() ? server(begin + 3, 0) : "");
  }

  private static String server(String address, int weight) {
    return """
      real_server %s %d {
        weight %d
        HTTP_GET {
          url {
            path /health
            status_code 200
          }
          connect_timeout 5
        }
      }
    """
        .formatted(address, PORT, weight);
  }
}
