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

/**
 * Matches the selectors that operators type in commands against services and real servers, and
 * formats their IDs and labels.
 *
 * <p>A <em>selector</em> is a configured name, a full ID such as {@code 192.0.2.10:80/tcp} or
 * {@code 192.0.2.21:80}, or an ID without its protocol or port. A shortened ID may match several
 * services or servers. This class has no state.
 */
final class ServiceSelectors {
  private ServiceSelectors() {}

  /**
   * Parses a full service ID, as the key's {@code toString} writes it.
   *
   * @throws IllegalArgumentException if the ID is malformed
   */
  static VirtualServer.Key parseServiceId(String id) {
    return ServiceIds.service(id);
  }

  /**
   * Returns whether the selector matches the service's ID. The selector may omit the protocol, or
   * both port and protocol.
   */
  static boolean matches(String selector, VirtualServer.Key key) {
    String name = key.toString();
    return selector.equals(name)
        || (key.mark() == 0
            && (selector.equals(Addresses.text(key.address()))
                || name.startsWith(selector + "/")
                || selector.equals("[" + Addresses.text(key.address()) + "]")));
  }

  /** Returns the services that the selector matches, by ID or by configured name. */
  static List<VirtualServer> findServices(
      Map<VirtualServer.Key, VirtualServer> services, String selector) {
    var found = new ArrayList<VirtualServer>();
    try {
      VirtualServer exactMatch = services.get(parseServiceId(selector));
      if (exactMatch != null) {
        return List.of(exactMatch);
      }
    } catch (RuntimeException e) {
      // The selector is not a full service ID, so search for it.
    }
    Predicate<InetAddress> addressFilter = candidateAddresses(selector.split("/", -1)[0]);
    services.forEach((key, service) -> {
      if (selector.equals(service.name())
          || ((key.mark() != 0 || addressFilter.test(key.address())) && matches(selector, key))) {
        found.add(service);
      }
    });
    return found;
  }

  /**
   * Calls the action for each server that the selector matches. For speed, it builds no strings for
   * other servers.
   *
   * @param selector null to select all servers
   */
  static void forEachServer(
      Collection<VirtualServer> services,
      @Nullable String selector,
      BiConsumer<VirtualServer, RealServer> action) {
    Predicate<InetAddress> addressFilter =
        selector == null ? _ -> true : candidateAddresses(selector);
    services.forEach(service -> {
      for (RealServer server : service.realServers()) {
        if (selector == null
            || selector.equals(server.name())
            || (addressFilter.test(server.address()) && matches(selector, server))) {
          action.accept(service, server);
        }
      }
    });
  }

  /**
   * Returns a fast filter for the addresses that the selector could match, if it is an address with
   * or without a port.
   */
  private static Predicate<InetAddress> candidateAddresses(String selector) {
    if (selector.contains("::ffff:")) {
      return _ -> true; // the JDK reads a mapped address as IPv4
    }
    try {
      return parseEndpoint(selector, 0).getAddress()::equals;
    } catch (IllegalArgumentException _) {
      return _ -> false;
    }
  }

  /** Returns whether a selector is an address with or without a port, and not a name. */
  static boolean isAddress(String selector) {
    try {
      InetSocketAddress _ = parseEndpoint(selector, 0);
      return true;
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  /** Returns a server's ID, which is its address and port. */
  static String serverId(RealServer server) {
    return Addresses.endpoint(server.address(), server.port());
  }

  /** Returns whether the selector is the server's name, or its address with or without the port. */
  static boolean matches(String selector, RealServer server) {
    if (selector.equals(server.name())) {
      return true;
    }
    String address = Addresses.text(server.address());
    return selector.equals(address)
        || selector.equals(serverId(server))
        || selector.equals("[" + address + "]");
  }

  /**
   * Returns whether the selector matches the server of an override, even if that server was
   * removed.
   *
   * @param baseService the server's service without overrides, or null if there is none
   */
  static boolean matches(
      String selector, ServiceOverride override, @Nullable VirtualServer baseService) {
    String real = override.real();
    if (real == null) {
      return false;
    }
    return matches(selector, real)
        || selector.equals(override.name())
        || (baseService != null
            && baseService.realServers().stream()
                .anyMatch(r -> selector.equals(r.name()) && serverId(r).equals(real)));
  }

  /**
   * Parses an address with an optional port.
   *
   * @param defaultPort the port to use if the selector has none
   * @throws IllegalArgumentException if the selector is not an address
   */
  static InetSocketAddress parseEndpoint(String selector, int defaultPort) {
    // There is no port in 192.0.2.21, in [2001:db8::21], or in 2001:db8::21 with its several
    // colons.
    boolean hasNoPort =
        selector.indexOf(':') < 0
            || (selector.startsWith("[")
                ? selector.endsWith("]")
                : selector.indexOf(':') != selector.lastIndexOf(':'));
    int colon = hasNoPort ? selector.length() : selector.lastIndexOf(':');
    String address = selector.substring(0, colon).replace("[", "").replace("]", "");
    try {
      return new InetSocketAddress(
          InetAddress.ofLiteral(address),
          hasNoPort ? defaultPort : Integer.parseInt(selector.substring(colon + 1)));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "'" + selector + "' is not an address, with or without port", e);
    }
  }

  /**
   * Returns a label such as {@code web (192.0.2.10:80/tcp)}, or only the ID if the service has no
   * name.
   */
  static String label(VirtualServer service) {
    return ObjectNames.label(service.name(), service.key());
  }

  /**
   * Returns a label such as {@code web1 (192.0.2.21:80)}, or only the ID if the server has no name.
   */
  static String label(RealServer server) {
    return ObjectNames.label(server.name(), serverId(server));
  }

  /** Returns whether the selector is the given server ID, with or without the port. */
  static boolean matches(String selector, String real) {
    String address = real.substring(0, real.lastIndexOf(':'));
    return selector.equals(real)
        || selector.equals(address)
        || address.equals("[" + selector + "]");
  }
}
