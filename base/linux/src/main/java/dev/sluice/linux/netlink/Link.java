package dev.sluice.linux.netlink;

import dev.sluice.linux.MacAddress;
import org.jspecify.annotations.Nullable;

/**
 * A network interface as rtnetlink reports it and {@code ip link} shows it. Instances are created
 * with a {@link Builder}.
 *
 * @param index the interface index in its network namespace
 * @param kind the device type, such as "veth", "macvlan" or "bridge", or null for a physical device
 *     and for lo
 * @param mac the hardware address, or null if it does not have six bytes (tunnels, InfiniBand)
 * @param flags the IFF flags of netdevice(7)
 * @param mtu the size of the largest packet, in bytes
 * @param masterIndex the bridge, bond or VRF that the interface belongs to, or 0
 * @param lowerIndex the parent device of a macvlan, VLAN or tunnel, or the peer of a veth in the
 *     same namespace, or 0
 * @param arpType the ARPHRD hardware type: 1 is Ethernet, 772 is loopback
 * @param operationalState the state of RFC 2863: 6 is up, 2 is down, and 0 is unknown, which counts
 *     as up
 * @param vrfTable the routing table of a VRF device, or 0 for any other device
 * @param vlan the settings of a VLAN device, or null for any other device
 */
public record Link(
    int index,
    String name,
    @Nullable String kind,
    @Nullable MacAddress mac,
    int flags,
    int mtu,
    int masterIndex,
    int lowerIndex,
    int arpType,
    int operationalState,
    int vrfTable,
    @Nullable Vlan vlan) {
  /**
   * The settings of a VLAN device.
   *
   * @param reordersHeader whether {@code reorder_hdr} is on, so that frames arrive without the VLAN
   *     tag
   */
  public record Vlan(int id, boolean reordersHeader) {}

  /** The interface is administratively up. */
  public static final int IFF_UP = 0x1;

  /** The loopback. */
  public static final int IFF_LOOPBACK = 0x8;

  /** The interface is operational, which means that it has a carrier. */
  public static final int IFF_RUNNING = 0x40;

  private static final int IFF_LOWER_UP = 0x10000;

  /** The interface does not use ARP. */
  public static final int IFF_NOARP = 0x80;

  /** The interface supports multicast. */
  public static final int IFF_MULTICAST = 0x1000;

  /** ARPHRD_ETHER. */
  public static final int ETHERNET = 1;

  /** Whether the administrator has set it up. */
  public boolean up() {
    return (flags & IFF_UP) != 0;
  }

  /** Whether packets can flow: set up, and with a carrier. */
  public boolean running() {
    return (flags & (IFF_UP | IFF_RUNNING)) == (IFF_UP | IFF_RUNNING);
  }

  /** Whether the driver has a carrier. {@link #running} follows up to a second later. */
  public boolean hasCarrier() {
    return (flags & IFF_LOWER_UP) != 0;
  }

  /** Whether it is the loopback. */
  public boolean loopback() {
    return (flags & IFF_LOOPBACK) != 0;
  }

  /** Whether it can send multicast packets. */
  public boolean multicast() {
    return (flags & IFF_MULTICAST) != 0;
  }

  /** Whether neighbours are found by ARP. */
  public boolean arp() {
    return (flags & IFF_NOARP) == 0;
  }

  /**
   * Returns a builder for the link with this index. By default the link is an Ethernet device that
   * is down.
   */
  public static Builder of(int index) {
    return new Builder(index);
  }

  /** Collects a link's properties; those left out are 0 or null. */
  public static final class Builder {
    private final int index;
    private String name = "";
    private @Nullable String kind;
    private @Nullable MacAddress mac;
    private int flags;
    private int mtu;
    private int masterIndex;
    private int lowerIndex;
    private int arpType = ETHERNET;
    private int operationalState;
    private int vrfTable;
    private @Nullable Vlan vlan;

    private Builder(int index) {
      this.index = index;
    }

    /** Sets {@link Link#name}. */
    public Builder name(String value) {
      name = value;
      return this;
    }

    /** Sets {@link Link#kind}. */
    public Builder kind(@Nullable String value) {
      kind = value;
      return this;
    }

    /** Sets {@link Link#mac}. */
    public Builder mac(@Nullable MacAddress value) {
      mac = value;
      return this;
    }

    /** Sets {@link Link#flags}. */
    public Builder flags(int value) {
      flags = value;
      return this;
    }

    /** Sets {@link Link#mtu}. */
    public Builder mtu(int value) {
      mtu = value;
      return this;
    }

    /** Sets {@link Link#masterIndex}. */
    public Builder masterIndex(int value) {
      masterIndex = value;
      return this;
    }

    /** Sets {@link Link#lowerIndex}. */
    public Builder lowerIndex(int value) {
      lowerIndex = value;
      return this;
    }

    /** Sets {@link Link#arpType}. */
    public Builder arpType(int value) {
      arpType = value;
      return this;
    }

    /** Sets {@link Link#operationalState}. */
    public Builder operationalState(int value) {
      operationalState = value;
      return this;
    }

    /** Sets {@link Link#vrfTable}. */
    public Builder vrfTable(int value) {
      vrfTable = value;
      return this;
    }

    /** Sets {@link Link#vlan}. */
    public Builder vlan(@Nullable Vlan value) {
      vlan = value;
      return this;
    }

    public Link build() {
      return new Link(
          index,
          name,
          kind,
          mac,
          flags,
          mtu,
          masterIndex,
          lowerIndex,
          arpType,
          operationalState,
          vrfTable,
          vlan);
    }
  }
}
