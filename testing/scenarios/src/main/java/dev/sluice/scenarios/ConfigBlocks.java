package dev.sluice.scenarios;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Collectors;

/**
 * Builds the text of the keepalived.conf blocks that most lab tests and benchmarks need: a VRRP
 * instance, a virtual server and connection sync.
 */
public final class ConfigBlocks {
  private ConfigBlocks() {}

  /**
   * A VRRP instance called web on eth0, with version 3.
   *
   * @param interval seconds between adverts, as the file has them
   * @param vip with its prefix length, as 10.90.0.100/24
   * @param lines further ones
   */
  public static String instance(int priority, String interval, String vip, String... lines) {
    return """
    vrrp_instance web {
      interface eth0
      virtual_router_id 51
      version 3
      priority %d
      advert_int %s
      virtual_ipaddress {
        %s
      }
      %s
    }
    """
        .formatted(priority, interval, vip, String.join("\n  ", lines));
  }

  /**
   * A service on TCP port 80, whose servers get connections in turn.
   *
   * @param kind DR, NAT or TUN
   * @param check the block that checks each server; empty: none
   */
  public static String service(String vip, String kind, String check, String... servers) {
    return """
    virtual_server %s 80 {
      delay_loop 1
      lb_algo rr
      lb_kind %s
      protocol TCP
    %s}
    """
        .formatted(
            vip,
            kind,
            Arrays.stream(servers)
                .map(server -> "  real_server %s 80 {\n    %s\n  }\n".formatted(server, check))
                .collect(Collectors.joining()));
  }

  /** The block by which two directors share their connections. */
  public static String connectionSync(Path key, String... peers) {
    return "connection_sync {\n  key %s\n  peer %s\n}\n"
        .formatted(key, String.join("\n  peer ", peers));
  }
}
