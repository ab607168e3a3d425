package dev.sluice.director.override;

import dev.sluice.api.input.Names;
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

/** Checks the address of a server that is added at runtime; stored ones are not checked again. */
public final class ServerAddresses {
  /** Without leading zeros, which some programs read as octal. */
  private static final String OCTET = "(?:0|[1-9][0-9]{0,2})";

  private static final String IPV4 = OCTET + "(?:\\." + OCTET + "){3}";
  private static final String IPV6 = "[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*";

  /** Stricter than the JDK, which takes {@code 11} for 0.0.0.11 and 10.1.2 for 10.1.0.2. */
  private static final Pattern ENDPOINT =
      Pattern.compile("(?:" + IPV4 + "|\\[" + IPV6 + "])(?::[0-9]{1,5})?|" + IPV6);

  private ServerAddresses() {}

  /**
   * A unicast address with its port.
   *
   * @param servicePort applies if none is typed
   * @throws IllegalArgumentException it is none
   */
  static InetSocketAddress parse(String typed, int servicePort) {
    if (!ENDPOINT.matcher(typed).matches()) {
      throw new IllegalArgumentException(
          "'"
              + typed
              + "' is not an address, with or without port: write it as 192.0.2.21,"
              + " 192.0.2.21:80 or [2001:db8::21]:80");
    }
    InetSocketAddress server = ServiceNames.endpoint(typed, servicePort);
    requireUnicast(server.getAddress());
    return server;
  }

  /** Whether a service has this server. */
  static boolean has(VirtualServer service, InetSocketAddress server) {
    return service.realServers().stream()
        .anyMatch(r -> r.port() == server.getPort() && r.address().equals(server.getAddress()));
  }

  /** Refuses a server that cannot be added to a service, as its file or block has that. */
  static void requireAddable(VirtualServer service, InetSocketAddress server) {
    if (has(service, server)) {
      return;
    }
    if (server.getAddress() instanceof Inet6Address != service.key().ipv6()
        && !service.forwarding().method().crossesFamilies()) {
      throw new IllegalArgumentException(
          Addresses.endpoint(server.getAddress(), server.getPort())
              + " is of another address family than "
              + ServiceNames.label(service)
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
              + ServiceNames.label(service)
              + " is checked by a script that is specific to it: add the new server to the"
              + " configuration file");
    }
  }

  /** Refuses port 0, unless the service is one for all ports. */
  static void requireUsablePort(VirtualServer service, int port) {
    if (port == 0 && service.port() != 0) {
      throw new IllegalArgumentException(
          "a real server of %s cannot have port 0: write a port from 1 to 65535, or none for %s"
              .formatted(ServiceNames.label(service), service.port()));
    }
  }

  /**
   * Warns of new servers as {@code sluice check} does of those in a file.
   *
   * @return a line for each; null: there is none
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
        old.realServers().forEach(server -> known.add(ServiceNames.of(server)));
      }
      for (RealServer server : service.realServers()) {
        String warning = warning(service, server);
        if (warning == null && server.admin() != null) {
          warning =
              "an earlier drain or maintenance covers it, so it gets no clients until 'sluice undrain'";
        }
        if (warning != null && !known.contains(ServiceNames.of(server))) {
          lines.add(
              ServiceNames.label(server) + " of " + ServiceNames.label(service) + ": " + warning);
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

  /** Refuses an added block with a server or sorry server that no single host can be. */
  static void requireUnicast(VirtualServer service) {
    service.realServers().forEach(server -> requireUnicast(server.address()));
    var sorry = service.pool().sorryServer();
    if (sorry != null) {
      requireUnicast(sorry.address());
    }
  }

  /** Refuses an address that no single host can have. */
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
   * The address of a server to add. A removed one may be given by the name that the file has for
   * it.
   *
   * @param written the service without overrides; null: there is none
   */
  static InetSocketAddress toAdd(
      String typed, VirtualServer service, @Nullable VirtualServer written) {
    List<RealServer> named =
        written == null
            ? List.of()
            : written.realServers().stream().filter(r -> typed.equals(r.name())).toList();
    return named.size() == 1
        ? new InetSocketAddress(named.getFirst().address(), named.getFirst().port())
        : parse(typed, service.port());
  }

  /**
   * Checks the name of a server to add, and returns it; null: it gets none.
   *
   * @param written whether the file has that server
   */
  static @Nullable String nameToAdd(
      @Nullable String name, InetSocketAddress place, VirtualServer service, boolean written) {
    if (name == null) {
      return null;
    }
    String fault =
        written
            ? "this server is in the configuration file; add it without a name, or name it there"
            : ObjectNames.fault(name);
    if (fault != null) {
      throw new IllegalArgumentException(
          "cannot use the name " + Names.quoted(name) + ": " + fault);
    }
    for (RealServer other : service.realServers()) {
      if (name.equals(other.name()) && !other.address().equals(place.getAddress())) {
        throw new IllegalArgumentException(
            "%s already has a server named %s, at %s; choose another name"
                .formatted(ServiceNames.label(service), name, ServiceNames.of(other)));
      }
    }
    return name;
  }
}
