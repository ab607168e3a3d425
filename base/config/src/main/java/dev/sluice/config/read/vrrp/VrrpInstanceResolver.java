package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_MCAST_GROUP4;
import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_MCAST_GROUP6;
import static dev.sluice.config.read.vrrp.AdvertTransportKeywords.MCAST_DST_IP;
import static dev.sluice.config.read.vrrp.BasicInstanceKeywords.ADVERT_INT;
import static dev.sluice.config.read.vrrp.BasicInstanceKeywords.INTERFACE;
import static dev.sluice.config.read.vrrp.BasicInstanceKeywords.PRIORITY;
import static dev.sluice.config.read.vrrp.BasicInstanceKeywords.STATE;
import static dev.sluice.config.read.vrrp.BasicInstanceKeywords.VERSION;
import static dev.sluice.config.read.vrrp.BasicInstanceKeywords.VIRTUAL_ROUTER_ID;
import static dev.sluice.config.read.vrrp.BasicInstanceKeywords.VRF;
import static dev.sluice.config.read.vrrp.ElectionKeywords.ACCEPT;
import static dev.sluice.config.read.vrrp.ElectionKeywords.DOWN_TIMER_ADVERTS;
import static dev.sluice.config.read.vrrp.ElectionKeywords.NOPREEMPT;
import static dev.sluice.config.read.vrrp.ElectionKeywords.OWNER_IGNORE_ADVERTS;
import static dev.sluice.config.read.vrrp.ElectionKeywords.PREEMPT_DELAY;
import static dev.sluice.config.read.vrrp.ElectionKeywords.STRICT_MODE;
import static dev.sluice.config.read.vrrp.ElectionKeywords.TIMER_EXPIRED_BACKUP;
import static dev.sluice.config.read.vrrp.InstanceLinkKeywords.USE_IPVLAN;
import static dev.sluice.config.read.vrrp.InstanceLinkKeywords.USE_VMAC;
import static dev.sluice.config.read.vrrp.InstanceLinkKeywords.USE_VMAC_ADDR;
import static dev.sluice.config.read.vrrp.InstanceLinkKeywords.VMAC_XMIT_BASE;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.track.TrackedInterface;
import dev.sluice.config.model.track.TrackedScript;
import dev.sluice.config.model.track.Tracking;
import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.Notification;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VirtualMac;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.announce.AnnounceBuilder;
import dev.sluice.config.read.script.ScriptValidator;
import dev.sluice.config.read.track.TrackerWeightResolver;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.config.text.TextSpan;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns one parsed {@code vrrp_instance} block into a {@link VrrpInstance} after the whole file has
 * been read. It applies the defaults from {@code global_defs}, and corrects and reports conflicting
 * settings. The rules and their order are those of keepalived's vrrp_complete_instance.
 *
 * <p>{@link VrrpConfigResolver} creates one object for each load, and calls it for every instance.
 */
final class VrrpInstanceResolver {
  private static final int MAX_PACKET_BYTES = 1500;

  private final ParseContext context;
  private final DiagnosticCollector diagnostics;
  private final ParsedValues global;
  private final @Nullable AnnounceBuilder announce;
  private final ScriptValidator scripts;
  private final TrackerWeightResolver trackers;
  private final VrrpInstanceRequirements requirements;
  private final InstanceAuthenticationResolver authentications;
  private final KeepalivedInstanceDefaults keepalivedDefaults;

  /** Maps each macvlan or ipvlan name that is already in use to the instance that uses it. */
  private final Map<String, String> devices = new HashMap<>();

  VrrpInstanceResolver(
      ConfigurationBuilder config,
      ParseContext context,
      ScriptValidator scripts,
      TrackerWeightResolver trackers) {
    this.context = context;
    this.diagnostics = context.diagnostics();
    this.global = config.global;
    this.announce = config.announce;
    this.scripts = scripts;
    this.trackers = trackers;
    this.requirements = new VrrpInstanceRequirements(context);
    this.keepalivedDefaults = new KeepalivedInstanceDefaults(config, context);
    this.authentications = new InstanceAuthenticationResolver(diagnostics);
  }

