package dev.sluice.diagnose.firewall;

import dev.sluice.config.model.forwarding.Protocol;
import java.math.BigInteger;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The packets that one walk follows through the firewall: all values that each field may have. A
 * field that is missing may have any value. One address is left open, so that one walk covers all
 * clients.
 *
 * @param open the field of the open address, or {@link Field#UNKNOWN}
 */
record Packet(Path path, boolean ipv6, Phase phase, Field open, Map<Field, Ranges> values) {
  static final int VRRP = 112;

  /** The ways through netfilter. IPVS takes requests amid input, and replies amid forwarding. */
  enum Path {
    INPUT("ingress prerouting input"),
    REQUEST("ingress prerouting input"),
    OUTPUT("output postrouting egress"),
    REPLY_IN("ingress prerouting forward"),
    REPLY_OUT("forward postrouting egress");

    /** The priority at which IPVS translates a reply. It takes a request just before it. */
    private static final int IPVS = 100;

    private final String hooks;

    Path(String hooks) {
      this.hooks = " " + hooks + " ";
    }

    /** Returns a number that rises along this path, or -1 if the chain is not on it. */
    int position(Chain chain) {
      boolean otherHalf =
          chain.hook().equals("forward")
              && (isIncoming() ? chain.priority() > IPVS : chain.priority() < IPVS);
      return otherHalf ? -1 : hooks.indexOf(" " + chain.hook() + " ");
    }

    /** Returns whether IPVS would take a request before this chain, although it is meant for it. */
    boolean mayMiss(Chain chain) {
      return this == REQUEST && chain.hook().equals("input") && chain.priority() >= IPVS - 2;
    }

    boolean isIncoming() {
      return hooks.contains("ingress");
    }
  }

  /** The part of a connection, with its state in conntrack and its combinations of TCP flags. */
  enum Phase {
    FIRST("new", 0x02, 0xc2),
    ANSWER("established", 0x12, 0x52),
    /** A reset with or without ACK, and ACK with any of FIN, PSH, URG, ECE and CWR. */
    LATER("established", 0x04, 0x14);

    private final String state;
    private final long one;
    private final long other;

    Phase(String state, long one, long other) {
      this.state = state;
      this.one = one;
      this.other = other;
    }

    private static final Ranges ACKS =
        Ranges.of(LongStream.range(0, 0x100).filter(flags -> (flags & 0x16) == 0x10).toArray());

    private Ranges flags() {
      return this == LATER ? ACKS.or(Ranges.of(one, other)) : Ranges.of(one, other);
    }
  }

  /** Returns unicast packets that are neither forged nor translated, and not from loopback. */
  static Packet of(Path path, boolean ipv6, int protocol, Phase phase, Field open) {
    Map<Field, Ranges> values = new EnumMap<>(Field.class);
    values.put(Field.FAMILY, Ranges.of(ipv6 ? 6 : 4));
    values.put(Field.PROTOCOL, Ranges.of(protocol));
    values.put(Field.STATE, Field.STATE.of(phase.state));
    values.put(Field.STATUS, Ranges.of(0).upTo(Ranges.of(0xf)));
    values.put(Field.TCP_FLAGS, phase.flags());
    values.put(Field.PACKET_TYPE, Field.PACKET_TYPE.of("host"));
    values.put(Field.IN_DEVICE, Ranges.ALL.minus(Field.devices("lo")));
    values.put(Field.OUT_DEVICE, Ranges.ALL.minus(Field.devices("lo")));
    if (path.isIncoming()) {
      values.put(Field.REVERSE_PATH, Ranges.of(1));
    }
    if (path.isIncoming() || (open == Field.SOURCE && protocol != VRRP)) {
      values.put(Field.SOURCE_TYPE, Field.SOURCE_TYPE.of("unicast"));
    }
    if (protocol == Protocol.TCP.number() || protocol == VRRP) {
      values.put(Field.FRAGMENT, Ranges.of(0, 0x4000)); // at most "don't fragment"
    }
    return new Packet(path, ipv6, phase, open, values);
  }

  /** Returns the first packets that any source sends to an address and a port. */
  static Packet opening(Path path, int protocol, InetAddress address, int port) {
    return of(path, address instanceof Inet6Address, protocol, Phase.FIRST, Field.SOURCE)
        .to(Ranges.of(address), port, path == Path.INPUT ? "local" : "unicast");
  }

  Packet to(Ranges addresses, int port, String routeType) {
    return with(Field.DESTINATION, addresses)
        .with(Field.DESTINATION_PORT, Ranges.of(port))
        .with(Field.DESTINATION_TYPE, routeType);
  }

  Packet from(Ranges addresses, int port) {
    return with(Field.SOURCE, addresses).with(Field.SOURCE_PORT, Ranges.of(port));
  }

  /** Returns a copy with other values of a field, which are unknown if they are null. */
  Packet with(Field field, @Nullable Ranges others) {
    Map<Field, Ranges> copy = new EnumMap<>(values);
    copy.compute(field, (_, _) -> others);
    return new Packet(path, ipv6, phase, open, copy);
  }

  /** Returns a copy with one value of a field, unless that is null. */
  Packet with(Field field, @Nullable String word) {
    return word == null ? this : with(field, field.parse(word));
  }

  /** Returns a copy whose known address and port, on the service's side, no rule names. */
  Packet unnamed() {
    Ranges none = Ranges.block(BigInteger.ONE.shiftLeft(127).add(BigInteger.ONE), 0);
    return open == Field.DESTINATION
        ? with(Field.SOURCE, none).with(Field.SOURCE_PORT, none)
        : with(Field.DESTINATION, none).with(Field.DESTINATION_PORT, none);
  }

  /** Returns for which open addresses a field is among the values that a rule lists. */
  Match test(Field field, long mask, Match listed) {
    if (field == open && field != Field.UNKNOWN && mask == -1) {
      return listed;
    }
    Ranges own = values.getOrDefault(field, Ranges.ALL).masked(mask);
    return !own.meets(listed.possible())
        ? Match.NO
        : own.minus(listed.certain()).isEmpty() ? Match.YES : Match.PERHAPS;
  }
}
