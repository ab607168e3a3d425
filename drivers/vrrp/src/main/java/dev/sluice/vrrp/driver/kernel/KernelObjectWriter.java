package dev.sluice.vrrp.driver.kernel;

import static dev.sluice.vrrp.driver.kernel.KernelObjectManager.RELOAD;
import static dev.sluice.vrrp.driver.kernel.KernelObjectManager.REPAIR;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.driver.device.InterfaceTable;
import dev.sluice.vrrp.driver.kernel.KernelObjectManager.DirtyReason;
import dev.sluice.vrrp.driver.kernel.KernelObjectManager.OwnerCallbacks;
import dev.sluice.vrrp.driver.kernel.ManagedObjectTable.ManagedObject;
import dev.sluice.vrrp.objects.AddressLifetime;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.KernelObjectDiff;
import dev.sluice.vrrp.objects.KernelObjectOwners;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes one batch of addresses, routes and rules to the kernel. It computes the {@link
 * KernelObjectDiff} for the batch's keys, sends the requests, records and reports their results,
 * and schedules a retry for each request that has failed. Used only on the VRRP thread.
 */
final class KernelObjectWriter {
  private static final long MIN_RETRY_BACKOFF_NANOS = 100_000_000L;

  /**
   * Clients may depend on any object, so it must return soon after the cause of its failure ends.
   */
  private static final long MAX_RETRY_BACKOFF_NANOS = 1_000_000_000L;

  private final KernelRequestBatch requests;
  private final InterfaceTable interfaces;
  private final VrrpListener listener;
  private final OwnerCallbacks owners;
  private final KernelObjectOwners desired;
  private final ManagedObjectTable managedObjects;
  private final KernelObjectRetryQueue retries;
  private final KernelObjectRepairer repairer;
  private final VipLeaseRenewer leases;
  private final HostAddressGuard hostAddresses;
  private final UnrepairedObjects unrepaired;
  private final KernelObjectEventReporter events;

  /**
   * The routes and rules as the kernel last accepted them, also in an earlier term as MASTER. A key
   * omits attributes such as the source, so it does not show that the configuration is unchanged.
   */
  private final Map<KernelObject.Key, KernelObject> lastAccepted = new HashMap<>();

  /** A request in the current batch, which is matched with its response by position. */
  private record SentRequest(KernelObject object, Kind kind, int ifindex) {
    enum Kind {
      REMOVE,
      REMOVE_BEFORE_ADD,
      ADD
    }
  }

  KernelObjectWriter(
      KernelRequestBatch requests,
      InterfaceTable interfaces,
      VrrpListener listener,
      OwnerCallbacks owners,
      KernelObjectOwners desired,
      ManagedObjectTable managedObjects,
      KernelObjectRetryQueue retries,
      KernelObjectRepairer repairer,
      VipLeaseRenewer leases,
      HostAddressGuard hostAddresses,
      UnrepairedObjects unrepaired) {
    this.requests = requests;
    this.interfaces = interfaces;
    this.listener = listener;
    this.owners = owners;
    this.desired = desired;
    this.managedObjects = managedObjects;
    this.retries = retries;
    this.repairer = repairer;
    this.leases = leases;
    this.hostAddresses = hostAddresses;
    this.unrepaired = unrepaired;
    events = new KernelObjectEventReporter(listener);
  }

