package dev.sluice.vrrp.driver.kernel;

import dev.sluice.vrrp.machine.VrrpTimers;
import dev.sluice.vrrp.objects.AddressLifetime;
import dev.sluice.vrrp.objects.KernelObject;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Renews the leases of virtual addresses. A lease ({@code vip_lease}) is a finite address lifetime
 * in the kernel, which makes the address disappear from a host whose daemon is dead or hangs.
 *
 * <p>Addresses are renewed three times in each lease period, by adding them again. A round of
 * renewals is spread over several loop iterations, so that adverts are not delayed. {@link
 * KernelObjectManager} owns this object, and calls {@link #tick} on the VRRP thread.
 */
final class VipLeaseRenewer {
  private static final long NANOS_PER_SECOND = 1_000_000_000L;

  /** Limits the renewals in one loop iteration, because adverts have to wait for them. */
  private static final int MAX_RENEWALS_PER_ITERATION = 64;

  private final KernelRequestBatch requests;
  private final ManagedObjectTable managedObjects;
  private final KernelObjectManager.OwnerCallbacks owners;
  private final ArrayDeque<ManagedObjectTable.ManagedObject> renewalQueue = new ArrayDeque<>();
  private long nextRenewalNanos = VrrpTimers.NONE;

  VipLeaseRenewer(
      KernelRequestBatch requests,
      ManagedObjectTable managedObjects,
      KernelObjectManager.OwnerCallbacks owners) {
    this.requests = requests;
    this.managedObjects = managedObjects;
    this.owners = owners;
  }

  /** Receives the renewals that have failed. */
  interface FailureHandler {
    /** Handles a failed renewal, with a message for the operator. */
    void onRenewalFailed(ManagedObjectTable.ManagedObject managed, String message);
  }

  /** Returns the time at which {@link #tick} must run next, or 0 if renewals are already queued. */
  long deadlineNanos() {
    return renewalQueue.isEmpty() ? nextRenewalNanos : 0;
  }

  /**
   * Starts a round of renewals if one is due, and renews the next batch of addresses.
   *
   * @param isSuspected tests whether another program may have removed an address. Such an address
   *     is skipped.
   */
  void tick(long nowNanos, Predicate<KernelObject.Key> isSuspected, FailureHandler onFailure) {
    if (nextRenewalNanos <= nowNanos) {
      nextRenewalNanos = VrrpTimers.NONE;
      for (ManagedObjectTable.ManagedObject managed : managedObjects.all()) {
        enqueueRenewal(managed);
      }
    }
    if (!renewalQueue.isEmpty()) { // the queue is empty in almost every iteration
      renewBatch(nowNanos, isSuspected, onFailure);
    }
  }

  /**
   * Queues an owner's addresses for a new lifetime, after the owner's lease was enabled, disabled
   * or changed. The owner is the name of a VRRP instance.
   */
  void onLeaseChanged(String owner, List<KernelObject> objects) {
    for (KernelObject object : objects) {
      ManagedObjectTable.ManagedObject managed = managedObjects.get(object.key());
      if (managed != null && managed.leaseSeconds != owners.leaseSeconds(owner)) {
        enqueueRenewal(managed);
      }
    }
  }

  private void enqueueRenewal(ManagedObjectTable.ManagedObject managed) {
    if (managed.object instanceof KernelObject.Address
        && managed.installed
        && !managed.adopted
        && !managed.hostOwned
        && !managed.renewalQueued
        && (managed.leaseSeconds > 0 || owners.leaseSeconds(managed.owner) > 0)) {
      managed.renewalQueued = true;
      renewalQueue.add(managed);
    }
  }

  private void renewBatch(
      long nowNanos, Predicate<KernelObject.Key> isSuspected, FailureHandler onFailure) {
    List<ManagedObjectTable.ManagedObject> batch = new ArrayList<>();
    requests.clear();
    while (batch.size() < MAX_RENEWALS_PER_ITERATION) {
      ManagedObjectTable.ManagedObject managed = renewalQueue.poll();
      if (managed == null) {
        break;
      }
      managed.renewalQueued = false;
      // Since it was queued, the address may have been removed, or be suspected of that.
      if (managed.installed
          && !managed.adopted
          && !isSuspected.test(managed.object.key())
          && managed.object instanceof KernelObject.Address address) {
        managed.leaseSeconds = owners.leaseSeconds(managed.owner);
        scheduleRenewal(managed, nowNanos);
        requests.put(
            address, managed.ifindex, AddressLifetime.of(address.config(), managed.leaseSeconds));
        batch.add(managed);
      }
    }
    List<KernelRequestBatch.Response> responses = requests.send();
    for (int i = 0; i < batch.size(); i++) {
      ManagedObjectTable.ManagedObject managed = batch.get(i);
      KernelRequestBatch.Response response = responses.get(i);
      if (response.isOk()) {
        managed.failure = "";
        managed.renewedNanos = nowNanos;
      } else {
        onFailure.onRenewalFailed(managed, "its lease cannot be renewed: " + response.failure());
      }
    }
  }

  /** Makes the next round of renewals due at once. */
  void renewAll() {
    nextRenewalNanos = 0;
  }

  /** Schedules the next round of renewals in time for an address whose lease starts now. */
  void scheduleRenewal(ManagedObjectTable.ManagedObject managed, long nowNanos) {
    if (managed.leaseSeconds > 0) {
      nextRenewalNanos =
          Math.min(
              nextRenewalNanos,
              nowNanos
                  + managed.leaseSeconds * NANOS_PER_SECOND / AddressLifetime.RENEWALS_PER_LEASE);
    }
  }

  /** Returns whether an address's lease has run out without a renewal. */
  static boolean isExpired(ManagedObjectTable.ManagedObject managed, long nowNanos) {
    return managed.leaseSeconds > 0
        && !(managed.object instanceof KernelObject.Address a && a.config().flags().permanent())
        && nowNanos - managed.renewedNanos >= managed.leaseSeconds * NANOS_PER_SECOND;
  }
}
