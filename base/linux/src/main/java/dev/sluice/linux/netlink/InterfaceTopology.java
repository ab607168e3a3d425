package dev.sluice.linux.netlink;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * An immutable index of the interfaces of a network namespace that shows how they are stacked:
 * VLANs on a trunk, members of bonds and bridges, and VRFs. The eBPF data plane uses it to choose
 * the devices and hooks to attach to, and diagnostics use it too.
 */
public final class InterfaceTopology {
  private final Map<Integer, Link> byIndex = new LinkedHashMap<>();
  private final Map<String, Link> byName = new HashMap<>();
  private final Set<Integer> masters = new HashSet<>();
  private final Set<Integer> trunks = new HashSet<>();
  private final Set<Integer> withVlanZero = new HashSet<>();

  /** Indexes these links. */
  public InterfaceTopology(Collection<Link> links) {
    for (Link link : links) {
      byIndex.put(link.index(), link);
      byName.put(link.name(), link);
      masters.add(link.masterIndex());
      Link.Vlan vlan = link.vlan();
      if (vlan != null) {
        trunks.add(link.lowerIndex());
        if (vlan.id() == 0) {
          withVlanZero.add(link.lowerIndex());
        }
      }
    }
  }

  /** All links, in the given order. */
  public Collection<Link> links() {
    return Collections.unmodifiableCollection(byIndex.values());
  }

  /** The link with this index. */
  public Optional<Link> link(int index) {
    return Optional.ofNullable(byIndex.get(index));
  }

  /** The link with this name. */
  public Optional<Link> link(String name) {
    return Optional.ofNullable(byName.get(name));
  }

  /**
   * Returns the bond, bridge or other master device that takes over this link's frames. A VRF does
   * not count as such a device.
   */
  public Optional<Link> receiver(Link link) {
    return link(link.masterIndex()).filter(master -> master.vrfTable() == 0);
  }

  /**
   * Returns the link itself if it is a VRF, or else the VRF that it belongs to. Returns empty for
   * the default VRF.
   */
  public Optional<Link> vrf(Link link) {
    return link.vrfTable() != 0
        ? Optional.of(link)
        : link(link.masterIndex()).filter(master -> master.vrfTable() != 0);
  }

  /** Whether other links are members of this one. */
  public boolean hasMembers(Link link) {
    return masters.contains(link.index());
  }

  /** Whether there are VLAN devices on this one. */
  public boolean carriesVlans(Link link) {
    return trunks.contains(link.index());
  }

  /**
   * Returns whether this link has a VLAN device with ID 0, which receives the priority-tagged
   * frames.
   */
  public boolean carriesVlanZero(Link link) {
    return withVlanZero.contains(link.index());
  }
}
