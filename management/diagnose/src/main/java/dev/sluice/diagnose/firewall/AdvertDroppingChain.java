package dev.sluice.diagnose.firewall;

import dev.sluice.diagnose.firewall.RuleEvaluator.Outcome;
import dev.sluice.lvs.PersistentFixCommands;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A chain of this host's firewall that drops, or may drop, VRRP adverts. Dropped adverts cause a
 * split brain. {@link #read} lists the rule set and follows an {@link Advert} through each chain
 * that a hook passes it to, including jumps; {@link RuleEvaluator} evaluates the single rules. The
 * split-brain diagnosis and {@code sluice doctor} use the result.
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
    Firewall firewall = Firewall.read();
    return firewall.listings().isEmpty() ? null : of(firewall, advert);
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

  /** Finds the chains of a firewall that may drop these adverts. */
  static List<AdvertDroppingChain> of(Firewall firewall, Advert advert) {
    Packet packet = Packet.of(advert);
    Ranges senders = advert.sender == null ? Ranges.ALL : Ranges.of(advert.sender);
    var found = new ArrayList<AdvertDroppingChain>();
    for (RuleListing listing : firewall.listings()) {
      var walk = new ChainWalk(listing, packet, _ -> false);
      for (NetfilterChain chain : listing.baseChains(packet)) {
        Set<Boolean> drops =
            walk.fromHook(chain).stream()
                .filter(ending -> !ending.sources().and(senders).isEmpty())
                .map(ending -> ending.outcome() == Outcome.DROPPED)
                .collect(Collectors.toSet());
        if (drops.contains(true)) {
          found.add(of(chain, drops.size() == 1, advert, listing.tool()));
        }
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
