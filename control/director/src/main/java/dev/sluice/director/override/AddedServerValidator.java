package dev.sluice.director.override;

import dev.sluice.api.input.RequestErrorMessages;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses and validates the address and the name of a real server that is added at runtime, by an
 * operator's command or by a peer.
 *
 * <p>A rejection is an {@link IllegalArgumentException} whose message tells the operator what to
 * do. Servers that are restored from the stored overrides are not validated again. This class has
 * no state.
 */
public final class AddedServerValidator {
  /** An IPv4 octet without leading zeros, which some programs read as octal. */
  private static final String OCTET = "(?:0|[1-9][0-9]{0,2})";

  private static final String IPV4 = OCTET + "(?:\\." + OCTET + "){3}";
  private static final String IPV6 = "[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*";

  /**
   * An address with an optional port. It is stricter than the JDK, which reads {@code 11} as
   * 0.0.0.11 and {@code 10.1.2} as 10.1.0.2.
   */
  private static final Pattern ENDPOINT =
      Pattern.compile("(?:" + IPV4 + "|\\[" + IPV6 + "])(?::[0-9]{1,5})?|" + IPV6);

  private AddedServerValidator() {}

  /**
   * Parses a unicast address with an optional port.
   *
   * @param servicePort the port to use if the input has none
   * @throws IllegalArgumentException if the input is not such an address
   */
  static InetSocketAddress parse(String input, int servicePort) {
    if (!ENDPOINT.matcher(input).matches()) {
      throw new IllegalArgumentException(
          "'"
              + input
              + "' is not an address, with or without port: write it as 192.0.2.21,"
              + " 192.0.2.21:80 or [2001:db8::21]:80");
    }
    InetSocketAddress server = ServiceSelectors.parseEndpoint(input, servicePort);
    requireUnicast(server.getAddress());
    return server;
  }

  /** Returns whether the service has this server. */
  static boolean hasServer(VirtualServer service, InetSocketAddress server) {
    return service.realServers().stream()
        .anyMatch(r -> r.port() == server.getPort() && r.address().equals(server.getAddress()));
  }

  /**
   * Throws if the server cannot be added to the service, which is given without overrides. The new
   * server copies the settings of the service's first server. It is therefore also rejected if the
   * first server is checked by a script, which would be specific to that server.
   */
  static void requireAddable(VirtualServer service, InetSocketAddress server) {
    if (hasServer(service, server)) {
      return;
    }
    if (server.getAddress() instanceof Inet6Address != service.key().ipv6()
        && !service.forwarding().method().crossesFamilies()) {
      throw new IllegalArgumentException(
          Addresses.endpoint(server.getAddress(), server.getPort())
              + " is of another address family than "
              + ServiceSelectors.label(service)
              + ": only a service with 'lb_kind FNAT' or TUN can have such a server ("
              + FullNat.CAVEAT
              + ")");
    }
    requireUsablePort(service, server.getPort());
    if (!service.realServers().isEmpty()
        && service.realServers().getFirst().checkers().stream()
            .anyMatch(c -> c instanceof Checker.Misc)) {
      throw new IllegalArgumentException(
          "the first server of "
              + ServiceSelectors.label(service)
              + " is checked by a script that is specific to it: add the new server to the"
              + " configuration file");
    }
  }

  /** Throws for port 0, unless the service covers all ports. */
  static void requireUsablePort(VirtualServer service, int port) {
    if (port == 0 && service.port() != 0) {
      throw new IllegalArgumentException(
          "a real server of %s cannot have port 0: write a port from 1 to 65535, or none for %s"
              .formatted(ServiceSelectors.label(service), service.port()));
    }
  }

