package dev.sluice.diagnose.firewall;

import java.net.InetAddress;
import java.util.Collection;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A masquerade or source NAT rule that applies to packets from any sender. With IPVS and NAT, such
 * a rule hides the client's address from the real servers, which then reply to this host. A rule
 * for specific senders is not included, because it is meant for those hosts' own connections.
 * {@code sluice doctor} takes these rules into account.
 *
 * @param device the outgoing interface, or null for any interface
 */
public record SourceNatRule(FirewallRule rule, @Nullable String device) {
  private static final Pattern ACTION =
      Pattern.compile("(^|\\s)(masquerade|snat\\s|-j MASQUERADE|-j SNAT)");
  private static final Pattern DEVICE =
      Pattern.compile("(?:oifname|oif|(?<!! )-o) \"?([^\\s\"!]+)\"?");
  private static final Pattern SENDER = Pattern.compile("\\bsaddr\\b|(^|\\s)-s\\s");

  /**
   * Parses a firewall rule. The result is empty unless the rule does source NAT for all senders.
   */
  public static Optional<SourceNatRule> of(FirewallRule rule) {
    String text = rule.text();
    if (!ACTION.matcher(text).find() || SENDER.matcher(text).find()) {
      return Optional.empty();
    }
    Matcher device = DEVICE.matcher(text);
    return Optional.of(new SourceNatRule(rule, device.find() ? device.group(1) : null));
  }

  /** Returns whether the rule may match packets to one of these servers. */
  public boolean concerns(Collection<InetAddress> servers) {
    return rule.networks().isEmpty() || servers.stream().anyMatch(rule::mentions);
  }
}
