package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_MCAST_GROUP4;
import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_MCAST_GROUP6;
import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_VERSION;
import static dev.sluice.config.read.vrrp.AdvertKeywords.AUTH_TYPE;
import static dev.sluice.config.read.vrrp.AdvertTransportKeywords.MCAST_DST_IP;
import static dev.sluice.config.read.vrrp.AdvertTransportKeywords.MCAST_SRC_IP;
import static dev.sluice.config.read.vrrp.AdvertTransportKeywords.UNICAST_SRC_IP;
import static dev.sluice.config.read.vrrp.BasicInstanceKeywords.ADVERT_INT;
import static dev.sluice.config.read.vrrp.BasicInstanceKeywords.INTERFACE;
import static dev.sluice.config.read.vrrp.BasicInstanceKeywords.PRIORITY;
import static dev.sluice.config.read.vrrp.BasicInstanceKeywords.VERSION;
import static dev.sluice.config.read.vrrp.ElectionKeywords.FAST_RELEASE;
import static dev.sluice.config.read.vrrp.ElectionKeywords.STRICT_MODE;
import static dev.sluice.config.read.vrrp.ElectionKeywords.TRACK_QUORUM;
import static dev.sluice.config.read.vrrp.InstanceLinkKeywords.USE_IPVLAN;
import static dev.sluice.config.read.vrrp.InstanceLinkKeywords.USE_VMAC;
import static dev.sluice.config.read.vrrp.InstanceLinkKeywords.VMAC_XMIT_BASE;
import static dev.sluice.config.read.vrrp.SyncGroupKeywords.MEMBERS;

import dev.sluice.config.HostAddress;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.cluster.LocalDirector;
import dev.sluice.config.read.service.VirtualServerBuilder;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.linux.Addresses;
import java.math.BigInteger;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Applies the defaults that a {@code cluster} block gives a {@code vrrp_instance}: its interface,
 * unicast peers, priority, version and advert interval, among others. {@code ClusterBlock} calls it
 * after parsing.
 *
 * <p>Directors that disagree on the version or on unicast both become master. So the defaults
 * depend only on the file and on the interface of the director's address, never on other addresses,
 * which may appear late at boot.
 */
public final class ClusterInstanceDefaults {
  /**
   * The default advert interval. Three intervals plus the skew time stay below one second, after
   * which a client retransmits its SYN.
   */
  private static final Duration ADVERT_INTERVAL = Duration.ofMillis(250);

  private static final Duration MAX_V3_INTERVAL = Duration.ofMillis(40_950);
  private static final String ASSUMED_INTERFACE = "eth0";

  /**
   * The priority of all directors if the instance has {@code track_program}. The tracked program's
   * connections cannot follow the VIP, so a director that returns must not preempt. Equal
   * priorities achieve that. {@code nopreempt} is unsuitable, because it would also prevent a
   * takeover from a master whose program has failed.
   */
  private static final int EQUAL_PRIORITY = 150;

  private final LocalDirector localDirector;
  private final List<SyncGroupBuilder> groups;
  private final List<VirtualServerBuilder> services;
  private final ParsedValues global;
  private final ParseContext context;

  public ClusterInstanceDefaults(
      LocalDirector localDirector, ConfigurationBuilder config, ParseContext context) {
    this.localDirector = localDirector;
    this.groups = config.syncGroups;
    this.services = config.virtualServers;
    this.global = config.global;
    this.context = context;
  }

  /** Applies the defaults to all instances of the file. */
  public void apply(Collection<VrrpInstanceBuilder> instances) {
    Set<String> withOwnInterface =
        instances.stream()
            .filter(b -> b.has(INTERFACE))
            .map(b -> b.name)
            .collect(Collectors.toSet());
    instances.forEach(this::apply);
    // An interface with a VIP is more than a cable between the directors: its loss stays a fault.
    Set<String> withVips = new HashSet<>();
    instances.forEach(b -> devicesOfVips(b).forEach(withVips::add));
    Set<String> candidates =
        instances.stream()
            .filter(b -> b.has(INTERFACE) && !withOwnInterface.contains(b.name))
            .filter(b -> !withVips.contains(b.get(INTERFACE).text()))
            // Copies would hide a network that rejects the virtual MAC.
            .filter(b -> !b.addresses.isEmpty() && !b.has(USE_VMAC) && !b.has(USE_IPVLAN))
            .map(b -> b.name)
            .collect(Collectors.toSet());
    if (candidates.isEmpty() || hasServersOnDirectorInterface()) {
      return;
    }
    for (VrrpInstanceBuilder b : instances) {
      // The adverts of any other member would keep the group from a peer that still has its link.
      if (!localDirector.peers().isEmpty()
          && candidates.contains(b.name)
          && groupMembers(b).allMatch(candidates::contains)) {
        b.secondPath = b.addresses.getFirst().device();
        context
            .reader()
            .expanded()
            .addDefault(
                b, "# with the cluster block, adverts have a second path on " + b.secondPath);
      }
    }
  }