  /**
   * Returns the warnings about newly added servers, like those of {@code sluice check} for servers
   * in a file.
   *
   * @return one line for each warning, or null if there is none
   */
  @SuppressWarnings("ReferenceEquality") // an unchanged service is the same object
  public static @Nullable String warnings(
      Map<VirtualServer.Key, VirtualServer> before, Map<VirtualServer.Key, VirtualServer> after) {
    var lines = new ArrayList<String>();
    after.forEach((key, service) -> {
      VirtualServer old = before.get(key);
      if (old == service) {
        return;
      }
      var known = new HashSet<String>();
      if (old != null) {
        old.realServers().forEach(server -> known.add(ServiceSelectors.serverId(server)));
      }
      for (RealServer server : service.realServers()) {
        String warning = warning(service, server);
        if (warning == null && server.admin() != null) {
          warning =
              "an earlier drain or maintenance covers it, so it gets no clients until 'sluice undrain'";
        }
        if (warning != null && !known.contains(ServiceSelectors.serverId(server))) {
          lines.add(
              ServiceSelectors.label(server)
                  + " of "
                  + ServiceSelectors.label(service)
                  + ": "
                  + warning);
        }
      }
    });
    return lines.isEmpty() ? null : String.join("\n", lines);
  }

  private static @Nullable String warning(VirtualServer service, RealServer server) {
    var method = server.forwarding().method();
    boolean samePort = server.port() == service.port();
    if (server.address().equals(service.address()) && (samePort || !method.translates())) {
      return "this is the address of the service itself, so packets would loop; remove it,"
          + " and add the machines behind it";
    }
    if (samePort || method.translates() || server.port() == 0 || service.port() == 0) {
      return null;
    }
    return "with %s the port cannot change: %d is not %d, and clients reach port %d; remove it, and add it without a port"
        .formatted(method, server.port(), service.port(), service.port());
  }

  /** Throws if a real server or the sorry server of an added service has no unicast address. */
  static void requireUnicast(VirtualServer service) {
    service.realServers().forEach(server -> requireUnicast(server.address()));
    var sorry = service.pool().sorryServer();
    if (sorry != null) {
      requireUnicast(sorry.address());
    }
  }

  /** Throws if no single host can have this address. */
  private static void requireUnicast(InetAddress address) {
    String kind = null;
    if (address.isMulticastAddress()) {
      kind = "a multicast address";
    } else if (address.isAnyLocalAddress()) {
      kind = "the unspecified address";
    } else if (address instanceof Inet4Address && address.getAddress()[0] == 0) {
      kind = "in 0.0.0.0/8, which is never a destination";
    } else if (address.equals(InetAddress.ofLiteral("255.255.255.255"))) {
      kind = "the broadcast address";
    }
    if (kind != null) {
      throw new IllegalArgumentException(
          Addresses.text(address) + " is " + kind + ": a real server needs a unicast address");
    }
  }

  /**
   * Returns the address of a server to add. A server that was removed at runtime may be given by
   * its name in the configuration file.
   *
   * @param baseService the service without overrides, or null if there is none
   */
  static InetSocketAddress resolveAddress(
      String input, VirtualServer service, @Nullable VirtualServer baseService) {
    List<RealServer> named =
        baseService == null
            ? List.of()
            : baseService.realServers().stream().filter(r -> input.equals(r.name())).toList();
    return named.size() == 1
        ? new InetSocketAddress(named.getFirst().address(), named.getFirst().port())
        : parse(input, service.port());
  }

  /**
   * Validates the name of a server to add and returns it, or returns null if the server gets no
   * name.
   *
   * @param configured whether the configuration file has that server
   */
  static @Nullable String validateName(
      @Nullable String name,
      InetSocketAddress endpoint,
      VirtualServer service,
      boolean configured) {
    if (name == null) {
      return null;
    }
    String fault =
        configured
            ? "this server is in the configuration file; add it without a name, or name it there"
            : ObjectNames.validationError(name);
    if (fault != null) {
      throw new IllegalArgumentException(
          "cannot use the name " + RequestErrorMessages.quoted(name) + ": " + fault);
    }
    for (RealServer other : service.realServers()) {
      if (name.equals(other.name()) && !other.address().equals(endpoint.getAddress())) {
        throw new IllegalArgumentException(
            "%s already has a server named %s, at %s; choose another name"
                .formatted(
                    ServiceSelectors.label(service), name, ServiceSelectors.serverId(other)));
      }
    }
    return name;
  }
}
