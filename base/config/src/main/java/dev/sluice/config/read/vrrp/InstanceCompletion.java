package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_MCAST_GROUP4;
import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_MCAST_GROUP6;
import static dev.sluice.config.read.vrrp.ElectionKeywords.ACCEPT;
import static dev.sluice.config.read.vrrp.ElectionKeywords.DOWN_TIMER_ADVERTS;
import static dev.sluice.config.read.vrrp.ElectionKeywords.NOPREEMPT;
import static dev.sluice.config.read.vrrp.ElectionKeywords.OWNER_IGNORE_ADVERTS;
import static dev.sluice.config.read.vrrp.ElectionKeywords.PREEMPT_DELAY;
import static dev.sluice.config.read.vrrp.ElectionKeywords.STRICT_MODE;
import static dev.sluice.config.read.vrrp.ElectionKeywords.TIMER_EXPIRED_BACKUP;
import static dev.sluice.config.read.vrrp.InstanceKeywords.ADVERT_INT;
import static dev.sluice.config.read.vrrp.InstanceKeywords.INTERFACE;
import static dev.sluice.config.read.vrrp.InstanceKeywords.PRIORITY;
import static dev.sluice.config.read.vrrp.InstanceKeywords.STATE;
import static dev.sluice.config.read.vrrp.InstanceKeywords.VERSION;
import static dev.sluice.config.read.vrrp.InstanceKeywords.VIRTUAL_ROUTER_ID;
import static dev.sluice.config.read.vrrp.InstanceKeywords.VRF;
import static dev.sluice.config.read.vrrp.LinkKeywords.USE_IPVLAN;
import static dev.sluice.config.read.vrrp.LinkKeywords.USE_VMAC;
import static dev.sluice.config.read.vrrp.LinkKeywords.USE_VMAC_ADDR;
import static dev.sluice.config.read.vrrp.LinkKeywords.VMAC_XMIT_BASE;
import static dev.sluice.config.read.vrrp.TransportKeywords.MCAST_DST_IP;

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
import dev.sluice.config.read.script.Scripts;
import dev.sluice.config.read.track.TrackerCompletion;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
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
 * One instance after reading: inherits from global_defs, corrects what does not fit together, and
 * says so. Order and rules are those of keepalived's vrrp_complete_instance.
 */
final class InstanceCompletion {
  private static final int LARGEST_PACKET = 1500;

  private final Context context;
  private final Diagnostics diagnostics;
  private final Values global;
  private final @Nullable AnnounceBuilder announce;
  private final Scripts scripts;
  private final TrackerCompletion trackers;
  private final InstanceRequirements requirements;
  private final InstanceAuthentication authentications;

  /** Names of devices of our own that are given already, and by whom. */
  private final Map<String, String> devices = new HashMap<>();

  InstanceCompletion(
      ConfigurationBuilder config, Context context, Scripts scripts, TrackerCompletion trackers) {
    this.context = context;
    this.diagnostics = context.diagnostics();
    this.global = config.global;
    this.announce = config.announce;
    this.scripts = scripts;
    this.trackers = trackers;
    this.requirements = new InstanceRequirements(context);
    this.authentications = new InstanceAuthentication(diagnostics);
  }

