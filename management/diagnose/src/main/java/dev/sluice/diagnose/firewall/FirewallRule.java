package dev.sluice.diagnose.firewall;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A rule of netfilter, or the elements of a set.
 *
 * @param place the chain's name: {@code table inet filter, chain input}
 * @param text as nft(8) or iptables-save(8) writes it
 * @param networks the networks that it names
 */
public record FirewallRule(String place, String text, List<Network> networks) {
  static final Pattern SOURCE = Pattern.compile("\\bmasquerade\\b|\\bsnat |-j MASQUERADE|-j SNAT ");
  static final Pattern DESTINATION =
      Pattern.compile("\\bredirect\\b|\\bdnat |-j REDIRECT|-j DNAT ");

  private static final Pattern RECEIVER =
      Pattern.compile("(?:\\bdnat (?:ip6? )?to |--to-destination )(\\S+)");

  private static final Pattern PORT = Pattern.compile("[\\d\\]]:(\\d{1,5})$");

  public FirewallRule {
    networks = List.copyOf(networks);
  }

  /** Whether it changes the source of packets. */
  public boolean changesSource() {
    return SOURCE.matcher(text).find();
  }

  /** Whether it changes the destination of packets. */
  public boolean changesDestination() {
    return DESTINATION.matcher(text).find();
  }

  /** Whether it redirects connections to this address and port. */
  public boolean diverts(InetAddress address, int port) {
    return changesDestination()
        && text.contains("dport")
        && IneffectiveRule.namesOneOf(text, Set.of(port))
        && (names(address) || networks.stream().noneMatch(this::isDestination));
  }

  private boolean isDestination(Network network) {
    return text.matches(".*(daddr|-d) " + Pattern.quote(Addresses.text(network.address)) + ".*");
  }

  /** The new destination of packets, as {@code 10.0.0.11:80}; empty: it names none. */
  public String receiver() {
    Matcher m = RECEIVER.matcher(text);
    return m.find() ? m.group(1) : "";
  }

  /** The destination port after the change; the given one if the rule keeps it. */
  public int receiverPort(int port) {
    Matcher m = PORT.matcher(receiver());
    return m.find() ? Integer.parseInt(m.group(1)) : port;
  }

  /** Whether the address is among those it names. */
  public boolean names(InetAddress address) {
    return networks.stream().anyMatch(n -> n.holds(address));
  }

  /** Addresses that agree in their leading bits. */
  public record Network(InetAddress address, int bits) {
    boolean holds(InetAddress other) {
      byte[] mine = address.getAddress();
      byte[] theirs = other.getAddress();
      if (mine.length != theirs.length) {
        return false;
      }
      for (int i = 0; i < bits; i++) {
        if (((mine[i / 8] ^ theirs[i / 8]) >> (7 - i % 8) & 1) != 0) {
          return false;
        }
      }
      return true;
    }
  }
}
