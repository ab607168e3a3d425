package dev.sluice.config.read.service;

import dev.sluice.config.model.service.ServerSource.Kind;
import dev.sluice.config.model.service.ServerSource.Origin;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the header of a {@code real_server} block whose servers are discovered from DNS or a file.
 * The syntax is {@code real_server dns|srv|file NAME [PORT] [nameserver ADDRESS [PORT]] [interval
 * SECONDS]}.
 */
final class ServerDiscoveryParser {
  static final Map<String, Kind> KINDS =
      Map.of("dns", Kind.DNS, "srv", Kind.SRV, "file", Kind.FILE);

  /**
   * Placeholders for the address of a discovered server while the block is completed. Both
   * addresses are reserved (RFC 6890).
   */
  private static final InetAddress PLACEHOLDER_IPV4 = InetAddress.ofLiteral("240.0.0.1");

  private static final InetAddress PLACEHOLDER_IPV6 = InetAddress.ofLiteral("100::1");

  private static final Pattern DNS_NAME =
      Pattern.compile("(?=.{1,253}$)[\\w-]{1,63}(\\.[\\w-]{1,63})*\\.?");

  private static final int DNS_PORT = 53;

  private ServerDiscoveryParser() {}

  /**
   * Parses the arguments after {@code dns}, {@code srv} or {@code file}, and returns the block's
   * builder. Returns null, after reporting an error, if they are invalid.
   */
  static @Nullable RealServerBuilder open(
      VirtualServerBuilder b, ConfigToken first, Kind kind, LineArguments args) {
    if (!(b.head instanceof VirtualServerBuilder.Head.Address service)) {
      return skipBlock(
          args,
          first,
          "a service by fwmark or group cannot use server discovery",
          "virtual_server ADDRESS PORT, or real_server ADDRESS");
    }
    ConfigToken name = args.poll();
    if (name == null) {
      return skipBlock(args, first, "real_server " + first.text() + " lacks a name", example(kind));
    }
    if (kind == Kind.FILE
        ? !name.text().matches("/\\P{Cc}+")
        : !DNS_NAME.matcher(name.text()).matches()) {
      String what = kind == Kind.FILE ? "not an absolute path" : "not a DNS name";
      return skipBlock(args, name, "'" + name.text() + "' is " + what, example(kind));
    }
    if (kind != Kind.FILE && AddressLiterals.parse(name.text()) != null) {
      String remedy = "real_server " + name.text() + " PORT";
      return skipBlock(args, name, "'" + name.text() + "' is an address, not a name", remedy);
    }
    Long port = port(args, 0);
    InetAddress nameserver = null;
    Long nameserverPort = (long) DNS_PORT;
    Duration interval = Duration.ofSeconds(kind == Kind.FILE ? 1 : 5);
    boolean valid = port != null;
    for (ConfigToken option = args.peek(); valid && option != null; option = args.peek()) {
      if (kind != Kind.FILE && args.take("nameserver")) {
        ConfigToken at = args.peek();
        if (at != null && AddressLiterals.host(at.text()) == null) {
          return skipBlock(
              args, at, "'" + at.text() + "' is not an IP address", "nameserver ADDRESS [PORT]");
        }
        nameserver = ValueTypes.address().read(args);
        nameserverPort = port(args, DNS_PORT);
        valid = nameserver != null && nameserverPort != null;
      } else if (args.take("interval")) {
        interval = ValueTypes.seconds("0.1", "86400").read(args);
        valid = interval != null;
      } else {
        String options =
            (kind == Kind.FILE ? "" : "nameserver ADDRESS [PORT], ") + "interval SECONDS";
        return skipBlock(args, option, "there is no option '" + option.text() + "' here", options);
      }
    }
    if (!valid || port == null || nameserverPort == null || interval == null) {
      args.takeRemaining();
      return null;
    }
    boolean ipv6 = service.address() instanceof Inet6Address;
    var real =
        new RealServerBuilder(
            b, ipv6 ? PLACEHOLDER_IPV6 : PLACEHOLDER_IPV4, port.intValue(), args.line().compact());
    real.origin =
        new Origin(kind, name.text(), ipv6, nameserver, nameserverPort.intValue(), interval);
    return real;
  }

  /** Returns the fix to suggest for an argument of {@code real_server} that is not an address. */
  static String remedy(String word) {
    Kind kind = KINDS.get(word.toLowerCase(Locale.ROOT));
    if (kind != null) {
      return example(kind);
    }
    boolean name =
        Character.isLetter(word.isEmpty() ? ' ' : word.charAt(0))
            && DNS_NAME.matcher(word).matches();
    return "real_server ADDRESS PORT" + (name ? ", or real_server dns " + word + " PORT" : "");
  }

  /**
   * Parses an optional port. Returns {@code absent} if the next token is not a number, or null if
   * the number is out of range.
   */
  private static @Nullable Long port(LineArguments args, long absent) {
    ConfigToken next = args.peek();
    return next != null && ValueTypes.isNumber(next.text())
        ? ValueTypes.longInteger(1, 65535).read(args)
        : Long.valueOf(absent);
  }

  private static String example(Kind kind) {
    return switch (kind) {
      case DNS -> "real_server dns web.example.com 80";
      case SRV -> "real_server srv _http._tcp.example.com";
      case FILE -> "real_server file /etc/sluice/web.servers";
    };
  }

  private static @Nullable RealServerBuilder skipBlock(
      LineArguments args, ConfigToken at, String message, String remedy) {
    args.diagnostics()
        .error(at.at(), "server-source", message, "the whole real_server is skipped", remedy);
    args.takeRemaining();
    return null;
  }
}
