package dev.sluice.vrrp.driver.kernel;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Route;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.driver.device.InterfaceTable;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.KernelObjectOwners;
import dev.sluice.vrrp.objects.TokenBucket;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Detects addresses, routes and rules that another program has removed from the kernel, and has
 * {@link KernelObjectManager} restore them.
 *
 * <p>Kernel notifications and periodic scans mark objects as suspects. {@link #verifySuspects} then
 * verifies each suspect. An address is looked up in the interface table. A route or rule is simply
 * added again, which the kernel refuses if it still exists.
 *
 * <p>A missing object is restored immediately up to {@link #MAX_REPAIR_BURST} times, and after that
 * once per {@link #REPAIR_INTERVAL_NANOS}, so that the daemon does not fight another program in a
 * tight loop. An object with {@code no_track} is not restored; its loss is only reported.
 *
 * <p>{@code NetworkMonitor} reports the notifications. Used only on the VRRP thread.
 */
public final class KernelObjectRepairer {
  private static final int MAX_REPAIR_BURST = 10;
  private static final long REPAIR_INTERVAL_NANOS = 1_000_000_000L;

  /**
   * The number of periodic scans ({@link #suspectNextRoutesAndRules}) that together cover all
   * routes and rules.
   */
  private static final int SCANS_PER_CYCLE = 3;

  private static final int MIN_KEYS_PER_SCAN = 100;

  private static final String NO_TRACK_MESSAGE = "it was removed, and has no_track";

  /** The actions that the repairer asks {@link KernelObjectManager} to carry out. */
  interface Callbacks {
    /** Includes a key in the next batch of kernel changes. */
    void markDirty(KernelObject.Key key, KernelObjectManager.DirtyReason reason);

    /** Schedules another check of a key at the given time. */
    void retryAt(KernelObject.Key key, long atNanos);

    /** Records that another program removes an object faster than it may be restored. */
    void onContested(KernelObject.Key key, long nowNanos);

    /**
     * Reports that an installed object has disappeared from the kernel. The owner is the name of
     * its VRRP instance, or empty for a static object.
     */
    void onLost(String owner, KernelObject object, String cause);
  }

  private final InterfaceTable interfaces;
  private final VrrpListener listener;
  private final KernelObjectOwners desired;
  private final ManagedObjectTable managedObjects;
  private final Callbacks callbacks;
  private final Set<KernelObject.Key> suspects = new LinkedHashSet<>();

  /**
   * Suspected routes and rules with {@code no_track}, which must not be verified by adding them.
   */
  private final Set<KernelObject.Key> untrackedSuspects = new LinkedHashSet<>();

  private int scanCursor;

  KernelObjectRepairer(
      InterfaceTable interfaces,
      VrrpListener listener,
      KernelObjectOwners desired,
      ManagedObjectTable managedObjects,
      Callbacks callbacks) {
    this.interfaces = interfaces;
    this.listener = listener;
    this.desired = desired;
    this.managedObjects = managedObjects;
    this.callbacks = callbacks;
  }

  /**
   * Handles the notification that an address was removed. The address only becomes a suspect,
   * because a later notification may show that it is back. Routes may have vanished with it, so
   * they become suspects too.
   */
  public void onAddressRemoved(InterfaceAddress removed) {
    KernelObject.Key key = managedObjects.keyOf(removed);
    if (key != null) {
      suspects.add(key);
    }
    suspectRoutesAndRules();
  }

  /**
   * Handles the notification that a route was removed, by suspecting the managed routes with the
   * same table and destination.
   */
  public void onRouteRemoved(Route route) {
    Prefix destination =
        route.destination() == null ? null : new Prefix(route.destination(), route.prefixLength());
    for (KernelObject.Key key : managedObjects.routeAndRuleKeys()) {
      if (key instanceof KernelObject.Key.OfRoute(RouteSpec.Identity identity, _)
          && (identity.table() == route.table() || identity.table() == KernelObject.TABLE_OF_DEVICE)
          && Objects.equals(identity.destination(), destination)) {
        suspects.add(key);
      }
    }
  }

  /**
   * Suspects all routes and rules. Call it when a rule was removed, or a link or address has
   * changed, because the kernel then removes IPv4 routes without a notification.
   */
  public void suspectRoutesAndRules() {
    suspects.addAll(managedObjects.routeAndRuleKeys());
  }

  /**
   * Suspects the next share of the routes and rules, in case one has disappeared without a
   * notification. Three calls cover all of them.
   */
  public void suspectNextRoutesAndRules() {
    List<KernelObject.Key> keys = List.copyOf(managedObjects.routeAndRuleKeys());
    int count =
        Math.min(
            keys.size(),
            Math.max(MIN_KEYS_PER_SCAN, (keys.size() + SCANS_PER_CYCLE - 1) / SCANS_PER_CYCLE));
    for (int i = 0; i < count; i++) {
      scanCursor = scanCursor + 1 < keys.size() ? scanCursor + 1 : 0;
      suspects.add(keys.get(scanCursor));
    }
  }

  /** Suspects every object. Call it when notifications have been lost. */
  public void suspectAll() {
    suspects.addAll(managedObjects.keys());
  }

  /** Suspects one object, so that the next {@link #verifySuspects} verifies it. */
  void suspect(KernelObject.Key key) {
    suspects.add(key);
  }

  /** Returns whether an object may have been removed, and has not been verified yet. */
  boolean isSuspected(KernelObject.Key key) {
    return suspects.contains(key);
  }

  /** Returns whether {@link #verifySuspects} has anything to do. */
  boolean hasSuspects() {
    return !suspects.isEmpty();
  }

  /**
   * Verifies all suspects, and starts their repair. Call it after the queued notifications have
   * been applied.
   */
  void verifySuspects(long nowNanos) {
    if (suspects.isEmpty()) {
      return;
    }
    List<KernelObject.Key> keys = List.copyOf(suspects);
    suspects.clear();
    for (KernelObject.Key key : keys) {
      ManagedObjectTable.ManagedObject managed = managedObjects.get(key);
      if (managed != null && managed.shadowed && desired.wanted(key) != null) {
        callbacks.markDirty(key, KernelObjectManager.REPAIR);
      }
      if (managed == null || !managed.installed || managed.adopted || desired.wanted(key) == null) {
        continue;
      }
      if (key instanceof KernelObject.Key.OfAddress) {
        verifyAddress(managed, key, nowNanos);
      } else if (managed.object.tracked()) {
        if (managed.nextRepairNanos > nowNanos) {
          callbacks.retryAt(key, managed.nextRepairNanos);
        } else {
          // Adding the route or rule again is also the test: the kernel refuses if it still exists.
          callbacks.markDirty(key, KernelObjectManager.REPAIR);
        }
      } else {
        untrackedSuspects.add(key);
      }
    }
  }

  /**
   * Returns whether routes or rules with {@code no_track} are waiting for {@link
   * #createUntrackedCheck}.
   */
  public boolean hasUntrackedSuspects() {
    return !untrackedSuspects.isEmpty();
  }

  /**
   * Moves the suspected {@code no_track} routes and rules into a check that another thread can run.
   * Pass its result to {@link #onUntrackedResult}.
   */
  public UntrackedRouteCheck createUntrackedCheck() {
    List<UntrackedRouteCheck.Candidate> candidates = new ArrayList<>();
    for (KernelObject.Key key : untrackedSuspects) {
      ManagedObjectTable.ManagedObject managed = managedObjects.get(key);
      if (managed != null) {
        candidates.add(new UntrackedRouteCheck.Candidate(managed.object, managed.renewedNanos));
      }
    }
    untrackedSuspects.clear();
    return new UntrackedRouteCheck(candidates, interfaces);
  }

  /**
   * Records which {@code no_track} routes and rules are missing, and which are present again. An
   * object that was added again while the check ran becomes a suspect again.
   */
  public void onUntrackedResult(UntrackedRouteCheck check, Set<KernelObject> missing) {
    for (UntrackedRouteCheck.Candidate candidate : check.candidates()) {
      ManagedObjectTable.ManagedObject managed = managedObjects.get(candidate.object().key());
      if (managed == null || !managed.installed) {
        continue;
      }
      if (managed.renewedNanos != candidate.addedNanos()) {
        suspects.add(candidate.object().key());
      } else if (!missing.contains(candidate.object())) {
        managed.failure = "";
      } else if (managed.failure.isEmpty()) {
        reportUntrackedLoss(managed);
      }
    }
  }

  private void reportUntrackedLoss(ManagedObjectTable.ManagedObject managed) {
    managed.failure = NO_TRACK_MESSAGE;
    callbacks.onLost(managed.owner, managed.object, "removed by someone else; no_track");
  }

  /**
   * Checks whether a suspected address is really gone, and handles its loss according to the cause.
   */
  private void verifyAddress(
      ManagedObjectTable.ManagedObject managed, KernelObject.Key key, long nowNanos) {
    if (!(managed.object instanceof KernelObject.Address(String device, VirtualAddress vip))
        || interfaces
            .find(managed.ifindex, vip.address(), KernelRequestBuilder.kernelPrefixLength(vip))
            .isPresent()) {
      return;
    }
    managed.installed = false;
    managedObjects.unindexAddress(vip, managed.ifindex);
    if (managed.object.tracked() && interfaces.byIndex(managed.ifindex).isEmpty()) {
      // The address has vanished with its interface. It is added when the interface returns, or
      // right away if the interface is already back.
      if (interfaces.byName(device).isPresent()) {
        callbacks.markDirty(key, KernelObjectManager.INTERFACE_APPEARED);
      }
      return;
    }
    if (VipLeaseRenewer.isExpired(managed, nowNanos)) {
      callbacks.onLost(
          managed.owner, managed.object, "its lease expired because the daemon stalled");
      callbacks.markDirty(key, KernelObjectManager.REPAIR);
      return;
    }
    if (!managed.object.tracked()) {
      managed.abandoned = true;
      reportUntrackedLoss(managed);
      return;
    }
    managed.removedExternally = true;
    long allowedAtNanos = tryTakeRepairToken(managed, nowNanos);
    if (allowedAtNanos <= nowNanos) {
      callbacks.markDirty(key, KernelObjectManager.REPAIR);
    } else {
      callbacks.retryAt(key, allowedAtNanos);
    }
  }

  /**
   * Applies the rate limit to a repair of an object, and warns once when the limit is reached.
   *
   * @return {@code nowNanos} if the repair may proceed, or else the earliest time at which it may
   */
  long tryTakeRepairToken(ManagedObjectTable.ManagedObject managed, long nowNanos) {
    TokenBucket bucket = managed.repairTokens;
    if (bucket == null) {
      bucket = new TokenBucket(MAX_REPAIR_BURST, REPAIR_INTERVAL_NANOS, nowNanos);
      managed.repairTokens = bucket;
    }
    long allowedAtNanos = bucket.take(nowNanos);
    if (allowedAtNanos > nowNanos) {
      callbacks.onContested(managed.object.key(), nowNanos);
    }
    if (allowedAtNanos > nowNanos && !managed.rateLimitReported) {
      managed.rateLimitReported = true;
      listener.on(
          new VrrpEvent.Warning(
              managed.owner,
              managed.object.description()
                  + " is repeatedly removed by another program, and restored at most once a"
                  + " second: find out what else manages the interface"));
    }
    return allowedAtNanos;
  }
}
