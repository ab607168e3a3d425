package dev.sluice.diagnose.firewall;

import java.net.InetAddress;
import java.util.Collection;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A rule that changes the source of packets from any sender: masquerade, or source NAT. With IPVS
 * and NAT it hides the client from the servers, which then answer to this machine. A rule for
 * certain senders is left out: it is for these machines' own connections.
 *
 * @param device the outgoing interface; null: any
 */
public record SourceNat(FirewallRule rule, @Nullable String device) {
  private static final Pattern ACTION =
      Pattern.compile("(^|\\s)(masquerade|snat\\s|-j MASQUERADE|-j SNAT)");
  private static final Pattern DEVICE =
      Pattern.compile("(?:oifname|oif|(?<!! )-o) \"?([^\\s\"!]+)\"?");
  private static final Pattern SENDER = Pattern.compile("\\bsaddr\\b|(^|\\s)-s\\s");

  /** Reads a rule; empty: it is not of this kind. */
  public static Optional<SourceNat> of(FirewallRule rule) {
    String text = rule.text();
    if (!ACTION.matcher(text).find() || SENDER.matcher(text).find()) {
      return Optional.empty();
    }
    Matcher device = DEVICE.matcher(text);
    return Optional.of(new SourceNat(rule, device.find() ? device.group(1) : null));
  }

  /** Whether it may match packets to one of these servers. */
  public boolean concerns(Collection<InetAddress> servers) {
    return rule.networks().isEmpty() || servers.stream().anyMatch(rule::names);
  }
}
