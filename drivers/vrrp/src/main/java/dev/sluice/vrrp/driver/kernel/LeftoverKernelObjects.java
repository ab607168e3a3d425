package dev.sluice.vrrp.driver.kernel;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.vrrp.driver.device.InterfaceTable;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.KernelObjectOwners;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Handles the addresses, routes and rules that a killed daemon has left in the kernel. Objects that
 * are still configured are adopted: they stay in place until the VRRP election decides whether this
 * host keeps them. Addresses that are no longer configured are handed over for removal.
 *
 * <p>The <em>owner</em> of an object is the name of the VRRP instance that configures it, or {@link
 * KernelObjectManager#DAEMON_OWNER} for a static object. It has nothing to do with VRRP's address
 * owner. A <em>lease</em> is a finite lifetime of an address, which a running daemon keeps
 * renewing, so that the kernel removes the address if the daemon dies.
 *
 * <p>This class only updates the bookkeeping in {@link ManagedObjectTable}. {@link
 * KernelObjectManager} creates it, calls it on the VRRP thread, and makes the changes in the
 * kernel.
 */
final class LeftoverKernelObjects {
  private final InterfaceTable interfaces;

  /** The objects that should currently be in the kernel, such as those of the MASTER instances. */
  private final KernelObjectOwners desired;

  private final ManagedObjectTable managedObjects;
  private final HostAddressGuard hostAddresses;
  private final Map<String, List<KernelObject.Key>> adoptedByOwner = new LinkedHashMap<>();

  LeftoverKernelObjects(
      InterfaceTable interfaces,
      KernelObjectOwners desired,
      ManagedObjectTable managedObjects,
      HostAddressGuard hostAddresses) {
    this.interfaces = interfaces;
    this.desired = desired;
    this.managedObjects = managedObjects;
    this.hostAddresses = hostAddresses;
  }

  /**
   * Adopts those of an owner's configured objects that a killed daemon has left, until the election
   * decides.
   *
   * <p>Adopted addresses stay unchanged, so that a host without a peer keeps serving while its
   * daemon restarts. Their leases are not renewed in the meantime. If the instance becomes MASTER,
   * they become its regular addresses. They are removed if an advert from another router arrives
   * (that router is master, even with a lower priority), if the instance enters FAULT or stops, or
   * if the adoption times out.
   *
   * <p>Objects are also adopted from an instance of this daemon that has just stopped, because a
   * reload has turned it into a different virtual router.
   *
   * <p>Finding a route or rule would require a dump of all routes or rules. They are therefore
   * assumed to exist, which is safe because removing a missing one is not an error.
   *
   * @param sourceAddress the source address of the instance's adverts, which is never adopted, or
   *     null
   * @return whether anything was adopted
   */
  boolean adopt(String owner, List<KernelObject> objects, @Nullable InetAddress sourceAddress) {
    List<KernelObject.Key> keys = new ArrayList<>();
    for (KernelObject object : objects) {
      KernelObject.Key key = object.key();
      if (desired.wanted(key) != null) {
        continue;
      }
      ManagedObjectTable.ManagedObject previous = managedObjects.get(key);
      if (previous != null) {
        // The reload in progress has stopped an instance of this daemon, and the instance's object
        // has not been removed yet.
        if (previous.installed && !previous.adopted) {
          previous.owner = owner;
          previous.adopted = true;
          keys.add(key);
        }
        continue;
      }
      int ifindex = 0;
      if (object instanceof KernelObject.Address(String device, VirtualAddress vip)) {
        Link link = interfaces.byName(device).orElse(null);
        if (link == null
            || vip.address().equals(sourceAddress)
            || interfaces
                .find(link.index(), vip.address(), KernelRequestBuilder.kernelPrefixLength(vip))
                .filter(existing -> !hostAddresses.isHostAddress(existing))
                .isEmpty()) {
          continue;
        }
        ifindex = link.index();
        managedObjects.indexAddress(key, vip, ifindex);
      }
      ManagedObjectTable.ManagedObject managed = managedObjects.getOrCreate(object, owner);
      managed.ifindex = ifindex;
      managed.installed = true;
      managed.adopted = true;
      keys.add(key);
    }
    if (keys.isEmpty()) {
      return false;
    }
    adoptedByOwner.computeIfAbsent(owner, _ -> new ArrayList<>()).addAll(keys);
    return true;
  }

  /** Updates the owners' names after a reload has renamed instances (old name to new name). */
  void rename(Map<String, String> names) {
    Map<String, List<KernelObject.Key>> before = new LinkedHashMap<>(adoptedByOwner);
    adoptedByOwner.clear();
    before.forEach((owner, keys) -> adoptedByOwner.put(names.getOrDefault(owner, owner), keys));
  }

  /**
   * Returns whether any of the addresses has a lease in the kernel. A daemon normally leases its
   * addresses only after it has received an advert from another router, because without a peer
   * nobody would take over an expired address. A leftover lease therefore shows the new daemon that
   * a peer exists.
   */
  boolean hasLease(List<KernelObject> objects) {
    for (KernelObject object : objects) {
      if (object instanceof KernelObject.Address(String device, VirtualAddress vip)) {
        boolean finite =
            interfaces
                .byName(device)
                .flatMap(link ->
                    interfaces.find(
                        link.index(), vip.address(), KernelRequestBuilder.kernelPrefixLength(vip)))
                .filter(existing -> existing.validSeconds() != InterfaceAddress.FOREVER)
                .isPresent();
        if (finite) {
          return true;
        }
      }
    }
    return false;
  }

  /** Returns the keys of the objects that are adopted for an owner. */
  List<KernelObject.Key> adoptedKeys(String owner) {
    return adoptedByOwner.getOrDefault(owner, List.of());
  }

  /** Returns whether an owner has adopted objects that are waiting for the election. */
  boolean hasAdopted(String owner) {
    return adoptedByOwner.containsKey(owner);
  }

  /** Ends an owner's adoption once the election has decided, and returns the adopted keys. */
  List<KernelObject.Key> endAdoption(String owner) {
    List<KernelObject.Key> keys = adoptedByOwner.remove(owner);
    return keys == null ? List.of() : keys;
  }

  /**
   * Finds the addresses that sluice has added but that are no longer configured, and enters them as
   * installed. Returns their keys, so that the caller can have them removed. sluice recognizes its
   * addresses by the protocol number (IFA_PROTO) that the kernel stores with each address.
   *
   * @param isLeftBehind tests whether an address was left by this daemon's previous process, and
   *     does not belong to another daemon
   */
  List<KernelObject.Key> claimStaleAddresses(
      Collection<KernelObject> configured, Predicate<InetAddress> isLeftBehind) {
    List<KernelObject.Key> found = new ArrayList<>();
    Set<List<Object>> configuredLocations = new HashSet<>();
    for (KernelObject object : configured) {
      if (object instanceof KernelObject.Address(String device, VirtualAddress vip)) {
        interfaces
            .byName(device)
            .ifPresent(link ->
                configuredLocations.add(
                    List.of(
                        link.index(),
                        vip.address(),
                        KernelRequestBuilder.kernelPrefixLength(vip))));
      }
    }
    for (InterfaceAddress address : interfaces.addresses()) {
      List<Object> location = List.of(address.ifindex(), address.address(), address.prefixLength());
      Link link = interfaces.byIndex(address.ifindex()).orElse(null);
      if (address.protocol() != KernelRequestBuilder.ADDRESS_MARK
          || configuredLocations.contains(location)
          || !isLeftBehind.test(address.address())
          || link == null) {
        continue;
      }
      VirtualAddress vip = VirtualAddress.of(address.address(), address.prefixLength());
      KernelObject.Address stale = new KernelObject.Address(link.name(), vip);
      if (managedObjects.get(stale.key()) == null) {
        ManagedObjectTable.ManagedObject managed =
            managedObjects.getOrCreate(stale, KernelObjectManager.DAEMON_OWNER);
        managed.installed = true;
        managed.ifindex = link.index();
        found.add(stale.key());
      }
    }
    return found;
  }
}
