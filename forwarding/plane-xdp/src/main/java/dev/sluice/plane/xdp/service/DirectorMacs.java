package dev.sluice.plane.xdp.service;

import dev.sluice.linux.MacAddress;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Force;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.plane.xdp.layout.AccessLists;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.route.NextHops;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Keeps the MAC addresses of the other directors in the plane while a service has {@link
 * Force#EXCEPT_FROM_DIRECTORS}. They share the trie of the access lists, because the programs have
 * no room for another map.
 */
public final class DirectorMacs {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");
  private static final int MAC_BITS = 48;
  private static final int IPV6_BYTES = 16;

  private final NextHops hops;
  private final AccessLists trie;
  private List<InetAddress> addresses = List.of();
  private boolean needed;

  /** The addresses whose next hops are being resolved. */
  private List<InetAddress> followed = List.of();

  private Access written = Access.EVERYBODY;

  DirectorMacs(NextHops hops, AccessLists trie) {
    this.hops = hops;
    this.trie = trie;
  }

  /** Sets the addresses of the other directors. */
  public void configure(List<InetAddress> directors) {
    addresses = directors;
    follow();
  }

  /** The addresses of the other directors. */
  public List<InetAddress> addresses() {
    return addresses;
  }

  /** Writes the MAC addresses before a service of this table depends on them. */
  void prepare(ServiceTable table) {
    needed =
        !addresses.isEmpty()
            && table.services().stream()
                .anyMatch(service -> service.features().force() == Force.EXCEPT_FROM_DIRECTORS);
    follow();
  }

  void hopChanged(InetAddress address) {
    if (followed.contains(address)) {
      write();
    }
  }

  private void follow() {
    List<InetAddress> before = followed;
    followed = needed ? addresses : List.of();
    if (!followed.equals(before)) {
      followed.forEach(hops::use);
      before.forEach(hops::release);
    }
    if (needed || !before.isEmpty()) {
      write();
    }
  }

  private void write() {
    List<Prefix> macs = new ArrayList<>();
    for (InetAddress director : followed) {
      NextHops.Hop hop = hops.hop(director);
      MacAddress mac = hop.mac();
      // A director behind a router has the router's MAC, and so do the clients.
      if (mac != null && mac.bits() != 0 && director.equals(hop.gateway())) {
        macs.add(prefix(mac));
      }
    }
    var next = new Access(macs, List.of());
    try {
      trie.change(Layout.DIRECTOR_MACS, written, next);
      written = next;
    } catch (PlaneException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "packets that other directors send to this machine's server are forwarded again, because"
              + " allow and deny lists fill the plane: shorten them");
    }
  }

  private static Prefix prefix(MacAddress mac) {
    try {
      return new Prefix(
          Inet6Address.getByAddress(null, Arrays.copyOf(mac.bytes(), IPV6_BYTES), -1), MAC_BITS);
    } catch (UnknownHostException e) {
      throw new AssertionError("sixteen bytes are an IPv6 address", e);
    }
  }
}
