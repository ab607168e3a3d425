package dev.sluice.director.catalog;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.plan.AddressOwners;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Outbox;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the services of which this director is also a real server with direct routing. The server
 * must have the address of this machine's {@code director} line, because the plane recognizes the
 * other directors by theirs. Its state does not matter: a server that is drained or down may still
 * have connections.
 */
public final class LocalServers {
  private final Supplier<Configuration> running;
  private final ServiceSources sources;
  private final AddressTable addresses;
  private final PlaneLoader loader;
  private final Outbox out;
  private final Set<VirtualServer.Key> pools = new HashSet<>();
  private @Nullable ServicePlan plan;
  private @Nullable InetAddress own;

  /** Connects the parts. */
  public LocalServers(
      Supplier<Configuration> running,
      ServiceSources sources,
      AddressTable addresses,
      PlaneLoader loader,
      Outbox out) {
    this.running = running;
    this.sources = sources;
    this.addresses = addresses;
    this.loader = loader;
    this.out = out;
  }

  /**
   * Has their VIPs kept on the loopback. Not with IPVS, which cannot tell another director's
   * packets from those of clients, and would send them back.
   */
  @SuppressWarnings("ReferenceEquality") // an unchanged plan is the same object
  public void reconcile() {
    if (sources.plan() != plan) {
      addresses.localServers(find(sources.plan(), running.get().cluster()));
    }
    // After a boot the server may be getting clients already, so this does not wait for the plane.
    // A killed daemon's plane may be IPVS, and still forward.
    if (!loader.isAwaited() || !loader.adopts()) {
      Set<InetAddress> vips = loader.behindFirewall() ? Set.of() : addresses.ofLocalServers();
      if (out.set(new Effect.KeepOnLoopback(vips))) {
        addresses.reread();
      }
    }
  }

  /** The VIPs whose clients this machine's server drops, as nobody has prepared it for IPVS. */
  public List<Problem> problems() {
    return addresses.ofLocalServers().stream()
        .filter(vip -> loader.behindFirewall() && addresses.lacks(vip))
        .map(vip ->
            ProblemCode.LOCAL_SERVER_UNPREPARED.of(
                Subject.address(vip),
                "this director is a real server of "
                    + Addresses.text(vip)
                    + ", but drops its clients: with IPVS, sluice does not put the VIP on lo"))
        .toList();
  }

  /** After a runtime override, only the changed pools are read again. */
  private Set<VirtualServer.Key> find(ServicePlan next, @Nullable Cluster cluster) {
    Cluster.Director self =
        cluster == null || cluster.election().size() < 2 ? null : cluster.self();
    InetAddress address = self == null ? null : self.address();
    List<VirtualServer> changed = Objects.equals(address, own) ? next.changedSince(plan) : null;
    if (changed == null) {
      pools.clear();
    }
    plan = next;
    own = address;
    Collection<VirtualServer> toRead = changed == null ? next.pools().values() : changed;
    for (VirtualServer pool : toRead) {
      if (address != null && pool.routesDirectlyTo(address)) {
        pools.add(pool.key());
      } else {
        pools.remove(pool.key());
      }
    }
    return pools.stream()
        .flatMap(pool -> next.members(pool).stream())
        .filter(service -> service.mark() == 0 && movesByVrrp(service.address(), next.owners()))
        .collect(Collectors.toUnmodifiableSet());
  }

  /** A routing daemon might export any other VIP from the loopback. */
  private static boolean movesByVrrp(InetAddress vip, AddressOwners owners) {
    return !owners.of(vip).isEmpty()
        && !owners.onLoopback().contains(vip)
        && !owners.announced().contains(vip);
  }
}
