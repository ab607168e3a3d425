package dev.sluice.diagnose.firewall;

import dev.sluice.diagnose.firewall.AdvertRule.Fate;
import dev.sluice.linux.process.ProgramOutput;
import dev.sluice.lvs.Permanent;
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
 * A chain of this machine's firewall that drops VRRP's adverts.
 *
 * @param place the chain's name: {@code table inet filter, chain input}
 * @param certain whether it drops them for sure; else it may, by a rule that is not understood or
 *     depends on unknown properties
 * @param proof the command that shows the chain
 * @param remedy the command that lets adverts pass it
 */
public record DroppingChain(String place, boolean certain, String proof, String remedy) {
  private static final String FIREWALLD = "inet firewalld";
  private static final String OPEN_FIREWALLD =
      "firewall-cmd --permanent --add-protocol=vrrp && firewall-cmd --reload";

  /**
   * The adverts in question.
   *
   * @param incoming false: our own adverts
   * @param unicast false: sent to the multicast group
   * @param device their interface; null: not known
   * @param sender null: not known
   * @param destination null: the multicast group, or not known
   * @param unanswered whether none has gone the other way, so that conntrack calls them new; false:
   *     not known
   */
  public record Advert(
      boolean incoming,
      boolean ipv6,
      boolean unicast,
      @Nullable String device,
      @Nullable InetAddress sender,
      @Nullable InetAddress destination,
      boolean unanswered) {

    /** Adverts that may or may not belong to an established flow. */
    public Advert(
        boolean incoming,
        boolean ipv6,
        boolean unicast,
        @Nullable String device,
        @Nullable InetAddress sender,
        @Nullable InetAddress destination) {
      this(incoming, ipv6, unicast, device, sender, destination, false);
    }

    /** The same as a backup gets them: it sends none itself. */
    public Advert withoutAnswer() {
      return new Advert(incoming, ipv6, unicast, device, sender, destination, true);
    }
  }

  /**
   * The chains in the calling thread's network namespace; null where its rules cannot be read.
   * Takes some milliseconds.
   */
  public static @Nullable List<DroppingChain> read(Advert advert) {
    List<String> rules = ProgramOutput.lines("nft", "--numeric", "list", "ruleset");
    String ip = advert.ipv6 ? "ip6" : "ip";
    // Where both variants are installed, "iptables" is the one whose rules nft(8) shows.
    String tool = ip + "tables-legacy";
    List<String> older = null;
    if (rules == null || legacy(ip)) {
      older = ProgramOutput.lines(tool + "-save");
      if (older == null) {
        tool = ip + "tables";
        older = ProgramOutput.lines(tool + "-save");
      }
    }
    if (rules == null && older == null) {
      return null;
    }
    var found = new ArrayList<DroppingChain>();
    found.addAll(rules == null ? List.of() : of(rules, advert, ""));
    found.addAll(older == null ? List.of() : of(older, advert, tool));
    return found;
  }

  /**
   * The chains to blame when adverts are known to be dropped: the certain ones, or else the only
   * possible one; none: it is unclear.
   */
  public static List<DroppingChain> toBlame(@Nullable List<DroppingChain> all) {
    if (all == null) {
      return List.of();
    }
    List<DroppingChain> certain = all.stream().filter(DroppingChain::certain).toList();
    return certain.isEmpty() && all.size() == 1 ? all : certain;
  }

  /** Whether there are rules that nft(8) does not show. */
  private static boolean legacy(String ip) {
    try {
      return !Files.readString(Path.of("/proc/thread-self/net/" + ip + "_tables_names")).isBlank();
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Finds the chains in the output of {@code nft list ruleset} or {@code iptables-save}.
   *
   * @param tool the command that changes the latter's rules: {@code iptables}
   */
  static List<DroppingChain> of(List<String> lines, Advert advert, String tool) {
    List<FilterChain> chains = FilterChain.parse(lines);
    var walk = new Walk(chains, advert);
    var found = new ArrayList<DroppingChain>();
    for (FilterChain chain : chains) {
      if (!chain.sees(advert)) {
        continue;
      }
      Set<Fate> fates = walk.through(chain);
      if (fates.remove(Fate.BACK)) {
        fates.add(chain.drops() ? Fate.DROPPED : Fate.ACCEPTED);
      }
      if (fates.contains(Fate.DROPPED)) {
        found.add(of(chain, fates.size() == 1, advert, tool));
      }
    }
    return found;
  }

  private static DroppingChain of(FilterChain chain, boolean certain, Advert advert, String tool) {
    if (chain.iptables()) {
      String table = chain.table().equals("filter") ? "" : " -t " + chain.table();
      return new DroppingChain(
          tool + " table " + chain.table() + ", chain " + chain.name(),
          certain,
          tool + table + " -S " + chain.name(),
          tool + table + " -I " + chain.name() + " -p 112 -j ACCEPT");
    }
    String path = chain.table() + " " + chain.name();
    String protocol = advert.ipv6 ? "ip6 nexthdr 112" : "ip protocol 112";
    return new DroppingChain(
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
    private final Map<String, FilterChain> chains = new HashMap<>();

    /** The possible fates in chains that others call. */
    private final Map<String, Set<Fate>> known = new HashMap<>();

    Walk(List<FilterChain> all, Advert advert) {
      this.advert = advert;
      all.forEach(chain -> chains.put(chain.table() + " " + chain.name(), chain));
    }

    /** The possible fates of the advert in a chain; {@link Fate#BACK}: it reaches the end. */
    Set<Fate> through(FilterChain chain) {
      Set<Fate> possible = EnumSet.noneOf(Fate.class);
      for (String text : chain.rules()) {
        for (AdvertRule.Verdict verdict : AdvertRule.read(text, chain.iptables(), advert)) {
          Set<Fate> fates = fates(chain, verdict);
          boolean goesOn = fates.isEmpty() || (!verdict.leaves() && fates.remove(Fate.BACK));
          possible.addAll(fates);
          if (verdict.certain() && !goesOn) {
            return possible;
          }
        }
      }
      possible.add(Fate.BACK);
      return possible;
    }

    private Set<Fate> fates(FilterChain from, AdvertRule.Verdict verdict) {
      Fate fate = verdict.fate();
      if (fate != null) {
        return EnumSet.of(fate);
      }
      String name = from.table() + " " + verdict.chain();
      FilterChain next = chains.get(name);
      if (next == null) {
        return EnumSet.noneOf(Fate.class); // a target that only takes note of packets
      }
      Set<Fate> before = known.get(name);
      if (before == null) {
        known.put(name, EnumSet.noneOf(Fate.class)); // the kernel allows no circles
        before = through(next);
        known.put(name, before);
      }
      return before.isEmpty() ? EnumSet.noneOf(Fate.class) : EnumSet.copyOf(before);
    }
  }

  /** The commands that let adverts pass all these chains, also after a reboot. */
  public static String permanentRemedy(List<DroppingChain> chains) {
    String commands =
        chains.stream().map(DroppingChain::remedy).distinct().collect(Collectors.joining("; "));
    return commands.equals(OPEN_FIREWALLD) ? commands : Permanent.firewall(commands);
  }
}
