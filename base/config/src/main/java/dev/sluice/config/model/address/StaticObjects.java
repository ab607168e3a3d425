package dev.sluice.config.model.address;

import java.util.List;

/** Addresses, routes and rules that exist as long as the daemon runs, in every VRRP state. */
public record StaticObjects(
    List<VirtualAddress> addresses, List<RouteSpec> routes, List<RuleSpec> rules) {
  private static final StaticObjects NONE = new StaticObjects(List.of(), List.of(), List.of());

  public StaticObjects {
    addresses = List.copyOf(addresses);
    routes = List.copyOf(routes);
    rules = List.copyOf(rules);
  }

  public static StaticObjects none() {
    return NONE;
  }
}
