package dev.sluice.diagnose.firewall;

import dev.sluice.diagnose.firewall.DroppingChain.Advert;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A chain of netfilter.
 *
 * @param table with the family of nftables: {@code inet filter}; {@code filter} of iptables
 * @param hook the hook that calls it: {@code input}; empty: only other chains do
 * @param device the interface of an ingress hook; empty: any
 * @param drops whether its policy is to drop packets
 * @param rules as nft(8) or iptables-save(8) writes them
 */
record FilterChain(
    boolean iptables,
    String table,
    String name,
    String hook,
    String device,
    boolean drops,
    List<String> rules) {
  private static final Pattern HEAD = Pattern.compile("^(table|chain|\\w+)\\s+(.+?)\\s*\\{.*$");
  private static final Pattern BASE =
      Pattern.compile("^type \\w+ hook (\\w+)(?: devices? = )?(?: ?device )?(.*?) ?priority .*$");
  private static final Pattern SAVED = Pattern.compile("^:(\\S+) (\\S+) .*$");

  private static final Set<String> IN = Set.of("ingress", "prerouting", "input");
  private static final Set<String> OUT = Set.of("output", "postrouting", "egress");

  /** Whether the hook passes such adverts to it. */
  boolean sees(Advert advert) {
    boolean family =
        iptables
            || table.startsWith("inet ")
            || table.startsWith("netdev ")
            || table.startsWith(advert.ipv6() ? "ip6 " : "ip ");
    String by = advert.device();
    return family
        && (advert.incoming() ? IN : OUT).contains(hook)
        && (device.isEmpty() || by == null || device.contains("\"" + by + "\""));
  }

  /** Parses all chains of a rule set. */
  static List<FilterChain> parse(List<String> lines) {
    return lines.stream().anyMatch(line -> line.startsWith("*")) ? saved(lines) : listed(lines);
  }

  private static List<FilterChain> listed(List<String> lines) {
    var chains = new ArrayList<FilterChain>();
    String table = "";
    FilterChain open = null;
    for (String raw : lines) {
      String line = raw.strip();
      Matcher head = HEAD.matcher(line);
      Matcher base = BASE.matcher(line);
      if (line.equals("}")) {
        open = null;
      } else if (open != null && base.matches()) {
        chains.remove(open);
        open =
            new FilterChain(
                false,
                table,
                open.name,
                base.group(1),
                base.group(2),
                line.contains("policy drop"),
                open.rules);
        chains.add(open);
      } else if (open != null) {
        open.rules.add(line);
      } else if (head.matches() && head.group(1).equals("table")) {
        table = head.group(2);
      } else if (head.matches() && head.group(1).equals("chain")) {
        open = new FilterChain(false, table, head.group(2), "", "", false, new ArrayList<>());
        chains.add(open);
      }
    }
    return chains;
  }

  private static List<FilterChain> saved(List<String> lines) {
    var chains = new LinkedHashMap<String, FilterChain>();
    String table = "";
    for (String line : lines) {
      Matcher chain = SAVED.matcher(line);
      if (line.startsWith("*")) {
        table = line.substring(1).strip();
      } else if (chain.matches()) {
        String name = chain.group(1);
        String policy = chain.group(2);
        String hook = policy.equals("-") ? "" : name.toLowerCase(Locale.ROOT);
        chains.put(
            table + " " + name,
            new FilterChain(true, table, name, hook, "", policy.equals("DROP"), new ArrayList<>()));
      } else if (line.startsWith("-A ")) {
        FilterChain of = chains.get(table + " " + line.split(" ", 3)[1]);
        if (of != null) {
          of.rules.add(line);
        }
      }
    }
    return List.copyOf(chains.values());
  }
}
