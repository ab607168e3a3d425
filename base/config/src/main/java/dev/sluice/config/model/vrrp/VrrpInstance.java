package dev.sluice.config.model.vrrp;

import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.keyword.SetBy;
import dev.sluice.config.model.track.Tracking;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A {@code vrrp_instance} block: one virtual router, whose VIPs belong to the director that is
 * elected master. The settings are grouped by subject into nested records. {@link Held} lists the
 * addresses, routes and rules that the master owns.
 */
public record VrrpInstance(
    String name,
    int virtualRouterId,
    Link link,
    Transport transport,
    Adverts adverts,
    Timing timing,
    Election election,
    Held held,
    Tracking tracking,
    Notification notification) {

  /**
   * Returns the configured interface. It is null only for a unicast instance with a source address.
   */
  public @Nullable String interfaceName() {
    return link.interfaceName();
  }

  /** Returns the name of the instance's own macvlan or ipvlan interface, or null if it has none. */
  public @Nullable String ownDevice() {
    VirtualMac vmac = link.vmac();
    if (vmac == null) {
      return null;
    }
    return vmac.name() == null ? "vrrp." + virtualRouterId : vmac.name();
  }

  /**
   * Returns the interface on which the instance runs: its macvlan or ipvlan, or else the configured
   * one. It is null only for a unicast instance with a source address.
   */
  public @Nullable String device() {
    String own = ownDevice();
    return own == null ? link.interfaceName() : own;
  }

  /**
   * Returns the interface on which the clients of one of the instance's addresses arrive, which is
   * the parent of a virtual MAC. The name is empty if neither the line nor the instance has one.
   */
  public String interfaceOf(VirtualAddress line) {
    String device = line.device();
    return device == null || device.equals(ownDevice())
        ? Objects.requireNonNullElse(interfaceName(), "")
        : device;
  }

  /** Returns a copy with other addresses, routes or rules. */
  public VrrpInstance with(Held other) {
    return new VrrpInstance(
        name,
        virtualRouterId,
        link,
        transport,
        adverts,
        timing,
        election,
        other,
        tracking,
        notification);
  }

  /** Returns a copy with other unicast peers. */
  public VrrpInstance withPeers(List<UnicastPeer> peers) {
    var other =
        new Transport(
            transport.ipv6,
            transport.multicastGroup,
            transport.multicastSource,
            peers,
            transport.unicastSource,
            transport.unicastTtl,
            transport.checkUnicastSource,
            transport.unicastFaultNoPeer,
            transport.trackSourceAddress);
    return new VrrpInstance(
        name,
        virtualRouterId,
        link,
        other,
        adverts,
        timing,
        election,
        held,
        tracking,
        notification);
  }

  /** Whether adverts go to listed peers rather than to the group. */
  public boolean unicast() {
    return !transport.unicastPeers().isEmpty();
  }

  /**
   * The instance's interface and the settings that concern it.
   *
   * @param interfaceName the interface, which is null only for a unicast instance with a source
   *     address
   * @param vmac the virtual MAC settings, or null if the addresses are put on the interface itself
   * @param vrf the VRF of an instance without an interface, or null for the default VRF or that of
   *     the interface
   * @param trackPrimary whether the interface's failure causes FAULT; false with {@code
   *     dont_track_primary}
   * @param syncDaemonInterface the interface of the old keyword that requests the IPVS sync daemon,
   *     or null if it is absent
   * @param secondPath the interface of the VIPs, on which the election continues if the interface
   *     that a {@code cluster} block has chosen fails; null if the instance has no second path
   */
  public record Link(
      @SetBy("interface") @Nullable String interfaceName,
      @SetBy("use_vmac") @Nullable VirtualMac vmac,
      @Nullable String vrf,
      @SetBy("dont_track_primary") boolean trackPrimary,
      @SetBy("linkbeat_use_polling") boolean linkbeatPolling,
      boolean promoteSecondaries,
      @SetBy("lvs_sync_daemon_interface") @Nullable String syncDaemonInterface,
      @SetBy("interface") @Nullable String secondPath) {}

  /**
   * The source and the destinations of adverts.
   *
   * @param ipv6 whether adverts use IPv6
   * @param multicastSource the source of multicast adverts, or null for the interface's first
   *     address
   * @param unicastPeers the peers; if empty, adverts are multicast
   * @param unicastSource the source of unicast adverts, or null for the interface's first address
   * @param checkUnicastSource whether adverts from senders other than the peers are dropped
   * @param unicastFaultNoPeer whether a unicast instance without peers goes into FAULT
   * @param trackSourceAddress whether the loss of the source address causes FAULT
   */
  public record Transport(
      @SetBy("native_ipv6") boolean ipv6,
      @SetBy("mcast_dst_ip") InetAddress multicastGroup,
      @SetBy("mcast_src_ip") @Nullable InetAddress multicastSource,
      @SetBy("unicast_peer") List<UnicastPeer> unicastPeers,
      @SetBy("unicast_src_ip") @Nullable InetAddress unicastSource,
      int unicastTtl,
      @SetBy("check_unicast_src") boolean checkUnicastSource,
      boolean unicastFaultNoPeer,
      @SetBy("track_src_ip") boolean trackSourceAddress) {
    public Transport {
      unicastPeers = List.copyOf(unicastPeers);
    }
  }

  /**
   * The format of sent adverts, and the rules for accepting received ones.
   *
   * @param version the VRRP version, 2 or 3
   * @param hmac the HMAC settings, or null for none
   * @param oldUnicastChecksum whether sent adverts carry the checksum of keepalived 1.3.6
   * @param neverOldChecksum whether adverts with the checksum of keepalived 1.3.6 are rejected
   * @param skipCheckAdvAddr whether the address list is left unchecked in further adverts from the
   *     same sender
   * @param receiveBufferBytes the size of the receive buffer, or 0 for the kernel's default
   */
  public record Adverts(
      int version,
      Authentication authentication,
      @SetBy("auth_hmac") @Nullable HmacAuthentication hmac,
      @SetBy("v3_checksum_as_v2") boolean checksumWithPseudoHeader,
      boolean oldUnicastChecksum,
      @SetBy("old_unicast_checksum") boolean neverOldChecksum,
      boolean skipCheckAdvAddr,
      boolean ownerIgnoreAdverts,
      @SetBy("kernel_rx_buf_size") long receiveBufferBytes) {}

  /**
   * The instance's timers and the options that speed up a failover.
   *
   * @param advertInterval the interval between adverts, in whole seconds with version 2 and in
   *     steps of 10 ms with version 3
   * @param downTimerAdverts the number of missed adverts after which the master counts as down
   * @param preemptDelay how long a backup waits before it preempts a master with a lower priority
   * @param fastRelease whether a backup skips the skew time when the master sends priority 0; null
   *     does so only in a pair of routers. True also preempts a master immediately when its
   *     priority falls below the local one.
   * @param fastFailover whether BFD sessions with the other routers detect the master's failure
   * @param timerExpiredBackup a master whose timer fired very late becomes BACKUP if the other
   *     router's priority was at most this value; 0 turns this off
   */
  public record Timing(
      @SetBy("advert_int") Duration advertInterval,
      int downTimerAdverts,
      Duration preemptDelay,
      @Nullable Boolean fastRelease,
      boolean fastFailover,
      int timerExpiredBackup) {}

  /**
   * The rules of the election.
   *
   * @param startAsMaster whether {@code state MASTER} is set, which matters only in the first
   *     seconds
   * @param nopreemptStrict whether an established master keeps its role when a newly started router
   *     claims it
   * @param strict whether {@code strict_mode} enforces the RFC to the letter
   * @param trackQuorum whether the instance leaves its addresses to a director on which a service
   *     has the quorum that it has lost here
   */
  public record Election(
      @SetBy("state") boolean startAsMaster,
      int priority,
      boolean preempt,
      boolean nopreemptStrict,
      boolean lowerPrioNoAdvert,
      boolean higherPrioSendAdvert,
      @SetBy("strict_mode") boolean strict,
      boolean trackQuorum) {}

  /**
   * The addresses, routes and rules that the master owns, and its gratuitous ARP settings.
   *
   * @param excludedAddresses the addresses that are not listed in adverts
   * @param repeated the addresses that the file lists a second time. Each is configured once, but
   *     keepalived lists it twice in its adverts and rejects adverts with a different address
   *     count.
   * @param accept whether the master accepts packets to the addresses
   * @param vipLeaseSeconds how long the kernel keeps an address that the daemon does not renew, or
   *     0 for no limit
   * @param garpExtraInterfaceSeconds the interval of gratuitous ARP on virtual MAC interfaces that
   *     carry no adverts, or 0 for none
   */
  public record Held(
      @SetBy("virtual_ipaddress") List<VirtualAddress> addresses,
      @SetBy("virtual_ipaddress_excluded") List<VirtualAddress> excludedAddresses,
      @SetBy("virtual_ipaddress") List<InetAddress> repeated,
      @SetBy("virtual_routes") List<RouteSpec> routes,
      @SetBy("virtual_rules") List<RuleSpec> rules,
      boolean accept,
      @SetBy("vip_lease") int vipLeaseSeconds,
      GarpSettings garp,
      @SetBy("garp_extra_if") int garpExtraInterfaceSeconds) {
    /** The default of {@code vip_lease}. */
    public static final int VIP_LEASE_SECONDS = 10;

    public Held {
      addresses = List.copyOf(addresses);
      excludedAddresses = List.copyOf(excludedAddresses);
      repeated = List.copyOf(repeated);
      routes = List.copyOf(routes);
      rules = List.copyOf(rules);
    }

    /** Returns a copy with other excluded addresses. */
    public Held withExcluded(List<VirtualAddress> others) {
      return new Held(
          addresses,
          others,
          repeated,
          routes,
          rules,
          accept,
          vipLeaseSeconds,
          garp,
          garpExtraInterfaceSeconds);
    }
  }
}