  /**
   * Returns whether the adverts share their network with real servers. Their silence must then move
   * the VIP, because the master may have lost the servers, and no probe runs without sync.
   */
  private boolean hasServersOnDirectorInterface() {
    List<Net> networks =
        context.environment().hostAddresses().stream()
            .filter(own -> own.interfaceName().equals(localDirector.interfaceName()))
            .map(own -> Net.around(own.address(), own.prefixLength()))
            .toList();
    return services.stream()
        .flatMap(VirtualServerBuilder::serverAddresses)
        .filter(server -> networks.stream().anyMatch(network -> network.contains(server)))
        .anyMatch(server ->
            !server.equals(localDirector.address()) && !localDirector.others().contains(server));
  }

  private static Stream<String> devicesOfVips(VrrpInstanceBuilder b) {
    String own = Objects.requireNonNullElse(BasicInstanceKeywords.interfaceName(b), "");
    return Stream.of(b.addresses, b.excluded, b.addressesWithErrors)
        .flatMap(List::stream)
        .map(vip -> Objects.requireNonNullElse(vip.device(), own));
  }

  private Stream<String> groupMembers(VrrpInstanceBuilder b) {
    return groups.stream()
        .map(group -> group.concat(MEMBERS).stream().map(ConfigToken::text).toList())
        .filter(members -> members.contains(b.name))
        .flatMap(List::stream);
  }

  private void apply(VrrpInstanceBuilder b) {
    refuseMovingDirectorAddress(b);
    if (b.peers.isEmpty()
        || !b.has(UNICAST_SRC_IP)
        || b.get(UNICAST_SRC_IP).equals(localDirector.address())) {
      applyTransportDefaults(b);
    }
    boolean program = tracksProgram(b);
    context.useDefault(b, PRIORITY, program ? EQUAL_PRIORITY : localDirector.priority());
    if (program && localDirector.peers().size() == 1) {
      context.useDefault(b, FAST_RELEASE, true);
    }
    applyVersionAndInterval(b);
    boolean canStepDown =
        !localDirector.peers().isEmpty() && b.get(PRIORITY) != 255 && !b.addresses.isEmpty();
    if (canStepDown) {
      context.useDefault(b, TRACK_QUORUM, true);
    }
  }

  private boolean tracksProgram(VrrpInstanceBuilder b) {
    return !b.trackers.programs.isEmpty()
        || groups.stream()
            .filter(group -> !group.trackers.programs.isEmpty())
            .flatMap(group -> group.concat(MEMBERS).stream())
            .anyMatch(name -> name.text().equals(b.name));
  }

  private void applyTransportDefaults(VrrpInstanceBuilder b) {
    boolean unicast = !needsMulticast(b) && isOnDirectorInterface(b);
    b.onDirectorInterface =
        unicast
            || !b.has(INTERFACE)
            || b.get(INTERFACE).text().equals(localDirector.interfaceName());
    if (!b.has(INTERFACE)
        && !(b.has(BasicInstanceKeywords.VRF) && (unicast || !b.peers.isEmpty()))) {
      applyDefaultInterface(b);
    }
    if (!unicast
        || !b.peers.stream().map(UnicastPeer::address).allMatch(localDirector.peers()::contains)) {
      return;
    }
    context.useDefault(b, UNICAST_SRC_IP, localDirector.address());
    String block =
        localDirector.peers().stream()
            .map(Addresses::text)
            .collect(Collectors.joining("\n", "{\n", "\n}"));
    if (b.peers.isEmpty() && context.useDefault(b, "unicast_peer", block)) {
      b.unicastAt = localDirector.at();
      for (InetAddress peer : localDirector.peers()) {
        b.peers.add(new UnicastPeer(peer, 0, 255));
        b.peerTokens.add(syntheticToken(Addresses.text(peer)));
      }
    }
  }

