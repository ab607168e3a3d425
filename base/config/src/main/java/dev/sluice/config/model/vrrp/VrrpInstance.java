package dev.sluice.config.model.vrrp;

import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.keyword.SetBy;
import dev.sluice.config.model.track.Tracking;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code vrrp_instance}. */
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

  /** The interface that it runs on; null only for unicast with a source address. */
  public @Nullable String interfaceName() {
    return link.interfaceName();
  }

  /** The macvlan or ipvlan that it has for itself; null: none. */
  public @Nullable String ownDevice() {
    VirtualMac vmac = link.vmac();
    if (vmac == null) {
      return null;
    }
    return vmac.name() == null ? "vrrp." + virtualRouterId : vmac.name();
  }

  /** The device that it speaks on; null only for unicast with a source address. */
  public @Nullable String device() {
    String own = ownDevice();
    return own == null ? link.interfaceName() : own;
  }

  /** This instance with other addresses, routes or rules. */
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

  /** This instance with other unicast peers. */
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
   * The interface and what is done to it.
   *
   * @param interfaceName null only for unicast with a source address
   * @param vmac null: the addresses are on the interface itself
   * @param vrf of an instance without an interface; null: the default VRF, or that of the interface
   * @param trackPrimary its failure is a FAULT; false with {@code dont_track_primary}
   * @param syncDaemonInterface the old way to ask for connection synchronisation; null: not asked
   */
  public record Link(
      @SetBy("interface") @Nullable String interfaceName,
      @SetBy("use_vmac") @Nullable VirtualMac vmac,
      @Nullable String vrf,
      @SetBy("dont_track_primary") boolean trackPrimary,
      @SetBy("linkbeat_use_polling") boolean linkbeatPolling,
      boolean promoteSecondaries,
      @SetBy("lvs_sync_daemon_interface") @Nullable String syncDaemonInterface) {}

  /**
   * Between which addresses adverts go.
   *
   * @param ipv6 the adverts' family
   * @param multicastSource null: the interface's first address
   * @param unicastPeers empty: multicast
   * @param unicastSource null: the interface's first address
   * @param checkUnicastSource adverts of others than the peers are dropped
   * @param unicastFaultNoPeer unicast without peers is a FAULT
   * @param trackSourceAddress a source address that disappears is a FAULT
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
   * The contents of our adverts, and which adverts of others count.
   *
   * @param version of VRRP: 2 or 3
   * @param hmac null: none
   * @param oldUnicastChecksum adverts carry the checksum of keepalived 1.3.6
   * @param neverOldChecksum adverts with the checksum of keepalived 1.3.6 are not accepted
   * @param skipCheckAdvAddr the addresses in adverts of the same sender are not compared again
   * @param receiveBufferBytes 0: the kernel's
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
   * When something is due.
   *
   * @param advertInterval whole seconds with version 2, steps of 10 ms with version 3
   * @param downTimerAdverts so many missing adverts mean that the master is gone
   * @param preemptDelay before a master of lower priority is relieved
   * @param fastRelease on priority 0 of the master the skew is left out; null: only in a pair. True
   *     also relieves a master at once whose priority falls below ours
   * @param fastFailover BFD sessions with the other routers say when the master is gone
   * @param timerExpiredBackup become BACKUP when our timer was very late and the other's priority
   *     was at most this; 0: off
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
   * @param startAsMaster {@code state MASTER}: a hint for the first seconds
   * @param nopreemptStrict a sitting master outlasts a newcomer's bid
   * @param strict {@code strict_mode}: the letter of the RFC
   * @param trackQuorum it leaves the addresses to a director that has a quorum which is lost here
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
   * The addresses, routes and rules of the MASTER, and how it announces them.
   *
   * @param excludedAddresses those that do not stand in adverts
   * @param repeated written a second time: held once, but keepalived's adverts name them twice, and
   *     it refuses those with another number of addresses
   * @param accept packets to the addresses are taken
   * @param vipLeaseSeconds how long the kernel keeps an address that we do not renew; 0: for ever
   * @param garpExtraInterfaceSeconds between announcements on virtual MACs that carry no adverts;
   *     0: off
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
    /** Seconds of {@code vip_lease} where nothing is written. */
    public static final int VIP_LEASE_SECONDS = 10;

    public Held {
      addresses = List.copyOf(addresses);
      excludedAddresses = List.copyOf(excludedAddresses);
      repeated = List.copyOf(repeated);
      routes = List.copyOf(routes);
      rules = List.copyOf(rules);
    }

    /** The same with other addresses outside its adverts. */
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
