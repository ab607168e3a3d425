package dev.sluice.report.status;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A parsed reference to a service or a real server, as an operator types it: {@code 192.0.2.10},
 * {@code 192.0.2.10:80/tcp}, {@code [2001:db8::1]:80}, {@code fwmark 7} or a configured name.
 * Reports use it as a filter. It may be matched against a hundred thousand servers, so addresses
 * are compared in parsed form rather than as text.
 *
 * @param address the address, or null if none was given
 * @param port the port, or -1 for any
 * @param protocol the protocol, or null for any
 * @param mark the firewall mark, or 0 if none was given
 * @param name a configured name, which replaces all other components; null if no name was given
 */
record ServiceOrServerFilter(
    @Nullable InetAddress address,
    int port,
    @Nullable Protocol protocol,
    long mark,
    @Nullable String name) {
  private static final int ANY = -1;
  private static final ServiceOrServerFilter NOTHING =
      new ServiceOrServerFilter(null, ANY, null, 0, null);
  private static final Pattern MARK = Pattern.compile("fwmark (\\d{1,10})( inet6|:0(/tcp)?)?");
  private static final Pattern ADDRESS =
      Pattern.compile("(?:\\[([^]]+)]|([^:/]+)|([^\\[/]+))(?::(\\d{1,5}))?(?:/(\\w+))?");

  /** Parses a reference. Invalid text gives a reference that matches nothing. */
  static ServiceOrServerFilter of(String text) {
    if (ObjectNames.isName(text)) {
      return new ServiceOrServerFilter(null, ANY, null, 0, text);
    }
    Matcher mark = MARK.matcher(text);
    if (mark.matches()) {
      return new ServiceOrServerFilter(
          /* address= */ null,
          ANY,
          /* protocol= */ null,
          Long.parseLong(mark.group(1)),
          /* name= */ null);
    }
    Matcher parts = ADDRESS.matcher(text);
    if (!parts.matches()) {
      return NOTHING;
    }
    String address =
        parts.group(1) != null
            ? parts.group(1)
            : parts.group(2) != null ? parts.group(2) : parts.group(3);
    String port = parts.group(4);
    String protocol = parts.group(5);
    try {
      return new ServiceOrServerFilter(
          InetAddress.ofLiteral(address),
          port == null ? ANY : Integer.parseInt(port),
          protocol == null ? null : Protocol.valueOf(protocol.toUpperCase(Locale.ROOT)),
          0,
          null);
    } catch (IllegalArgumentException e) {
      return NOTHING;
    }
  }

  /**
   * Returns whether this filter matches a service. A service by firewall mark also matches the
   * addresses in its {@code match} lines.
   */
  boolean matches(VirtualServer.Key service, List<MarkRule> rules) {
    if (service.mark() == 0) {
      return service.address().equals(address)
          && (port == ANY || port == service.port())
          && (protocol == null || protocol == service.protocol());
    }
    return mark == service.mark()
        || rules.stream()
            .anyMatch(rule ->
                rule.mark() == service.mark()
                    && (rule.ipVersion() == 6) == service.ipv6()
                    && isMarkedBy(rule));
  }

  private boolean isMarkedBy(MarkRule rule) {
    InetAddress of = address;
    Prefix to = rule.destination();
    return of != null
        && Addresses.width(of) == (rule.ipVersion() == 6 ? 128 : 32)
        && (to == null || to.contains(of))
        && (protocol == null || rule.protocol() == null || rule.protocol() == protocol)
        && (port == ANY
            || (port >= rule.destinationPorts().first() && port <= rule.destinationPorts().last()));
  }

  /** Returns whether this filter is the given configured name. */
  boolean matchesName(@Nullable String configured) {
    return name != null && name.equals(configured);
  }

  /** Returns whether this filter matches a real server's address and port. */
  boolean matches(RealKey server) {
    return protocol == null
        && server.address().equals(address)
        && (port == ANY || port == server.port());
  }

  /** Returns the reference in the form in which the status writes a server. */
  String text() {
    InetAddress of = address;
    if (of == null) {
      return name == null ? "" : name;
    }
    return port == ANY ? Addresses.text(of) : Addresses.endpoint(of, port);
  }
}
