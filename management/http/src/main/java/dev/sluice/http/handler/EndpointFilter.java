package dev.sluice.http.handler;

import dev.sluice.api.input.RequestErrorMessages;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import dev.sluice.linux.netlink.XfrmPolicy;
import java.net.InetAddress;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A query parameter that selects one end of a connection, in any form that sluice prints: {@code
 * web1}, {@code 192.0.2.21}, {@code 192.0.2.0/24}, {@code [2001:db8::1]:80/tcp} or {@code web1
 * (192.0.2.21:80)}. A component that is null matches anything.
 */
record EndpointFilter(
    @Nullable String name,
    XfrmPolicy.@Nullable Net network,
    @Nullable Integer port,
    @Nullable String protocol) {
  private static final EndpointFilter ANY = new EndpointFilter(null, null, null, null);
  private static final Pattern LABEL = Pattern.compile("\\S+ \\((.+)\\)");

  /** IPv4 needs all four numbers, because the JDK would read 10.90 as 10.0.0.90. */
  private static final Pattern SYNTAX =
      Pattern.compile(
          """
          (?: (?<v4>\\d+(?:\\.\\d+){3}) | \\[(?<bracketed>[\\p{XDigit}.]*:[\\p{XDigit}:.]+)]
            | (?<v6>\\p{XDigit}*:\\p{XDigit}*:[\\p{XDigit}:.]*) )
          (?: /(?<bits>\\d{1,3}) | :(?<port>\\d{1,5}) (?:[/\\s](?<protocol>tcp|udp|sctp))? )?
          """,
          Pattern.COMMENTS | Pattern.CASE_INSENSITIVE);

  /**
   * Reads a parameter. If it is absent, the filter matches everything.
   *
   * @param named whether the objects can have names
   * @throws IllegalArgumentException if the value has none of the forms; the message lists them
   */
  static EndpointFilter of(RouteMatch in, String parameter, boolean named) {
    String text = in.text(parameter);
    if (text == null) {
      return ANY;
    }
    if (named && ObjectNames.isName(text)) {
      return new EndpointFilter(text, null, null, null);
    }
    Matcher label = LABEL.matcher(text);
    EndpointFilter filter = parse(label.matches() ? label.group(1) : text);
    if (filter == null) {
      throw new IllegalArgumentException(
          "'%s' must be %san address, ADDRESS:PORT or a network such as 192.0.2.0/24, not %s"
              .formatted(parameter, named ? "a name, " : "", RequestErrorMessages.quoted(text)));
    }
    return filter;
  }

  private static @Nullable EndpointFilter parse(String text) {
    Matcher parts = SYNTAX.matcher(text);
    if (!parts.matches()) {
      return null;
    }
    InetAddress address;
    try {
      String literal = parts.group("v4") != null ? parts.group("v4") : parts.group("v6");
      address = InetAddress.ofLiteral(literal != null ? literal : parts.group("bracketed"));
    } catch (IllegalArgumentException _) {
      return null;
    }
    int width = Addresses.width(address);
    int bits = parts.group("bits") == null ? width : Integer.parseInt(parts.group("bits"));
    Integer port = parts.group("port") == null ? null : Integer.valueOf(parts.group("port"));
    return bits > width || (port != null && port > 65_535)
        ? null
        : new EndpointFilter(
            null, new XfrmPolicy.Net(address, bits), port, parts.group("protocol"));
  }

  boolean matches(@Nullable String itsName, String address, int itsPort, String itsProtocol) {
    return (name == null || name.equals(itsName))
        && (port == null || port == itsPort)
        && (protocol == null || protocol.equalsIgnoreCase(itsProtocol))
        && (network == null || network.contains(InetAddress.ofLiteral(address)));
  }
}
