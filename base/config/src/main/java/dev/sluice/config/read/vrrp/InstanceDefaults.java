package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_MCAST_GROUP4;
import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_MCAST_GROUP6;
import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_STRICT;
import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_VERSION;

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
    if (b.peers.isEmpty() || b.unicastSource == null || b.unicastSource.equals(member.address())) {
      transport(b);
    }
    boolean program = tracksProgram(b);
    int priority = program ? EQUAL_PRIORITY : member.priority();
    if (b.priority == null && context.useDefault(b, "priority", priority)) {
      b.priority = priority;
      b.priorityWritten = true;
    }
    if (program
        && b.fastRelease == null
        && member.peers().size() == 1
        && context.useDefault(b, "fast_release", "on")) {
      b.fastRelease = true;
    }
    timers(b);
    boolean canGiveWay =
        !member.peers().isEmpty() && !Objects.equals(b.priority, 255) && !b.addresses.isEmpty();
    if (b.trackQuorum == null && canGiveWay && context.useDefault(b, "track_quorum", "on")) {
      b.trackQuorum = true;
    }
  }

  private boolean tracksProgram(InstanceBuilder b) {
    return !b.trackers.programs.isEmpty()
        || groups.stream()
            .filter(group -> !group.trackers.programs.isEmpty())
            .flatMap(group -> group.members.stream())
            .anyMatch(name -> name.text().equals(b.name));
  }

  private void transport(InstanceBuilder b) {
    boolean unicast = !needsMulticast(b) && isOnDirectorInterface(b);
    b.onDirectorInterface =
        unicast || b.interfaceName == null || b.interfaceName.text().equals(member.interfaceName());
    if (b.interfaceName == null) {
      defaultInterface(b);
    }
    if (!unicast
        || !b.peers.stream().map(UnicastPeer::address).allMatch(member.peers()::contains)) {
      return;
    }
    if (b.unicastSource == null
        && context.useDefault(b, "unicast_src_ip", Addresses.text(member.address()))) {
      b.unicastSource = member.address();
    }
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
        || b.ipv6() != (member.address() instanceof Inet6Address)
        || b.multicastGroup != null
        || b.multicastSource != null
        || (b.ipv6() ? global.has(VRRP_MCAST_GROUP6) : global.has(VRRP_MCAST_GROUP4))
        || (b.strict != null ? b.strict : global.get(VRRP_STRICT))
        || ((b.vmac != null || b.ipvlan != null) && !b.transmitOnBase);
  }

  /** Adverts to a director's address would not arrive on any other interface. */
  private boolean isOnDirectorInterface(InstanceBuilder b) {
    if (b.interfaceName == null) {
      return true;
    }
    if (member.interfaceName() != null) {
      return member.interfaceName().equals(b.interfaceName.text());
    }
    boolean likely =
        b.addresses.stream()
            .filter(
                vip -> vip.device() == null && vip.prefixLength() < Addresses.width(vip.address()))
            .findFirst()
            .map(vip -> sameSubnet(vip.address(), member.address(), vip.prefixLength()))
            .orElse(true);
    noteAssumption(b, likely ? " is on " : " is not on ", b.interfaceName.text());
    return likely;
  }

  private void defaultInterface(InstanceBuilder b) {
    String name = Objects.requireNonNullElse(member.interfaceName(), ASSUMED_INTERFACE);
    if (member.interfaceName() == null) {
      noteAssumption(b, " is on ", name);
    }
    // Adverts to an address on lo may arrive on any interface.
    if (!name.equals("lo") && context.useDefault(b, "interface", name)) {
      b.interfaceName = word(name);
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
        b.authType != null
            || b.addresses.isEmpty()
            || (b.advertInterval != null && b.advertInterval.compareTo(LONGEST_V3_INTERVAL) > 0);
    if (b.version == null
        && !global.has(VRRP_VERSION)
        && !needsVersion2
        && context.useDefault(b, "version", 3)) {
      b.version = 3;
    }
    int version = b.version != null ? b.version : b.ipv6() ? 3 : global.get(VRRP_VERSION);
    if (version == 3
        && b.advertInterval == null
        && context.useDefault(b, "advert_int", ADVERT_INTERVAL.toMillis() / 1000.0)) {
      b.advertInterval = ADVERT_INTERVAL;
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