  @Nullable VrrpInstance complete(VrrpInstanceBuilder b) {
    // The value 0 marks an invalid ID, which the parser has already reported.
    if (b.has(VIRTUAL_ROUTER_ID) && b.get(VIRTUAL_ROUTER_ID) == 0) {
      diagnostics.recordEffect(DiagnosticCollector.Effect.REFUSED);
      return null;
    }
    if (!b.has(VIRTUAL_ROUTER_ID)) {
      diagnostics.refused(
          b.at,
          "no-vrid",
          "instance " + b.name + context.hasNo(b, "virtual_router_id"),
          "the daemon does not start",
          "virtual_router_id 1..255, the same on all routers of the group");
      return null;
    }
    // Addresses that keepalived would drop are advertised only if there are no others.
    (b.addresses.isEmpty() ? b.addresses : b.excluded).addAll(b.addressesWithErrors);
    boolean strict = b.get(STRICT_MODE);
    boolean ipv6 = BasicInstanceKeywords.usesIpv6(b);
    int version = version(b, strict, ipv6);
    if (!requirements.validate(b, strict, ipv6, version)) {
      return null;
    }
    int priority = !b.has(PRIORITY) && b.get(STATE, false) ? 255 : b.get(PRIORITY);
    boolean master = startsAsMaster(b, strict, priority);
    Authentication authentication = authentications.ofVersion2(b, strict, ipv6, version);
    if (authentication instanceof Authentication.Ah && master && priority != 255) {
      diagnostics.error(
          b.lineAt(STATE),
          "ah-master",
          "state MASTER cannot be combined with auth_type AH: the sequence number must"
              + " be learned first",
          "BACKUP is used",
          "write state BACKUP");
      master = false;
    }
    validateVrf(b);
    List<UnicastPeer> peers = peers(b, ipv6);
    List<VirtualAddress> addresses = new ArrayList<>(b.addresses);
    List<VirtualAddress> excluded = new ArrayList<>(b.excluded);
    excludeExcessAddresses(b, addresses, excluded, ipv6, version, authentication);
    keepalivedDefaults.keepSkewForScripts(b, trackers.groupOf(b.name), peers.size());
    addresses.replaceAll(address -> keepalivedDefaults.keepGatewayAddress(b, address));
    excluded.replaceAll(address -> keepalivedDefaults.keepGatewayAddress(b, address));
    addresses.replaceAll(keepalivedDefaults::keepSourceAddress);
    excluded.replaceAll(keepalivedDefaults::keepSourceAddress);
    boolean nopreempt = nopreempt(b, master, priority);
    Duration delay = preemptDelay(b, master, nopreempt, strict);
    int adverts = b.get(DOWN_TIMER_ADVERTS);
    if (strict && adverts != 3) {
      reportCorrection(
          b.at,
          "strict",
          "down_timer_adverts " + adverts + " cannot be combined with strict mode",
          "3 is used");
      adverts = 3;
    }
    // The order of the following calls determines the order of their diagnostics.
    Duration interval = interval(b, version);
    InetAddress group = multicastGroup(b, ipv6, !peers.isEmpty());
    boolean accept = accept(b, strict, priority, version);
    TrackerWeightResolver.WeightRule rule = trackers.ruleFor(b.name, priority);
    List<TrackedInterface> interfaces =
        trackers.interfaces(b.trackers, BasicInstanceKeywords.interfaceName(b), rule);
    List<TrackedScript> tracked = trackers.scripts(b.trackers, rule);
    Notification notification = NotifyKeywords.build(b, trackers.groupOf(b.name), scripts);
    int timerExpiredBackup = timerExpired(b, nopreempt);
    Tracking tracking =
        new Tracking(
            interfaces,
            tracked,
            trackers.files(b.trackers, rule),
            trackers.processes(b.trackers, rule),
            trackers.bfds(b.trackers, rule),
            trackers.programs(b.trackers, rule));
    return new VrrpInstance(
        b.name,
        b.get(VIRTUAL_ROUTER_ID),
        InstanceLinkKeywords.build(b, vmac(b, strict)),
        AdvertTransportKeywords.build(b, ipv6, group, peers),
        AdvertKeywords.build(
            b,
            version,
            authentication,
            ownerIgnoresAdverts(b, strict, priority),
            authentications.hmac(b, strict, authentication)),
        ElectionKeywords.timing(b, interval, adverts, delay, timerExpiredBackup),
        ElectionKeywords.election(b, master, priority, nopreempt),
        VirtualAddressKeywords.build(
            b, deprioritizeAnnounced(addresses), deprioritizeAnnounced(excluded), accept),
        tracking,
        notification);
  }

