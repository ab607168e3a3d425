package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.plane.xdp.service.ServiceSnapshot.RealView;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntToLongFunction;

/** Tells which services were used since the last look: a few, mostly, of many. */
public final class ActiveServices {
  private final Map<VirtualServer.Key, Seen> seen = new HashMap<>();
  private Set<VirtualServer.Key> active = Set.of();
  private int looks;

  private static final class Seen {
    long sum;
    int look;
  }

  /**
   * Compares with the last look.
   *
   * @param dropped by a service's number: its packets that reached no server
   * @param movement by a server's number: another value whenever something of it was counted
   */
  public void look(
      List<ServiceSnapshot> services, IntToLongFunction dropped, IntToLongFunction movement) {
    Set<VirtualServer.Key> now = compare(services, dropped, movement);
    if (seen.size() > services.size()) {
      seen.entrySet().removeIf(e -> e.getValue().look != looks && now.add(e.getKey()));
    }
    active = Set.copyOf(now);
  }

  /** The same when no service has come or gone, and only these may have been used. */
  public void lookOnlyAt(
      List<ServiceSnapshot> services, IntToLongFunction dropped, IntToLongFunction movement) {
    active = Set.copyOf(compare(services, dropped, movement));
  }

  private Set<VirtualServer.Key> compare(
      List<ServiceSnapshot> services, IntToLongFunction dropped, IntToLongFunction movement) {
    looks++;
    Set<VirtualServer.Key> now = new HashSet<>();
    for (ServiceSnapshot service : services) {
      long sum = service.number() * 31L + dropped.applyAsLong(service.number());
      for (RealView real : service.current()) {
        sum = (sum * 31 + real.number()) * 31 + movement.applyAsLong(real.number());
      }
      Seen before = seen.get(service.key());
      if (before == null) {
        before = new Seen();
        seen.put(service.key(), before);
        now.add(service.key());
      } else if (before.sum != sum) {
        now.add(service.key());
      }
      before.sum = sum;
      before.look = looks;
    }
    return now;
  }

  /** Services that were used between the last two looks, and those that were added or removed. */
  public Set<VirtualServer.Key> active() {
    return active;
  }
}
