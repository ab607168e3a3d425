package dev.sluice.diagnose.firewall;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One netfilter rule, or the elements of a set, as a line of text. The methods use pattern matching
 * to find out whether the rule translates addresses, and which addresses it concerns. {@link
 * Firewall} reads the rules from the host.
 *
 * @param location the table and the chain, such as {@code table inet filter, chain input}
 * @param text the rule as nft(8) or iptables-save(8) writes it
 * @param networks the addresses and prefixes that appear in the text
 */
public record FirewallRule(String location, String text, List<Network> networks) {
  static final Pattern SOURCE =
      Pattern.compile(
          "\\bmasquerade\\b|\\bsnat |-j MASQUERADE|-j SNAT |xt target \"?(MASQUERADE|SNAT)");
  static final Pattern DESTINATION =
      Pattern.compile("\\bredirect\\b|\\bdnat |-j REDIRECT|-j DNAT ");

  private static final Pattern RECEIVER =
      Pattern.compile("(?:\\bdnat (?:ip6? )?to |--to-destination )(\\S+)");

  private static final Pattern PORT = Pattern.compile("[\\d\\]]:(\\d{1,5})$");

  private static final Pattern COUNTERS = Pattern.compile(" ?counter packets \\d+ bytes \\d+");

  public FirewallRule {
    networks = List.copyOf(networks);
  }

  /** Removes the counters from a rule, so that a message that quotes the rule stays the same. */
  static String withoutCounters(String rule) {
    return COUNTERS.matcher(rule).replaceAll("").strip();
  }

  /** Returns whether the rule changes the source of packets (source NAT or masquerading). */
  public boolean changesSource() {
    return SOURCE.matcher(text).find();
  }

  /**
   * Returns whether the rule changes the destination of packets (destination NAT or a redirect).
   */
  public boolean changesDestination() {
    return DESTINATION.matcher(text).find();
  }

  /** Returns whether the rule redirects connections that are addressed to this address and port. */
  public boolean diverts(InetAddress address, int port) {
    return changesDestination()
        && text.contains("dport")
        && IneffectiveFirewallRule.appliesToAnyPort(text, Set.of(port))
        && (mentions(address) || networks.stream().noneMatch(this::isDestination));
  }

  private boolean isDestination(Network network) {
    return text.matches(".*(daddr|-d) " + Pattern.quote(Addresses.text(network.address)) + ".*");
  }

  /**
   * Returns the target of destination NAT, such as {@code 10.0.0.11:80}, or an empty string if the
   * rule has none.
   */
  public String natDestination() {
    Matcher m = RECEIVER.matcher(text);
    return m.find() ? m.group(1) : "";
  }

  /**
   * Returns the destination port after NAT, which is the given port if the rule does not change it.
   */
  public int natDestinationPort(int port) {
    Matcher m = PORT.matcher(natDestination());
    return m.find() ? Integer.parseInt(m.group(1)) : port;
  }

  /** Returns whether one of the rule's addresses or prefixes contains this address. */
  public boolean mentions(InetAddress address) {
    return networks.stream().anyMatch(n -> n.holds(address));
  }

  /** An IP prefix: an address and the number of leading bits that count. */
  public record Network(InetAddress address, int bits) {
    boolean holds(InetAddress other) {
      byte[] networkBytes = address.getAddress();
      byte[] otherBytes = other.getAddress();
      if (networkBytes.length != otherBytes.length) {
        return false;
      }
      for (int i = 0; i < bits; i++) {
        if (((networkBytes[i / 8] ^ otherBytes[i / 8]) >> (7 - i % 8) & 1) != 0) {
          return false;
        }
      }
      return true;
    }
  }
}
