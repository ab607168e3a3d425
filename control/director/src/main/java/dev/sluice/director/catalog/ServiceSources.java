package dev.sluice.director.catalog;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.override.ClientBlocks;
import dev.sluice.director.override.Overrides;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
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
 * All sources of services, and the plan that they make together: the file's services, with the
 * servers that DNS and files name, and those of Kubernetes, under the runtime overrides; and beside
 * them those of ipvsadm.
 */
public final class ServiceSources {

  private ServicePlan file = ServicePlan.empty();
  private Map<VirtualServer.Key, VirtualServer> discovered = Map.of();
  private final ClusterServices cluster = new ClusterServices();
  private Overrides overrides = Overrides.NONE;
  private List<ServiceTable.Service> manual = List.of();
  private @Nullable ServicePlan resolved;
  private ServicePlan plan = file;
  private @Nullable Instant deadline;
  private boolean stale;

  /** The plan that {@link #addresses} are of; null: they have to be collected again. */
  private @Nullable ServicePlan addressed;

  private Set<InetAddress> addresses = Set.of();

  /** Begins without services. */
  public ServiceSources() {}

  /** Takes the services of the configuration. */
  public void file(ServicePlan next) {
    file = next;
    resolved = null;
    stale = true;
  }

  /** Takes the services that have servers from DNS or files. */
  public void discovered(Map<VirtualServer.Key, VirtualServer> next) {
    discovered = next;
    resolved = null;
    stale = true;
  }

  /** Takes the services of Kubernetes; as {@link ClusterServices#on}. */
  public boolean cluster(Input.Kubernetes next) {
    resolved = null;
    stale = true;
    return cluster.on(next);
  }

  /** The Kubernetes cluster. */
  public ClusterServices cluster() {
    return cluster;
  }

  /** The plane's settings. */
  public PlaneSpec spec() {
    return cluster.spec(file.plane());
  }

  /** Takes the runtime overrides; says whether they differ. */
  public boolean overrides(Overrides next) {
    boolean differ = !next.equals(overrides);
    overrides = next;
    stale |= differ;
    return differ;
  }

  /** Ends the blocks whose time is over, and names them. A successor ends them again by itself. */
  public List<String> expireBlocks(Moment now) {
    ClientBlocks before = overrides.blocks();
    ClientBlocks left = before.at(now.instant());
    if (left.size() == before.size()) {
      return List.of();
    }
    overrides = overrides.with(left);
    stale = true;
    return before.differences(left);
  }

  /** Whether a source has changed since the plan was made. */
  public boolean isStale() {
    return stale;
  }

  /** Takes the services of ipvsadm. One that the plan has, too, waits until the plan drops it. */
  public void manual(List<ServiceTable.Service> next) {
    manual = List.copyOf(next);
    addressed = null;
    stale = true;
  }

  /** Makes the plan again if a source has changed or a deadline has passed; says whether it did. */
  public boolean resolve(Moment now) {
    boolean expired = deadline != null && !now.instant().isBefore(deadline);
    if (!stale && !expired) {
      return false;
    }

    plan = withoutOverrides().with(overrides.over(withoutOverrides().pools(), now.instant()));
    deadline = overrides.nextDeadline(now.instant());
    stale = false;
    return true;
  }

  /** The services that are to run, but for those of ipvsadm. */
  public ServicePlan plan() {
    return plan;
  }

  /** The names in that plan. */
  public NameLookup names() {
    return new NameLookup(plan);
  }

  /** The same without the runtime overrides. */
  public ServicePlan withoutOverrides() {
    if (resolved == null) {
      resolved = file;
      if (!discovered.isEmpty()) {
        var pools = new LinkedHashMap<>(file.pools());
        discovered.forEach(pools::replace);
        resolved = file.with(pools);
      }
      resolved = cluster.addTo(resolved);
    }
    return resolved;
  }

  /** The services as the file has them. */
  public ServicePlan written() {
    return file;
  }

  /** Whether the file has a service, or an operator has added it. */
  public boolean isOwn(VirtualServer.Key service) {
    return file.pools().containsKey(service) || overrides.added().containsKey(service);
  }

  /** All services of ipvsadm. */
  public List<ServiceTable.Service> manual() {
    return manual;
  }

  /** Whether there is any service. */
  public boolean isEmpty() {
    return plan.pools().isEmpty() && manual.isEmpty();
  }

  /** The addresses of all services: see {@link ServicePlan#addresses}. */
  public Set<InetAddress> addresses() {
    if (plan.changedSince(addressed) != null) {
      addressed = plan;
      return addresses;
    }
    Set<InetAddress> all = plan.addresses();
    manual.stream()
        .map(ServiceTable.Service::key)
        .filter(key -> key.mark() == 0)
        .forEach(key -> all.add(key.address()));
    addressed = plan;
    addresses = all;
    return all;
  }

  /** The runtime overrides. */
  public Overrides overrides() {
    return overrides;
  }
}
