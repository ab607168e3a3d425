package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_MCAST_GROUP4;
import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_MCAST_GROUP6;
import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_VERSION;
import static dev.sluice.config.read.vrrp.AdvertKeywords.AUTH_TYPE;
import static dev.sluice.config.read.vrrp.ElectionKeywords.FAST_RELEASE;
import static dev.sluice.config.read.vrrp.ElectionKeywords.STRICT_MODE;
import static dev.sluice.config.read.vrrp.ElectionKeywords.TRACK_QUORUM;
import static dev.sluice.config.read.vrrp.InstanceKeywords.ADVERT_INT;
import static dev.sluice.config.read.vrrp.InstanceKeywords.INTERFACE;
import static dev.sluice.config.read.vrrp.InstanceKeywords.PRIORITY;
import static dev.sluice.config.read.vrrp.InstanceKeywords.VERSION;
import static dev.sluice.config.read.vrrp.LinkKeywords.USE_IPVLAN;
import static dev.sluice.config.read.vrrp.LinkKeywords.USE_VMAC;
import static dev.sluice.config.read.vrrp.LinkKeywords.VMAC_XMIT_BASE;
import static dev.sluice.config.read.vrrp.SyncGroupKeywords.MEMBERS;
import static dev.sluice.config.read.vrrp.TransportKeywords.MCAST_DST_IP;
import static dev.sluice.config.read.vrrp.TransportKeywords.MCAST_SRC_IP;
import static dev.sluice.config.read.vrrp.TransportKeywords.UNICAST_SRC_IP;

import dev.sluice.config.OwnAddress;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.cluster.Member;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Addresses;
import java.math.BigInteger;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The defaults of a {@code vrrp_instance} in a cluster.
 *
 * <p>Directors that disagree on the version or on unicast both become master. So the defaults
 * depend only on the file and on the interface of the director's address, never on other addresses,
 * which may come late at boot.
 */
public final class InstanceDefaults {
  /** Three of them and the skew stay below one second, when a client repeats its SYN. */
  private static final Duration ADVERT_INTERVAL = Duration.ofMillis(250);

  private static final Duration LONGEST_V3_INTERVAL = Duration.ofMillis(40_950);
  private static final String ASSUMED_INTERFACE = "eth0";

  /**
   * With {@code track_program}. The program's connections cannot follow the VIP, so a director that
   * returns must not preempt; {@code nopreempt} would also keep it from relieving a lowered master.
   */
  private static final int EQUAL_PRIORITY = 150;

  private final Member member;
  private final List<SyncGroupBuilder> groups;
  private final Values global;
  private final Context context;

  public InstanceDefaults(Member member, ConfigurationBuilder config, Context context) {
    this.member = member;
    this.groups = config.syncGroups;
    this.global = config.global;
    this.context = context;
  }

  public void apply(InstanceBuilder b) {
    refuseMovingDirectorAddress(b);
    if (b.peers.isEmpty()
        || !b.has(UNICAST_SRC_IP)
        || b.get(UNICAST_SRC_IP).equals(member.address())) {
      transport(b);
    }
    boolean program = tracksProgram(b);
    context.useDefault(b, PRIORITY, program ? EQUAL_PRIORITY : member.priority());
    if (program && member.peers().size() == 1) {
      context.useDefault(b, FAST_RELEASE, true);
    }
    timers(b);
    boolean canGiveWay =
        !member.peers().isEmpty() && b.get(PRIORITY) != 255 && !b.addresses.isEmpty();
    if (canGiveWay) {
      context.useDefault(b, TRACK_QUORUM, true);
    }
  }

  private boolean tracksProgram(InstanceBuilder b) {
    return !b.trackers.programs.isEmpty()
        || groups.stream()
            .filter(group -> !group.trackers.programs.isEmpty())
            .flatMap(group -> group.concat(MEMBERS).stream())
            .anyMatch(name -> name.text().equals(b.name));
  }

  private void transport(InstanceBuilder b) {
    boolean unicast = !needsMulticast(b) && isOnDirectorInterface(b);
    b.onDirectorInterface =
        unicast || !b.has(INTERFACE) || b.get(INTERFACE).text().equals(member.interfaceName());
    if (!b.has(INTERFACE) && !(b.has(InstanceKeywords.VRF) && (unicast || !b.peers.isEmpty()))) {
      defaultInterface(b);
    }
    if (!unicast
        || !b.peers.stream().map(UnicastPeer::address).allMatch(member.peers()::contains)) {
      return;
    }
    context.useDefault(b, UNICAST_SRC_IP, member.address());
    String block =
        member.peers().stream()
            .map(Addresses::text)
            .collect(Collectors.joining("\n", "{\n", "\n}"));
    if (b.peers.isEmpty() && context.useDefault(b, "unicast_peer", block)) {
      b.unicastAt = member.at();
      for (InetAddress peer : member.peers()) {
        b.peers.add(new UnicastPeer(peer, 0, 255));
        b.peerWords.add(word(Addresses.text(peer)));
      }
    }
  }

