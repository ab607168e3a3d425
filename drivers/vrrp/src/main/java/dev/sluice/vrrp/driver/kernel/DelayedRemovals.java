package dev.sluice.vrrp.driver.kernel;

import dev.sluice.vrrp.ConnectionReset;
import dev.sluice.vrrp.driver.kernel.HeldObjects.Holding;
import dev.sluice.vrrp.driver.kernel.ObjectKeeper.Why;
import dev.sluice.vrrp.machine.VrrpTimers;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.ObjectOwners;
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
 * Keeps the objects that an instance has given up in the kernel until a {@link ConnectionReset} has
 * finished: the kernel sends no reset from an IPv4 address that it no longer has, and the resets
 * may need the instance's routes.
 */
public final class DelayedRemovals {
  /** This machine answers ARP for the address meanwhile, beside the new master. */
  public static final long TIMEOUT_NANOS = 1_000_000_000L;

  /** How often the VRRP thread asks whether a reset has finished. */
  public static final long POLL_NANOS = 2_000_000L;

  private record Removal(
      Map<KernelObject.Key, Why> keys, CompletableFuture<?> reset, long deadlineNanos) {}

  private final ObjectOwners claims;
  private final HeldObjects holdings;
  private final DirtyKeys dirty;
  private final List<Removal> removals = new ArrayList<>();

  /** Keys whose delay is over, until they come back in a batch. */
  private final Set<KernelObject.Key> released = new HashSet<>();

  private @Nullable ConnectionReset connections;
  private long pollAtNanos;

  DelayedRemovals(ObjectOwners claims, HeldObjects holdings, DirtyKeys dirty) {
    this.claims = claims;
    this.holdings = holdings;
    this.dirty = dirty;
  }

  /** Without this call, nothing is delayed. */
  public void resetWith(ConnectionReset reset) {
    connections = reset;
  }

  /** Whether an object waits for a reset. */
  public boolean any() {
    return !removals.isEmpty();
  }

  /** Takes the keys that have to wait out of a batch, and starts their resets. */
  void holdBack(Map<KernelObject.Key, Why> batch, long nowNanos) {
    ConnectionReset reset = connections;
    if (reset == null) {
      return;
    }
    Map<String, Map<KernelObject.Key, Why>> byOwner = new LinkedHashMap<>();
    for (KernelObject.Key key : List.copyOf(batch.keySet())) {
      Holding holding = holdings.get(key);
      if (released.remove(key) || holding == null || !holding.held || isWanted(key)) {
        continue;
      }
      if (removals.stream().anyMatch(removal -> removal.keys().containsKey(key))) {
        batch.remove(key);
      } else if (!holding.own) {
        byOwner.computeIfAbsent(holding.owner, _ -> new LinkedHashMap<>()).put(key, batch.get(key));
      }
    }
    byOwner.forEach((owner, keys) -> {
      Set<InetAddress> addresses = toReset(keys.keySet(), reset);
      if (!addresses.isEmpty()) {
        batch.keySet().removeAll(keys.keySet());
        removals.add(new Removal(keys, reset.start(owner, addresses), nowNanos + TIMEOUT_NANOS));
        pollAtNanos = nowNanos + POLL_NANOS;
      }
    });
  }

  private Set<InetAddress> toReset(Set<KernelObject.Key> keys, ConnectionReset reset) {
    Set<InetAddress> addresses =
        keys.stream()
            .flatMap(key -> addressOf(Objects.requireNonNull(holdings.get(key)).object))
            .filter(reset::appliesTo)
            .collect(Collectors.toCollection(HashSet::new));
    if (!addresses.isEmpty()) {
      // A reload may only have changed an address's prefix length or its interface.
      claims.keys().stream()
          .flatMap(key -> addressOf(claims.wanted(key)))
          .forEach(addresses::remove);
    }
    return addresses;
  }

  private static Stream<InetAddress> addressOf(@Nullable KernelObject object) {
    return object instanceof KernelObject.Address address
        ? Stream.of(address.config().address())
        : Stream.empty();
  }

  private boolean isWanted(KernelObject.Key key) {
    return claims.wanted(key) != null;
  }

  /** When {@link #tick} is due. */
  long deadlineNanos() {
    return removals.isEmpty() ? VrrpTimers.NONE : pollAtNanos;
  }

  /** Releases the keys whose reset has finished, is overdue, or whose instance is MASTER again. */
  public void tick(long nowNanos) {
    if (removals.isEmpty()) {
      return;
    }
    pollAtNanos = nowNanos + POLL_NANOS;
    for (Removal removal : List.copyOf(removals)) {
      if (removal.reset().isDone()
          || nowNanos >= removal.deadlineNanos()
          || removal.keys().keySet().stream().anyMatch(this::isWanted)) {
        removal.reset().cancel(false);
        removals.remove(removal);
        removal.keys().forEach(dirty::add);
        released.addAll(removal.keys().keySet());
      }
    }
  }
}