  private List<VirtualAddress> deprioritizeAnnounced(List<VirtualAddress> addresses) {
    return announce == null ? addresses : announce.deprioritizeAnnounced(addresses);
  }

  private void reportCorrection(
      @Nullable TextSpan at, String code, String message, String consequence) {
    diagnostics.error(at, code, message, consequence, "");
  }

  private int version(VrrpInstanceBuilder b, boolean strict, boolean ipv6) {
    if (!b.has(VERSION)) {
      return ipv6 ? 3 : b.get(VERSION);
    }
    if (ipv6 && b.get(VERSION) == 2 && strict) {
      reportCorrection(b.at, "strict", "IPv6 needs version 3 in strict mode", "3 is used");
      return 3;
    }
    return b.get(VERSION);
  }

  private boolean startsAsMaster(VrrpInstanceBuilder b, boolean strict, int priority) {
    if (!b.has(STATE)) {
      return priority == 255;
    }
    if (strict && b.get(STATE) != (priority == 255)) {
      diagnostics.error(
          b.lineAt(STATE),
          "strict",
          "in strict mode, state MASTER and priority 255 go together",
          (priority == 255 ? "MASTER" : "BACKUP") + " is used",
          "");
      return priority == 255;
    }
    return b.get(STATE);
  }

  private void validateVrf(VrrpInstanceBuilder b) {
    if (b.has(VRF) && b.has(INTERFACE)) {
      diagnostics.error(
          b.lineAt(VRF),
          "vrf-interface",
          "vrf cannot be combined with interface",
          "the VRF of " + b.get(INTERFACE).text() + " is used",
          "remove one of the two");
    } else if (b.has(VRF)
        && Stream.concat(b.addresses.stream(), b.excluded.stream())
            .anyMatch(a -> a.device() == null)) {
      diagnostics.error(
          b.lineAt(VRF),
          "vrf-interface",
          "instance " + b.name + " has no interface, and a virtual address without 'dev'",
          "that address is not added",
          "write 'dev INTERFACE' after each address");
    }
  }

  private List<UnicastPeer> peers(VrrpInstanceBuilder b, boolean ipv6) {
    List<UnicastPeer> peers = new ArrayList<>();
    Set<InetAddress> seen = new HashSet<>();
    for (int i = 0; i < b.peers.size(); i++) {
      UnicastPeer peer = b.peers.get(i);
      ConfigToken word = b.peerTokens.get(i);
      if (peer.address() instanceof Inet4Address == ipv6) {
        diagnostics.error(
            word.at(),
            "address-family",
            "peer " + word.text() + " has a different address family from the instance",
            "it is skipped",
            "");
      } else if (!seen.add(peer.address())) {
        diagnostics.error(
            word.at(), "duplicate", "peer " + word.text() + " is given twice", "it is ignored", "");
      } else {
        peers.add(peer);
      }
    }
    return peers;
  }

