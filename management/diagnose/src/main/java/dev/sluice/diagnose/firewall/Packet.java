package dev.sluice.diagnose.firewall;

import dev.sluice.diagnose.firewall.AdvertDroppingChain.Advert;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A packet that firewall rules are evaluated against: an advert, or the first packet of a
 * connection. Its source is left open, so that one evaluation covers all senders. The methods test
 * a value from a rule, which may be a name or a number.
 *
 * @param device the interface on which the packet arrives or leaves, or null if it is unknown
 * @param protocol the IP protocol number
 * @param destination the destination address, or null if it is unknown
 * @param port the destination port, or 0 if the protocol has none
 * @param mayBeReply whether the packet may belong to an established flow
 * @param mark the firewall mark, or null if it is unknown
 * @param service the virtual address and port if IPVS has forwarded the packet, otherwise null
 */
record Packet(
    Path path,
    boolean ipv6,
    @Nullable String device,
    int protocol,
    @Nullable InetAddress destination,
    int port,
    boolean mayBeReply,
    @Nullable Long mark,
    @Nullable InetSocketAddress service) {
  static final int VRRP = 112;

  private static final int SYN = 2;
  private static final int FIRST_CLIENT_PORT = 1024;
  private static final Pattern RANGE = Pattern.compile("(\\d{1,5})(?:[-:](\\d{1,5}))?");
  private static final List<String> TCP_FLAGS =
      List.of("fin", "syn", "rst", "psh", "ack", "urg", "ecn", "cwr");
  private static final Map<String, Integer> PROTOCOLS =
      Map.of("tcp", 6, "udp", 17, "sctp", 132, "vrrp", VRRP);

  /** The ways through netfilter, each with its hooks. */
  enum Path {
    INPUT,
    OUTPUT,
    /** The hook at which source NAT applies to what IPVS forwards. */
    POSTROUTING;

    boolean passes(String hook) {
      return switch (this) {
        case INPUT -> List.of("ingress", "prerouting", "input").contains(hook);
        case OUTPUT -> List.of("output", "postrouting", "egress").contains(hook);
        case POSTROUTING -> hook.equals("postrouting");
      };
    }
  }

  static Packet of(Advert advert) {
    return new Packet(
        advert.incoming() ? Path.INPUT : Path.OUTPUT,
        advert.ipv6(),
        advert.device(),
        VRRP,
        advert.unicast()
            ? advert.destination()
            : InetAddress.ofLiteral(advert.ipv6() ? "ff02::12" : "224.0.0.18"),
        0,
        advert.unicast() && !advert.unanswered(),
        null,
        null);
  }

  Match hasProtocol(String token) {
    return Match.of(
        token.equals("all")
            || token.equals(String.valueOf(protocol))
            || PROTOCOLS.getOrDefault(token, -1) == protocol);
  }

  Match hasFamily(String token) {
    return Match.of(List.of("ipv6", "ip6", "10", "0x86dd").contains(token) == ipv6);
  }

  Match arrivesOn(String token) {
    return path == Path.INPUT ? hasDevice(token) : Match.NO;
  }

  Match leavesOn(String token) {
    return path == Path.INPUT ? Match.NO : hasDevice(token);
  }

  private Match hasDevice(String token) {
    if (device == null || token.chars().allMatch(Character::isDigit)) {
      return token.equals("lo") ? Match.NO : Match.PERHAPS;
    }
    boolean several = token.endsWith("*") || token.endsWith("+");
    return Match.of(
        several ? device.startsWith(token.substring(0, token.length() - 1)) : device.equals(token));
  }

  Match hasSource(String token) {
    Ranges sources = Ranges.parse(token, ipv6);
    return sources == null ? Match.PERHAPS : new Match(sources, sources);
  }

  Match hasDestination(String token) {
    return isAddress(token, destination);
  }

  Match hasServiceAddress(String token) {
    return service == null ? Match.NO : isAddress(token, service.getAddress());
  }

  private Match isAddress(String token, @Nullable InetAddress address) {
    Ranges named = Ranges.parse(token, ipv6);
    return named == null || address == null ? Match.PERHAPS : Match.of(named.contains(address));
  }

  Match hasPort(String token) {
    return isPort(token, port);
  }

  Match hasServicePort(String token) {
    return service == null
        ? Match.NO
        : service.getPort() == 0 ? Match.PERHAPS : isPort(token, service.getPort());
  }

  private static Match isPort(String token, int port) {
    Matcher range = RANGE.matcher(token);
    return range.matches()
        ? Match.of(Integer.parseInt(range.group(1)) <= port && port <= last(range))
        : Match.PERHAPS;
  }

  /** Tests the source port, which is taken to be an unprivileged one. */
  Match hasSourcePort(String token) {
    Matcher range = RANGE.matcher(token);
    if (range.matches() && last(range) < FIRST_CLIENT_PORT) {
      return Match.NO;
    }
    boolean all =
        range.matches()
            && Integer.parseInt(range.group(1)) <= FIRST_CLIENT_PORT
            && last(range) == 65_535;
    return all ? Match.YES : Match.PERHAPS;
  }

  private static int last(Matcher range) {
    return Integer.parseInt(range.group(range.group(2) == null ? 1 : 2));
  }

  Match hasConntrackState(String token) {
    return switch (token.toLowerCase(Locale.ROOT)) {
      case "new", "0x8", "0x00000008", "8" -> mayBeReply ? Match.PERHAPS : Match.YES;
      case "established", "0x2", "0x00000002", "2" -> mayBeReply ? Match.PERHAPS : Match.NO;
      default -> token.contains("/") ? Match.PERHAPS : Match.NO; // A mask is not evaluated.
    };
  }

  Match hasConntrackStatus(String token) {
    return List.of("dnat", "snat", "0x20", "0x10").contains(token) ? Match.NO : Match.PERHAPS;
  }

  /** Tests the routing type of the destination, as {@code fib daddr type} does. */
  Match hasAddressType(String token) {
    return switch (token.toLowerCase(Locale.ROOT)) {
      case "multicast", "5" -> Match.of(isMulticast());
      case "local", "2" -> Match.of(!isMulticast() && path == Path.INPUT);
      case "unicast", "1" -> Match.of(!isMulticast() && path != Path.INPUT);
      default -> Match.NO;
    };
  }

  Match hasPacketType(String token) {
    return switch (token) {
      case "multicast", "2" -> Match.of(isMulticast());
      case "unicast", "host", "0" -> Match.of(!isMulticast());
      default -> Match.NO;
    };
  }

  private boolean isMulticast() {
    return destination != null && destination.isMulticastAddress();
  }

  /** Tests the mark against {@code VALUE} or {@code VALUE/MASK}. */
  Match hasMark(String token) {
    String[] parts = token.split("/", 2);
    try {
      long mask = parts.length == 2 ? Long.decode(parts[1]) : -1;
      return mark == null ? Match.PERHAPS : Match.of((mark & mask) == Long.decode(parts[0]));
    } catch (NumberFormatException _) {
      return Match.PERHAPS;
    }
  }

  /** Tests whether, of the TCP flags in {@code mask}, a SYN has exactly those in {@code set}. */
  static Match hasTcpFlags(String mask, String set) {
    try {
      return Match.of((SYN & tcpFlags(mask)) == tcpFlags(set));
    } catch (NumberFormatException _) {
      return Match.PERHAPS;
    }
  }

  private static int tcpFlags(String list) {
    int flags = 0;
    for (String flag : list.toLowerCase(Locale.ROOT).split("[,|()]", -1)) {
      flags |=
          switch (flag) {
            case "", "none" -> 0;
            case "all" -> 0xff;
            default ->
                TCP_FLAGS.contains(flag) ? 1 << TCP_FLAGS.indexOf(flag) : Integer.decode(flag);
          };
    }
    return flags;
  }
}
