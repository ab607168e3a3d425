package dev.sluice.config.read.service;

import dev.sluice.config.model.service.ServerSource.Kind;
import dev.sluice.config.model.service.ServerSource.Origin;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.Word;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** {@code real_server dns|srv|file NAME [PORT] [nameserver ADDRESS [PORT]] [interval SECONDS]}. */
final class SourceLine {
  static final Map<String, Kind> KINDS =
      Map.of("dns", Kind.DNS, "srv", Kind.SRV, "file", Kind.FILE);

  /** They stand for each server while the block is completed; both are reserved (RFC 6890). */
  private static final InetAddress ANY_SERVER = InetAddress.ofLiteral("240.0.0.1");

  private static final InetAddress ANY_SERVER6 = InetAddress.ofLiteral("100::1");

  private static final Pattern DNS_NAME =
      Pattern.compile("(?=.{1,253}$)[\\w-]{1,63}(\\.[\\w-]{1,63})*\\.?");

  private static final int DNS_PORT = 53;

  private SourceLine() {}

  /** Reads what follows the kind; null: it is faulty, which has been reported. */
  static @Nullable RealServerBuilder open(
      VirtualServerBuilder b, Word first, Kind kind, Args args) {
    if (!(b.head instanceof VirtualServerBuilder.Head.Address service)) {
      return skipped(
          args,
          first,
          "a service by fwmark or group cannot use server discovery",
          "virtual_server ADDRESS PORT, or real_server ADDRESS");
    }
    Word name = args.poll();
    if (name == null) {
      return skipped(args, first, "real_server " + first.text() + " lacks a name", example(kind));
    }
    if (kind == Kind.FILE
        ? !name.text().matches("/\\P{Cc}+")
        : !DNS_NAME.matcher(name.text()).matches()) {
      String what = kind == Kind.FILE ? "not an absolute path" : "not a DNS name";
      return skipped(args, name, "'" + name.text() + "' is " + what, example(kind));
    }
    if (kind != Kind.FILE && AddressLiterals.parse(name.text()) != null) {
      String remedy = "real_server " + name.text() + " PORT";
      return skipped(args, name, "'" + name.text() + "' is an address, not a name", remedy);
    }
    Long port = port(args, 0);
    InetAddress nameserver = null;
    Long nameserverPort = (long) DNS_PORT;
    Duration interval = Duration.ofSeconds(kind == Kind.FILE ? 1 : 5);
    boolean sound = port != null;
    for (Word option = args.peek(); sound && option != null; option = args.peek()) {
      if (kind != Kind.FILE && args.take("nameserver")) {
        Word at = args.peek();
        if (at != null && AddressLiterals.host(at.text()) == null) {
          return skipped(
              args, at, "'" + at.text() + "' is not an IP address", "nameserver ADDRESS [PORT]");
        }
        nameserver = Types.address().read(args);
        nameserverPort = port(args, DNS_PORT);
        sound = nameserver != null && nameserverPort != null;
      } else if (args.take("interval")) {
        interval = Types.seconds("0.1", "86400").read(args);
        sound = interval != null;
      } else {
        String options =
            (kind == Kind.FILE ? "" : "nameserver ADDRESS [PORT], ") + "interval SECONDS";
        return skipped(args, option, "there is no option '" + option.text() + "' here", options);
      }
    }
    if (!sound || port == null || nameserverPort == null || interval == null) {
      args.rest();
      return null;
    }
    boolean ipv6 = service.address() instanceof Inet6Address;
    var real =
        new RealServerBuilder(
            b, ipv6 ? ANY_SERVER6 : ANY_SERVER, port.intValue(), args.line().kept());
    real.origin =
        new Origin(kind, name.text(), ipv6, nameserver, nameserverPort.intValue(), interval);
    return real;
  }

  /** What to write instead of a word behind {@code real_server} that is no address. */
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

  /** The port that comes next, if one does; null: it is faulty. */
  private static @Nullable Long port(Args args, long absent) {
    Word next = args.peek();
    return next != null && Types.isNumber(next.text())
        ? Types.longInteger(1, 65535).read(args)
        : Long.valueOf(absent);
  }

  private static String example(Kind kind) {
    return switch (kind) {
      case DNS -> "real_server dns web.example.com 80";
      case SRV -> "real_server srv _http._tcp.example.com";
      case FILE -> "real_server file /etc/sluice/web.servers";
    };
  }

  private static @Nullable RealServerBuilder skipped(
      Args args, Word at, String message, String remedy) {
    args.diagnostics()
        .error(at.at(), "server-source", message, "the whole real_server is skipped", remedy);
    args.rest();
    return null;
  }
}