  private void excludeExcessAddresses(
      VrrpInstanceBuilder b,
      List<VirtualAddress> addresses,
      List<VirtualAddress> excluded,
      boolean ipv6,
      int version,
      Authentication authentication) {
    // The Ethernet, VRRP and IP headers, plus version 2's authentication data.
    int header = 14 + 8 + (ipv6 ? 40 : 20 + (version == 2 ? 8 : 0));
    if (authentication instanceof Authentication.Ah) {
      header += 24;
    }
    int max = Math.min(255, (MAX_PACKET_BYTES - header) / (ipv6 ? 16 : 4));
    if (addresses.size() <= max) {
      return;
    }
    diagnostics.error(
        b.at,
        "too-many-addresses",
        addresses.size() + " addresses do not fit into an advert, which holds " + max,
        "the rest is held and not advertised",
        "move the rest to virtual_ipaddress_excluded on all routers");
    excluded.addAll(addresses.subList(max, addresses.size()));
    addresses.subList(max, addresses.size()).clear();
  }

  private boolean nopreempt(VrrpInstanceBuilder b, boolean master, int priority) {
    if (b.get(NOPREEMPT) && priority == 255) {
      diagnostics.error(
          b.at(NOPREEMPT),
          "nopreempt-owner",
          "nopreempt cannot be combined with priority 255",
          "nopreempt is ignored",
          "");
      return false;
    }
    if (b.get(NOPREEMPT) && master) {
      diagnostics.error(
          b.at(NOPREEMPT),
          "nopreempt-master",
          "nopreempt does not work with state MASTER",
          "nopreempt is ignored",
          "write state BACKUP on all routers: the one with the highest priority wins the first"
              + " election");
      return false;
    }
    return b.get(NOPREEMPT);
  }

  private Duration preemptDelay(
      VrrpInstanceBuilder b, boolean master, boolean nopreempt, boolean strict) {
    if (b.get(PREEMPT_DELAY).isZero()) {
      return b.get(PREEMPT_DELAY);
    }
    String reason =
        master ? "state MASTER" : strict ? "strict mode" : nopreempt ? "nopreempt" : null;
    if (reason == null) {
      return b.get(PREEMPT_DELAY);
    }
    reportCorrection(
        b.lineAt(PREEMPT_DELAY),
        "preempt-delay",
        "preempt_delay cannot be combined with " + reason,
        "it is ignored");
    return Duration.ZERO;
  }

  private boolean accept(VrrpInstanceBuilder b, boolean strict, int priority, int version) {
    boolean accept = b.get(ACCEPT, priority == 255 || !strict);
    if (accept && priority != 255 && strict && version == 2) {
      reportCorrection(
          b.at,
          "strict",
          "accept cannot be combined with version 2 in strict mode",
          "it is ignored");
      accept = false;
    }

    return accept;
  }

  private int timerExpired(VrrpInstanceBuilder b, boolean nopreempt) {
    if (b.get(TIMER_EXPIRED_BACKUP) > 0 && !nopreempt) {
      reportCorrection(
          b.lineAt(TIMER_EXPIRED_BACKUP),
          "timer-expired",
          "timer_expired_backup needs nopreempt",
          "it is ignored");
      return 0;
    }
    return b.get(TIMER_EXPIRED_BACKUP);
  }

  private boolean ownerIgnoresAdverts(VrrpInstanceBuilder b, boolean strict, int priority) {
    if (!b.has(OWNER_IGNORE_ADVERTS)) {
      return priority == 255 && (strict || b.get(OWNER_IGNORE_ADVERTS));
    }
    if (b.get(OWNER_IGNORE_ADVERTS) && priority != 255) {
      reportCorrection(
          b.lineAt(OWNER_IGNORE_ADVERTS),
          "owner-only",
          "owner_ignore_adverts is for priority 255",
          "it is ignored");
      return false;
    }
    return b.get(OWNER_IGNORE_ADVERTS);
  }