  /** Makes the kernel match the desired state for these keys. */
  void write(Map<KernelObject.Key, DirtyReason> batch, long nowNanos) {
    KernelObjectDiff difference =
        KernelObjectDiff.of(batch.keySet(), desired::wanted, this::installedObject);
    List<SentRequest> sent = new ArrayList<>();
    requests.clear();
    for (KernelObject object : difference.removals()) {
      ManagedObject managed = Objects.requireNonNull(managedObjects.get(object.key()));
      if (managed.hostOwned) {
        releaseHostAddress(managed);
      } else {
        queueRemoval(object, managed.ifindex, SentRequest.Kind.REMOVE, sent);
      }
    }
    for (KernelObject object : difference.additions()) {
      queueAddition(object, sent, nowNanos);
    }
    // For a repair or a reload, also add the objects that are believed to be installed. The
    // kernel's response shows whether they really were.
    batch.forEach((key, reason) -> {
      KernelObject installed = installedObject(key);
      if ((reason.equals(REPAIR) || reason.equals(RELOAD))
          && installed != null
          && installed.equals(desired.wanted(key))) {
        queueAddition(installed, sent, nowNanos);
      }
    });
    List<KernelRequestBatch.Response> responses = requests.send();
    for (int i = 0; i < sent.size(); i++) {
      SentRequest request = sent.get(i);
      DirtyReason reason = Objects.requireNonNull(batch.get(request.object().key()));
      KernelRequestBatch.Response response = responses.get(i);
      switch (request.kind()) {
        case REMOVE -> onRemoveResponse(request, response, reason, nowNanos);
        case REMOVE_BEFORE_ADD -> {}
        case ADD -> onAddResponse(request, response, reason, nowNanos);
      }
    }
    // Drop the entries that are neither installed nor desired.
    for (KernelObject.Key key : batch.keySet()) {
      ManagedObject managed = managedObjects.get(key);
      if (managed != null && !managed.installed && desired.wanted(key) == null) {
        managedObjects.remove(key);
      }
    }
  }

  /** Returns the object as it is installed, or null if it must be treated as absent. */
  @Nullable KernelObject installedObject(KernelObject.Key key) {
    ManagedObject managed = managedObjects.get(key);
    if (managed == null || !managed.installed) {
      return null;
    }
    // Treat a desired, adopted object as absent, so that it is added again over the existing one.
    return managed.adopted && desired.wanted(key) != null ? null : managed.object;
  }

  private void queueRemoval(
      KernelObject object, int ifindex, SentRequest.Kind kind, List<SentRequest> sent) {
    try {
      switch (object) {
        case KernelObject.Address address -> requests.remove(address, ifindex);
        case KernelObject.Route route -> requests.remove(route);
        case KernelObject.Rule rule -> requests.remove(rule);
      }
      sent.add(new SentRequest(object, kind, ifindex));
    } catch (IllegalArgumentException e) {
      // No request can be built. Either the object has vanished with its device, or it was invalid
      // and was never added.
      if (kind == SentRequest.Kind.REMOVE) {
        markRemoved(object);
      }
    }
  }

  /**
   * Queues the requests that install an object. An existing address that cannot be updated in
   * place, or an adopted route or rule, is removed first in the same batch.
   */
  private void queueAddition(KernelObject object, List<SentRequest> sent, long nowNanos) {
    ManagedObject managed = managedObjects.getOrCreate(object, desired.owner(object.key()));
    managed.owner = desired.owner(object.key());
    if (managed.abandoned) {
      return;
    }
    switch (object) {
      case KernelObject.Address(String device, VirtualAddress vip) -> {
        Link link = interfaces.byName(device).orElse(null);
        if (link == null) {
          events.reportFailure(
              managed,
              object,
              device.isEmpty()
                  ? "no interface: write dev NAME after it"
                  : "interface "
                      + device
                      + " does not exist; it is added when the interface appears");
          return;
        }
        InterfaceAddress existing =
            interfaces
                .find(link.index(), vip.address(), KernelRequestBuilder.kernelPrefixLength(vip))
                .orElse(null);
        boolean installedByUs = managed.installed && !managed.adopted && !managed.hostOwned;
        if (existing != null && !installedByUs && hostAddresses.isHostAddress(existing)) {
          hostAddresses.markHostOwned(managed, (KernelObject.Address) object, existing);
          return;
        }
        managed.hostOwned = false;
        managed.leaseSeconds = owners.leaseSeconds(managed.owner);
        AddressLifetime lifetime = AddressLifetime.of(vip, managed.leaseSeconds);
        InterfaceAddress wanted = KernelRequestBuilder.address(vip, link.index(), lifetime);
        if (existing != null && !canUpdateInPlace(existing, wanted, link.name())) {
          queueRemoval(object, link.index(), SentRequest.Kind.REMOVE_BEFORE_ADD, sent);
        }
        requests.put((KernelObject.Address) object, link.index(), lifetime);
        sent.add(new SentRequest(object, SentRequest.Kind.ADD, link.index()));
      }
      case KernelObject.Route _, KernelObject.Rule _ -> {
        if (managed.adopted) {
          queueRemoval(object, 0, SentRequest.Kind.REMOVE_BEFORE_ADD, sent);
        }
        try {
          queueRouteOrRule(object);
          sent.add(new SentRequest(object, SentRequest.Kind.ADD, 0));
        } catch (IllegalArgumentException e) {
          managed.installed = false;
          managed.adopted = false;
          events.reportFailure(
              managed, object, Objects.requireNonNullElse(e.getMessage(), e.toString()));
        }
      }
    }
    managed.renewedNanos = nowNanos;
  }

