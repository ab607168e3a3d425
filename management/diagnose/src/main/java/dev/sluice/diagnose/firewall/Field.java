package dev.sluice.diagnose.firewall;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigInteger;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A property of a packet that rules can test. Every value is a number, as in the kernel, so that
 * {@link Ranges} can hold addresses, ports, flags and the names of interfaces alike.
 */
enum Field {
  /** The IP version, or 0 for another kind of frame. */
  FAMILY("ip=4 ipv4=4 ip6=6 ipv6=6 arp=0 vlan=0 8021q=0 8021ad=0"),
  PROTOCOL(
      "icmp=1 igmp=2 ipencap=4 tcp=6 udp=17 dccp=33 ipv6=41 gre=47 esp=50 ah=51 icmpv6=58"
          + " ipv6-icmp=58 ospf=89 pim=103 comp=108 vrrp=112 sctp=132 udplite=136"),
  SOURCE(""),
  DESTINATION(""),
  SOURCE_PORT(""),
  DESTINATION_PORT(""),
  TCP_FLAGS("none=0 fin=1 syn=2 rst=4 psh=8 ack=16 urg=32 ecn=64 cwr=128"),
  /** The flags and the fragment offset of IPv4. */
  FRAGMENT(""),
  IN_DEVICE(""),
  OUT_DEVICE(""),
  MARK(""),
  /** The state in conntrack. iptables also takes the two kinds of NAT for states. */
  STATE("invalid=1 established=2 related=4 new=8 untracked=64 snat=256 dnat=512"),
  STATUS("expected=1 seen-reply=2 assured=4 confirmed=8 snat=16 dnat=32"),
  SOURCE_TYPE(Field.ROUTE_TYPES),
  DESTINATION_TYPE(Field.ROUTE_TYPES),
  PACKET_TYPE("host=0 unicast=0 broadcast=1 multicast=2 other=3"),
  /** Whether a route leads back to the source, which it does unless the source is forged. */
  REVERSE_PATH("false=0 0=0 true=1"),
  /** The address and the port of the service, in a packet that IPVS has forwarded. */
  SERVICE_ADDRESS(""),
  SERVICE_PORT(""),
  /** Anything else, whose value no packet knows. */
  UNKNOWN("");

  private static final String ROUTE_TYPES =
      "unicast=1 local=2 broadcast=3 anycast=4 multicast=5 blackhole=6 unreachable=7 prohibit=8";
  private static final int DEVICE_BYTES = 16;
  private static final Pattern NUMBER = Pattern.compile("\\d{1,10}|0x\\p{XDigit}{1,8}");

  private final String symbols;

  Field(String symbols) {
    this.symbols = " " + symbols + " ";
  }

  /** Returns the values that a word of a rule stands for, or null if it is not understood. */
  @Nullable Ranges parse(String word) {
    return switch (this) {
      case SOURCE, DESTINATION, SERVICE_ADDRESS -> Ranges.parse(word);
      // A number is the index of an interface that no longer exists.
      case IN_DEVICE, OUT_DEVICE -> word.matches("\\d+|.*\\\\.*") ? null : devices(word);
      default -> {
        Long number = number(word);
        yield number == null ? null : Ranges.of(number);
      }
    };
  }

  /** Returns the value of a symbol or a number, or null if it is not understood. */
  @Nullable Long number(String word) {
    int at = symbols.indexOf(" " + word.toLowerCase(Locale.ROOT) + "=");
    if (at >= 0) {
      return Long.valueOf(symbols.substring(at + word.length() + 2, symbols.indexOf(' ', at + 1)));
    }
    // The numbers of these two depend on the tool's version and on the host.
    return this != FAMILY && this != REVERSE_PATH && NUMBER.matcher(word).matches()
        ? Long.decode(word)
        : null;
  }

  /** Returns the values of a symbol that is known to exist. */
  Ranges of(String symbol) {
    return Objects.requireNonNull(parse(symbol));
  }

  /** Returns an interface's name as a number, or the range of all names before an asterisk. */
  static Ranges devices(String name) {
    boolean several = name.endsWith("*");
    byte[] bytes = name.substring(0, name.length() - (several ? 1 : 0)).getBytes(UTF_8);
    BigInteger first = new BigInteger(1, Arrays.copyOf(bytes, DEVICE_BYTES));
    return Ranges.block(first, several ? Byte.SIZE * Math.max(0, DEVICE_BYTES - bytes.length) : 0);
  }

  /** Returns the name that a number of {@link #devices} stands for. */
  static String device(BigInteger number) {
    byte[] bytes = number.setBit(Byte.SIZE * DEVICE_BYTES).toByteArray();
    return new String(bytes, 1, DEVICE_BYTES, UTF_8).replace("\0", "");
  }
}
