package dev.sluice.linux.netlink;

import dev.sluice.linux.Sockaddr;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * A summary of the kernel's routes and rules of one address family, across all tables, that shows
 * which destinations only a default route covers. The eBPF data plane uses it to skip the route
 * lookup for replies to such clients.
 *
 * @param prefixes the destinations of all routes and rules, except for the default
 * @param uniform whether packets to all other destinations take the same next hop, given the same
 *     source, incoming device and TOS. This is false if a default route has several next hops or no
 *     gateway, or if a rule matches on the protocol, ports, flow labels or a selector that this
 *     class does not know.
 */
public record RoutingTableSummary(List<Prefix> prefixes, boolean uniform) {
  /** RTA_DST and FRA_DST. */
  private static final int DESTINATION = 1;

  /** FRA_PROTOCOL; FRA_IP_PROTO and all selectors since then have higher numbers. */
  private static final int LAST_PLAIN_SELECTOR = 21;

  // The offset of the destination's prefix length, which is the same in struct rtmsg and struct
  // fib_rule_hdr.
  private static final int PREFIX_LENGTH_OFFSET = 1;
  private static final int TYPE_OFFSET = 7;

  /**
   * A destination prefix.
   *
   * @param firstBits the first 32 bits of the prefix's address
   */
  public record Prefix(int firstBits, int length) {}

  /** Reads summaries in the network namespace of the thread that created the reader. */
  public static final class Reader implements AutoCloseable {
    private final NetlinkSocket socket = NetlinkSocket.open(0);
    private final int maxPrefixes;
    private final List<Prefix> prefixes = new ArrayList<>();
    private boolean uniform;
    private boolean givenUp;

    /**
     * Creates a reader that gives up above this many prefixes, because dumping a full BGP table
     * would take seconds.
     */
    public Reader(int maxPrefixes) {
      this.maxPrefixes = maxPrefixes;
    }

    /**
     * Reads the current summary. Returns empty if this or any earlier read has found too many
     * prefixes.
     */
    public Optional<RoutingTableSummary> read(boolean ipv6) {
      if (givenUp) {
        return Optional.empty();
      }
      int family = ipv6 ? Sockaddr.AF_INET6 : Sockaddr.AF_INET;
      try {
        prefixes.clear();
        uniform = true;
        dump(RtnetlinkConstants.GETRULE, family);
        dump(RtnetlinkConstants.GETROUTE, family);
        return Optional.of(new RoutingTableSummary(List.copyOf(prefixes), uniform));
      } catch (TooManyPrefixesException _) {
        givenUp = true;
        socket.close(); // Only closing the socket aborts a dump.
        return Optional.empty();
      } finally {
        prefixes.clear();
      }
    }

    /**
     * Dumps the routes or the rules. Prefixes from an interrupted attempt are kept, because surplus
     * prefixes do no harm.
     */
    private void dump(int request, int family) {
      socket.dump(
          request,
          out -> out.u8(family).u8(0).u16(0).u32(0).u32(0),
          () -> {},
          in -> {
            // A kernel that lacks this family returns the entries of all other families.
            if (in.payload() >= RtnetlinkConstants.RTMSG.byteSize() && in.u8(0) == family) {
              add(in);
            }
          },
          "list routes and rules");
    }

    private void add(NetlinkReader in) {
      boolean rule = in.type() == RtnetlinkConstants.NEWRULE;
      int length = in.u8(PREFIX_LENGTH_OFFSET);
      boolean gateway = false;
      in.attributes(RtnetlinkConstants.RTMSG.byteSize());
      while (in.nextAttribute()) {
        int type = in.attributeType();
        if (type == DESTINATION && length > 0) {
          int bits = ByteBuffer.wrap(Arrays.copyOf(in.attributeBytes(), Integer.BYTES)).getInt();
          prefixes.add(new Prefix(bits, length));
        }
        gateway |= type == RtnetlinkConstants.RTA_GATEWAY || type == RtnetlinkConstants.RTA_VIA;
        uniform &= !rule || type <= LAST_PLAIN_SELECTOR;
      }
      // A multipath default route has its gateways in nested attributes, so it counts as having no
      // gateway.
      uniform &= rule || length > 0 || gateway || in.u8(TYPE_OFFSET) != Route.UNICAST;
      if (prefixes.size() > maxPrefixes) {
        throw new TooManyPrefixesException();
      }
    }

    @Override
    public void close() {
      socket.close();
    }
  }

  private static final class TooManyPrefixesException extends RuntimeException {
    private static final long serialVersionUID = 1;
  }
}