  @Nullable VrrpInstance complete(InstanceBuilder b) {
    if (b.has(VIRTUAL_ROUTER_ID) && b.get(VIRTUAL_ROUTER_ID) == 0) {
      diagnostics.silently(Diagnostics.Effect.REFUSED);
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
    (b.addresses.isEmpty() ? b.addresses : b.excluded).addAll(b.disputed);
    boolean strict = b.get(STRICT_MODE);
    boolean ipv6 = InstanceKeywords.ipv6(b);
    int version = version(b, strict, ipv6);
    if (!requirements.met(b, strict, ipv6, version)) {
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
    vrf(b);
    List<UnicastPeer> peers = peers(b, ipv6);
    List<VirtualAddress> addresses = new ArrayList<>(b.addresses);
    List<VirtualAddress> excluded = new ArrayList<>(b.excluded);
    fit(b, addresses, excluded, ipv6, version, authentication);
    boolean nopreempt = nopreempt(b, master, priority);
    Duration delay = preemptDelay(b, master, nopreempt, strict);
    int adverts = b.get(DOWN_TIMER_ADVERTS);
    if (strict && adverts != 3) {
      corrected(
          b.at,
          "strict",
          "down_timer_adverts " + adverts + " cannot be combined with strict mode",
          "3 is used");
      adverts = 3;
    }
    // The messages come in this order.
    Duration interval = interval(b, version);
    InetAddress group = group(b, ipv6, !peers.isEmpty());
    boolean accept = accept(b, strict, priority, version);
    TrackerCompletion.Rule rule = trackers.ruleFor(b.name, priority);
    List<TrackedInterface> interfaces =
        trackers.interfaces(b.trackers, InstanceKeywords.interfaceName(b), rule);
    List<TrackedScript> tracked = trackers.scripts(b.trackers, rule);
    Notification notification = NotifyKeywords.build(b, trackers.groupOf(b.name), scripts);
    int late = timerExpired(b, nopreempt);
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
        LinkKeywords.build(b, vmac(b, strict)),
        TransportKeywords.build(b, ipv6, group, peers),
        AdvertKeywords.build(
            b,
            version,
            authentication,
            ownerIgnoresAdverts(b, strict, priority),
            authentications.hmac(b, strict)),
        ElectionKeywords.timing(b, interval, adverts, delay, late),
        ElectionKeywords.election(b, master, priority, nopreempt),
        AddressKeywords.build(b, besideAnnounced(addresses), besideAnnounced(excluded), accept),
        tracking,
        notification);
  }

  private List<VirtualAddress> besideAnnounced(List<VirtualAddress> addresses) {
    return announce == null ? addresses : announce.besideAnnounced(addresses);
  }

  private void corrected(@Nullable TextSpan at, String code, String message, String consequence) {
    diagnostics.error(at, code, message, consequence, "");
  }

  private int version(InstanceBuilder b, boolean strict, boolean ipv6) {
    if (!b.has(VERSION)) {
      return ipv6 ? 3 : b.get(VERSION);
    }
    if (ipv6 && b.get(VERSION) == 2 && strict) {
      corrected(b.at, "strict", "IPv6 needs version 3 in strict mode", "3 is used");
      return 3;
    }
    return b.get(VERSION);
  }

  private boolean startsAsMaster(InstanceBuilder b, boolean strict, int priority) {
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

  private void vrf(InstanceBuilder b) {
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

  private List<UnicastPeer> peers(InstanceBuilder b, boolean ipv6) {
    List<UnicastPeer> peers = new ArrayList<>();
    Set<InetAddress> seen = new HashSet<>();
    for (int i = 0; i < b.peers.size(); i++) {
      UnicastPeer peer = b.peers.get(i);
      Word word = b.peerWords.get(i);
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

  private void fit(
      InstanceBuilder b,
      List<VirtualAddress> addresses,
      List<VirtualAddress> excluded,
      boolean ipv6,
      int version,
      Authentication authentication) {
    int header = 14 + 8 + (ipv6 ? 40 : 20 + (version == 2 ? 8 : 0));
    if (authentication instanceof Authentication.Ah) {
      header += 24;
    }
    int most = Math.min(255, (LARGEST_PACKET - header) / (ipv6 ? 16 : 4));
    if (addresses.size() <= most) {
      return;
    }
    diagnostics.error(
        b.at,
        "too-many-addresses",
        addresses.size() + " addresses do not fit into an advert, which holds " + most,
        "the rest is held and not advertised",
        "move the rest to virtual_ipaddress_excluded on all routers");
    excluded.addAll(addresses.subList(most, addresses.size()));
    addresses.subList(most, addresses.size()).clear();
  }

  private boolean nopreempt(InstanceBuilder b, boolean master, int priority) {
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
      InstanceBuilder b, boolean master, boolean nopreempt, boolean strict) {
    if (b.get(PREEMPT_DELAY).isZero()) {
      return b.get(PREEMPT_DELAY);
    }
    String reason =
        master ? "state MASTER" : strict ? "strict mode" : nopreempt ? "nopreempt" : null;
    if (reason == null) {
      return b.get(PREEMPT_DELAY);
    }
    corrected(
        b.lineAt(PREEMPT_DELAY),
        "preempt-delay",
        "preempt_delay cannot be combined with " + reason,
        "it is ignored");
    return Duration.ZERO;
  }

  private boolean accept(InstanceBuilder b, boolean strict, int priority, int version) {
    boolean accept = b.get(ACCEPT, priority == 255 || !strict);
    if (accept && priority != 255 && strict && version == 2) {
      corrected(
          b.at,
          "strict",
          "accept cannot be combined with version 2 in strict mode",
          "it is ignored");
      accept = false;
    }

    return accept;
  }

  private int timerExpired(InstanceBuilder b, boolean nopreempt) {
    if (b.get(TIMER_EXPIRED_BACKUP) > 0 && !nopreempt) {
      corrected(
          b.lineAt(TIMER_EXPIRED_BACKUP),
          "timer-expired",
          "timer_expired_backup needs nopreempt",
          "it is ignored");
      return 0;
    }
    return b.get(TIMER_EXPIRED_BACKUP);
  }

  private boolean ownerIgnoresAdverts(InstanceBuilder b, boolean strict, int priority) {
    if (!b.has(OWNER_IGNORE_ADVERTS)) {
      return priority == 255 && (strict || b.get(OWNER_IGNORE_ADVERTS));
    }
    if (b.get(OWNER_IGNORE_ADVERTS) && priority != 255) {
      corrected(
          b.lineAt(OWNER_IGNORE_ADVERTS),
          "owner-only",
          "owner_ignore_adverts is for priority 255",
          "it is ignored");
      return false;
    }
    return b.get(OWNER_IGNORE_ADVERTS);
  }

  private @Nullable VirtualMac vmac(InstanceBuilder b, boolean strict) {
    VmacLine.Value value = b.find(b.has(USE_VMAC) ? USE_VMAC : USE_IPVLAN);
    if (value == null) {
      return null;
    }
    boolean onBase = b.get(VMAC_XMIT_BASE);
    if (strict && onBase && b.has(USE_VMAC)) {
      corrected(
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
      corrected(
          b.at,
          "strict",
          "a custom MAC address cannot be combined with strict mode",
          "the standard VRRP MAC address is used");
      mac = null;
    }
    String name = value.name();
    if (name != null && name.equals(InstanceKeywords.interfaceName(b))) {
      corrected(
          b.vmacAt,
          "own-interface",
          "'" + name + "' is the interface itself, and the device on it needs another name",
          "a name is generated");
      name = null;
    }
    String other = name == null ? null : devices.putIfAbsent(name, b.name);
    if (other != null) {
      corrected(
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

  private Duration interval(InstanceBuilder b, int version) {
    Duration interval = b.get(ADVERT_INT);
    long unit = version == 2 ? 1_000_000_000L : 10_000_000L;
    long most = version == 2 ? 255_000_000_000L : 40_950_000_000L;
    long nanos = interval.toNanos();
    if (nanos > most) {
      diagnostics.error(
          b.endAt(ADVERT_INT),
          "advert-interval",
          "version 3 can announce 40.95 s at most",
          "40.95 is used",
          "advert_int 0.01..40.95");
      return Duration.ofNanos(most);
    }
    if (nanos % unit == 0) {
      return interval;
    }
    long rounded = Math.min(most, Math.max(unit, (nanos + unit / 2) / unit * unit));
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

  private InetAddress group(InstanceBuilder b, boolean ipv6, boolean unicast) {
    InetAddress standard = ipv6 ? global.get(VRRP_MCAST_GROUP6) : global.get(VRRP_MCAST_GROUP4);
    if (!b.has(MCAST_DST_IP)) {
      return standard;
    }
    if (unicast) {
      corrected(
          b.endAt(MCAST_DST_IP),
          "unicast",
          "mcast_dst_ip has no meaning with unicast",
          "it is ignored");
      return standard;
    }
    if (b.get(MCAST_DST_IP) instanceof Inet4Address == ipv6) {
      corrected(
          b.endAt(MCAST_DST_IP),
          "address-family",
          "mcast_dst_ip has a different address family from the instance",
          "it is ignored");
      return standard;
    }
    return b.get(MCAST_DST_IP);
  }
}
