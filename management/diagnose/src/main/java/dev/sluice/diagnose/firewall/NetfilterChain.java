package dev.sluice.diagnose.firewall;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A netfilter chain with its rules, parsed from the output of {@code nft list ruleset} or {@code
 * iptables-save}.
 *
 * @param table the table; for nftables with its family, such as {@code inet filter}, and for
 *     iptables without, such as {@code filter}
 * @param hook the hook that calls the chain, such as {@code input}; empty if only other chains call
 *     it
 * @param device the interface of an ingress hook; empty for any interface
 * @param drops whether the chain's policy is to drop packets
 * @param rules the rules as nft(8) or iptables-save(8) writes them
 */
record NetfilterChain(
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

  /** Returns whether a hook passes this packet to this chain. */
  boolean sees(Packet packet) {
    boolean family =
        iptables
            || table.startsWith("inet ")
            || table.startsWith("netdev ")
            || table.startsWith(packet.ipv6() ? "ip6 " : "ip ");
    String by = packet.device();
    return family
        && packet.path().passes(hook)
        && (device.isEmpty()
            || by == null
            || List.of(device.split("[\\s\"{},]+", -1)).contains(by));
  }

  boolean belongsToSluice() {
    return table.contains(" sluice_");
  }

  /** Parses all chains of a rule set. */
  static List<NetfilterChain> parse(List<String> lines) {
    return lines.stream().anyMatch(line -> line.startsWith("*"))
        ? parseIptablesSave(lines)
        : parseNft(lines);
  }

  private static List<NetfilterChain> parseNft(List<String> lines) {
    var chains = new ArrayList<NetfilterChain>();
    String table = "";
    NetfilterChain open = null;
    var enclosing = new ArrayDeque<NetfilterChain>();
    for (String raw : lines) {
      String line = raw.strip();
      Matcher head = HEAD.matcher(line);
      Matcher base = BASE.matcher(line);
      if (line.startsWith("}")) {
        open = enclosing.poll();
      } else if (open != null && line.endsWith(" {")) {
        // "jump {" and "goto {" begin an anonymous chain, which is named after its rule's position.
        String name = open.name + "/" + (open.rules.size() + 1);
        open.rules.add(line.substring(0, line.length() - 1) + name);
        enclosing.push(open);
        open = new NetfilterChain(false, table, name, "", "", false, new ArrayList<>());
        chains.add(open);
      } else if (open != null && base.matches()) {
        chains.remove(open);
        open =
            new NetfilterChain(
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
        open = new NetfilterChain(false, table, head.group(2), "", "", false, new ArrayList<>());
        chains.add(open);
      }
    }
    return chains;
  }

  private static List<NetfilterChain> parseIptablesSave(List<String> lines) {
    var chains = new LinkedHashMap<String, NetfilterChain>();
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
            new NetfilterChain(
                true, table, name, hook, "", policy.equals("DROP"), new ArrayList<>()));
      } else if (line.startsWith("-A ")) {
        NetfilterChain of = chains.get(table + " " + line.split(" ", 3)[1]);
        if (of != null) {
          of.rules.add(line);
        }
      }
    }
    return List.copyOf(chains.values());
  }
}
