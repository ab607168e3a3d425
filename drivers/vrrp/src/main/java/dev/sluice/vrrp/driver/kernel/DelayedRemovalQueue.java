package dev.sluice.vrrp.driver.kernel;

import dev.sluice.vrrp.ConnectionResetter;
import dev.sluice.vrrp.driver.kernel.KernelObjectManager.DirtyReason;
import dev.sluice.vrrp.driver.kernel.ManagedObjectTable.ManagedObject;
import dev.sluice.vrrp.machine.VrrpTimers;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.KernelObjectOwners;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Delays the removal of an instance's addresses, routes and rules until a {@link
 * ConnectionResetter} has reset the connections to those addresses. The kernel cannot send a TCP
 * reset from an IPv4 address that it no longer has, and the resets may need the instance's routes.
 *
 * <p>{@link KernelObjectManager} changes the kernel in batches of dirty keys, which identify the
 * objects that may differ from the desired state. It passes each batch through {@link
 * #deferRemovals}, which takes out the removals that must wait. {@link #tick} polls the resets, and
 * marks the keys dirty again when the wait is over, so that the next batch removes the objects.
 * This class is used only on the VRRP thread; the resets run on another thread.
 */
public final class DelayedRemovalQueue {
  /**
   * The maximum delay. It is short, because both this host and the new master answer ARP for the
   * address in the meantime. On a busy host with two cores, 19,800 resets took 0.9 s.
   */
  public static final long TIMEOUT_NANOS = 1_000_000_000L;

  /** The interval at which the VRRP thread checks whether a reset has finished. */
  public static final long POLL_INTERVAL_NANOS = 2_000_000L;

  /**
   * The objects of one owner (a VRRP instance, or the daemon itself) that wait for the same reset.
   */
  private record Removal(
      Map<KernelObject.Key, DirtyReason> keys, CompletableFuture<?> reset, long deadlineNanos) {}

  private final KernelObjectOwners desired;
  private final ManagedObjectTable managedObjects;
  private final DirtyKernelObjectQueue dirty;
  private final List<Removal> removals = new ArrayList<>();

  /**
   * Keys whose delay has ended. The next batch that contains such a key does not delay it again.
   */
  private final Set<KernelObject.Key> released = new HashSet<>();

  private @Nullable ConnectionResetter connectionReset;
  private long nextPollNanos;

  DelayedRemovalQueue(
      KernelObjectOwners desired, ManagedObjectTable managedObjects, DirtyKernelObjectQueue dirty) {
    this.desired = desired;
    this.managedObjects = managedObjects;
    this.dirty = dirty;
  }

  /** Sets the hook that resets connections. Until it is set, no removal is delayed. */
  public void setConnectionReset(ConnectionResetter reset) {
    connectionReset = reset;
  }

  /** Returns whether any removal is waiting for a reset. */
  public boolean hasPending() {
    return !removals.isEmpty();
  }

  /**
   * Takes the removals that must wait out of a batch, and starts their resets. If one address of an
   * owner needs a reset, all of that owner's removals in the batch wait.
   */
  void deferRemovals(Map<KernelObject.Key, DirtyReason> batch, long nowNanos) {
    ConnectionResetter reset = connectionReset;
    if (reset == null) {
      return;
    }
    Map<String, Map<KernelObject.Key, DirtyReason>> byOwner = new LinkedHashMap<>();
    for (KernelObject.Key key : List.copyOf(batch.keySet())) {
      ManagedObject managed = managedObjects.get(key);
      if (released.remove(key) || managed == null || !managed.installed || isDesired(key)) {
        continue;
      }
      if (removals.stream().anyMatch(removal -> removal.keys().containsKey(key))) {
        batch.remove(key);
      } else if (!managed.hostOwned) {
        byOwner.computeIfAbsent(managed.owner, _ -> new LinkedHashMap<>()).put(key, batch.get(key));
      }
    }
    byOwner.forEach((owner, keys) -> {
      Set<InetAddress> addresses = addressesToReset(keys.keySet(), reset);
      if (!addresses.isEmpty()) {
        batch.keySet().removeAll(keys.keySet());
        removals.add(new Removal(keys, reset.start(owner, addresses), nowNanos + TIMEOUT_NANOS));
        nextPollNanos = nowNanos + POLL_INTERVAL_NANOS;
      }
    });
  }

  private Set<InetAddress> addressesToReset(Set<KernelObject.Key> keys, ConnectionResetter reset) {
    Set<InetAddress> addresses =
        keys.stream()
            .flatMap(key -> addressOf(Objects.requireNonNull(managedObjects.get(key)).object))
            .filter(reset::appliesTo)
            .collect(Collectors.toCollection(HashSet::new));
    if (!addresses.isEmpty()) {
      // Skip an IP address that is still desired under another key. A reload may only have changed
      // its prefix length or its interface.
      desired.keys().stream()
          .flatMap(key -> addressOf(desired.wanted(key)))
          .forEach(addresses::remove);
    }
    return addresses;
  }

  private static Stream<InetAddress> addressOf(@Nullable KernelObject object) {
    return object instanceof KernelObject.Address address
        ? Stream.of(address.config().address())
        : Stream.empty();
  }

  private boolean isDesired(KernelObject.Key key) {
    return desired.wanted(key) != null;
  }

  /** Returns the time at which {@link #tick} must run next, or {@code VrrpTimers.NONE}. */
  long deadlineNanos() {
    return removals.isEmpty() ? VrrpTimers.NONE : nextPollNanos;
  }

  /**
   * Ends each delay whose reset has finished or timed out, or whose objects are desired again
   * because the instance is back in MASTER.
   */
  public void tick(long nowNanos) {
    if (removals.isEmpty()) {
      return;
    }
    nextPollNanos = nowNanos + POLL_INTERVAL_NANOS;
    for (Removal removal : List.copyOf(removals)) {
      if (removal.reset().isDone()
          || nowNanos >= removal.deadlineNanos()
          || removal.keys().keySet().stream().anyMatch(this::isDesired)) {
        removal.reset().cancel(false);
        removals.remove(removal);
        removal.keys().forEach(dirty::add);
        released.addAll(removal.keys().keySet());
      }
    }
  }
}
