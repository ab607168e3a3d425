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

/** What a machine's kernel keeps when the daemon dies: links, leased addresses, the plane. */
final class Kernel {
  private final Machine machine;
  private final Scheduler scheduler;
  private final Set<String> devicesDown = new HashSet<>();

  /** VRRP's addresses, with the end of each lease; a living daemon renews them. */
  private final Map<InetAddress, Long> held = new LinkedHashMap<>();

  private Map<InetAddress, RouteClass> announced = Map.of();
  private long announcedUntil = Scheduler.NEVER;
  private @Nullable MemoryPlane plane;
  private boolean refusesHooks;
  private boolean refusesTables;
  boolean refusesPlane;

  Kernel(Machine machine, Scheduler scheduler) {
    this.machine = machine;
    this.scheduler = scheduler;
  }

  void powerOff() {
    held.clear();
    plane = null;
    announce(Map.of());
  }

  // --- links and addresses
  // ------------------------------------------------------------------------

  /** Returns whether that is a change. */
  boolean device(String name, boolean up) {
    return up ? devicesDown.remove(name) : devicesDown.add(name);
  }

  boolean isUp(@Nullable String device) {
    return devicesDown.isEmpty() || !devicesDown.contains(device);
  }

  boolean hasLink() {
    return devicesDown.isEmpty() || !devicesDown.containsAll(machine.spec().interfaces());
  }

  boolean holds(InetAddress address) {
    return held.containsKey(address);
  }

  boolean expires(InetAddress address) {
    return held.getOrDefault(address, Scheduler.NEVER) != Scheduler.NEVER;
  }

  void add(InetAddress address) {
    if (held.put(address, Scheduler.NEVER) == null) {
      machine.networkChanged();
    }
  }

  void remove(InetAddress address) {
    if (held.remove(address) != null) {
      machine.cluster.observer.addressRemoved(machine, address);
      machine.networkChanged();
    }
  }

  List<InetAddress> held() {
    return List.copyOf(held.keySet());
  }

  /** Nobody renews this address any more. */
  void expire(InetAddress address, long at) {
    if (held.replace(address, Scheduler.NEVER, at)) {
      scheduler.at(
          at,
          () -> {
            if (held.getOrDefault(address, Scheduler.NEVER) == at) {
              remove(address);
            }
          });
    }
  }

  Map<InetAddress, RouteClass> announced() {
    return announced;
  }

  void announce(Map<InetAddress, RouteClass> classes) {
    announcedUntil = Scheduler.NEVER;
    if (!classes.equals(announced)) {
      announced = Collections.unmodifiableMap(new LinkedHashMap<>(classes));
      machine.networkChanged();
      machine.cluster.observer.routesChanged(machine);
    }
  }

  /** Nobody renews the announced addresses any more. */
  void expireAnnounced(long at) {
    if (announcedUntil == Scheduler.NEVER && !announced.isEmpty()) {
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
    return held.containsKey(address) || announced.containsKey(address);
  }

  HostAddresses addresses() {
    Set<InetAddress> all = new HashSet<>(machine.spec().addresses());
    all.addAll(held.keySet());
    all.addAll(announced.keySet());
    return new HostAddresses(all, all, Set.of());
  }

  // --- the plane
  // ----------------------------------------------------------------------------------

  @Nullable MemoryPlane plane() {
    return plane;
  }

  /** The plane of a killed daemon, or a new one. */
  MemoryPlane openPlane() {
    if (plane == null) {
      plane =
          new MemoryPlane(
              machine.clock::nanos, machine.spec().interfaces(), machine.random.nextLong());
      plane.local(this::isLocal);
      plane.refuseHooks(refusesHooks);
      plane.refuseTables(refusesTables);
      plane.onChange(machine::connectionsChanged);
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
