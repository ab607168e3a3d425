package dev.sluice.config.model.address;

import java.net.InetAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * An address that sluice configures on an interface: one line of {@code virtual_ipaddress} or
 * {@code static_ipaddress}.
 *
 * @param device the interface, or null for the VRRP instance's interface
 * @param broadcast the broadcast address, or null for none
 * @param scope the kernel's scope: 0 global, 200 site, 253 link, 254 host
 * @param preferredLifetime null for keepalived's default, which is zero for an IPv6 host address
 *     and otherwise unlimited
 * @param trackGroup the {@code track_group} of a static address, or null for all instances
 */
public record VirtualAddress(
    InetAddress address,
    int prefixLength,
    Peer peer,
    @Nullable String device,
    @Nullable String label,
    @Nullable InetAddress broadcast,
    int scope,
    Flags flags,
    @Nullable Duration preferredLifetime,
    @Nullable String trackGroup) {

  /** Returns an address with default options. */
  public static VirtualAddress of(InetAddress address, int prefixLength) {
    return new VirtualAddress(
        address, prefixLength, Peer.none(), null, null, null, 0, Flags.defaults(), null, null);
  }

  /** This address on a device. */
  public VirtualAddress on(String name) {
    return new VirtualAddress(
        address,
        prefixLength,
        peer,
        name,
        label,
        broadcast,
        scope,
        flags,
        preferredLifetime,
        trackGroup);
  }

  /** This address with another preferred lifetime. */
  public VirtualAddress preferredFor(Duration lifetime) {
    return new VirtualAddress(
        address, prefixLength, peer, device, label, broadcast, scope, flags, lifetime, trackGroup);
  }

  /** A plain address with {@code no_track}. */
  public static VirtualAddress untracked(InetAddress address, int prefixLength) {
    var flags =
        new Flags(
            /* noPrefixRoute= */ false,
            /* home= */ false,
            /* noDad= */ false,
            /* manageTemporary= */ false,
            /* autoJoin= */ false,
            /* tracked= */ false,
            /* useVmac= */ false,
            /* lowPriority= */ false,
            /* permanent= */ false);
    return new VirtualAddress(
        address, prefixLength, Peer.none(), null, null, null, 0, flags, null, null);
  }

  /** This address with {@link Flags#lowPriority}. */
  public VirtualAddress withLowPriority() {
    return withFlags(true, flags.permanent);
  }

  /** This address with {@link Flags#permanent}. */
  public VirtualAddress withoutLease() {
    return withFlags(flags.lowPriority, true);
  }

  private VirtualAddress withFlags(boolean lowPriority, boolean permanent) {
    Flags f = flags;
    var changed =
        new Flags(
            f.noPrefixRoute,
            f.home,
            f.noDad,
            f.manageTemporary,
            f.autoJoin,
            f.tracked,
            f.useVmac,
            lowPriority,
            permanent);
    return new VirtualAddress(
        address,
        prefixLength,
        peer,
        device,
        label,
        broadcast,
        scope,
        changed,
        preferredLifetime,
        trackGroup);
  }

  /**
   * The other end of a point-to-point link.
   *
   * @param address null: there is none
   */
  public record Peer(@Nullable InetAddress address, int prefixLength) {
    private static final Peer NONE = new Peer(null, 0);

    /** No other end. */
    public static Peer none() {
      return NONE;
    }
  }

  /**
   * The flags with which the address is configured and monitored.
   *
   * @param tracked false with {@code no_track}, in which case sluice ignores the address's removal
   *     by others
   * @param useVmac whether the address is put on a macvlan of its device
   * @param lowPriority whether the address gets a metric, so that FRR prefers the same address on
   *     another device
   * @param permanent whether the address is exempt from {@code vip_lease}
   */
  public record Flags(
      boolean noPrefixRoute,
      boolean home,
      boolean noDad,
      boolean manageTemporary,
      boolean autoJoin,
      boolean tracked,
      boolean useVmac,
      boolean lowPriority,
      boolean permanent) {
    private static final Flags DEFAULTS =
        new Flags(false, false, false, false, false, true, false, false, false);

    /** Returns the default flags, in which only {@code tracked} is set. */
    public static Flags defaults() {
      return DEFAULTS;
    }
  }
}