  private @Nullable VirtualMac vmac(VrrpInstanceBuilder b, boolean strict) {
    VmacAndIpvlanOptionsType.Value value = b.find(b.has(USE_VMAC) ? USE_VMAC : USE_IPVLAN);
    if (value == null) {
      return null;
    }
    boolean onBase = b.get(VMAC_XMIT_BASE);
    if (strict && onBase && b.has(USE_VMAC)) {
      reportCorrection(
          b.at(VMAC_XMIT_BASE),
          "strict",
          "vmac_xmit_base cannot be combined with strict mode",
          "it is ignored");
      onBase = false;
    }
    if (!onBase && b.unicastAt != null && b.has(USE_VMAC)) {
      diagnostics.error(
          b.vmacAt,
          "vmac-unicast",
          "unicast adverts have the interface's own MAC address and not that of use_vmac",
          "they are sent as with vmac_xmit_base",
          "add vmac_xmit_base to this instance, or remove use_vmac");
      onBase = true;
    }
    String mac = value.mac();
    if (strict && mac != null) {
      reportCorrection(
          b.at,
          "strict",
          "a custom MAC address cannot be combined with strict mode",
          "the standard VRRP MAC address is used");
      mac = null;
    }
    String name = value.name();
    if (name != null && name.equals(BasicInstanceKeywords.interfaceName(b))) {
      reportCorrection(
          b.vmacAt,
          "own-interface",
          "'" + name + "' is the interface itself, and the device on it needs another name",
          "a name is generated");
      name = null;
    }
    String other = name == null ? null : devices.putIfAbsent(name, b.name);
    if (other != null) {
      reportCorrection(
          b.vmacAt,
          "duplicate",
          "vrrp_instance " + other + " has the interface name '" + name + "' already",
          "a separate name is generated for " + b.name);
      name = null;
    }
    return new VirtualMac(
        name,
        mac,
        value.group(),
        b.get(USE_VMAC_ADDR),
        onBase,
        !b.has(USE_VMAC),
        value.address(),
        value.mode());
  }

  private Duration interval(VrrpInstanceBuilder b, int version) {
    Duration interval = b.get(ADVERT_INT);
    // An advert carries up to 255 seconds in version 2, and up to 4095 centiseconds in version 3.
    long unit = version == 2 ? 1_000_000_000L : 10_000_000L;
    long max = version == 2 ? 255_000_000_000L : 40_950_000_000L;
    long nanos = interval.toNanos();
    if (nanos > max) {
      diagnostics.error(
          b.endAt(ADVERT_INT),
          "advert-interval",
          "version 3 can announce 40.95 s at most",
          "40.95 is used",
          "advert_int 0.01..40.95");
      return Duration.ofNanos(max);
    }
    if (nanos % unit == 0) {
      return interval;
    }
    long rounded = Math.min(max, Math.max(unit, (nanos + unit / 2) / unit * unit));
    Duration used = Duration.ofNanos(rounded);
    diagnostics.error(
        b.endAt(ADVERT_INT),
        "advert-interval",
        version == 2
            ? "version 2 carries whole seconds only"
            : "version 3 carries steps of 0.01 s only",
        java.math.BigDecimal.valueOf(rounded, 9).stripTrailingZeros().toPlainString() + " is used",
        version == 2 ? "use version 3 for less than a second" : "");
    return used;
  }

  private InetAddress multicastGroup(VrrpInstanceBuilder b, boolean ipv6, boolean unicast) {
    InetAddress defaultGroup = ipv6 ? global.get(VRRP_MCAST_GROUP6) : global.get(VRRP_MCAST_GROUP4);
    if (!b.has(MCAST_DST_IP)) {
      return defaultGroup;
    }
    if (unicast) {
      reportCorrection(
          b.endAt(MCAST_DST_IP),
          "unicast",
          "mcast_dst_ip has no meaning with unicast",
          "it is ignored");
      return defaultGroup;
    }
    if (b.get(MCAST_DST_IP) instanceof Inet4Address == ipv6) {
      reportCorrection(
          b.endAt(MCAST_DST_IP),
          "address-family",
          "mcast_dst_ip has a different address family from the instance",
          "it is ignored");
      return defaultGroup;
    }
    return b.get(MCAST_DST_IP);
  }
}
