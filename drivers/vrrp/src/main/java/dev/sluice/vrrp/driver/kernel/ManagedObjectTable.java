package dev.sluice.vrrp.driver.kernel;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.TokenBucket;
import java.net.InetAddress;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Records the actual state of each address, route and rule that the daemon has installed, has
 * adopted from a killed daemon, or is trying to install in the kernel. Entries are found by key.
 * Addresses are also indexed by interface index and IP address, so that kernel notifications can be
 * matched to them.
 *
 * <p>{@link KernelObjectManager} owns the table, compares it with the desired state, and shares it
 * with its helper classes. Used only on the VRRP thread.
 */
final class ManagedObjectTable {
  /** The mutable state of one address, route or rule. */
  static final class ManagedObject {
    KernelObject object;

    /** The name of the VRRP instance to which the object belongs, or empty for a static object. */
    String owner;

    /** Whether the object is believed to be in the kernel. */
    boolean installed;

    /** For an address, the index of the device on which it is installed. */
    int ifindex;

    /**
     * Whether the object was taken over from a killed daemon, or a request for it has failed with
     * an unknown result. The kernel may or may not have it, so it is added again if it is desired,
     * and removed if it is not.
     */
    boolean adopted;

    /** Whether the kernel has refused the object because it already has an equivalent one. */
    boolean shadowed;

    /** Whether this is an address that the host had before, which is never changed or removed. */
    boolean hostOwned;

    /**
     * Whether another program has removed the object, so that adding it again counts as a repair.
     */
    boolean removedExternally;

    /**
     * Whether another program has removed the object, and {@code no_track} forbids restoring it.
     */
    boolean abandoned;

    /** The lifetime (lease) that an address was last given, or 0 for an unlimited lifetime. */
    long leaseSeconds;

    /** The time at which the object was last added or its lease was last renewed. */
    long renewedNanos;

    boolean renewalQueued;

    /** Limits the rate of repairs. Null until the first repair. */
    @Nullable TokenBucket repairTokens;

    boolean rateLimitReported;

    /** The earliest time at which a route or rule may be repaired again. */
    long nextRepairNanos;

    long restoreCount;

    /** The current backoff after a request for the object has failed, or 0 after a success. */
    long retryBackoffNanos;

    /** The message that explains why the object is missing, or empty if there is no problem. */
    String failure = "";

    ManagedObject(KernelObject object, String owner) {
      this.object = object;
      this.owner = owner;
    }
  }

  private record AddressLocation(int ifindex, InetAddress address, int prefixLength) {}

  private final Map<KernelObject.Key, ManagedObject> all = new LinkedHashMap<>();
  private final Map<AddressLocation, KernelObject.Key> keysByLocation = new HashMap<>();

  /** The keys of the routes and rules. There are usually few or none, so a linear scan is cheap. */
  private final Set<KernelObject.Key> routeAndRuleKeys = new LinkedHashSet<>();

  /** Returns the entry for a key, or null if there is none. */
  @Nullable ManagedObject get(KernelObject.Key key) {
    return all.get(key);
  }

  /** Returns the entry for an object, and creates the entry if there is none. */
  ManagedObject getOrCreate(KernelObject object, String owner) {
    KernelObject.Key key = object.key();
    ManagedObject managed = all.get(key);
    if (managed == null) {
      managed = new ManagedObject(object, owner);
      all.put(key, managed);
      if (!(key instanceof KernelObject.Key.OfAddress)) {
        routeAndRuleKeys.add(key);
      }
    }
    return managed;
  }

  void remove(KernelObject.Key key) {
    all.remove(key);
    routeAndRuleKeys.remove(key);
  }

  /** Returns a live view of all entries. */
  Collection<ManagedObject> all() {
    return all.values();
  }

  Collection<KernelObject.Key> keys() {
    return Collections.unmodifiableSet(all.keySet());
  }

  /** Returns the keys of all routes and rules. */
  Set<KernelObject.Key> routeAndRuleKeys() {
    return Collections.unmodifiableSet(routeAndRuleKeys);
  }

  /** Records that an address is installed on a device, so that {@link #keyOf} finds it. */
  void indexAddress(KernelObject.Key key, VirtualAddress address, int ifindex) {
    keysByLocation.put(locationOf(address, ifindex), key);
  }

  /** Records that an address is no longer installed on a device. */
  void unindexAddress(VirtualAddress address, int ifindex) {
    keysByLocation.remove(locationOf(address, ifindex));
  }

  /** Returns the key of the managed object for an address that the kernel reports, or null. */
  KernelObject.@Nullable Key keyOf(InterfaceAddress address) {
    return keysByLocation.get(
        new AddressLocation(address.ifindex(), address.address(), address.prefixLength()));
  }

  private static AddressLocation locationOf(VirtualAddress address, int ifindex) {
    return new AddressLocation(
        ifindex, address.address(), KernelRequestBuilder.kernelPrefixLength(address));
  }
}
