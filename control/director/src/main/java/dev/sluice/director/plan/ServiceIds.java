package dev.sluice.director.plan;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.Locale;

/**
 * Parses the textual IDs of services and real servers, as they appear in stored runtime overrides
 * and in messages from peers. An ID is the {@code toString} form of the key.
 */
public final class ServiceIds {
  private ServiceIds() {}

  /**
   * Parses a service ID such as {@code 192.0.2.10:80/tcp} or {@code fwmark 7}. Throws a runtime
   * exception if the ID is malformed.
   */
  public static VirtualServer.Key service(String id) {
    if (id.startsWith("fwmark ")) {
      // Only the ID of an IPv6 service has a third token.
      String[] tokens = id.split(" ", -1);
      return VirtualServer.Key.ofMark(Long.parseLong(tokens[1]), tokens.length > 2 ? 6 : 4);
    }
    int slash = id.indexOf('/');
    int colon = id.lastIndexOf(':', slash);
    String address = id.substring(0, colon).replace("[", "").replace("]", "");
    return new VirtualServer.Key(
        InetAddress.ofLiteral(address),
        Integer.parseInt(id.substring(colon + 1, slash)),
        Protocol.valueOf(id.substring(slash + 1).toUpperCase(Locale.ROOT)));
  }

  /**
   * Parses a server ID such as {@code 192.0.2.21:80}. Throws a runtime exception if the ID is
   * malformed.
   */
  public static RealKey server(String id) {
    int colon = id.lastIndexOf(':');
    return new RealKey(
        InetAddress.ofLiteral(id.substring(0, colon)), Integer.parseInt(id.substring(colon + 1)));
  }
}
