package dev.sluice.linux.netlink;

import dev.sluice.linux.Sockaddr;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Which destinations of one family the kernel's routes and rules distinguish, in all tables.
 *
 * @param prefixes the destinations of all routes and rules, except for the default
 * @param uniform packets to all other destinations take the same next hop if they agree in source,
 *     incoming device and TOS. That is not so with a default route that has several next hops or no
 *     gateway, or with a rule for a protocol, ports, flow labels, or something unknown here
 */
public record RoutingOutline(List<Prefix> prefixes, boolean uniform) {
  /** RTA_DST and FRA_DST. */
  private static final int DESTINATION = 1;

  /** FRA_PROTOCOL; FRA_IP_PROTO and all selectors since then have higher numbers. */
  private static final int LAST_PLAIN_SELECTOR = 21;

  // The same in struct rtmsg and struct fib_rule_hdr.
  private static final int PREFIX_LENGTH = 1;
  private static final int TYPE = 7;

  /**
   * A destination.
   *
   * @param firstBits the first 32 bits of its address
   */
  public record Prefix(int firstBits, int length) {}

  /** Reads outlines in the namespace of the thread that opened it. */
  public static final class Reader implements AutoCloseable {
    private final NetlinkSocket socket = NetlinkSocket.open(0);
    private final int mostPrefixes;
    private final List<Prefix> prefixes = new ArrayList<>();
    private boolean uniform;
    private boolean givenUp;

    /** A reader that gives up at so many prefixes, as a full BGP table would take seconds. */
    public Reader(int mostPrefixes) {
      this.mostPrefixes = mostPrefixes;
    }

    /** The present outline; empty: there are too many prefixes, or were at an earlier reading. */
    public Optional<RoutingOutline> read(boolean ipv6) {
      if (givenUp) {
        return Optional.empty();
      }
      int family = ipv6 ? Sockaddr.AF_INET6 : Sockaddr.AF_INET;
      try {
        prefixes.clear();
        uniform = true;
        dump(Rtnetlink.GETRULE, family);
        dump(Rtnetlink.GETROUTE, family);
        return Optional.of(new RoutingOutline(List.copyOf(prefixes), uniform));
      } catch (TooMany _) {
        givenUp = true;
        socket.close(); // nothing else ends a dump
        return Optional.empty();
      } finally {
        prefixes.clear();
      }
    }

    /** What an interrupted attempt has found stays: too many prefixes do no harm. */
    private void dump(int request, int family) {
      socket.dump(
          request,
          out -> out.u8(family).u8(0).u16(0).u32(0).u32(0),
          () -> {},
          in -> {
            // A kernel without the family answers with all others.
            if (in.payload() >= Rtnetlink.RTMSG.byteSize() && in.u8(0) == family) {
              add(in);
            }
          },
          "list routes and rules");
    }

    private void add(NetlinkReader in) {
      boolean rule = in.type() == Rtnetlink.NEWRULE;
      int length = in.u8(PREFIX_LENGTH);
      boolean gateway = false;
      in.attributes(Rtnetlink.RTMSG.byteSize());
      while (in.nextAttribute()) {
        int type = in.attributeType();
        if (type == DESTINATION && length > 0) {
          int bits = ByteBuffer.wrap(Arrays.copyOf(in.attributeBytes(), Integer.BYTES)).getInt();
          prefixes.add(new Prefix(bits, length));
        }
        gateway |= type == Rtnetlink.RTA_GATEWAY || type == Rtnetlink.RTA_VIA;
        uniform &= !rule || type <= LAST_PLAIN_SELECTOR;
      }
      // The gateways of several next hops are nested, and so do not count.
      uniform &= rule || length > 0 || gateway || in.u8(TYPE) != Route.UNICAST;
      if (prefixes.size() > mostPrefixes) {
        throw new TooMany();
      }
    }

    @Override
    public void close() {
      socket.close();
    }
  }

  private static final class TooMany extends RuntimeException {
    private static final long serialVersionUID = 1;
  }
}
