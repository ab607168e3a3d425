package dev.sluice.diagnose.firewall;

import dev.sluice.diagnose.firewall.AdvertRuleEvaluator.Outcome;
import dev.sluice.linux.process.HostToolRunner;
import dev.sluice.lvs.PersistentFixCommands;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A chain of this host's firewall that drops, or may drop, VRRP adverts. Dropped adverts cause a
 * split brain. {@link #read} lists the rule set and follows an {@link Advert} through each chain
 * that a hook passes it to, including jumps; {@link AdvertRuleEvaluator} evaluates the single
 * rules. The split-brain diagnosis and {@code sluice doctor} use the result.
 *
 * @param location the table and the chain, such as {@code table inet filter, chain input}
 * @param certain whether the chain drops adverts for sure; false if that depends on a rule that is
 *     not understood, or on unknown properties of the advert
 * @param proof the command that shows the chain
 * @param remedy the command that lets adverts pass the chain
 */
public record AdvertDroppingChain(String location, boolean certain, String proof, String remedy) {
  private static final String FIREWALLD = "inet firewalld";
  private static final String OPEN_FIREWALLD =
      "firewall-cmd --permanent --add-protocol=vrrp && firewall-cmd --reload";

  /**
   * Describes the adverts that the rules are evaluated against.
   *
   * @param incoming true for a peer's adverts, false for those that this host sends
   * @param unicast false if the adverts are sent to the multicast group
   * @param device the interface, or null if it is not known
   * @param sender the source address, or null if it is not known
   * @param destination the unicast destination, or null for multicast or if it is not known
   * @param unanswered true if no advert has gone in the other direction, so that the conntrack
   *     state is "new"; false if that is not known
   */
  public record Advert(
      boolean incoming,
      boolean ipv6,
      boolean unicast,
      @Nullable String device,
      @Nullable InetAddress sender,
      @Nullable InetAddress destination,
      boolean unanswered) {

    /** Describes adverts whose conntrack state is not known. */
    public Advert(
        boolean incoming,
        boolean ipv6,
        boolean unicast,
        @Nullable String device,
        @Nullable InetAddress sender,
        @Nullable InetAddress destination) {
      this(incoming, ipv6, unicast, device, sender, destination, false);
    }

    /**
     * Returns these adverts as a backup receives them. A backup sends no adverts, so their
     * conntrack state is always "new".
     */
    public Advert withoutAnswer() {
      return new Advert(incoming, ipv6, unicast, device, sender, destination, true);
    }
  }

  /**
   * Returns the chains that may drop these adverts in the calling thread's network namespace, or
   * null if the rules cannot be read. The call takes some milliseconds.
   */
  public static @Nullable List<AdvertDroppingChain> read(Advert advert) {
    List<String> rules = HostToolRunner.lines("nft", "--numeric", "list", "ruleset");
    String ip = advert.ipv6 ? "ip6" : "ip";
    // Where both variants are installed, "iptables" is the one whose rules nft(8) shows.
    String tool = ip + "tables-legacy";
    List<String> older = null;
    if (rules == null || hasLegacyRules(ip)) {
      older = HostToolRunner.lines(tool + "-save");
      if (older == null) {
        tool = ip + "tables";
        older = HostToolRunner.lines(tool + "-save");
      }
    }
    if (rules == null && older == null) {
      return null;
    }
    var found = new ArrayList<AdvertDroppingChain>();
    found.addAll(rules == null ? List.of() : of(rules, advert, ""));
    found.addAll(older == null ? List.of() : of(older, advert, tool));
    return found;
  }

  /**
   * Returns the chains to blame when adverts are known to be dropped: the certain ones, or else the
   * only possible one. The list is empty if the cause is unclear.
   */
  public static List<AdvertDroppingChain> toBlame(@Nullable List<AdvertDroppingChain> all) {
    if (all == null) {
      return List.of();
    }
    List<AdvertDroppingChain> certain = all.stream().filter(AdvertDroppingChain::certain).toList();
    return certain.isEmpty() && all.size() == 1 ? all : certain;
  }

  /** Returns whether iptables-legacy has tables, whose rules nft(8) does not show. */
  private static boolean hasLegacyRules(String ip) {
    try {
      return !Files.readString(Path.of("/proc/thread-self/net/" + ip + "_tables_names")).isBlank();
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Finds the dropping chains in the output of {@code nft list ruleset} or {@code iptables-save}.
   *
   * @param tool the command that changes iptables rules, such as {@code iptables}; unused for
   *     nftables
   */
  static List<AdvertDroppingChain> of(List<String> lines, Advert advert, String tool) {
    List<NetfilterChain> chains = NetfilterChain.parse(lines);
    var walk = new Walk(chains, advert);
    var found = new ArrayList<AdvertDroppingChain>();
    for (NetfilterChain chain : chains) {
      if (!chain.sees(advert)) {
        continue;
      }
      Set<Outcome> outcomes = walk.through(chain);
      if (outcomes.remove(Outcome.RETURNED)) {
        outcomes.add(chain.drops() ? Outcome.DROPPED : Outcome.ACCEPTED);
      }
      if (outcomes.contains(Outcome.DROPPED)) {
        found.add(of(chain, outcomes.size() == 1, advert, tool));
      }
    }
    return found;
  }

  private static AdvertDroppingChain of(
      NetfilterChain chain, boolean certain, Advert advert, String tool) {
    if (chain.iptables()) {
      String table = chain.table().equals("filter") ? "" : " -t " + chain.table();
      return new AdvertDroppingChain(
          tool + " table " + chain.table() + ", chain " + chain.name(),
          certain,
          tool + table + " -S " + chain.name(),
          tool + table + " -I " + chain.name() + " -p 112 -j ACCEPT");
    }
    String path = chain.table() + " " + chain.name();
    String protocol = advert.ipv6 ? "ip6 nexthdr 112" : "ip protocol 112";
    return new AdvertDroppingChain(
        "table " + chain.table() + ", chain " + chain.name(),
        certain,
        "nft list chain " + path,
        // Only firewalld may change its table.
        chain.table().equals(FIREWALLD) && advert.incoming
            ? OPEN_FIREWALLD
            : "nft insert rule " + path + " " + protocol + " accept");
  }

  /** Follows an advert through chains that call each other. */
  private static final class Walk {
    private final Advert advert;
    private final Map<String, NetfilterChain> chains = new HashMap<>();

    /** Caches the possible outcomes of each chain that another chain calls. */
    private final Map<String, Set<Outcome>> known = new HashMap<>();

    Walk(List<NetfilterChain> all, Advert advert) {
      this.advert = advert;
      all.forEach(chain -> chains.put(chain.table() + " " + chain.name(), chain));
    }

    /**
     * Returns the possible outcomes for the advert in a chain. {@link Outcome#RETURNED} means that
     * the advert returns or reaches the end of the chain.
     */
    Set<Outcome> through(NetfilterChain chain) {
      Set<Outcome> possible = EnumSet.noneOf(Outcome.class);
      for (String text : chain.rules()) {
        for (AdvertRuleEvaluator.Verdict verdict :
            AdvertRuleEvaluator.evaluate(text, chain.iptables(), advert)) {
          Set<Outcome> outcomes = outcomes(chain, verdict);
          boolean goesOn =
              outcomes.isEmpty() || (!verdict.leavesChain() && outcomes.remove(Outcome.RETURNED));
          possible.addAll(outcomes);
          if (verdict.certain() && !goesOn) {
            return possible;
          }
        }
      }
      possible.add(Outcome.RETURNED);
      return possible;
    }

    private Set<Outcome> outcomes(NetfilterChain from, AdvertRuleEvaluator.Verdict verdict) {
      Outcome outcome = verdict.outcome();
      if (outcome != null) {
        return EnumSet.of(outcome);
      }
      String name = from.table() + " " + verdict.chain();
      NetfilterChain next = chains.get(name);
      if (next == null) {
        return EnumSet.noneOf(Outcome.class); // a target such as LOG, which decides nothing
      }
      Set<Outcome> before = known.get(name);
      if (before == null) {
        known.put(name, EnumSet.noneOf(Outcome.class)); // the kernel allows no cycles
        before = through(next);
        known.put(name, before);
      }
      return before.isEmpty() ? EnumSet.noneOf(Outcome.class) : EnumSet.copyOf(before);
    }
  }

  /** Returns the commands that let adverts pass all these chains, also after a reboot. */
  public static String permanentRemedy(List<AdvertDroppingChain> chains) {
    String commands =
        chains.stream()
            .map(AdvertDroppingChain::remedy)
            .distinct()
            .collect(Collectors.joining("; "));
    return commands.equals(OPEN_FIREWALLD) ? commands : PersistentFixCommands.firewall(commands);
  }
}
