package dev.sluice.diagnose.firewall;

import dev.sluice.diagnose.firewall.FirewallRule.Network;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Picks from a listing of netfilter rules those that name an address, set a mark or do NAT.
 * Prefixes shorter than 8 bits are too general and are left out, as are sluice's own tables.
 */
final class FirewallRuleReader {
  private static final Pattern HEAD = Pattern.compile("^(table|chain|set|map)\\s+(.+?)\\s*\\{.*$");
  private static final Pattern ADDRESS =
      Pattern.compile(
          "(?<![\\w.:])((?:\\d{1,3}\\.){3}\\d{1,3}|[0-9a-fA-F]{0,4}:[0-9a-fA-F:]*:[0-9a-fA-F:.]*)"
              + "(?:/(\\d{1,3}))?(?![\\w.:])");
  private static final Pattern SLUICE_TABLE = Pattern.compile("table \\S+ sluice_\\S+");
  private static final Pattern CHANGES =
      Pattern.compile(
          "mark set |-j MARK |"
              + FirewallRule.SOURCE.pattern()
              + "|"
              + FirewallRule.DESTINATION.pattern());

  private static final int MIN_PREFIX_BITS = 8;

  private FirewallRuleReader() {}

  /** Parses the rules of a rule set. */
  static List<FirewallRule> parse(List<String> lines) {
    List<FirewallRule> rules = new ArrayList<>();
    String table = "";
    String part = "";
    for (String raw : lines) {
      String line = raw.strip();
      Matcher head = HEAD.matcher(line);
      if (line.startsWith("*")) {
        table = "iptables table " + line.substring(1);
        part = "";
      } else if (head.matches()) {
        if (head.group(1).equals("table")) {
          table = "table " + head.group(2);
          part = "";
        } else {
          part = head.group(1) + " " + head.group(2);
        }
      } else {
        boolean ownedBySluice = SLUICE_TABLE.matcher(table).matches();
        List<Network> networks = ownedBySluice ? List.of() : networks(line);
        if (!networks.isEmpty() || (!ownedBySluice && CHANGES.matcher(line).find())) {
          String chain = line.startsWith("-A ") ? "chain " + line.split(" ", 3)[1] : part;
          rules.add(
              new FirewallRule(table + (chain.isEmpty() ? "" : ", " + chain), line, networks));
        }
      }
    }
    return rules;
  }

  private static List<Network> networks(String line) {
    List<Network> networks = new ArrayList<>();
    Matcher m = ADDRESS.matcher(line);
    while (m.find()) {
      InetAddress address = literal(m.group(1));
      if (address != null) {
        int maxBits = address.getAddress().length * 8;
        String length = m.group(2);
        int bits = length == null ? maxBits : Integer.parseInt(length);
        if (bits >= MIN_PREFIX_BITS && bits <= maxBits) {
          networks.add(new Network(address, bits));
        }
      }
    }
    return networks;
  }

  private static @Nullable InetAddress literal(String text) {
    try {
      return InetAddress.ofLiteral(text);
    } catch (IllegalArgumentException e) {
      return null; // a time or a MAC address
    }
  }
}
