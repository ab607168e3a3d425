package dev.sluice.director.override;

import dev.sluice.api.override.ServiceChange.Then;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.ServerNotification;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServicePlan;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable set of all runtime overrides: changes made by command, such as drains, weights,
 * additions, removals and client blocks, that take precedence over the configuration file.
 *
 * <p>{@link #applyTo} applies them to the configured services. {@link OverrideEditor} computes the
 * next set. The <em>target</em> of an override is a service, or one real server of a service.
 *
 * @param all the overrides, in the order in which their targets were first changed
 * @param added the services that were added at runtime, parsed from their {@code virtual_server}
 *     blocks
 * @param blocks the blocked client networks
 * @param compact the drains that apply in all services, which are not in {@code all}
 */
public record RuntimeOverrides(
    List<ServiceOverride> all,
    Map<VirtualServer.Key, VirtualServer> added,
    ClientBlocks blocks,
    CompactDrains compact) {
  /** The empty set, with which everything is as the configuration file says. */
  public static final RuntimeOverrides NONE =
      new RuntimeOverrides(List.of(), Map.of(), ClientBlocks.NONE, CompactDrains.NONE);

  public RuntimeOverrides {
    all = List.copyOf(all);
    added = Map.copyOf(added);
  }

  /** Returns whether everything is as the configuration file says. */
  public boolean isEmpty() {
    return all.isEmpty() && blocks.size() == 0 && compact.isEmpty();
  }

  /** Returns a copy with other client blocks. */
  public RuntimeOverrides withClientBlocks(ClientBlocks newBlocks) {
    return new RuntimeOverrides(all, added, newBlocks, compact);
  }

  /** Returns a copy with other overrides of single services and servers. */
  public RuntimeOverrides with(List<ServiceOverride> others) {
    return new RuntimeOverrides(others, added, blocks, compact);
  }

  RuntimeOverrides with(CompactDrains others) {
    return new RuntimeOverrides(all, added, blocks, others);
  }

  /**
   * Returns the services without the compact drains. That is enough to select servers, and does not
   * copy thousands of services.
   */
  Map<VirtualServer.Key, VirtualServer> applyExceptCompact(
      Map<VirtualServer.Key, VirtualServer> baseServices, Instant now) {
    return with(CompactDrains.NONE).applyTo(baseServices, now);
  }

  /**
   * Returns the services that should run. What commands have added follows the rules of the
   * director's site.
   */
  public Map<VirtualServer.Key, VirtualServer> applyInSite(ServicePlan base, Instant now) {
    return applyTo(
        base.pools(), base.site() == null ? null : new SitePlacement(base.site(), base), now);
  }

  /**
   * Returns the services with the overrides applied, as in every site. That is enough to select and
   * compare services and servers.
   *
   * @param baseServices the services without overrides; a service that has no override is returned
   *     as the same object
   */
  public Map<VirtualServer.Key, VirtualServer> applyTo(
      Map<VirtualServer.Key, VirtualServer> baseServices, Instant now) {
    return applyTo(baseServices, null, now);
  }

  private Map<VirtualServer.Key, VirtualServer> applyTo(
      Map<VirtualServer.Key, VirtualServer> baseServices,
      @Nullable SitePlacement site,
      Instant now) {
    if (all.isEmpty() && compact.isEmpty()) {
      return baseServices;
    }
    var services = new LinkedHashMap<>(baseServices);
    var changes = new LinkedHashMap<VirtualServer.Key, List<ServiceOverride>>();
    for (ServiceOverride o : all) {
      VirtualServer.Key key = ServiceSelectors.parseServiceId(o.service());
      VirtualServer addedService = added.get(key);
      if (o.removed() && o.real() == null) {
        services.remove(key);
      } else if (o.real() == null && addedService != null) {
        services.put(key, site == null ? addedService : site.place(addedService));
      }
      if (o.real() != null || o.admin() != null) {
        changes.computeIfAbsent(key, _ -> new ArrayList<>()).add(o);
      }
    }
    IdentityHashMap<CompactDrain, @Nullable AdminState> states = new IdentityHashMap<>();
    compact.all().forEach(drain -> states.put(drain, adminState(drain.override(), now)));
    services.replaceAll((key, service) ->
        changes.containsKey(key) || compact.mayApplyTo(service)
            ? applyToService(service, changes.getOrDefault(key, List.of()), states, site, now)
            : service);
    return services;
  }

  /**
   * Returns the base services to which these or the other overrides refer. No other service can
   * differ between the two sets.
   */
  public Map<VirtualServer.Key, VirtualServer> affectedServices(
      Map<VirtualServer.Key, VirtualServer> baseServices, RuntimeOverrides others) {
    Set<VirtualServer.Key> keys = new HashSet<>();
    Stream.concat(all.stream(), others.all.stream())
        .map(ServiceOverride::service)
        .distinct()
        .forEach(service -> keys.add(ServiceSelectors.parseServiceId(service)));
    CompactDrains changed = compact.differenceTo(others.compact);
    var affected = new LinkedHashMap<VirtualServer.Key, VirtualServer>();
    baseServices.forEach((key, service) -> {
      if (keys.contains(key) || changed.mayApplyTo(service)) {
        affected.put(key, service);
      }
    });
    return affected;
  }

  private VirtualServer applyToService(
      VirtualServer service,
      List<ServiceOverride> overrides,
      IdentityHashMap<CompactDrain, @Nullable AdminState> compactStates,
      @Nullable SitePlacement site,
      Instant now) {
    var reals = new ArrayList<>(service.realServers());
    AdminState serviceState = null;
    Set<String> serversWithState = new HashSet<>();
    for (ServiceOverride o : overrides) {
      if (o.real() == null) {
        serviceState = adminState(o, now);
        continue;
      }
      String name = o.real();
      int index = 0;
      while (index < reals.size() && !ServiceSelectors.serverId(reals.get(index)).equals(name)) {
        index++;
      }
      if (index == reals.size()) {
        if (!o.added()) {
          continue; // the file has dropped the server, and may bring it back
        }
        RealServer server = newServer(service, name).named(o.name());
        reals.add(
            site == null ? server : server.with(site.forwardingTo(server.address(), service)));
      }
      if (o.removed()) {
        reals.remove(index);
        continue;
      }
      RealServer real = reals.get(index);
      Integer weight = o.weight();
      if (weight != null) {
        real = real.overridden(weight);
      }
      AdminState admin = adminState(o, now);
      if (admin != null) {
        reals.set(index, real.withAdminState(admin, o.lastResort() != null));
        serversWithState.add(name);
      } else {
        reals.set(index, real);
      }
    }
    if (serviceState != null || !compact.isEmpty()) {
      AdminState ofService = serviceState;
      // These drains also replace a drain by Kubernetes, which would otherwise outlast the
      // deadline. Only a server's own override takes precedence.
      reals.replaceAll(r -> {
        if (r.admin() != null && serversWithState.contains(ServiceSelectors.serverId(r))) {
          return r;
        }
        CompactDrain drain = compact.find(service.key(), r);
        AdminState state = drain == null ? ofService : compactStates.get(drain);
        return state == null
            ? r
            : r.withAdminState(state, drain != null && drain.override().lastResort() != null);
      });
    }
    return service.with(reals);
  }

  /**
   * Creates a server that was added at runtime. It gets the settings of the service's first server,
   * if there is one.
   */
  private static RealServer newServer(VirtualServer service, String name) {
    InetSocketAddress endpoint = ServiceSelectors.parseEndpoint(name, service.port());
    if (!service.realServers().isEmpty()) {
      return service
          .realServers()
          .getFirst()
          .copyForAddress(endpoint.getAddress(), endpoint.getPort());
    }
    return new RealServer(
        endpoint.getAddress(),
        endpoint.getPort(),
        1,
        service.forwarding(),
        RealServer.Thresholds.none(),
        /* inhibitOnFailure= */ false,
        /* alpha= */ false,
        List.of(),
        List.of(),
        ServerNotification.byMail());
  }

  /**
   * Returns the state that an override gives a server now, or null if the server stays in service.
   * After its deadline, a drain turns into {@code ENDED}, which resets the connections, or into
   * {@code LEFT}, which takes the server out of the table. With {@code Then.KEEP} it remains a
   * drain.
   */
  private static @Nullable AdminState adminState(ServiceOverride o, Instant now) {
    String deadline = o.deadline();
    return switch (String.valueOf(o.admin())) {
      case "maintenance" -> AdminState.MAINTENANCE;
      case "drain" ->
          deadline == null || o.then() == Then.KEEP || now.isBefore(Instant.parse(deadline))
              ? AdminState.DRAIN
              : o.then() == Then.RESET ? AdminState.ENDED : AdminState.LEFT;
      default -> null;
    };
  }

  /**
   * Validates an override that was read from a stored file, which anybody may have edited.
   *
   * @throws IllegalArgumentException if the override is invalid
   */
  public static void validate(ServiceOverride o) {
    VirtualServer.Key _ = ServiceSelectors.parseServiceId(o.service());
    if (o.real() != null) {
      InetSocketAddress _ = ServiceSelectors.parseEndpoint(o.real(), 0);
    }
    validateState(o);
  }

  static void validateState(ServiceOverride o) {
    if (o.deadline() != null) {
      Instant _ = Instant.parse(o.deadline());
    }
    Instant _ = Instant.parse(o.since());
    if (o.admin() != null && !o.admin().equals("drain") && !o.admin().equals("maintenance")) {
      throw new IllegalArgumentException("unknown word '" + o.admin() + "'");
    }
  }

  /**
   * Returns whether the override's service or server still exists, either in the base services or
   * because an override has added it.
   */
  public boolean hasTarget(ServiceOverride o, Map<VirtualServer.Key, VirtualServer> baseServices) {
    VirtualServer.Key key = ServiceSelectors.parseServiceId(o.service());
    VirtualServer service = added.containsKey(key) ? added.get(key) : baseServices.get(key);
    return service != null
        && (o.real() == null
            || o.added()
            || service.realServers().stream()
                .anyMatch(r -> ServiceSelectors.serverId(r).equals(o.real())));
  }

  /**
   * Returns the overrides for reports, without the text of added {@code virtual_server} blocks,
   * which may contain passwords.
   */
  public List<ServiceOverride> redacted() {
    return Stream.concat(all.stream().map(ServiceOverride::withoutBlock), compact.overrides())
        .toList();
  }

  /** Returns a copy without the overrides whose service or server no longer exists. */
  public RuntimeOverrides withoutOrphans(Map<VirtualServer.Key, VirtualServer> baseServices) {
    return with(all.stream().filter(o -> hasTarget(o, baseServices)).toList())
        .with(compact.retain(drain -> hasTarget(drain, baseServices)));
  }

  /** Returns whether the base services, or an override, still have a compact drain's server. */
  boolean hasTarget(CompactDrain drain, Map<VirtualServer.Key, VirtualServer> baseServices) {
    return drain.selectsAny(baseServices.values())
        || drain.selectsAny(applyExceptCompact(baseServices, Instant.EPOCH).values());
  }

  /** Returns when a drain ends this server's connections, or null if none does. */
  public @Nullable Instant drainDeadline(VirtualServer.Key service, RealServer server) {
    String serviceId = service.toString();
    String serverId = ServiceSelectors.serverId(server);
    return deadlines(
            Stream.concat(
                all.stream()
                    .filter(o -> o.service().equals(serviceId))
                    .filter(o -> o.real() == null || o.real().equals(serverId)),
                Stream.ofNullable(compact.find(service, server)).map(CompactDrain::override)))
        .min(Instant::compareTo)
        .orElse(null);
  }

  private static Stream<Instant> deadlines(Stream<ServiceOverride> overrides) {
    return overrides
        .filter(o -> o.deadline() != null && o.then() != Then.KEEP)
        .map(o -> Instant.parse(o.deadline()));
  }

  /**
   * Returns the next time at which a drain's deadline changes something, or null if there is none.
   */
  public @Nullable Instant nextDeadline(Instant now) {
    return deadlines(Stream.concat(all.stream(), compact.overrides()))
        .filter(now::isBefore)
        .min(Instant::compareTo)
        .orElse(null);
  }
}
