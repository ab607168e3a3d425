package dev.sluice.diagnose.firewall;

import static dev.sluice.diagnose.firewall.Packet.VRRP;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.diagnose.firewall.Chain.Table;
import dev.sluice.diagnose.firewall.Packet.Path;
import dev.sluice.diagnose.firewall.Packet.Phase;
import dev.sluice.diagnose.firewall.Rule.Change;
import dev.sluice.diagnose.firewall.Rule.Verdict;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.PersistentFixCommands;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A chain of this host's firewall that drops, or may drop, traffic that a director needs: VRRP
 * adverts, connection sync, or the clients of a server on this host.
 *
 * @param location the table and the chain, such as {@code table inet filter, chain input}
 * @param certain whether the chain drops the traffic for sure; false if that depends on a rule that
 *     is not understood, or on unknown properties of the packets
 * @param proof the command that shows the chain
 * @param remedy the command that lets the traffic pass, for the program that manages the chain
 */
public record DroppingChain(String location, boolean certain, String proof, String remedy) {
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

    private Packet packet() {
      InetAddress to =
          unicast ? destination : InetAddress.ofLiteral(ipv6 ? "ff02::12" : "224.0.0.18");
      Ranges mayBeReply = unicast && !unanswered ? Field.STATE.of("established") : Ranges.NONE;
      return Packet.of(incoming ? Path.INPUT : Path.OUTPUT, ipv6, VRRP, Phase.FIRST, Field.SOURCE)
          .with(incoming ? Field.IN_DEVICE : Field.OUT_DEVICE, device)
          .with(Field.DESTINATION, to == null ? null : Ranges.of(to))
          .with(Field.DESTINATION_TYPE, !unicast ? "multicast" : incoming ? "local" : "unicast")
          .with(Field.PACKET_TYPE, unicast ? "host" : "multicast")
          .with(Field.STATE, Field.STATE.of("new").or(mayBeReply));
    }
  }

  /**
   * The traffic that a remedy admits.
   *
   * @param protocol such as {@code tcp}; {@code vrrp}; or {@code lo} for all from that interface
   * @param peer the other end, or null for everybody
   */
  record Opening(String protocol, int port, @Nullable InetAddress peer) {}

  /** Returns the chains that may drop these adverts, or null if that is unknown. */
  public static @Nullable List<DroppingChain> ofAdverts(Firewall firewall, Advert advert) {
    var opening = new Opening("vrrp", 0, advert.incoming ? advert.sender : advert.destination);
    List<DroppingChain> found = find(firewall, advert.packet(), advert.sender, opening);
    return found.isEmpty() && firewall.unreadable() != null ? null : found;
  }

  /**
   * Returns the chains that may drop what a director sends to a port of another one.
   *
   * @param device the interface toward the peer, or null if it is not known
   */
  public static List<DroppingChain> betweenDirectors(
      Firewall firewall,
      Protocol protocol,
      InetAddress own,
      InetSocketAddress peer,
      @Nullable String device) {
    InetAddress other = peer.getAddress();
    var opening = new Opening(protocol.name().toLowerCase(Locale.ROOT), peer.getPort(), other);
    Packet in = Packet.opening(Path.INPUT, protocol.number(), own, peer.getPort());
    Packet out = Packet.opening(Path.OUTPUT, protocol.number(), other, peer.getPort());
    return Stream.concat(
            find(firewall, in.with(Field.IN_DEVICE, device), other, opening).stream(),
            find(firewall, out.with(Field.OUT_DEVICE, device), own, opening).stream())
        .toList();
  }

  /** Returns the chains that may drop TCP clients of a server here, or of its {@code diversion}. */
  public static List<DroppingChain> ofLocalServer(
      Firewall firewall, InetAddress server, int port, Firewall.@Nullable Diversion diversion) {
    int to = diversion == null ? port : diversion.port();
    Packet packet =
        diversion == null || diversion.receiver().isEmpty()
            ? Packet.opening(Path.INPUT, Protocol.TCP.number(), server, to)
            : Packet.opening(Path.REPLY_IN, Protocol.TCP.number(), server, to)
                .with(Field.DESTINATION, Ranges.ALL)
                .with(Field.STATUS, "dnat");
    return find(firewall, packet, null, new Opening("tcp", to, null));
  }

  /**
   * Returns the chains that may drop TCP requests which the plane hands to the kernel for IPsec.
   */
  public static List<DroppingChain> ofEncrypted(Firewall firewall, InetAddress server, int port) {
    Packet packet = Packet.opening(Path.REPLY_IN, Protocol.TCP.number(), server, port);
    return find(firewall, packet.with(Field.IN_DEVICE, "lo"), null, new Opening("lo", 0, null));
  }

  private static List<DroppingChain> find(
      Firewall firewall, Packet packet, @Nullable InetAddress sender, Opening opening) {
    Ranges senders = sender == null ? ClientPaths.anyClient(packet.ipv6()) : Ranges.of(sender);
    var walk = new ChainWalk(firewall, packet, List.of());
    var found = new ArrayList<DroppingChain>();
    for (Chain chain : firewall.chains(packet.path(), packet.ipv6())) {
      // A chain behind one that drops everything needs its own remedy.
      walk.passed = Map.of(new ChainWalk.State(null, false), senders);
      walk.events.clear();
      Ranges blocked =
          chain.table().family.equals("bridge") ? null : walk.run(List.of(chain)).blocked();
      if (blocked != null && walk.events.stream().anyMatch(DroppingChain::mayDrop)) {
        Table table = chain.table();
        String proof =
            table.isNft()
                ? "nft list chain %s %s %s".formatted(table.family, table.name, chain.name())
                : iptables(table) + " -S " + chain.name();
        boolean certain = senders.minus(blocked).isEmpty();
        found.add(new DroppingChain(chain.location(), certain, proof, remedy(chain, opening)));
      }
    }
    return found;
  }

  private static boolean mayDrop(ChainWalk.Event event) {
    return event.step().equals(Verdict.DROP)
        || (event.step() instanceof Change change && change.effect() == Rule.Effect.UNKNOWN);
  }

  private static String iptables(Table table) {
    return table.tool + (table.name.equals("filter") ? "" : " -t " + table.name);
  }

  /** Returns the command that opens a chain. Names show only which program manages the chain. */
  static String remedy(Chain chain, Opening what) {
    Table table = chain.table();
    boolean input = chain.hook().equals("input");
    boolean vrrp = what.protocol.equals("vrrp");
    boolean loopback = what.protocol.equals("lo");
    boolean firewalld = table.name.equals("firewalld") || table.chains.containsKey("INPUT_ZONES");
    if (firewalld && (input || loopback)) {
      String port = "--add-port=" + what.port + "/" + what.protocol;
      return "firewall-cmd --permanent %s && firewall-cmd --reload"
          .formatted(
              vrrp ? "--add-protocol=vrrp" : loopback ? "--zone=trusted --add-interface=lo" : port);
    }
    if (table.chains.keySet().stream().anyMatch(name -> name.matches("ufw6?-user-input"))) {
      String peer = what.peer == null ? "any" : Addresses.text(what.peer);
      String group = table.family.equals("ip6") ? "ff02::12" : "224.0.0.18";
      String to = vrrp && what.peer == null ? group : input ? "any" : peer;
      String allow =
          input
              ? "ufw allow"
              : chain.hook().equals("forward") ? "ufw route allow" : "ufw allow out";
      String rule = " from %s to %s".formatted(input ? peer : "any", to);
      // Before version 0.36.2, ufw cannot name VRRP.
      return allow
          + (loopback
              ? " in on lo"
              : vrrp ? rule : " proto " + what.protocol + rule + " port " + what.port);
    }
    if (table.isNft()) {
      String test =
          loopback ? "iif lo" : vrrp ? "meta l4proto 112" : what.protocol + " dport " + what.port;
      return "nft insert rule %s %s %s %s accept"
          .formatted(table.family, table.name, chain.name(), test);
    }
    String test =
        loopback ? "-i lo" : vrrp ? "-p 112" : "-p " + what.protocol + " --dport " + what.port;
    return "%s -I %s %s -j ACCEPT".formatted(iptables(table), chain.name(), test);
  }

  /**
   * Returns the chains to blame when packets are known to be dropped: the certain ones, or else the
   * only possible one. The list is empty if the cause is unclear.
   */
  public static List<DroppingChain> toBlame(@Nullable List<DroppingChain> all) {
    if (all == null) {
      return List.of();
    }
    List<DroppingChain> certain = all.stream().filter(DroppingChain::certain).toList();
    return certain.isEmpty() && all.size() == 1 ? all : certain;
  }

  /** Returns the commands that let the traffic pass all these chains, also after a reboot. */
  public static String permanentRemedy(List<DroppingChain> chains) {
    return permanent(chains.stream().map(DroppingChain::remedy).distinct().toList());
  }

  static String permanent(List<String> commands) {
    String all = String.join("; ", commands);
    boolean saved = commands.stream().allMatch(command -> command.matches("(ufw|firewall-cmd) .*"));
    return saved ? all : PersistentFixCommands.firewall(all);
  }
}
