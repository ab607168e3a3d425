package dev.sluice.director.override;

import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServiceIds;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Services and servers by the names that status shows and people type. */
final class ServiceNames {
  private ServiceNames() {}

  /**
   * The key that has this name as its text.
   *
   * @throws IllegalArgumentException when it is none
   */
  static VirtualServer.Key key(String name) {
    return ServiceIds.service(name);
  }

  /** Whether somebody who types this means this service: protocol and port may be missing. */
  static boolean means(String typed, VirtualServer.Key key) {
    String name = key.toString();
    return typed.equals(name)
        || (key.mark() == 0
            && (typed.equals(Addresses.text(key.address()))
                || name.startsWith(typed + "/")
                || typed.equals("[" + Addresses.text(key.address()) + "]")));
  }

  /** The services of this name. */
  static List<VirtualServer> services(Map<VirtualServer.Key, VirtualServer> in, String typed) {
    var found = new ArrayList<VirtualServer>();
    try {
      VirtualServer exactly = in.get(key(typed));
      if (exactly != null) {
        return List.of(exactly);
      }
    } catch (RuntimeException e) {
      // Not the whole name.
    }
    Predicate<InetAddress> possible = mayMean(typed.split("/", -1)[0]);
    in.forEach((key, service) -> {
      if (typed.equals(service.name())
          || ((key.mark() != 0 || possible.test(key.address())) && means(typed, key))) {
        found.add(service);
      }
    });
    return found;
  }

  /**
   * Finds the servers that somebody who types this means, and makes no text of the others.
   *
   * @param typed null: all
   */
  static void forEachServer(
      Collection<VirtualServer> in,
      @Nullable String typed,
      BiConsumer<VirtualServer, RealServer> action) {
    Predicate<InetAddress> possible = typed == null ? _ -> true : mayMean(typed);
    in.forEach(service -> {
      for (RealServer server : service.realServers()) {
        if (typed == null
            || typed.equals(server.name())
            || (possible.test(server.address()) && means(typed, server))) {
          action.accept(service, server);
        }
      }
    });
  }

  /** The addresses that an address with or without port may stand for. */
  private static Predicate<InetAddress> mayMean(String typed) {
    if (typed.contains("::ffff:")) {
      return _ -> true; // the JDK reads a mapped address as IPv4
    }
    try {
      return endpoint(typed, 0).getAddress()::equals;
    } catch (IllegalArgumentException _) {
      return _ -> false;
    }
  }

  /** A server's address and port. */
  static String of(RealServer server) {
    return Addresses.endpoint(server.address(), server.port());
  }

  /**
   * Whether somebody who types this means this server: its name, or its address with or without
   * port.
   */
  static boolean means(String typed, RealServer server) {
    String address = Addresses.text(server.address());
    return typed.equals(server.name())
        || typed.equals(of(server))
        || typed.equals(address)
        || typed.equals("[" + address + "]");
  }

  /**
   * Whether somebody who types this means the server of an override, also a removed one.
   *
   * @param written its service without overrides; null: there is none
   */
  static boolean means(String typed, ServiceOverride override, @Nullable VirtualServer written) {
    String real = override.real();
    if (real == null) {
      return false;
    }
    return means(typed, real)
        || typed.equals(override.name())
        || (written != null
            && written.realServers().stream()
                .anyMatch(r -> typed.equals(r.name()) && of(r).equals(real)));
  }

  /**
   * An address with a port.
   *
   * @param port where none is typed
   * @throws IllegalArgumentException when it is none
   */
  static InetSocketAddress endpoint(String typed, int port) {
    boolean whole =
        typed.indexOf(':') < 0
            || (typed.startsWith("[")
                ? typed.endsWith("]")
                : typed.indexOf(':') != typed.lastIndexOf(':'));
    int colon = whole ? typed.length() : typed.lastIndexOf(':');
    String address = typed.substring(0, colon).replaceAll("[\\[\\]]", "");
    try {
      return new InetSocketAddress(
          InetAddress.ofLiteral(address),
          whole ? port : Integer.parseInt(typed.substring(colon + 1)));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "'" + typed + "' is not an address, with or without port", e);
    }
  }

  /** {@code web (192.0.2.10:80/tcp)}, or the address alone. */
  static String label(VirtualServer service) {
    return ObjectNames.label(service.name(), service.key());
  }

  /** {@code web1 (192.0.2.21:80)}, or the address alone. */
  static String label(RealServer server) {
    return ObjectNames.label(server.name(), of(server));
  }

  /** Whether somebody who types an address, with or without port, means this server. */
  static boolean means(String typed, String real) {
    String address = real.substring(0, real.lastIndexOf(':'));
    return typed.equals(real) || typed.equals(address) || address.equals("[" + typed + "]");
  }
}
