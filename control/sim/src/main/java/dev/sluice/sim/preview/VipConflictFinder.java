package dev.sluice.sim.preview;

import dev.sluice.linux.Addresses;
import dev.sluice.sim.preview.VrrpTopology.Instance;
import dev.sluice.sim.preview.VrrpTopology.VirtualRouter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds VIP misconfigurations for {@code sluice simulate} that the VRRP state machines cannot
 * detect. It warns if a router lacks an address that the other members of its virtual router have,
 * and if an address belongs to two virtual routers, whose masters then both respond for it. The
 * constructor does the analysis.
 */
public final class VipConflictFinder {
  private final VrrpTopology group;
  private final VrrpTimeline timeline;
  private final List<String> warnings = new ArrayList<>();
  private boolean good = true;

  /** A VRRP instance that lists an address, with the index of its virtual router. */
  private record Holder(int virtualRouter, Instance instance) {}

  /** Analyzes the topology and the timeline of a finished run. */
  public VipConflictFinder(VrrpTopology group, VrrpTimeline timeline) {
    this.group = group;
    this.timeline = timeline;
    Map<String, List<Holder>> holders = new LinkedHashMap<>();
    List<VirtualRouter> all = timeline.virtualRouters();
    for (int v = 0; v < all.size(); v++) {
      checkMissingAddresses(v, all.get(v));
      for (Instance instance : all.get(v).instances()) {
        for (String address : addresses(instance)) {
          holders.computeIfAbsent(address, _ -> new ArrayList<>()).add(new Holder(v, instance));
        }
      }
    }
    holders.forEach(this::checkSharedAddress);
  }

  /** Returns the warnings for the operator. */
  public List<String> warnings() {
    return List.copyOf(warnings);
  }

  /**
   * Returns whether no conflict leaves an address with two owners, or without one at the end of the
   * run.
   */
  public boolean good() {
    return good;
  }

  private void checkMissingAddresses(int v, VirtualRouter one) {
    Set<String> all = new LinkedHashSet<>();
    one.instances().forEach(instance -> all.addAll(addresses(instance)));
    for (Instance instance : one.instances()) {
      Set<String> lacks = new LinkedHashSet<>(all);
      lacks.removeAll(addresses(instance));
      if (lacks.isEmpty()) {
        continue;
      }
      warnings.add(
          name(instance)
              + " lacks "
              + String.join(", ", lacks)
              + " in "
              + instance.name()
              + ": nobody answers there while it is MASTER");
      good &= !timeline.mastersAtEnd(v).contains(instance.router());
    }
  }

  private void checkSharedAddress(String address, List<Holder> holders) {
    Holder first = holders.getFirst();
    for (Holder other : holders) {
      if (other.virtualRouter() != first.virtualRouter()
          && other.instance().router() != first.instance().router()) {
        warnings.add(
            address
                + " belongs to virtual_router_id "
                + first.instance().config().virtualRouterId()
                + " of "
                + name(first.instance())
                + " and to "
                + other.instance().config().virtualRouterId()
                + " of "
                + name(other.instance())
                + ": both answer for it at the same time");
        good = false;
        return;
      }
    }
  }

  private static List<String> addresses(Instance instance) {
    return instance.held().map(held -> Addresses.text(held.address())).distinct().toList();
  }

  private String name(Instance instance) {
    return group.name(instance.router());
  }
}
