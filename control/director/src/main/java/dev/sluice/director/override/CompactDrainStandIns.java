package dev.sluice.director.override;

import dev.sluice.api.override.AddressOrder;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * Keeps servers drained if the operator goes back to 0.4.0, which ignores a stored {@link
 * CompactDrain}. The state file therefore has a <em>stand-in</em> for each of them: an override in
 * one service, and an {@link AddressOrder} by which 0.4.0 extends that override to the other
 * services. This release removes the stand-ins when it reads the file.
 *
 * @param orders the local address-wide drains
 */
public record CompactDrainStandIns(
    RuntimeOverrides overrides, KnownSharedChanges known, List<AddressOrder> orders) {

  /** Returns this state with the stand-ins, for storing. */
  public CompactDrainStandIns added(
      Map<VirtualServer.Key, VirtualServer> baseServices, String site) {
    if (overrides.compact().isEmpty()) {
      return this;
    }
    Collection<VirtualServer> services =
        overrides.applyExceptCompact(baseServices, Instant.EPOCH).values();
    Map<String, ServiceOverride> all = AddressWideDrains.index(overrides);
    List<AddressOrder> next = new ArrayList<>(orders);
    List<Item> seeds = new ArrayList<>();
    for (CompactDrain drain : overrides.compact().all()) {
      List<String> servers = new ArrayList<>();
      Item seed = null;
      for (VirtualServer service : services) {
        if (seed != null && drain.except().isEmpty()) {
          break;
        }
        for (RealServer server : service.realServers()) {
          if (drain.selects(server) && !drain.covers(service.key(), server)) {
            servers.add(new ServerInService(service.key(), server).drainItem(site).subject());
          } else if (seed == null && drain.selects(server)) {
            Item item = new ServerInService(service.key(), server).drainItem(site);
            seed =
                OverrideValueCodec.encode(all.get(item.subject()), Aspect.ADMIN) == null
                    ? item
                    : null;
          }
        }
      }
      if (seed != null) {
        ServiceOverride own = all.get(seed.subject());
        Instant since = Instant.parse((own == null ? drain.override() : own).since());
        all.put(seed.subject(), OverrideValueCodec.withValue(own, seed, drain.state(), since));
        seeds.add(seed);
        servers.addFirst(seed.subject());
        next.add(
            new AddressOrder(
                drain.selector(), Addresses.text(drain.address()), drain.state(), servers, true));
      }
    }
    // Without the local mark, an earlier shared undrain would end the override in that service.
    return new CompactDrainStandIns(
        overrides.with(List.copyOf(all.values())), known.withLocal(seeds, site), next);
  }

  /** Returns this stored state without the stand-ins. */
  public CompactDrainStandIns removed() {
    Map<String, ServiceOverride> all = AddressWideDrains.index(overrides);
    List<AddressOrder> next = new ArrayList<>();
    for (AddressOrder order : orders) {
      if (order.standIn() == null || order.servers().isEmpty()) {
        next.add(order);
        continue;
      }
      String seed = order.servers().getFirst();
      ServiceOverride o = all.get(seed);
      if (o != null && o.real() != null) {
        var item = new Item("", o.service(), o.real(), Aspect.ADMIN);
        all.compute(
            seed, (_, _) -> OverrideValueCodec.withValue(o, item, null, Instant.parse(o.since())));
      }
    }
    return next.size() == orders.size()
        ? this
        : new CompactDrainStandIns(overrides.with(List.copyOf(all.values())), known, next);
  }
}