  /** Stops managing one of the host's own addresses, and leaves the address in the kernel. */
  private void releaseHostAddress(ManagedObject managed) {
    if (managed.object instanceof KernelObject.Address(String _, VirtualAddress vip)) {
      managedObjects.unindexAddress(vip, managed.ifindex);
    }
    managed.hostOwned = false;
    ManagedObject _ = markRemoved(managed.object);
  }

  private void queueRouteOrRule(KernelObject object) {
    switch (object) {
      case KernelObject.Route route -> requests.put(route);
      case KernelObject.Rule rule -> requests.put(rule);
      case KernelObject.Address _ -> throw new IllegalStateException("addresses are put");
    }
  }

  /**
   * Returns whether an existing address has the desired attributes apart from its lifetime, so that
   * it need not be removed before it is added again.
   */
  private static boolean canUpdateInPlace(
      InterfaceAddress existing, InterfaceAddress wanted, String device) {
    int fixedFlags = existing.ipv4() ? InterfaceAddress.NOPREFIXROUTE : InterfaceAddress.HOME;
    return (existing.flags() & fixedFlags) == (wanted.flags() & fixedFlags)
        && (wanted.metric() == 0 || existing.metric() == wanted.metric())
        && (!existing.ipv4()
            || (existing.scope() == wanted.scope()
                && Objects.requireNonNullElse(existing.label(), device)
                    .equals(Objects.requireNonNullElse(wanted.label(), device))));
  }

  private void onRemoveResponse(
      SentRequest sent, KernelRequestBatch.Response response, DirtyReason reason, long nowNanos) {
    KernelObject.Key key = sent.object().key();
    ManagedObject remaining = response.isOk() ? null : managedObjects.get(key);
    if (remaining != null
        && desired.wanted(key) == null
        && (response.unanswered() || mayStillExist(sent))) {
      remaining.adopted = true; // This also stops the renewal of its lease.
      events.reportFailure(remaining, sent.object(), response.failure());
      scheduleRetry(remaining, reason, nowNanos);
      return;
    }
    if (response.unanswered() && desired.wanted(key) != null) {
      return; // The addition that replaces the object is unanswered too, and retries both.
    }
    ManagedObject managed = markRemoved(sent.object());
    if (managed == null) {
      return;
    }
    if (sent.object() instanceof KernelObject.Address(String _, VirtualAddress vip)) {
      managedObjects.unindexAddress(vip, sent.ifindex());
      boolean _ =
          interfaces.remove(
              KernelRequestBuilder.address(vip, sent.ifindex(), AddressLifetime.of(vip, 0)));
    }
    if (!response.isOk()) {
      events.reportFailure(managed.owner, sent.object(), response.failure());
    } else if (!response.unchanged()) {
      events.reportRemoved(managed.owner, sent.object(), reason.cause());
    }
  }

  /** Returns false if the object of a request is an address that the interface no longer has. */
  private boolean mayStillExist(SentRequest sent) {
    return !(sent.object() instanceof KernelObject.Address(String _, VirtualAddress vip))
        || interfaces
            .find(sent.ifindex(), vip.address(), KernelRequestBuilder.kernelPrefixLength(vip))
            .isPresent();
  }

  private void scheduleRetry(ManagedObject managed, DirtyReason reason, long nowNanos) {
    managed.retryBackoffNanos =
        Math.clamp(2 * managed.retryBackoffNanos, MIN_RETRY_BACKOFF_NANOS, MAX_RETRY_BACKOFF_NANOS);
    retries.schedule(managed.object.key(), reason, nowNanos + managed.retryBackoffNanos);
  }

