package dev.sluice.sim.cluster;

import dev.sluice.announce.RouteClass;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.sim.plane.MemoryPlane;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The kernel of a simulated host: its link states, the VIPs and announced addresses, and the data
 * plane.
 *
 * <p>This state survives the death of the daemon, but not a power cut. Addresses have leases, which
 * a live daemon is assumed to renew. When the daemon is killed or frozen, {@link #expire} and
 * {@link #expireAnnounced} schedule their removal.
 */
final class SimulatedHostKernel {
  private final SimulatedHost host;
  private final DiscreteEventScheduler scheduler;
  private final Set<String> devicesDown = new HashSet<>();

  /**
   * The VIPs that VRRP has added, each with the time at which its lease ends. That time is {@code
   * NEVER} while a live daemon renews the lease.
   */
  private final Map<InetAddress, Long> vrrpAddresses = new LinkedHashMap<>();

  private Map<InetAddress, RouteClass> announced = Map.of();
  private long announcedUntil = DiscreteEventScheduler.NEVER;
  private @Nullable MemoryPlane plane;
  private boolean refusesHooks;
  private boolean refusesTables;
  boolean refusesPlane;
  boolean usesIpvs;

  /** The VIPs on the loopback interface, for a real server on this host. */
  Set<InetAddress> loopback = Set.of();

  SimulatedHostKernel(SimulatedHost host, DiscreteEventScheduler scheduler) {
    this.host = host;
    this.scheduler = scheduler;
  }

  void powerOff() {
    vrrpAddresses.clear();
    loopback = Set.of();
    plane = null;
    announce(Map.of());
  }

  // --- links and addresses
  // ------------------------------------------------------------------------

  /** Sets an interface up or down, and returns whether its state has changed. */
  boolean setDeviceUp(String name, boolean up) {
    return up ? devicesDown.remove(name) : devicesDown.add(name);
  }

  boolean isUp(@Nullable String device) {
    return devicesDown.isEmpty() || !devicesDown.contains(device);
  }

  boolean hasLink() {
    return devicesDown.isEmpty() || !devicesDown.containsAll(host.spec().interfaces());
  }

  boolean holds(InetAddress address) {
    return vrrpAddresses.containsKey(address);
  }

  boolean expires(InetAddress address) {
    return vrrpAddresses.getOrDefault(address, DiscreteEventScheduler.NEVER)
        != DiscreteEventScheduler.NEVER;
  }

  void add(InetAddress address) {
    if (vrrpAddresses.put(address, DiscreteEventScheduler.NEVER) == null) {
      host.networkChanged();
    }
  }

  void remove(InetAddress address) {
    if (vrrpAddresses.remove(address) != null) {
      host.cluster.observer.addressRemoved(host, address);
      host.networkChanged();
    }
  }

  List<InetAddress> vrrpAddresses() {
    return List.copyOf(vrrpAddresses.keySet());
  }

  /**
   * Schedules the removal of a VIP whose lease is no longer renewed. Adding the address again
   * cancels the removal.
   */
  void expire(InetAddress address, long at) {
    if (vrrpAddresses.replace(address, DiscreteEventScheduler.NEVER, at)) {
      scheduler.at(
          at,
          () -> {
            if (vrrpAddresses.getOrDefault(address, DiscreteEventScheduler.NEVER) == at) {
              remove(address);
            }
          });
    }
  }

  Map<InetAddress, RouteClass> announced() {
    return announced;
  }

  void announce(Map<InetAddress, RouteClass> classes) {
    announcedUntil = DiscreteEventScheduler.NEVER;
    if (!classes.equals(announced)) {
      announced = Collections.unmodifiableMap(new LinkedHashMap<>(classes));
      host.networkChanged();
      host.cluster.observer.routesChanged(host);
    }
  }

  /** Schedules the removal of the announced addresses, whose leases are no longer renewed. */
  void expireAnnounced(long at) {
    if (announcedUntil == DiscreteEventScheduler.NEVER && !announced.isEmpty()) {
      announcedUntil = at;
      scheduler.at(
          at,
          () -> {
            if (announcedUntil == at) {
              announce(Map.of());
            }
          });
    }
  }

  boolean isLocal(InetAddress address) {
    return vrrpAddresses.containsKey(address) || announced.containsKey(address);
  }

  HostAddresses addresses() {
    Set<InetAddress> all = new HashSet<>(host.spec().addresses());
    all.addAll(vrrpAddresses.keySet());
    all.addAll(announced.keySet());
    return new HostAddresses(all, all, Set.of());
  }

  // --- the plane
  // ----------------------------------------------------------------------------------

  @Nullable MemoryPlane plane() {
    return plane;
  }

  /** Adopts the data plane that a killed daemon has left behind, or creates a new one. */
  MemoryPlane openPlane() {
    if (plane == null) {
      plane = new MemoryPlane(host.clock::nanos, host.spec().interfaces(), host.random.nextLong());
      plane.local(this::isLocal);
      if (usesIpvs) {
        plane.modelIpvs();
      }
      plane.refuseHooks(refusesHooks);
      plane.refuseTables(refusesTables);
      plane.onChange(host::connectionsChanged);
    } else {
      plane.adopt();
    }
    return plane;
  }

  void removePlane() {
    plane = null;
  }

  void refuseHooks(boolean refuses) {
    refusesHooks = refuses;
    if (plane != null) {
      plane.refuseHooks(refuses);
    }
  }

  void refuseTables(boolean refuses) {
    refusesTables = refuses;
    if (plane != null) {
      plane.refuseTables(refuses);
    }
  }
}
