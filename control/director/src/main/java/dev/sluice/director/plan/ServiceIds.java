package dev.sluice.director.plan;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.Locale;

/** Reads the ids by which services and servers are stored, and sent to peers. */
public final class ServiceIds {
  private ServiceIds() {}

  /** The key of {@code 192.0.2.10:80/tcp} or {@code fwmark 7}; throws if the id is malformed. */
  public static VirtualServer.Key service(String id) {
    if (id.startsWith("fwmark ")) {
      String[] words = id.split(" ", -1);
      return VirtualServer.Key.ofMark(Long.parseLong(words[1]), words.length > 2 ? 6 : 4);
    }
    int slash = id.indexOf('/');
    int colon = id.lastIndexOf(':', slash);
    String address = id.substring(0, colon).replaceAll("[\\[\\]]", "");
    return new VirtualServer.Key(
        InetAddress.ofLiteral(address),
        Integer.parseInt(id.substring(colon + 1, slash)),
        Protocol.valueOf(id.substring(slash + 1).toUpperCase(Locale.ROOT)));
  }

  /** The key of {@code 192.0.2.21:80}; throws likewise. */
  public static RealKey server(String id) {
    int colon = id.lastIndexOf(':');
    return new RealKey(
        InetAddress.ofLiteral(id.substring(0, colon)), Integer.parseInt(id.substring(colon + 1)));
  }
}