  private @Nullable ManagedObject markRemoved(KernelObject object) {
    KernelObject.Key key = object.key();
    ManagedObject managed = managedObjects.get(key);
    if (managed != null) {
      managed.installed = false;
      managed.adopted = false;
      if (desired.wanted(key) == null) {
        managedObjects.remove(key);
      }
    }
    return managed;
  }

  /**
   * Handles the response to an addition. A failure schedules a retry with backoff. A success marks
   * the object as installed, and reports it as added or as restored.
   */
  private void onAddResponse(
      SentRequest sent, KernelRequestBatch.Response response, DirtyReason reason, long nowNanos) {
    KernelObject object = sent.object();
    ManagedObject managed = Objects.requireNonNull(managedObjects.get(object.key()));
    boolean believedInstalled = managed.installed && !managed.adopted;
    if (response.unanswered()) {
      if (!believedInstalled) {
        managed.object = object;
        managed.ifindex = sent.ifindex();
        managed.installed = true;
        managed.adopted = true;
        events.reportFailure(managed, object, response.failure());
        unrepaired.onMissing(object.key(), nowNanos);
      }
      scheduleRetry(managed, REPAIR, nowNanos);
      return;
    }
    managed.object = object;
    if (response.unchanged() && believedInstalled) {
      return; // the object was still installed, so no repair was needed
    }
    managed.adopted = false;
    managed.shadowed = response.unchanged();
    if (managed.shadowed) {
      // The kernel announces the removal of the other object, so no retry is scheduled.
      managed.installed = false;
      unrepaired.onPresent(object.key());
      events.reportFailure(
          managed,
          object,
          "the kernel already has an equivalent one; ours is added when that one is removed");
      return;
    }
    if (!response.isOk()) {
      // A route or rule that the kernel has never accepted is a mistake in the configuration, which
      // would fail on the other routers too.
      if (object instanceof KernelObject.Address || object.equals(lastAccepted.get(object.key()))) {
        unrepaired.onMissing(object.key(), nowNanos);
      }
      managed.installed = false;
      events.reportFailure(managed, object, response.failure());
      scheduleRetry(managed, REPAIR, nowNanos);
      return;
    }
    unrepaired.onPresent(object.key());
    if (!(object instanceof KernelObject.Address)) {
      lastAccepted.put(object.key(), object);
    }
    boolean reloaded = reason.equals(RELOAD);
    // A repair is either known in advance, or shows itself here: the kernel has accepted an object
    // that was believed to be installed, so another program must have removed it.
    boolean repaired = !reloaded && (managed.removedExternally || believedInstalled);
    boolean alreadyInstalled = reloaded && believedInstalled && managed.ifindex == sent.ifindex();
    managed.installed = true;
    managed.removedExternally = false;
    managed.ifindex = sent.ifindex();
    managed.failure = "";
    managed.retryBackoffNanos = 0;
    if (object instanceof KernelObject.Address(String device, VirtualAddress vip)) {
      managedObjects.indexAddress(object.key(), vip, sent.ifindex());
      boolean _ =
          interfaces.put(
              KernelRequestBuilder.address(
                  vip, sent.ifindex(), AddressLifetime.of(vip, managed.leaseSeconds)));
      leases.scheduleRenewal(managed, nowNanos);
      if (alreadyInstalled) {
        return;
      }
      if (!repaired) {
        listener.on(new VrrpEvent.AddressAdded(managed.owner, vip.address(), device));
      }
      if (reason.needsGarp() || repaired) {
        owners.onAddedOutsideTakeover(
            managed.owner, (KernelObject.Address) object, sent.ifindex(), repaired);
      }
    } else if (!repaired) {
      listener.on(
          new VrrpEvent.ObjectChanged(managed.owner, object.description(), true, reason.cause()));
    }
    if (repaired) {
      managed.restoreCount++;
      if (believedInstalled) {
        managed.nextRepairNanos = repairer.tryTakeRepairToken(managed, nowNanos);
      }
      owners.onRestored(managed.owner);
      listener.on(
          new VrrpEvent.Restored(managed.owner, object.description(), managed.restoreCount));
    }
  }
}
