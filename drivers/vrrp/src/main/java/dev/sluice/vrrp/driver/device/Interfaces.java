package dev.sluice.vrrp.driver.device;

import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RouteEvent;
import dev.sluice.linux.netlink.RouteNetlink;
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
 * The kernel's links and addresses as reported so far, and as we have changed them ourselves. Every
 * look is O(1) but for {@link #first}: there may be thousands of addresses.
 */
public final class Interfaces {
  private final Map<Integer, Link> links = new HashMap<>();
  private final Map<String, Link> byName = new HashMap<>();
  private final Map<Integer, Map<Place, InterfaceAddress>> onLink = new HashMap<>();
  private final Map<InetAddress, List<InterfaceAddress>> byAddress = new HashMap<>();

  /** Carriers that are judged by others: delayed, or polled. */
  private final Map<String, Boolean> judged = new HashMap<>();

  /** Devices whose carrier is back, and does not count yet. */
  private final Set<String> delayed = new HashSet<>();

  /** The identity of an address on its interface. */
  private record Place(InetAddress address, int prefixLength) {
    static Place of(InterfaceAddress a) {
      return new Place(a.address(), a.prefixLength());
    }
  }

  /** Forgets all and asks the kernel. */
  public void load(RouteNetlink netlink) {
    links.clear();
    byName.clear();
    onLink.clear();
    byAddress.clear();
    netlink.links().forEach(this::put);
    netlink.addresses().forEach(this::put);
  }

  /**
   * Takes in a change.
   *
   * @return whether anything differs from before
   */
  public boolean update(RouteEvent event) {
    return switch (event) {
      case RouteEvent.LinkChanged(Link link) -> put(link);
      case RouteEvent.LinkRemoved(Link link) -> remove(link);
      case RouteEvent.AddressAdded(InterfaceAddress address) -> put(address);
      case RouteEvent.AddressRemoved(InterfaceAddress address) -> remove(address);
      default -> false;
    };
  }

  /** A link that is there now. */
  public boolean put(Link link) {
    Link before = links.put(link.index(), link);
    if (before != null && !before.name().equals(link.name())) {
      boolean _ = byName.remove(before.name(), before);
    }
    // A name may have gone to a new link while we still hear of the old one.
    Link named = byName.put(link.name(), link);
    return !link.equals(before) || !link.equals(named);
  }

  /** A link that is gone now, and its addresses with it. */
  public boolean remove(Link link) {
    Link before = links.remove(link.index());
    if (before != null) {
      boolean _ = byName.remove(before.name(), before);
    }
    Map<Place, InterfaceAddress> addresses = onLink.get(link.index());
    if (addresses != null) {
      List.copyOf(addresses.values()).forEach(this::remove);
    }
    return before != null;
  }

  /** An address that is there now. */
  public boolean put(InterfaceAddress address) {
    InterfaceAddress before =
        onLink
            .computeIfAbsent(address.ifindex(), _ -> new LinkedHashMap<>())
            .put(Place.of(address), address);
    if (address.equals(before)) {
      return false;
    }
    List<InterfaceAddress> holders =
        byAddress.computeIfAbsent(address.address(), _ -> new ArrayList<>(1));
    holders.removeIf(address::samePlace);
    holders.add(address);
    return true;
  }

  /** An address that is gone now. */
  public boolean remove(InterfaceAddress address) {
    Map<Place, InterfaceAddress> addresses = onLink.get(address.ifindex());
    if (addresses == null || addresses.remove(Place.of(address)) == null) {
      return false;
    }
    if (addresses.isEmpty()) {
      onLink.remove(address.ifindex());
    }
    List<InterfaceAddress> holders = byAddress.get(address.address());
    if (holders != null) {
      holders.removeIf(address::samePlace);
      if (holders.isEmpty()) {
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

  /** All links. */
  public Collection<Link> links() {
    return links.values();
  }

  /** Every address of every interface. */
  public List<InterfaceAddress> addresses() {
    List<InterfaceAddress> all = new ArrayList<>();
    onLink.values().forEach(some -> all.addAll(some.values()));
    return all;
  }

  /** The addresses of one interface. */
  public List<InterfaceAddress> addresses(int ifindex) {
    return List.copyOf(onLink.getOrDefault(ifindex, Map.of()).values());
  }

  /** The name of an interface; its number where it is gone. */
  public String name(int ifindex) {
    return byIndex(ifindex).map(Link::name).orElse("interface number " + ifindex);
  }

  /** The table of the routes that the kernel makes for an interface: its VRF's, or main. */
  public int table(int ifindex) {
    Link link = links.get(ifindex);
    Link vrf = link == null || link.vrfTable() != 0 ? link : links.get(link.masterIndex());
    return vrf == null || vrf.vrfTable() == 0 ? KernelObject.MAIN_TABLE : vrf.vrfTable();
  }

  /** Whether packets can flow there; false where it does not exist. */
  public boolean running(String name) {
    Link link = byName.get(name);
    if (link == null) {
      return false;
    }
    Boolean carrier = judged.get(name);
    return carrier != null ? carrier : link.running();
  }

  /** Says what counts for a device's carrier; null: what the kernel tells. */
  void judge(String name, @Nullable Boolean carrier) {
    if (carrier == null) {
      judged.remove(name);
      delayed.remove(name);
    } else {
      judged.put(name, carrier);
    }
  }

  /** Whether a device has its carrier back, and waits for its up delay. */
  public boolean isDelayed(String name) {
    return delayed.contains(name);
  }

  /** Says whether it does; returns whether that is new. */
  boolean delay(String name, boolean waits) {
    return waits ? delayed.add(name) : delayed.remove(name);
  }

  /** The first address of an interface that passes, in the kernel's order. */
  public Optional<InetAddress> first(int ifindex, Predicate<InterfaceAddress> passes) {
    for (InterfaceAddress a : onLink.getOrDefault(ifindex, Map.of()).values()) {
      if (passes.test(a)) {
        return Optional.of(a.address());
      }
    }
    return Optional.empty();
  }

  /** Whether an interface is this VRF, or a member of it. */
  public boolean belongsTo(int ifindex, String vrf) {
    Link link = links.get(ifindex);
    Link master = byName.get(vrf);
    return link != null
        && master != null
        && (ifindex == master.index() || link.masterIndex() == master.index());
  }

  /** An address wherever it is; empty: nowhere. */
  public List<InterfaceAddress> holders(InetAddress address) {
    return List.copyOf(byAddress.getOrDefault(address, List.of()));
  }

  /** An address as the kernel has it. */
  public Optional<InterfaceAddress> find(int ifindex, InetAddress address, int prefixLength) {
    Map<Place, InterfaceAddress> addresses = onLink.get(ifindex);
    return addresses == null
        ? Optional.empty()
        : Optional.ofNullable(addresses.get(new Place(address, prefixLength)));
  }

  /** Whether the device of this name has the address. */
  public boolean present(@Nullable String device, InetAddress address, int prefixLength) {
    Link link = device == null ? null : byName.get(device);
    return link != null && find(link.index(), address, prefixLength).isPresent();
  }
}