  private boolean needsMulticast(InstanceBuilder b) {
    return member.peers().isEmpty()
        || InstanceKeywords.ipv6(b) != (member.address() instanceof Inet6Address)
        || b.has(MCAST_DST_IP)
        || b.has(MCAST_SRC_IP)
        || (InstanceKeywords.ipv6(b)
            ? global.has(VRRP_MCAST_GROUP6)
            : global.has(VRRP_MCAST_GROUP4))
        || b.get(STRICT_MODE)
        || ((b.has(USE_VMAC) || b.has(USE_IPVLAN)) && !b.get(VMAC_XMIT_BASE));
  }

  /** Adverts to a director's address would not arrive on any other interface. */
  private boolean isOnDirectorInterface(InstanceBuilder b) {
    if (!b.has(INTERFACE)) {
      return true;
    }
    if (member.interfaceName() != null) {
      return member.interfaceName().equals(b.get(INTERFACE).text());
    }
    boolean likely =
        b.addresses.stream()
            .filter(
                vip -> vip.device() == null && vip.prefixLength() < Addresses.width(vip.address()))
            .findFirst()
            .map(vip -> sameSubnet(vip.address(), member.address(), vip.prefixLength()))
            .orElse(true);
    noteAssumption(b, likely ? " is on " : " is not on ", b.get(INTERFACE).text());
    return likely;
  }

  private void defaultInterface(InstanceBuilder b) {
    String name = Objects.requireNonNullElse(member.interfaceName(), ASSUMED_INTERFACE);
    if (member.interfaceName() == null) {
      noteAssumption(b, " is on ", name);
    }
    // Adverts to an address on lo may arrive on any interface.
    if (!name.equals("lo") && context.useDefault(b, INTERFACE, word(name))) {
      b.addresses.stream()
          .filter(vip -> vip.device() == null)
          .forEach(vip -> lintNetwork(b, vip, name));
    }
  }

  private void noteAssumption(InstanceBuilder b, String relation, String device) {
    context
        .reader()
        .expanded()
        .addDefault(b, "# assuming that " + Addresses.text(member.address()) + relation + device);
  }

  private void lintNetwork(InstanceBuilder b, VirtualAddress vip, String device) {
    List<String> attached =
        context.environment().ownAddresses().stream()
            .filter(own -> !own.address().equals(vip.address()))
            .filter(own -> sameSubnet(own.address(), vip.address(), own.prefixLength()))
            .map(OwnAddress::interfaceName)
            .toList();
    if (member.interfaceName() != null && !attached.isEmpty() && !attached.contains(device)) {
      context
          .diagnostics()
          .warning(
              b.at,
              "vip-network",
              Addresses.text(vip.address()) + " belongs to the network of " + attached.getFirst(),
              "it is added to " + device + ", which has the director's address",
              "write 'dev " + attached.getFirst() + "' after the address");
    }
  }

  private void timers(InstanceBuilder b) {
    boolean needsVersion2 =
        b.has(AUTH_TYPE)
            || b.addresses.isEmpty()
            || b.get(ADVERT_INT).compareTo(LONGEST_V3_INTERVAL) > 0;
    if (!global.has(VRRP_VERSION) && !needsVersion2) {
      context.useDefault(b, VERSION, 3);
    }
    if (b.get(VERSION) == 3 || (!b.has(VERSION) && InstanceKeywords.ipv6(b))) {
      context.useDefault(b, ADVERT_INT, ADVERT_INTERVAL);
    }
  }

  private void refuseMovingDirectorAddress(InstanceBuilder b) {
    Stream.concat(b.addresses.stream(), b.excluded.stream())
        .map(VirtualAddress::address)
        .filter(vip -> vip.equals(member.address()) || member.others().contains(vip))
        .forEach(vip ->
            context
                .diagnostics()
                .refused(
                    b.at,
                    "cluster",
                    Addresses.text(vip)
                        + " is both a director's address and a virtual address of "
                        + b.name,
                    "the daemon does not start",
                    "give each director an address that never moves"));
  }

  private static boolean sameSubnet(InetAddress a, InetAddress b, int prefixLength) {
    return Addresses.width(a) == Addresses.width(b)
        && new BigInteger(1, a.getAddress()).xor(new BigInteger(1, b.getAddress())).bitLength()
            <= Addresses.width(a) - prefixLength;
  }

  private Word word(String text) {
    return new Word(text, member.at().line(), member.at().from(), member.at().to(), false);
  }
}
