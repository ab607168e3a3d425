package dev.sluice.plane.ipvs;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Errno;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Service;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles sluice's services in the kernel's IPVS with the desired table, and leaves the entries
 * of other programs alone.
 *
 * <p>It keeps no copy of the kernel's table, because other programs can change that without notice.
 * Instead, it reads each service just before changing it, computes a {@link ServiceDiff}, and sends
 * the changes. Entries are recorded in {@link OwnedIpvsEntries} before they are created, so that
 * the next daemon recognizes them after a crash. {@link IpvsPlane} calls this class under its lock.
 */
final class KernelTableReconciler {
  private final IpvsNetlinkClient kernel;
  private final OwnedIpvsEntries managed;
  private Map<VirtualServer.Key, Service> wanted = Map.of();
  private BiPredicate<VirtualServer.Key, RealKey> claimed = (_, _) -> false;

  /**
   * The services for which the kernel has refused a change, or may have. The next {@link #apply}
   * retries them.
   */
  private final Set<VirtualServer.Key> unsettled = new HashSet<>();

  private final Map<VirtualServer.Key, List<RealKey>> foreignServers = new HashMap<>();

  private final BiConsumer<VirtualServer.Key, List<KernelServer.Listed>> onServers;

  /**
   * Creates a reconciler without desired services.
   *
   * @param onServers receives a service's servers whenever they have been read from the kernel
   */
  KernelTableReconciler(
      IpvsNetlinkClient kernel,
      OwnedIpvsEntries managed,
      BiConsumer<VirtualServer.Key, List<KernelServer.Listed>> onServers) {
    this.onServers = onServers;
    this.kernel = kernel;
    this.managed = managed;
  }

  /**
   * What was sent to the kernel.
   *
   * @param done by service; only those with a change
   */
  record Outcome(
      Map<VirtualServer.Key, List<KernelChange>> done, List<IpvsNetlinkClient.Refused> refused) {
    /**
     * Returns the number of services whose first change is of the given kind, such as those added
     * or removed.
     */
    int count(Class<? extends KernelChange> kind) {
      return (int) done.values().stream().filter(c -> kind.isInstance(c.getFirst())).count();
    }

    /** Adds the outcome of a second attempt at what was refused. */
    Outcome followedBy(Outcome retry) {
      Map<VirtualServer.Key, List<KernelChange>> all = new LinkedHashMap<>(done);
      retry.done.forEach((service, changes) ->
          all.merge(service, changes, (a, b) -> Stream.concat(a.stream(), b.stream()).toList()));
      return new Outcome(all, retry.refused);
    }
  }

  /** Treats the configured servers as managed by sluice, even if another program added them. */
  void claim(BiPredicate<VirtualServer.Key, RealKey> configured) {
    claimed = configured;
  }

  /** The services of the last table. */
  Map<VirtualServer.Key, Service> wanted() {
    return wanted;
  }

  /**
   * Returns the servers that other programs have added to sluice's services, as of the last time
   * each service was read.
   */
  Map<VirtualServer.Key, List<RealKey>> foreignServers() {
    return foreignServers;
  }

  /**
   * Reconciles the services that differ from the previous table. The first call reconciles all
   * services.
   */
  Outcome apply(ServiceTable table) {
    Map<VirtualServer.Key, Service> next = LinkedHashMap.newLinkedHashMap(table.services().size());
    Set<VirtualServer.Key> toReconcile = new LinkedHashSet<>();
    for (Service s : table.services()) {
      next.put(s.key(), s);
      if (!s.equals(wanted.get(s.key())) || unsettled.contains(s.key())) {
        toReconcile.add(s.key());
      }
    }
    managed.services().stream().filter(key -> !next.containsKey(key)).forEach(toReconcile::add);
    wanted = next;
    unsettled.retainAll(toReconcile);
    return reconcile(toReconcile);
  }

  /** Whether a service with these servers needs {@link #repair}; asks the kernel nothing. */
  boolean differs(VirtualServer.Key key, List<KernelServer.Listed> servers) {
    Service service = wanted.get(key);
    if (service == null) {
      return false;
    }
    ServiceDiff difference =
        ServiceDiff.of(
            service,
            KernelService.of(service),
            servers.stream().map(KernelServer.Listed::server).toList(),
            managedServerTest(key));
    return !difference.changes().isEmpty()
        || !difference.foreign().equals(foreignServers.getOrDefault(key, List.of()));
  }

