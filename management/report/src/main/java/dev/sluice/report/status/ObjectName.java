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
 * A service or a real server as people name it: {@code 192.0.2.10}, {@code 192.0.2.10:80/tcp},
 * {@code [2001:db8::1]:80}, {@code fwmark 7}. Asked of a hundred thousand servers, so it compares
 * no text.
 *
 * @param address null: it names none
 * @param port -1: any
 * @param protocol null: any
 * @param mark 0: it names none
 * @param name a configured name, in place of all the rest; null: an address was typed
 */
record ObjectName(
    @Nullable InetAddress address,
    int port,
    @Nullable Protocol protocol,
    long mark,
    @Nullable String name) {
  private static final int ANY = -1;
  private static final ObjectName NOTHING = new ObjectName(null, ANY, null, 0, null);
  private static final Pattern MARK = Pattern.compile("fwmark (\\d{1,10})( inet6|:0(/tcp)?)?");
  private static final Pattern ADDRESS =
      Pattern.compile("(?:\\[([^]]+)]|([^:/]+)|([^\\[/]+))(?::(\\d{1,5}))?(?:/(\\w+))?");

  /** Reads a name; one that makes no sense is nobody's. */
  static ObjectName of(String text) {
    if (ObjectNames.isName(text)) {
      return new ObjectName(null, ANY, null, 0, text);
    }
    Matcher mark = MARK.matcher(text);
    if (mark.matches()) {
      return new ObjectName(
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
      return new ObjectName(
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
   * Whether it means this service. One by firewall mark also has the addresses that its rules name.
   */
  boolean means(VirtualServer.Key service, List<MarkRule> rules) {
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

  /** Whether it is this configured name. */
  boolean is(@Nullable String configured) {
    return name != null && name.equals(configured);
  }

  /** Whether it means this server. */
  boolean means(RealKey server) {
    return protocol == null
        && server.address().equals(address)
        && (port == ANY || port == server.port());
  }

  /** As the status writes it; a server's. */
  String text() {
    InetAddress of = address;
    if (of == null) {
      return name == null ? "" : name;
    }
    return port == ANY ? Addresses.text(of) : Addresses.endpoint(of, port);
  }
}
