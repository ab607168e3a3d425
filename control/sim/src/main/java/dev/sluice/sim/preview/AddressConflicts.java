package dev.sluice.sim.preview;

import dev.sluice.linux.Addresses;
import dev.sluice.sim.preview.VrrpGroup.Instance;
import dev.sluice.sim.preview.VrrpGroup.VirtualRouter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks what no state machine sees: whether the routers of a virtual router have the same
 * addresses, and whether an address belongs to two virtual routers, which then both answer for it.
 */
public final class AddressConflicts {
  private final VrrpGroup group;
  private final Timeline timeline;
  private final List<String> warnings = new ArrayList<>();
  private boolean good = true;

  /** An address and the router that has it. */
  private record Holder(int virtualRouter, Instance instance) {}

  /** Of a run that has ended. */
  public AddressConflicts(VrrpGroup group, Timeline timeline) {
    this.group = group;
    this.timeline = timeline;
    Map<String, List<Holder>> holders = new LinkedHashMap<>();
    List<VirtualRouter> all = timeline.virtualRouters();
    for (int v = 0; v < all.size(); v++) {
      missing(v, all.get(v));
      for (Instance instance : all.get(v).instances()) {
        for (String address : addresses(instance)) {
          holders.computeIfAbsent(address, _ -> new ArrayList<>()).add(new Holder(v, instance));
        }
      }
    }
    holders.forEach(this::shared);
  }

  /** In words, for the operator. */
  public List<String> warnings() {
    return List.copyOf(warnings);
  }

  /** Whether exactly one router answers for each address at the end. */
  public boolean good() {
    return good;
  }

  private void missing(int v, VirtualRouter one) {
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

  private void shared(String address, List<Holder> holders) {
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
