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
import org.jspecify.annotations.Nullable;

/**
 * Makes our services in the kernel the wanted ones. It keeps no copy of the kernel's table, which
 * others change without notice: a service is read just before it is changed.
 */
final class KernelTable {
  private final KernelIpvs kernel;
  private final OwnEntries own;
  private Map<VirtualServer.Key, Service> wanted = Map.of();
  private BiPredicate<VirtualServer.Key, RealKey> claimed = (_, _) -> false;

  /** Services of which the kernel has refused a part, or may have. */
  private final Set<VirtualServer.Key> unsettled = new HashSet<>();

  private final Map<VirtualServer.Key, List<RealKey>> foreignServers = new HashMap<>();

  private final BiConsumer<VirtualServer.Key, List<KernelServer.Listed>> onServers;

  /**
   * Wants nothing yet.
   *
   * @param onServers gets the servers of a service whenever they were read
   */
  KernelTable(
      KernelIpvs kernel,
      OwnEntries own,
      BiConsumer<VirtualServer.Key, List<KernelServer.Listed>> onServers) {
    this.onServers = onServers;
    this.kernel = kernel;
    this.own = own;
  }

  /**
   * What was sent to the kernel.
   *
   * @param done by service; only those with a change
   */
  record Outcome(
      Map<VirtualServer.Key, List<KernelChange>> done, List<KernelIpvs.Refused> refused) {
    /** Services that were added or removed. */
    int count(Class<? extends KernelChange> kind) {
      return (int) done.values().stream().filter(c -> kind.isInstance(c.getFirst())).count();
    }
  }

  /** These servers are ours, whoever has added them. */
  void claim(BiPredicate<VirtualServer.Key, RealKey> configured) {
    claimed = configured;
  }

  /** The services of the last table. */
  Map<VirtualServer.Key, Service> wanted() {
    return wanted;
  }

  /** Servers that others added to our services, as of the last look at each. */
  Map<VirtualServer.Key, List<RealKey>> foreignServers() {
    return foreignServers;
  }

  /** Settles the services that differ from the table before; the first time, all. */
  Outcome apply(ServiceTable table) {
    Map<VirtualServer.Key, Service> next = LinkedHashMap.newLinkedHashMap(table.services().size());
    Set<VirtualServer.Key> due = new LinkedHashSet<>();
    for (Service s : table.services()) {
      next.put(s.key(), s);
      if (!s.equals(wanted.get(s.key())) || unsettled.contains(s.key())) {
        due.add(s.key());
      }
    }
    own.services().stream().filter(key -> !next.containsKey(key)).forEach(due::add);
    wanted = next;
    unsettled.retainAll(due);
    return settle(due);
  }

  /** Whether a service with these servers needs {@link #repair}; asks the kernel nothing. */
  boolean differs(VirtualServer.Key key, List<KernelServer.Listed> servers) {
    Service service = wanted.get(key);
    if (service == null) {
      return false;
    }
    Difference difference =
        Difference.of(
            service,
            KernelService.of(service),
            servers.stream().map(KernelServer.Listed::server).toList(),
            ours(key));
    return !difference.changes().isEmpty()
        || !difference.foreign().equals(foreignServers.getOrDefault(key, List.of()));
  }

  /** Settles wanted services that others may have changed, as the kernel has them now. */
  Outcome repair(Collection<VirtualServer.Key> services) {
    return settle(services.stream().filter(key -> !unsettled.contains(key)).toList());
  }

  /** The servers that the kernel has in a service, the newest first. */
  List<KernelServer.Listed> servers(VirtualServer.Key service) {
    List<KernelServer.Listed> servers = kernel.servers(service);
    onServers.accept(service, servers);
    return servers;
  }

  private Outcome settle(Collection<VirtualServer.Key> services) {
    unsettled.addAll(services); // reading may fail
    Map<VirtualServer.Key, List<KernelChange>> changes = new LinkedHashMap<>();
    Map<VirtualServer.Key, List<RealKey>> ours = new HashMap<>();
    for (VirtualServer.Key key : services) {
      Service service = wanted.get(key);
      foreignServers.remove(key);
      if (service == null) {
        changes.put(key, List.of(new KernelChange.DeleteService(key)));
        continue;
      }
      Difference difference = difference(service, kernel.service(key).orElse(null));
      own.add(key, difference.servers());
      ours.put(key, difference.servers());
      changes.put(key, difference.changes());
      if (!difference.foreign().isEmpty()) {
        foreignServers.put(key, difference.foreign());
      }
    }
    own.write(); // first: we may be killed between the two
    Outcome outcome = send(changes);
    Set<VirtualServer.Key> failed = new HashSet<>();
    outcome.refused().forEach(r -> failed.add(service(r.change())));
    for (VirtualServer.Key key : services) {
      if (!failed.contains(key)) {
        unsettled.remove(key);
        List<RealKey> servers = ours.get(key);
        if (servers == null) {
          own.remove(key);
        } else {
          own.set(key, servers);
        }
      }
    }
    own.write();
    return outcome;
  }

  private Predicate<RealKey> ours(VirtualServer.Key service) {
    Set<RealKey> added = own.servers(service);
    return server -> added.contains(server) || claimed.test(service, server);
  }

  private Difference difference(Service service, KernelService.@Nullable Listed present) {
    Predicate<RealKey> ours = ours(service.key());
    return present == null
        ? Difference.of(service, null, List.of(), ours)
        : Difference.of(
            service,
            present.service(),
            servers(service.key()).stream().map(KernelServer.Listed::server).toList(),
            ours);
  }

  private Outcome send(Map<VirtualServer.Key, List<KernelChange>> changes) {
    List<KernelIpvs.Refused> all =
        kernel.change(changes.values().stream().flatMap(List::stream).toList());
    Set<KernelChange> notDone = new HashSet<>();
    List<KernelIpvs.Refused> refused = new ArrayList<>();
    for (KernelIpvs.Refused r : all) {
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
