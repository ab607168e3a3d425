package dev.sluice.director.testing;

import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;

/** Blocks of a configuration file, and the names of what is in them. */
public final class Blocks {
  public static final InetAddress VIP = ip("192.0.2.10");
  public static final VirtualServer.Key WEB = key("192.0.2.10");
  public static final RealKey ONE = new RealKey(ip("192.0.2.21"), 80);
  public static final RealKey TWO = new RealKey(ip("192.0.2.22"), 80);
  public static final String SYNC = "connection_sync {\n key /k\n peer 192.0.2.2\n}\n";
  public static final String ANNOUNCE_BLOCK =
      "announce {\n virtual_ipaddress {\n 192.0.2.10\n }\n routing_daemon bird\n hold_up 0\n}\n";

  private Blocks() {}

  public static InetAddress ip(String text) {
    return InetAddress.ofLiteral(text);
  }

  /** The service at TCP port 80. */
  public static VirtualServer.Key key(String address) {
    return new VirtualServer.Key(ip(address), 80, Protocol.TCP);
  }

  /** The instance "web", with {@link #VIP}. */
  public static String instance(int priority) {
    return instance("web", 51, "priority " + priority, "192.0.2.10");
  }

  public static String instance(String name, int id, String option, String address) {
    return """
    vrrp_instance %s {
      interface eth0
      virtual_router_id %d
      %s
      virtual_ipaddress {
        %s
      }
    }
    """
        .formatted(name, id, option, address);
  }

  /** {@link #WEB}, with {@link #ONE} and {@link #TWO}. */
  public static String service() {
    return service("192.0.2.10", "", ONE, TWO);
  }

  /** A service at TCP port 80, whose servers are checked. */
  public static String service(String address, String option, RealKey... servers) {
    var text = new StringBuilder("virtual_server %s 80 {\n".formatted(address));
    text.append("protocol TCP\nlb_algo rr\nlb_kind DR\n").append(option).append('\n');
    for (RealKey server : servers) {
      text.append(
          "real_server %s 80 {\nTCP_CHECK {\n}\n}\n".formatted(server.address().getHostAddress()));
    }
    return text.append("}\n").toString();
  }

  /** A site that has all servers of 192.0.2.0/24. */
  public static String site(String name, String option) {
    return "site %s {\n network 192.0.2.0/24\n %s\n}\n".formatted(name, option);
  }

  /** For parts that are tested without a director. */
  public static ServiceNameLookup noNames() {
    return ServiceNameLookup.of(EmptyConfiguration.get());
  }

  /** The same blocks, in which {@link #WEB} is "shop" and {@link #ONE} is "web1". */
  public static String named(String blocks) {
    return blocks
        .replace("192.0.2.10 80 {", "192.0.2.10 80 {\nname shop")
        .replace("192.0.2.21 80 {", "192.0.2.21 80 {\nname web1");
  }
}
