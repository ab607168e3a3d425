package dev.sluice.diagnose.firewall;

import dev.sluice.diagnose.firewall.FirewallRule.Network;
import dev.sluice.linux.process.HostToolRunner;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the host's netfilter rules that may interfere with load balancing: those that name an
 * address, set a mark or do NAT. It runs {@code nft list ruleset} or {@code iptables-save} and
 * blocks the calling thread meanwhile. Prefixes shorter than 8 bits are too general and are left
 * out, as are sluice's own tables.
 *
 * <p>The callers are {@code sluice doctor}, the daemon's {@code FirewallRulePoller} and {@code
 * FailingServerProbe}.
 */
public final class FirewallRuleReader {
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

  /** The text that nft(8) prints for an iptables(8) target that it cannot decode. */
  private static final String UNREAD = "xt target";

  private static final int MIN_PREFIX_BITS = 8;

  private FirewallRuleReader() {}

  /**
   * Reads the rules of the calling thread's network namespace. The list is empty if neither nft(8)
   * nor iptables-save(8) is installed and permitted. The call takes some milliseconds.
   */
  public static List<FirewallRule> read() {
    List<String> lines = HostToolRunner.lines("nft", "--numeric", "list", "ruleset");
    if (lines == null) {
      lines = HostToolRunner.lines("iptables-save");
    } else if (lines.stream().anyMatch(l -> l.contains(UNREAD))) {
      List<FirewallRule> both = new ArrayList<>(parse(lines));
      List<String> unread = HostToolRunner.lines("iptables-save");
      if (unread != null) {
        parse(unread).stream().filter(r -> CHANGES.matcher(r.text()).find()).forEach(both::add);
      }
      return both;
    }
    return lines == null ? List.of() : parse(lines);
  }

  /** Parses the rules of a rule set. */
  public static List<FirewallRule> parse(List<String> lines) {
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
