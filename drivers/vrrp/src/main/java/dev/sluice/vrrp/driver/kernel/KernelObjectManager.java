package dev.sluice.vrrp.driver.kernel;

import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.driver.device.InterfaceTable;
import dev.sluice.vrrp.driver.kernel.ManagedObjectTable.ManagedObject;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.KernelObjectOwners;
import dev.sluice.vrrp.objects.SubnetRoute;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles the kernel's addresses, routes and rules (together called kernel objects) with the
 * desired state. Each object has an owner: a VRRP instance, which desires its objects while it is
 * MASTER, or the daemon, which desires the static objects at all times.
 *
 * <p>A takeover, a reload, a repair and a device that appears late all follow the same path. They
 * mark the keys of the affected objects as dirty. {@link #flush} then passes the dirty keys to
 * {@link KernelObjectWriter}, which applies them in one netlink batch. A request that fails is
 * retried with exponential backoff, and {@link #markDifferences} finds what an exception has left
 * undone.
 *
 * <p>Helper classes cover the special cases:
 *
 * <ul>
 *   <li>{@link KernelObjectRepairer} detects objects that other programs have removed. They are
 *       restored, unless they are configured with {@code no_track}.
 *   <li>{@link VipLeaseRenewer} renews leases, the finite lifetimes that make the kernel remove the
 *       addresses of a dead daemon.
 *   <li>{@link LeftoverKernelObjects} adopts the objects of a killed daemon, that is, keeps them in
 *       place until the election is decided.
 *   <li>{@link DelayedRemovalQueue} postpones removals until connections are reset.
 *   <li>{@link HostAddressGuard} protects the host's own addresses.
 * </ul>
 *
 * <p>{@code VrrpEventLoop} owns this object, and uses it only on the VRRP thread. It calls {@link
 * #tick} at {@link #deadlineNanos}, and {@link #flush} after each input.
 */
public final class KernelObjectManager {
  /** The owner name of the static objects, which exist regardless of any instance's state. */
  public static final String DAEMON_OWNER = "";

  /** The queries and notifications that the manager directs to the instances that own objects. */
  public interface OwnerCallbacks {
    /** Returns the current lease time of an instance's addresses, or 0 if they do not expire. */
    long leaseSeconds(String instance);

    /** Returns whether any instance sends its adverts from this address. */
    boolean isAdvertSource(InetAddress address);

    /**
     * Called when an address was added outside a takeover, for example by a reload or a repair. No
     * takeover sends gratuitous ARP for such an address, so the owner must do so.
     */
    void onAddedOutsideTakeover(
        String instance, KernelObject.Address address, int ifindex, boolean repaired);

    /**
     * Called when one of an instance's objects was restored after another program had removed it.
     */
    void onRestored(String instance);
  }

  /**
   * The reason why a key is dirty.
   *
   * @param cause the text for the resulting event
   * @param needsGarp whether an added address needs its own gratuitous ARP, because it is not part
   *     of a takeover
   */
  record DirtyReason(String cause, boolean needsGarp) {}

  static final DirtyReason REPAIR = new DirtyReason("put back", true);
  static final DirtyReason RELOAD = new DirtyReason("no_track, set again by the reload", true);
  static final DirtyReason INTERFACE_APPEARED = new DirtyReason("its interface exists", true);
  private static final DirtyReason NOT_DESIRED = new DirtyReason("no longer needed", false);

  /** The desired state: which owners want which objects. */
  private final KernelObjectOwners desired = new KernelObjectOwners();

  /** The actual state: which objects are believed to be in the kernel. */
  private final ManagedObjectTable managedObjects = new ManagedObjectTable();

  private final DirtyKernelObjectQueue dirty = new DirtyKernelObjectQueue();
  private final DelayedRemovalQueue delayedRemovals =
      new DelayedRemovalQueue(desired, managedObjects, dirty);
  private final KernelObjectRetryQueue retries = new KernelObjectRetryQueue();

  /** Tests whether another program may have removed an object. */
  private final Predicate<KernelObject.Key> isSuspected = this::isSuspected;

  private final VipLeaseRenewer.FailureHandler renewalFailureHandler = this::onRenewalFailed;
  private final KernelObjectEventReporter events;
  private final KernelObjectRepairer repairer;
  private final VipLeaseRenewer leases;

  private final LeftoverKernelObjects leftovers;
  private final UnrepairedObjects unrepaired = new UnrepairedObjects(desired);
  private final KernelObjectWriter writer;

  public KernelObjectManager(
      KernelRequestBatch requests,
      InterfaceTable interfaces,
      VrrpListener listener,
      OwnerCallbacks owners) {

    events = new KernelObjectEventReporter(listener);
    repairer =
        new KernelObjectRepairer(
            interfaces, listener, desired, managedObjects, new RepairCallbacks());
    leases = new VipLeaseRenewer(requests, managedObjects, owners);
    var hostAddresses = new HostAddressGuard(managedObjects, listener, owners);
    leftovers = new LeftoverKernelObjects(interfaces, desired, managedObjects, hostAddresses);
    writer =
        new KernelObjectWriter(
            requests,
            interfaces,
            listener,
            owners,
            desired,
            managedObjects,
            retries,
            repairer,
            leases,
            hostAddresses,
            unrepaired);
  }

  /** Returns the helper that detects objects that other programs have removed. */
  public KernelObjectRepairer repairer() {
    return repairer;
  }

  /** Returns the removals that are waiting for connections to be reset. */
  public DelayedRemovalQueue delayedRemovals() {
    return delayedRemovals;
  }

  private final class RepairCallbacks implements KernelObjectRepairer.Callbacks {
    @Override
    public void markDirty(KernelObject.Key key, DirtyReason reason) {
      dirty.add(key, reason);
    }

    @Override
    public void retryAt(KernelObject.Key key, long atNanos) {
      retries.schedule(key, REPAIR, atNanos);
    }

    @Override
    public void onContested(KernelObject.Key key, long nowNanos) {
      unrepaired.onContested(key, nowNanos);
    }

    @Override
    public void onLost(String owner, KernelObject object, String cause) {
      events.reportRemoved(owner, object, cause);
    }
  }

  // --- desired state ----------------------------------------------------------------------------

  /**
   * Replaces the objects that an owner desires, and ends any adoption for that owner. The kernel
   * changes with the next {@link #flush}.
   *
   * @param needsGarp whether added addresses need their own gratuitous ARP; false at a takeover,
   *     which sends it anyway
   * @param cause the reason for the change, which appears in the resulting events
   */
  public void setDesired(
      String owner, List<KernelObject> objects, boolean needsGarp, String cause) {
    Set<KernelObject.Key> changed = desired.set(owner, objects);
    DirtyReason reason = new DirtyReason(cause, needsGarp);
    changed.forEach(key -> dirty.replace(key, reason));
    leftovers.endAdoption(owner).forEach(key -> dirty.add(key, reason));
    for (KernelObject object : objects) {
      ManagedObject managed = managedObjects.get(object.key());
      if (managed != null && managed.abandoned) {
        managed.abandoned = false;
        dirty.add(object.key(), reason);
      }
    }
  }

  /**
   * Adds all desired {@code no_track} objects again, as keepalived does on a reload. This includes
   * the objects that are still installed, because the kernel may drop them along with an address
   * that the same reload removes.
   */
  public void restoreUntracked() {
    for (KernelObject.Key key : desired.keys()) {
      ManagedObject managed = managedObjects.get(key);
      if (managed != null && !managed.hostOwned && !managed.object.tracked()) {
        managed.abandoned = false;
        dirty.add(key, RELOAD);
      }
    }
  }

  /** Updates the owners' names (old name to new name), without any change in the kernel. */
  public void rename(Map<String, String> names) {
    desired.rename(names);
    leftovers.rename(names);
    for (ManagedObject managed : managedObjects.all()) {
      managed.owner = names.getOrDefault(managed.owner, managed.owner);
    }
  }

  /** Returns the objects that an owner desires. */
  public List<KernelObject> desiredBy(String owner) {
    return desired.objectsOf(owner);
  }

  /** Marks all objects of an owner for removal, including adopted ones. */
  public void release(String owner, String cause) {
    setDesired(owner, List.of(), false, cause);
  }

  /**
   * Returns whether any of the addresses has a finite lifetime; see {@link
   * LeftoverKernelObjects#hasLease}.
   */
  public boolean hasLease(List<KernelObject> objects) {
    return leftovers.hasLease(objects);
  }

  /**
   * Adopts the objects that a killed daemon has left, and returns whether there were any. See
   * {@link LeftoverKernelObjects#adopt}.
   */
  public boolean adopt(
      String owner, List<KernelObject> objects, @Nullable InetAddress sourceAddress) {
    boolean adoptedAny = leftovers.adopt(owner, objects, sourceAddress);
    if (adoptedAny) {
      leftovers.adoptedKeys(owner).forEach(dirty::remove);
    }
    return adoptedAny;
  }

  /** Returns whether an owner has adopted objects that are waiting for the election. */
  public boolean hasAdopted(String owner) {
    return leftovers.hasAdopted(owner);
  }

  /**
   * Marks for removal the addresses that a killed daemon has left, and that are no longer
   * configured.
   */
  public void removeStaleAddresses(
      Collection<KernelObject> configured, Predicate<InetAddress> isLeftBehind) {
    DirtyReason reason =
        new DirtyReason("left behind by the previous daemon, no longer configured", false);
    leftovers
        .claimStaleAddresses(configured, isLeftBehind)
        .forEach(key -> dirty.replace(key, reason));
  }

  // --- actual state -----------------------------------------------------------------------------

  /**
   * Returns why a desired object is not installed. The message is empty if the object is installed,
   * or has not been requested yet.
   */
  public String failure(KernelObject.Key key) {
    ManagedObject managed = managedObjects.get(key);
    return managed == null || (managed.installed && !managed.adopted) ? "" : managed.failure;
  }

  /** Returns the desired routes, rules and static addresses that are missing from the kernel. */
  public List<VrrpSnapshot.MissingObject> missingObjects() {
    List<VrrpSnapshot.MissingObject> result = new ArrayList<>();
    for (ManagedObject managed : managedObjects.all()) {
      if (managed.failure.isEmpty() || desired.wanted(managed.object.key()) == null) {
        continue;
      }
      if (managed.object instanceof KernelObject.Address
          ? (!managed.installed || managed.adopted) && managed.owner.equals(DAEMON_OWNER)
          : SubnetRoute.isConfiguredRouteOrRule(managed.object.key())) {
        result.add(
            new VrrpSnapshot.MissingObject(
                managed.owner, managed.object.description(), managed.failure));
      }
    }
    return result;
  }

  /** Returns, by instance, the object that a MASTER has been unable to restore for longest. */
  public Map<String, VrrpStatus.Unrepaired> unrepaired(long nowNanos) {
    return unrepaired.byInstance(nowNanos);
  }

  /** Returns whether an object is still in the kernel because its removal has failed. */
  public boolean hasFailedRemovals() {
    return managedObjects.keys().stream()
        .anyMatch(key -> desired.wanted(key) == null && retries.contains(key) && differs(key));
  }

  /**
   * Returns the index of the device on which an address is installed, or 0 if the address is not
   * installed or is only adopted.
   */
  public int ifindex(KernelObject.Address address) {
    ManagedObject managed = managedObjects.get(address.key());
    return managed != null && managed.installed && !managed.adopted ? managed.ifindex : 0;
  }

  /** Returns whether an address was added by this daemon, or adopted from a killed daemon. */
  public boolean isManaged(InterfaceAddress address) {
    KernelObject.Key key = managedObjects.keyOf(address);
    ManagedObject managed = key == null ? null : managedObjects.get(key);
    return managed != null && !managed.hostOwned;
  }

  /** Returns whether dirty keys remain, so that {@link #flush} must be called again. */
  public boolean hasPendingChanges() {
    return dirty.hasPending();
  }

  /**
   * Applies one batch of changes to the kernel, and handles the responses. A large change takes
   * several batches; see {@link #hasPendingChanges}.
   */
  public void flush(long nowNanos) {
    if (!dirty.hasPending()) {
      return;
    }
    Map<KernelObject.Key, DirtyReason> batch =
        dirty.takeBatch(
            managedObjects.routeAndRuleKeys().stream()
                .anyMatch(SubnetRoute::isConfiguredRouteOrRule));
    delayedRemovals.deferRemovals(batch, nowNanos);
    writer.write(batch, nowNanos);
  }

  private boolean isSuspected(KernelObject.Key key) {
    return repairer.isSuspected(key);
  }

  private void onRenewalFailed(ManagedObject managed, String message) {
    events.reportFailure(managed, managed.object, message);
  }

  // --- external changes -------------------------------------------------------------------------

  /**
   * Handles a link that has appeared, changed or disappeared. Retries the objects that are not
   * installed, and has all routes and rules verified.
   */
  public void onLinkChanged() {
    for (KernelObject.Key key : desired.keys()) {
      ManagedObject managed = managedObjects.get(key);
      if (managed != null && !managed.installed && !managed.abandoned) {
        dirty.add(key, INTERFACE_APPEARED);
      }
    }
    repairer.suspectRoutesAndRules();
  }

  /**
   * Marks every object as dirty that differs from the desired state and is not waiting for a retry.
   * It normally finds none, but an exception can interrupt a batch or the handling of its
   * responses.
   */
  public void markDifferences() {
    for (KernelObject.Key key : desired.keys()) {
      if (!retries.contains(key) && differs(key)) {
        dirty.add(key, REPAIR);
      }
    }
    for (KernelObject.Key key : managedObjects.keys()) {
      if (desired.wanted(key) == null && !retries.contains(key) && differs(key)) {
        dirty.add(key, NOT_DESIRED);
      }
    }
  }

  /**
   * Returns whether an object must be added, replaced or removed. That excludes an address with
   * {@code no_track} that another program has removed, and objects that wait for an election.
   */
  private boolean differs(KernelObject.Key key) {
    ManagedObject managed = managedObjects.get(key);
    if (managed != null
        && (managed.abandoned || (managed.adopted && leftovers.hasAdopted(managed.owner)))) {
      return false;
    }
    return !Objects.equals(desired.wanted(key), writer.installedObject(key));
  }

  // --- timers -----------------------------------------------------------------------------------

  /** Returns the time at which {@link #tick} must run next, or 0 if work is already pending. */
  public long deadlineNanos() {
    if (repairer.hasSuspects() || dirty.hasPending()) {
      return 0;
    }
    return Math.min(
        Math.min(leases.deadlineNanos(), delayedRemovals.deadlineNanos()), retries.deadlineNanos());
  }

  /**
   * Runs the repairs, delayed removals, retries and lease renewals that are due. The caller must
   * call {@link #flush} afterwards.
   */
  public void tick(long nowNanos) {
    repairer.verifySuspects(nowNanos);
    delayedRemovals.tick(nowNanos);
    KernelObjectRetryQueue.Retry due;
    while ((due = retries.pollDue(nowNanos)) != null) {
      if (differs(due.key())) {
        dirty.add(due.key(), due.reason());
      } else {
        repairer.suspect(due.key());
      }
    }
    leases.tick(nowNanos, isSuspected, renewalFailureHandler);
  }

  /**
   * Gives an owner's addresses a new lifetime, after its lease was enabled, disabled or changed.
   */
  public void onLeaseChanged(String owner) {
    leases.onLeaseChanged(owner, desired.objectsOf(owner));
  }

  /** Makes the next {@link #tick} renew all leases. */
  public void renewLeases() {
    leases.renewAll();
  }
}
