package dev.sluice.director.catalog;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.override.ClientBlocks;
import dev.sluice.director.override.RuntimeOverrides;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import java.net.InetAddress;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Merges all sources of services into the {@link ServicePlan} that the director should run.
 *
 * <p>The plan is built in layers:
 *
 * <ol>
 *   <li>the services of the configuration file,
 *   <li>with the servers that were discovered through DNS and files,
 *   <li>plus the Kubernetes Services, which together form the <em>base plan</em>,
 *   <li>with the runtime overrides (drains, weights, additions and removals by command) on top.
 * </ol>
 *
 * <p>The <em>manual</em> services, which were created with ipvsadm, are kept beside the plan.
 * Setting a source only marks the plan as stale, and {@link #resolve} rebuilds it. The director
 * uses this class on the core thread.
 */
public final class ServiceSourceMerger {

  private ServicePlan filePlan = ServicePlan.empty();
  private Map<VirtualServer.Key, VirtualServer> discovered = Map.of();
  private final KubernetesServiceSource kubernetes = new KubernetesServiceSource();
  private RuntimeOverrides overrides = RuntimeOverrides.NONE;
  private List<ServiceTable.Service> manualServices = List.of();

  /** The cached result of {@link #withoutOverrides}, or null if a source has changed. */
  private @Nullable ServicePlan basePlan;

  private ServicePlan plan = filePlan;
  private @Nullable Instant nextOverrideDeadline;
  private boolean stale;

  /**
   * The plan from which the cached addresses were collected, or null if they have to be collected
   * again.
   */
  private @Nullable ServicePlan planOfAddresses;

  private Set<InetAddress> addresses = Set.of();

  public ServiceSourceMerger() {}

  /** Sets the services of the configuration file. */
  public void filePlan(ServicePlan next) {
    filePlan = next;
    basePlan = null;
    stale = true;
  }

  /**
   * Sets the services that get servers from DNS or files. They replace the file's services with the
   * same keys.
   */
  public void discovered(Map<VirtualServer.Key, VirtualServer> next) {
    discovered = next;
    basePlan = null;
    stale = true;
  }

  /** Sets the Kubernetes Services, and returns the result of {@link KubernetesServiceSource#on}. */
  public boolean kubernetes(DirectorInput.Kubernetes next) {
    basePlan = null;
    stale = true;
    return kubernetes.on(next);
  }

  /** Returns the source of the Kubernetes Services. */
  public KubernetesServiceSource kubernetes() {
    return kubernetes;
  }

  /** Returns the data plane's settings, including the capacity for the Kubernetes Services. */
  public PlaneSpec planeSpec() {
    return kubernetes.planeSpec(filePlan.plane());
  }

  /** Sets the runtime overrides, and returns whether they have changed. */
  public boolean overrides(RuntimeOverrides next) {
    boolean changed = !next.equals(overrides);
    overrides = next;
    stale |= changed;
    return changed;
  }

  /**
   * Removes the client blocks that have expired, and returns a message for each. The result need
   * not be stored, because a restarted daemon finds by itself that the blocks have expired.
   */
  public List<String> expireBlocks(ClockReading now) {
    ClientBlocks before = overrides.blocks();
    ClientBlocks remaining = before.withoutExpired(now.instant());
    if (remaining.size() == before.size()) {
      return List.of();
    }
    overrides = overrides.withClientBlocks(remaining);
    stale = true;
    return before.differences(remaining);
  }

  /** Returns whether a source has changed since the plan was built. */
  public boolean isStale() {
    return stale;
  }

  /**
   * Sets the manual services. A manual service that the plan also has stays inactive until the plan
   * drops it.
   */
  public void manualServices(List<ServiceTable.Service> next) {
    manualServices = List.copyOf(next);
    planOfAddresses = null;
    stale = true;
  }

  /**
   * Rebuilds the plan if a source has changed or a drain's deadline has passed, and returns whether
   * it did.
   */
  public boolean resolve(ClockReading now) {
    boolean expired = nextOverrideDeadline != null && !now.instant().isBefore(nextOverrideDeadline);
    if (!stale && !expired) {
      return false;
    }

    Map<VirtualServer.Key, VirtualServer> pools =
        overrides.applyInSite(withoutOverrides(), now.instant());
    if (!overrides.compact().isEmpty()) {
      pools = reusingUnchanged(pools);
    }
    plan = withoutOverrides().withPools(pools);
    nextOverrideDeadline = overrides.nextDeadline(now.instant());
    stale = false;
    return true;
  }

  /**
   * A compact drain copies thousands of services whenever the plan is built. The other parts skip a
   * service only if it is the same object as before.
   */
  @SuppressWarnings("ReferenceEquality") // a service without an override must stay the same object
  private Map<VirtualServer.Key, VirtualServer> reusingUnchanged(
      Map<VirtualServer.Key, VirtualServer> next) {
    Map<VirtualServer.Key, VirtualServer> base = withoutOverrides().pools();
    var pools = new LinkedHashMap<>(next);
    pools.replaceAll((key, service) -> {
      VirtualServer before = plan.pools().get(key);
      return service != base.get(key) && before != null && service.equals(before)
          ? before
          : service;
    });
    return pools;
  }

  /** Returns the services that should run, except the manual ones. */
  public ServicePlan plan() {
    return plan;
  }

  /** Returns a lookup for the service and server names in the plan. */
  public ServiceNameLookup names() {
    return new ServiceNameLookup(plan);
  }

  /** Returns the base plan: the services of all sources, without the runtime overrides. */
  public ServicePlan withoutOverrides() {
    if (basePlan == null) {
      basePlan = filePlan;
      if (!discovered.isEmpty()) {
        var pools = new LinkedHashMap<>(filePlan.pools());
        discovered.forEach(pools::replace);
        basePlan = filePlan.withPools(pools);
      }
      basePlan = kubernetes.addTo(basePlan);
    }
    return basePlan;
  }

  /** Returns the services exactly as the configuration file defines them. */
  public ServicePlan configuredPlan() {
    return filePlan;
  }

  /** Returns whether the configuration file has the service, or an operator has added it. */
  public boolean isDefinedLocally(VirtualServer.Key service) {
    return filePlan.pools().containsKey(service) || overrides.added().containsKey(service);
  }

  /** Returns all services that were created with ipvsadm. */
  public List<ServiceTable.Service> manualServices() {
    return manualServices;
  }

  /** Returns whether there is no service at all. */
  public boolean isEmpty() {
    return plan.pools().isEmpty() && manualServices.isEmpty();
  }

  /**
   * Returns the addresses of all services, including the manual ones. See {@link
   * ServicePlan#addresses}.
   */
  public Set<InetAddress> addresses() {
    if (plan.changedSince(planOfAddresses) != null) {
      planOfAddresses = plan;
      return addresses;
    }
    Set<InetAddress> all = plan.addresses();
    manualServices.stream()
        .map(ServiceTable.Service::key)
        .filter(key -> key.mark() == 0)
        .forEach(key -> all.add(key.address()));
    planOfAddresses = plan;
    addresses = all;
    return all;
  }

  public RuntimeOverrides overrides() {
    return overrides;
  }

  /** Discards the cached results, so that the next round computes them from the inputs. */
  public void recompute() {
    basePlan = null;
    stale = true;
  }
}
