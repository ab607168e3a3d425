package dev.sluice.linux.netlink;

import dev.sluice.linux.MacAddress;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the kernel's neighbor table, which ARP and IPv6 neighbor discovery fill. It maps the
 * IP address of a host on a link to its MAC address.
 *
 * @param ifindex the index of the interface
 * @param mac the MAC address, or null while it is unknown
 * @param state the NUD state, which is one of the constants of this record
 */
public record Neighbour(int ifindex, InetAddress address, @Nullable MacAddress mac, int state) {
  public static final int INCOMPLETE = 0x01;
  public static final int REACHABLE = 0x02;
  public static final int STALE = 0x04;
  public static final int DELAY = 0x08;
  public static final int PROBE = 0x10;
  public static final int FAILED = 0x20;
  public static final int NOARP = 0x40;
  public static final int PERMANENT = 0x80;

  private static final int VALID = REACHABLE | STALE | DELAY | PROBE | NOARP | PERMANENT;

  /** Whether the kernel would send to this hardware address now. */
  public boolean usable() {
    return mac != null && (state & VALID) != 0;
  }
}
