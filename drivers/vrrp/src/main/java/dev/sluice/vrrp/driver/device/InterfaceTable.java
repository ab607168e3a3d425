package dev.sluice.vrrp.driver.device;

import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.RtnetlinkEvent;
import dev.sluice.vrrp.objects.KernelObject;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The VRRP thread's cache of the kernel's links and addresses, indexed by interface index, name and
 * address.
 *
 * <p>{@code NetworkMonitor} updates the table from netlink notifications. The driver also enters
 * its own changes immediately, without waiting for their notifications. {@link LinkStateTracker}
 * can override the carrier of a link, to implement up and down delays and polling.
 *
 * <p>Lookups take constant time, except for {@link #firstAddress}, because there may be thousands
 * of addresses. The table is not thread-safe.
 */
public final class InterfaceTable {
  private final Map<Integer, Link> links = new HashMap<>();
  private final Map<String, Link> byName = new HashMap<>();
  private final Map<Integer, Map<AddressKey, InterfaceAddress>> addressesByLink = new HashMap<>();
  private final Map<InetAddress, List<InterfaceAddress>> byAddress = new HashMap<>();

  /**
   * The carrier states that replace the kernel's, by name, for links that are debounced or polled.
   */
  private final Map<String, Boolean> carrierOverrides = new HashMap<>();

  /** The names of links whose carrier is back, but whose up delay has not passed yet. */
  private final Set<String> inUpDelay = new HashSet<>();

  /** Identifies an address within its interface. */
  private record AddressKey(InetAddress address, int prefixLength) {
    static AddressKey of(InterfaceAddress a) {
      return new AddressKey(a.address(), a.prefixLength());
    }
  }

  /** Replaces all links and addresses with a dump from the kernel. */
  public void load(RtnetlinkClient netlink) {
    links.clear();
    byName.clear();
    addressesByLink.clear();
    byAddress.clear();
    netlink.links().forEach(this::put);
    netlink.addresses().forEach(this::put);
  }

  /**
   * Applies a link or address notification, and ignores all other notifications.
   *
   * @return whether the table has changed
   */
  public boolean update(RtnetlinkEvent event) {
    return switch (event) {
      case RtnetlinkEvent.LinkChanged(Link link) -> put(link);
      case RtnetlinkEvent.LinkRemoved(Link link) -> remove(link);
      case RtnetlinkEvent.AddressAdded(InterfaceAddress address) -> put(address);
      case RtnetlinkEvent.AddressRemoved(InterfaceAddress address) -> remove(address);
      default -> false;
    };
  }

  /** Adds or updates a link, and returns whether the table has changed. */
  public boolean put(Link link) {
    Link before = links.put(link.index(), link);
    if (before != null && !before.name().equals(link.name())) {
      boolean _ = byName.remove(before.name(), before);
    }
    // A new link may have taken over the name while notifications about the old link still arrive.
    Link previousWithName = byName.put(link.name(), link);
    return !link.equals(before) || !link.equals(previousWithName);
  }

  /** Removes a link and its addresses, and returns whether the link was in the table. */
  public boolean remove(Link link) {
    Link before = links.remove(link.index());
    if (before != null) {
      boolean _ = byName.remove(before.name(), before);
    }
    Map<AddressKey, InterfaceAddress> addresses = addressesByLink.get(link.index());
    if (addresses != null) {
      List.copyOf(addresses.values()).forEach(this::remove);
    }
    return before != null;
  }

  /** Adds or updates an address, and returns whether the table has changed. */
  public boolean put(InterfaceAddress address) {
    InterfaceAddress before =
        addressesByLink
            .computeIfAbsent(address.ifindex(), _ -> new LinkedHashMap<>())
            .put(AddressKey.of(address), address);
    if (address.equals(before)) {
      return false;
    }
    List<InterfaceAddress> assignments =
        byAddress.computeIfAbsent(address.address(), _ -> new ArrayList<>(1));
    assignments.removeIf(address::sameAddressAndInterface);
    assignments.add(address);
    return true;
  }

  /** Removes an address, and returns whether it was in the table. */
  public boolean remove(InterfaceAddress address) {
    Map<AddressKey, InterfaceAddress> addresses = addressesByLink.get(address.ifindex());
    if (addresses == null || addresses.remove(AddressKey.of(address)) == null) {
      return false;
    }
    if (addresses.isEmpty()) {
      addressesByLink.remove(address.ifindex());
    }
    List<InterfaceAddress> assignments = byAddress.get(address.address());
    if (assignments != null) {
      assignments.removeIf(address::sameAddressAndInterface);
      if (assignments.isEmpty()) {
        byAddress.remove(address.address());
      }
    }
    return true;
  }

  public Optional<Link> byName(String name) {
    return Optional.ofNullable(byName.get(name));
  }

  public Optional<Link> byIndex(int ifindex) {
    return Optional.ofNullable(links.get(ifindex));
  }

  /** Returns a live view of all links. */
  public Collection<Link> links() {
    return links.values();
  }

  /** Returns a copy of the addresses of all interfaces. */
  public List<InterfaceAddress> addresses() {
    List<InterfaceAddress> all = new ArrayList<>();
    addressesByLink.values().forEach(ofLink -> all.addAll(ofLink.values()));
    return all;
  }

  /** Returns a copy of the addresses of one interface. */
  public List<InterfaceAddress> addresses(int ifindex) {
    return List.copyOf(addressesByLink.getOrDefault(ifindex, Map.of()).values());
  }

  /** Returns the name of an interface, or a text with its index if it no longer exists. */
  public String name(int ifindex) {
    return byIndex(ifindex).map(Link::name).orElse("interface number " + ifindex);
  }

  /**
   * Returns the routing table in which the kernel creates an interface's routes: the table of its
   * VRF, or the main table.
   */
  public int routingTable(int ifindex) {
    Link link = links.get(ifindex);
    Link vrf = link == null || link.vrfTable() != 0 ? link : links.get(link.masterIndex());
    return vrf == null || vrf.vrfTable() == 0 ? KernelObject.MAIN_TABLE : vrf.vrfTable();
  }

  /**
   * Returns whether a link exists and can carry packets. A carrier override takes precedence over
   * the kernel's state.
   */
  public boolean isRunning(String name) {
    Link link = byName.get(name);
    if (link == null) {
      return false;
    }
    Boolean carrier = carrierOverrides.get(name);
    return carrier != null ? carrier : link.running();
  }

  /**
   * Overrides the carrier that {@link #isRunning} reports for a link. Null removes the override.
   */
  void overrideCarrier(String name, @Nullable Boolean carrier) {
    if (carrier == null) {
      carrierOverrides.remove(name);
      inUpDelay.remove(name);
    } else {
      carrierOverrides.put(name, carrier);
    }
  }

  /** Returns whether a link's carrier is back, but its up delay has not passed yet. */
  public boolean isInUpDelay(String name) {
    return inUpDelay.contains(name);
  }

  /** Sets whether a link is waiting for its up delay, and returns whether that is a change. */
  boolean setInUpDelay(String name, boolean waiting) {
    return waiting ? inUpDelay.add(name) : inUpDelay.remove(name);
  }

  /** Returns the first address of an interface that matches a filter, in the kernel's order. */
  public Optional<InetAddress> firstAddress(int ifindex, Predicate<InterfaceAddress> filter) {
    for (InterfaceAddress a : addressesByLink.getOrDefault(ifindex, Map.of()).values()) {
      if (filter.test(a)) {
        return Optional.of(a.address());
      }
    }
    return Optional.empty();
  }

  /** Returns whether an interface is the given VRF device, or a member of that VRF. */
  public boolean belongsToVrf(int ifindex, String vrf) {
    Link link = links.get(ifindex);
    Link master = byName.get(vrf);
    return link != null
        && master != null
        && (ifindex == master.index() || link.masterIndex() == master.index());
  }

  /**
   * Returns every assignment of an IP address to an interface. The list is empty if the host does
   * not have the address.
   */
  public List<InterfaceAddress> assignmentsOf(InetAddress address) {
    return List.copyOf(byAddress.getOrDefault(address, List.of()));
  }

  /** Returns the entry for an address on an interface, with the kernel's flags and lifetimes. */
  public Optional<InterfaceAddress> find(int ifindex, InetAddress address, int prefixLength) {
    Map<AddressKey, InterfaceAddress> addresses = addressesByLink.get(ifindex);
    return addresses == null
        ? Optional.empty()
        : Optional.ofNullable(addresses.get(new AddressKey(address, prefixLength)));
  }

  /** Returns whether the named device exists and has the address. */
  public boolean hasAddress(@Nullable String device, InetAddress address, int prefixLength) {
    Link link = device == null ? null : byName.get(device);
    return link != null && find(link.index(), address, prefixLength).isPresent();
  }
}
