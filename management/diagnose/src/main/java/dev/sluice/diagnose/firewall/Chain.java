package dev.sluice.diagnose.firewall;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A chain of nftables or iptables.
 *
 * @param hook the hook that calls the chain, such as {@code input}; empty if only other chains do
 * @param priority the position at the hook, where lower numbers come first
 * @param nat whether only the first packet of a tracked connection passes the chain
 * @param drops whether the policy is to drop packets
 */
record Chain(
    Table table,
    String name,
    String hook,
    int priority,
    boolean nat,
    boolean drops,
    List<Rule> rules) {
  Chain {
    // The kernel calls all NAT chains of a hook at one position, whatever their own priorities.
    if (nat) {
      priority = hook.equals("prerouting") || hook.equals("output") ? -100 : 100;
    }
  }

  /** A table with its chains, which its parser fills. */
  static final class Table {
    /** The command that changes the table, such as {@code nft} or {@code ip6tables-legacy}. */
    String tool;

    final String family;
    final String name;
    final Map<String, Chain> chains = new LinkedHashMap<>();
    private @Nullable Boolean setsMarks;

    Table(String tool, String family, String name) {
      this.tool = tool;
      this.family = family;
      this.name = name;
    }

    boolean isNft() {
      return tool.equals("nft");
    }

    boolean sees(boolean ipv6) {
      return !family.equals("arp") && !family.equals(ipv6 ? "ip" : "ip6");
    }

    boolean setsMarks() {
      if (setsMarks == null) {
        setsMarks = rules().flatMap(rule -> rule.all(Rule.SetMark.class)).findAny().isPresent();
      }
      return setsMarks;
    }

    Stream<Rule> rules() {
      return chains.values().stream().flatMap(chain -> chain.rules.stream());
    }

    @Override
    public String toString() {
      return isNft() ? "table " + family + " " + name : tool + " table " + name;
    }
  }

  String location() {
    return table + ", chain " + name;
  }
}
