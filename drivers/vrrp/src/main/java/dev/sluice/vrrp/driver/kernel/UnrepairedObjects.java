package dev.sluice.vrrp.driver.kernel;

import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.KernelObjectOwners;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Records which addresses, routes and rules of a MASTER are missing from the kernel although the
 * driver tries to restore them. Objects with {@code no_track} and static objects are left out,
 * because they must not move a VIP. Used only on the VRRP thread.
 */
final class UnrepairedObjects {
  /**
   * An object that another program keeps removing is restored once a second. It counts as repaired
   * when the rate limit has not held a repair back for this long.
   */
  private static final long CONTEST_TIMEOUT_NANOS = 3_000_000_000L;

  private static final class Fault {
    final @Nullable KernelObject configured;
    boolean missing;
    long contestedUntilNanos;

    Fault(@Nullable KernelObject configured, long nowNanos) {
      this.configured = configured;
      contestedUntilNanos = nowNanos;
    }
  }

  private final KernelObjectOwners desired;

  /** The faults, oldest first. */
  private final Map<KernelObject.Key, Fault> faults = new LinkedHashMap<>();

  UnrepairedObjects(KernelObjectOwners desired) {
    this.desired = desired;
  }

  void onMissing(KernelObject.Key key, long nowNanos) {
    faultOf(key, nowNanos).missing = true;
  }

  void onContested(KernelObject.Key key, long nowNanos) {
    faultOf(key, nowNanos).contestedUntilNanos = nowNanos + CONTEST_TIMEOUT_NANOS;
  }

  private Fault faultOf(KernelObject.Key key, long nowNanos) {
    KernelObject wanted = desired.wanted(key);
    return faults.compute(
        key,
        (_, known) ->
            known != null && Objects.equals(known.configured, wanted)
                ? known
                : new Fault(wanted, nowNanos));
  }

  void onPresent(KernelObject.Key key) {
    Fault fault = faults.get(key);
    if (fault != null) {
      fault.missing = false;
    }
  }

  /** Returns the oldest fault of each instance, and forgets the faults that have ended. */
  Map<String, VrrpStatus.Unrepaired> byInstance(long nowNanos) {
    if (faults.isEmpty()) {
      return Map.of();
    }
    faults.values().removeIf(fault -> !fault.missing && fault.contestedUntilNanos - nowNanos <= 0);
    // A fault ends with the configuration under which it began.
    faults
        .entrySet()
        .removeIf(entry -> {
          KernelObject wanted = desired.wanted(entry.getKey());
          return wanted == null || !wanted.equals(entry.getValue().configured);
        });
    Map<String, VrrpStatus.Unrepaired> result = new HashMap<>();
    faults.forEach((key, fault) -> {
      KernelObject object = Objects.requireNonNull(desired.wanted(key));
      String owner = desired.owner(key);
      if (object.tracked() && !owner.equals(KernelObjectManager.DAEMON_OWNER)) {
        InetAddress address =
            object instanceof KernelObject.Address vip ? vip.config().address() : null;
        result.putIfAbsent(owner, new VrrpStatus.Unrepaired(object.description(), address));
      }
    });
    return result;
  }
}