  /**
   * Reconciles desired services that other programs may have changed, based on their current state
   * in the kernel.
   */
  Outcome repair(Collection<VirtualServer.Key> services) {
    return reconcile(services.stream().filter(key -> !unsettled.contains(key)).toList());
  }

  /** The servers that the kernel has in a service, the newest first. */
  List<KernelServer.Listed> servers(VirtualServer.Key service) {
    List<KernelServer.Listed> servers = kernel.servers(service);
    onServers.accept(service, servers);
    return servers;
  }

  private Outcome reconcile(Collection<VirtualServer.Key> services) {
    unsettled.addAll(services); // Mark them first, because reading may fail.
    Map<VirtualServer.Key, List<KernelChange>> changes = new LinkedHashMap<>();
    Map<VirtualServer.Key, List<RealKey>> managedServers = new HashMap<>();
    for (VirtualServer.Key key : services) {
      Service service = wanted.get(key);
      foreignServers.remove(key);
      if (service == null) {
        changes.put(key, List.of(new KernelChange.DeleteService(key)));
        continue;
      }
      ServiceDiff difference = difference(service, kernel.service(key).orElse(null));
      managed.add(key, difference.servers());
      managedServers.put(key, difference.servers());
      changes.put(key, difference.changes());
      if (!difference.foreign().isEmpty()) {
        foreignServers.put(key, difference.foreign());
      }
    }
    managed.write(); // Record ownership before sending, in case the daemon is killed in between.
    Outcome outcome = send(changes);
    Set<VirtualServer.Key> failed = new HashSet<>();
    outcome.refused().forEach(r -> failed.add(service(r.change())));
    for (VirtualServer.Key key : services) {
      if (!failed.contains(key)) {
        unsettled.remove(key);
        List<RealKey> servers = managedServers.get(key);
        if (servers == null) {
          managed.remove(key);
        } else {
          managed.set(key, servers);
        }
      }
    }
    managed.write();
    return outcome;
  }

  private Predicate<RealKey> managedServerTest(VirtualServer.Key service) {
    Set<RealKey> added = managed.servers(service);
    return server -> added.contains(server) || claimed.test(service, server);
  }

  private ServiceDiff difference(Service service, KernelService.@Nullable Listed present) {
    Predicate<RealKey> isManaged = managedServerTest(service.key());
    return present == null
        ? ServiceDiff.of(service, null, List.of(), isManaged)
        : ServiceDiff.of(
            service,
            present.service(),
            servers(service.key()).stream().map(KernelServer.Listed::server).toList(),
            isManaged);
  }

  private Outcome send(Map<VirtualServer.Key, List<KernelChange>> changes) {
    List<IpvsNetlinkClient.Refused> all =
        kernel.change(changes.values().stream().flatMap(List::stream).toList());
    Set<KernelChange> notDone = new HashSet<>();
    List<IpvsNetlinkClient.Refused> refused = new ArrayList<>();
    for (IpvsNetlinkClient.Refused r : all) {
      notDone.add(r.change());
      if (!(r.change() instanceof KernelChange.DeleteService && r.errno() == Errno.ESRCH)) {
        refused.add(r);
      }
    }
    Map<VirtualServer.Key, List<KernelChange>> done = new LinkedHashMap<>(changes);
    if (!notDone.isEmpty()) {
      done.replaceAll((_, list) -> list.stream().filter(c -> !notDone.contains(c)).toList());
    }
    done.values().removeIf(List::isEmpty);
    return new Outcome(done, refused);
  }

  private static VirtualServer.Key service(KernelChange change) {
    return switch (change) {
      case KernelChange.AddService c -> c.service().key();
      case KernelChange.EditService c -> c.service().key();
      case KernelChange.DeleteService c -> c.service();
      case KernelChange.AddServer c -> c.service();
      case KernelChange.EditServer c -> c.service();
      case KernelChange.DeleteServer c -> c.service();
      case KernelChange.Zero _,
          KernelChange.Flush _,
          KernelChange.SetTimeouts _,
          KernelChange.StartDaemon _,
          KernelChange.StopDaemon _ ->
          throw new IllegalArgumentException("no change of the table: " + change);
    };
  }
}
