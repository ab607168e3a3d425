package dev.sluice.diagnose.firewall;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A NAT rule that does not have the expected effect on a virtual IP address (VIP), because the eBPF
 * data plane takes the packets of a service before netfilter sees them. {@link FirewallAudit}
 * evaluates the rules that filter packets.
 *
 * @param fact a message that quotes the rule and says what happens to its packets
 * @param remedy what to configure instead of the rule
 */
public record IneffectiveFirewallRule(String fact, String remedy) {
  private static final Pattern PORTS =
      Pattern.compile("(?:\\bdport |--dports? )(\\{[^}]*\\}|[\\d,:-]+)");
  private static final Pattern RANGE = Pattern.compile("(\\d+)(?:[-:](\\d+))?");
  private static final Pattern TARGET =
      Pattern.compile(
          "(?:redirect to :?|--to-ports |dnat (?:ip6? )?to \\S*:|--to-destination \\S*:)(\\d+)");

  private static final Pattern SENDER =
      Pattern.compile(
          "(?:\\bsnat (?:ip6? )?to |--to-source )\\[?((?:\\d+\\.){3}\\d+|[0-9a-fA-F:]*:[0-9a-fA-F:]*)");

  /**
   * Evaluates a source NAT rule for a data plane that cannot query conntrack. If the rule gives
   * outgoing connections the VIP as their source, the replies may be mistaken for clients of the
   * VIP's services.
   *
   * @return empty if the rule does not give packets this source address
   */
  public static Optional<IneffectiveFirewallRule> ofSourceNat(FirewallRule rule, InetAddress vip) {
    Matcher sender = SENDER.matcher(rule.text());
    if (!sender.find() || !InetAddress.ofLiteral(sender.group(1)).equals(vip)) {
      return Optional.empty();
    }
    return Optional.of(
        new IneffectiveFirewallRule(
            Addresses.text(vip)
                + " is used for source NAT in "
                + rule.location()
                + ": '"
                + rule.text()
                + "'; replies that arrive at the port of a service may reach the wrong server, because sluice cannot query conntrack before Linux 5.18",
            "use another address of this machine in that rule"));
  }

  /**
   * Evaluates whether a rule redirects another port of the VIP to the port of a service.
   *
   * @param ports the ports that have a service at this address; 0 stands for all ports
   * @return empty if the rule does something else
   */
  public static Optional<IneffectiveFirewallRule> ofRedirect(
      FirewallRule rule, InetAddress vip, Set<Integer> ports) {
    if (!rule.mentions(vip) || !rule.changesDestination() || appliesToAnyPort(rule.text(), ports)) {
      return Optional.empty();
    }
    Matcher target = TARGET.matcher(rule.text());
    if (!target.find() || !ports.contains(Integer.parseInt(target.group(1)))) {
      return Optional.empty();
    }
    return Optional.of(
        new IneffectiveFirewallRule(
            "%s appears in %s: '%s'; services receive their packets before this rule applies: what it redirects to port %s reaches no server"
                .formatted(
                    Addresses.text(vip),
                    rule.location(),
                    FirewallRule.withoutCounters(rule.text()),
                    target.group(1)),
            "replace the rule with a virtual_server for the original port, with 'lb_kind NAT' and the same real_servers"));
  }

  /**
   * Returns whether the rule's destination ports include one of these ports. A rule without ports
   * applies to all ports, and port 0 matches every rule.
   */
  static boolean appliesToAnyPort(String rule, Set<Integer> ports) {
    Matcher portList = PORTS.matcher(rule);
    if (ports.contains(0) || !portList.find()) {
      return true;
    }
    Matcher range = RANGE.matcher(portList.group(1));
    while (range.find()) {
      int first = Integer.parseInt(range.group(1));
      int last = range.group(2) == null ? first : Integer.parseInt(range.group(2));
      if (ports.stream().anyMatch(port -> first <= port && port <= last)) {
        return true;
      }
    }
    return false;
  }
}
