package dev.sluice.api.trace;

import io.avaje.jsonb.Json;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The request of {@code sluice which}: it describes a hypothetical client connection, for which the
 * daemon reports the real server that it would choose. {@link #of} parses it from the user's input.
 *
 * @param client the client's address
 * @param clientPort the client's port; 0 stands for any port from which the client has no
 *     connection
 * @param address the address to which the client connects
 * @param port the port to which the client connects
 * @param protocol {@code tcp}, {@code udp} or {@code sctp}; null for the protocol of the service at
 *     that address
 * @param device the interface on which the client's packets arrive; null for any
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record WhichQuestion(
    String client,
    int clientPort,
    String address,
    int port,
    @Nullable String protocol,
    @Nullable String device) {
  private static final List<String> PROTOCOLS = List.of("tcp", "udp", "sctp");

  /**
   * Matches {@code 192.0.2.10:80} and {@code [2001:db8::1]:80}. The port is optional, and an IPv6
   * address without a port needs no brackets.
   */
  private static final Pattern ENDPOINT =
      Pattern.compile(
          "(?:([0-9]+(?:\\.[0-9]+){3})|\\[([0-9a-fA-F:.]+)])(?::([0-9]{1,5}))?"
              + "|([0-9a-fA-F.]*:[0-9a-fA-F:.]*:[0-9a-fA-F:.]*)");

  /**
   * Parses the request from a user's input.
   *
   * @param client an address, with or without port
   * @param service an address with its port and optionally the protocol, such as {@code
   *     192.0.2.10:53/udp}
   * @param protocol the protocol; null if it is not given, or is part of {@code service}
   * @throws IllegalArgumentException if the input is invalid; the message says why
   */
  public static WhichQuestion of(
      String client, String service, @Nullable String protocol, @Nullable String device) {
    int slash = service.indexOf('/');
    String named = slash < 0 ? null : protocol(service.substring(slash + 1));
    String wanted = protocol == null ? named : protocol(protocol);
    if (named != null && !named.equals(wanted)) {
      throw new IllegalArgumentException("'" + service + "' is not of " + wanted);
    }
    Endpoint from = Endpoint.of(client, "the client's address, as 198.51.100.7");
    Endpoint to =
        Endpoint.of(
            slash < 0 ? service : service.substring(0, slash),
            "the service's address and port, as 192.0.2.10:80");
    if (to.port == 0) {
      throw new IllegalArgumentException(
          "'" + service + "' has no port: clients connect to one, as " + to.with(80));
    }
    if (from.address instanceof Inet4Address != to.address instanceof Inet4Address) {
      throw new IllegalArgumentException(
          "no packet goes from "
              + from.text
              + " to "
              + to.text
              + ": one address is IPv4 and the other is IPv6");
    }
    return new WhichQuestion(from.text, from.port, to.text, to.port, wanted, device);
  }

  private static String protocol(String text) {
    String word = text.toLowerCase(Locale.ROOT);
    if (!PROTOCOLS.contains(word)) {
      throw new IllegalArgumentException("'" + text + "': expected tcp, udp or sctp");
    }
    return word;
  }

  /**
   * An address with an optional port, as the user typed it.
   *
   * @param text the address without brackets
   * @param port the port, or 0 if none was given
   */
  private record Endpoint(String text, InetAddress address, int port) {
    static Endpoint of(String text, String expected) {
      Matcher parts = ENDPOINT.matcher(text);
      try {
        if (parts.matches()) {
          String address = first(parts.group(1), parts.group(2), parts.group(4));
          String port = parts.group(3);
          int number = port == null ? 0 : Integer.parseInt(port);
          if (number < 1 << 16 && (port == null || number > 0)) {
            return new Endpoint(address, InetAddress.ofLiteral(address), number);
          }
        }
      } catch (IllegalArgumentException e) {
        // The address has too many groups, or a number above 255. The error below covers that.
      }
      throw new IllegalArgumentException("'" + text + "': expected " + expected);
    }

    private static String first(@Nullable String... texts) {
      for (String text : texts) {
        if (text != null) {
          return text;
        }
      }
      return "";
    }

    String with(int other) {
      return (text.contains(":") ? "[" + text + "]:" : text + ":") + other;
    }
  }
}
