package dev.sluice.linux.netlink;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * A policy routing rule, as rtnetlink requests and dumps carry it (see ip-rule(8)). VRRP builds
 * these for the rules of its configuration. A selector that is null or -1 matches every packet.
 *
 * @param preference the rule's priority as an unsigned 32-bit number; lower values are evaluated
 *     first
 * @param protocol who added the rule; 18 is keepalived
 * @param tos the TOS to match, or 0 for any
 * @param mask the mask of the firewall mark, which is set only together with a mark
 * @param uidRange the user IDs to match
 * @param ipProtocol the IP protocol to match, or 0 for any
 * @param tunnelId the tunnel ID to match, or 0 for any
 * @param realms the realms, with the source realm in the upper 16 bits, or 0 for none
 * @param suppressPrefixLength routes with this prefix length or a shorter one are ignored; -1
 *     ignores none
 * @param suppressGroup routes through interfaces of this group are ignored; -1 ignores none
 */
public record PolicyRoutingRule(
    boolean ipv6,
    long preference,
    Action action,
    boolean not,
    @Nullable InetAddress from,
    int fromLength,
    @Nullable InetAddress to,
    int toLength,
    int tos,
    @Nullable Long mark,
    @Nullable Long mask,
    @Nullable String inInterface,
    @Nullable String outInterface,
    boolean l3mdev,
    @Nullable Range uidRange,
    int ipProtocol,
    @Nullable Range sourcePorts,
    @Nullable Range destinationPorts,
    long tunnelId,
    int realms,
    int suppressPrefixLength,
    int suppressGroup,
    int protocol) {
  private static final long ALL_BITS = 0xffff_ffffL;

  /** Gives a mark without a mask the full mask, and turns a negative tunnel ID into 0. */
  public PolicyRoutingRule {
    mask = mark == null ? null : mask == null ? Long.valueOf(ALL_BITS) : mask;
    tunnelId = tunnelId < 0 ? 0 : tunnelId;
  }

  /** An inclusive range. For ports, the kernel accepts 1 to 65534. */
  public record Range(long first, long last) {}

  /** The action for a packet that matches. */
  public sealed interface Action {
    /** Routes the packet with this table. The number may be 0 only if {@code l3mdev} is set. */
    record Table(int number) implements Action {}

    /** Continues at the first rule with this preference. */
    record Goto(long preference) implements Action {}

    /** The actions without a parameter. */
    enum Plain implements Action {
      NOP(3),
      BLACKHOLE(6),
      UNREACHABLE(7),
      PROHIBIT(8);

      final int number;

      Plain(int number) {
        this.number = number;
      }
    }
  }

  /** Formats the rule for a message, such as "rule 100 from 10.0.0.0/8". */
  public String text() {
    StringBuilder text = new StringBuilder(ipv6 ? "IPv6 rule " : "rule ").append(preference);
    if (from != null) {
      text.append(" from ").append(Addresses.text(from)).append('/').append(fromLength);
    }
    if (to != null) {
      text.append(" to ").append(Addresses.text(to)).append('/').append(toLength);
    }
    if (mark != null) {
      text.append(" fwmark 0x").append(Long.toHexString(mark));
    }
    return text.toString();
  }
}