  private boolean needsMulticast(VrrpInstanceBuilder b) {
    return localDirector.peers().isEmpty()
        || BasicInstanceKeywords.usesIpv6(b) != (localDirector.address() instanceof Inet6Address)
        || b.has(MCAST_DST_IP)
        || b.has(MCAST_SRC_IP)
        || (BasicInstanceKeywords.usesIpv6(b)
            ? global.has(VRRP_MCAST_GROUP6)
            : global.has(VRRP_MCAST_GROUP4))
        || b.get(STRICT_MODE)
        || ((b.has(USE_VMAC) || b.has(USE_IPVLAN)) && !b.get(VMAC_XMIT_BASE));
  }

  /**
   * Returns whether the instance uses the interface that has the director's address. Unicast
   * adverts to that address would not arrive on any other interface. If the file is checked on
   * another host, the result is guessed from the subnet of a VIP.
   */
  private boolean isOnDirectorInterface(VrrpInstanceBuilder b) {
    if (!b.has(INTERFACE)) {
      return true;
    }
    if (localDirector.interfaceName() != null) {
      return localDirector.interfaceName().equals(b.get(INTERFACE).text());
    }
    boolean likely =
        b.addresses.stream()
            .filter(
                vip -> vip.device() == null && vip.prefixLength() < Addresses.width(vip.address()))
            .findFirst()
            .map(vip -> sameSubnet(vip.address(), localDirector.address(), vip.prefixLength()))
            .orElse(true);
    noteAssumption(b, likely ? " is on " : " is not on ", b.get(INTERFACE).text());
    return likely;
  }

  private void applyDefaultInterface(VrrpInstanceBuilder b) {
    String name = Objects.requireNonNullElse(localDirector.interfaceName(), ASSUMED_INTERFACE);
    if (localDirector.interfaceName() == null) {
      noteAssumption(b, " is on ", name);
    }
    // If the director's address is on lo, adverts may arrive on any interface, so none is set.
    if (!name.equals("lo") && context.useDefault(b, INTERFACE, syntheticToken(name))) {
      b.addresses.stream()
          .filter(vip -> vip.device() == null)
          .forEach(vip -> lintNetwork(b, vip, name));
    }
  }

  private void noteAssumption(VrrpInstanceBuilder b, String relation, String device) {
    context
        .reader()
        .expanded()
        .addDefault(
            b, "# assuming that " + Addresses.text(localDirector.address()) + relation + device);
  }

  private void lintNetwork(VrrpInstanceBuilder b, VirtualAddress vip, String device) {
    List<String> attached =
        context.environment().hostAddresses().stream()
            .filter(own -> !own.address().equals(vip.address()))
            .filter(own -> sameSubnet(own.address(), vip.address(), own.prefixLength()))
            .map(HostAddress::interfaceName)
            .toList();
    if (localDirector.interfaceName() != null
        && !attached.isEmpty()
        && !attached.contains(device)) {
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

  private void applyVersionAndInterval(VrrpInstanceBuilder b) {
    boolean needsVersion2 =
        b.has(AUTH_TYPE)
            || b.addresses.isEmpty()
            || b.get(ADVERT_INT).compareTo(MAX_V3_INTERVAL) > 0;
    if (!global.has(VRRP_VERSION) && !needsVersion2) {
      context.useDefault(b, VERSION, 3);
    }
    if (b.get(VERSION) == 3 || (!b.has(VERSION) && BasicInstanceKeywords.usesIpv6(b))) {
      context.useDefault(b, ADVERT_INT, ADVERT_INTERVAL);
    }
  }

  private void refuseMovingDirectorAddress(VrrpInstanceBuilder b) {
    Stream.concat(b.addresses.stream(), b.excluded.stream())
        .map(VirtualAddress::address)
        .filter(vip -> vip.equals(localDirector.address()) || localDirector.others().contains(vip))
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

  private ConfigToken syntheticToken(String text) {
    return new ConfigToken(
        text, localDirector.at().line(), localDirector.at().from(), localDirector.at().to(), false);
  }
}
