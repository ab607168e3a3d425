package dev.sluice.diagnose.firewall;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A rule without the expected effect on a virtual address: services take their packets before
 * netfilter sees them.
 *
 * @param fact the rule, and what happens to its packets
 * @param remedy the replacement
 */
public record IneffectiveRule(String fact, String remedy) {
  private static final Pattern PORTS =
      Pattern.compile("(?:\\bdport |--dports? )(\\{[^}]*\\}|[\\d,:-]+)");
  private static final Pattern SOURCE_PORTS = Pattern.compile("\\bsports? ");
  private static final Pattern RANGE = Pattern.compile("(\\d+)(?:[-:](\\d+))?");
  private static final Pattern TARGET =
      Pattern.compile(
          "(?:redirect to :?|--to-ports |dnat (?:ip6? )?to \\S*:|--to-destination \\S*:)(\\d+)");

  private static final Pattern SENDER =
      Pattern.compile(
          "(?:\\bsnat (?:ip6? )?to |--to-source )\\[?((?:\\d+\\.){3}\\d+|[0-9a-fA-F:]*:[0-9a-fA-F:]*)");

  /**
   * Judges a rule where the plane cannot ask conntrack: answers to connections from the address
   * then go to its services.
   *
   * @return empty: the rule does not give packets this source address
   */
  public static Optional<IneffectiveRule> ofCalls(FirewallRule rule, InetAddress vip) {
    Matcher sender = SENDER.matcher(rule.text());
    if (!sender.find() || !InetAddress.ofLiteral(sender.group(1)).equals(vip)) {
      return Optional.empty();
    }
    return Optional.of(
        new IneffectiveRule(
            Addresses.text(vip)
                + " is used for source NAT in "
                + rule.place()
                + ": '"
                + rule.text()
                + "'; replies that arrive at the port of a service may reach the wrong server, because sluice cannot query conntrack before Linux 5.18",
            "use another address of this machine in that rule"));
  }

  /**
   * Judges a rule.
   *
   * @param ports ports with a service at this address; 0: all of them
   * @return empty: it is not about this address, or works
   */
  public static Optional<IneffectiveRule> of(
      FirewallRule rule, InetAddress vip, Set<Integer> ports) {
    // Answers to connections from the address come back by conntrack.
    if (!rule.names(vip) || rule.changesSource() || isForReplies(rule)) {
      return Optional.empty();
    }
    String named =
        Addresses.text(vip) + " appears in " + rule.place() + ": '" + rule.text() + "'; ";
    Matcher target = TARGET.matcher(rule.text());
    boolean served = namesOneOf(rule.text(), ports);
    if (!served && rule.changesDestination() && target.find()) {
      int port = Integer.parseInt(target.group(1));
      return ports.contains(port)
          ? Optional.of(
              new IneffectiveRule(
                  named
                      + "services receive their packets before this rule applies: what it redirects to"
                      + " port "
                      + port
                      + " reaches no server",
                  "replace the rule with a virtual_server for the original port, with 'lb_kind NAT' and the same real_servers"))
          : Optional.empty();
    }
    return served
        ? Optional.of(
            new IneffectiveRule(
                named + "packets of a virtual server bypass the firewall",
                "write 'allow NET' or 'deny NET' into its virtual_server"))
        : Optional.empty();
  }

  /**
   * Whether the rule selects packets by their source port alone, as a server on the director does
   * to drop its TCP resets. Such a rule is not meant for the requests of clients.
   */
  private static boolean isForReplies(FirewallRule rule) {
    String text = rule.text();
    return SOURCE_PORTS.matcher(text).find()
        && !PORTS.matcher(text).find()
        && !text.contains("daddr ")
        && !text.contains(" -d ");
  }

  /**
   * Whether one of the ports is among those that the rule is for; a rule without any is for all.
   */
  static boolean namesOneOf(String rule, Set<Integer> ports) {
    Matcher words = PORTS.matcher(rule);
    if (ports.contains(0) || !words.find()) {
      return true;
    }
    Matcher range = RANGE.matcher(words.group(1));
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
