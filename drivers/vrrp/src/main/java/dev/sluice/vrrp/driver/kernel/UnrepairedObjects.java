package dev.sluice.vrrp.driver.kernel;

import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.KernelObjectOwners;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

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
    boolean missing;
    long contestedUntilNanos;

    Fault(long nowNanos) {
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
    faults.computeIfAbsent(key, _ -> new Fault(nowNanos)).missing = true;
  }

  void onContested(KernelObject.Key key, long nowNanos) {
    faults.computeIfAbsent(key, _ -> new Fault(nowNanos)).contestedUntilNanos =
        nowNanos + CONTEST_TIMEOUT_NANOS;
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
    faults.keySet().removeIf(key -> desired.wanted(key) == null);
    Map<String, VrrpStatus.Unrepaired> result = new HashMap<>();
    faults.forEach((key, fault) -> {
      KernelObject object = Objects.requireNonNull(desired.wanted(key));
      String owner = desired.owner(key);
      if (object.tracked() && !owner.equals(KernelObjectManager.DAEMON_OWNER)) {
        result.putIfAbsent(owner, new VrrpStatus.Unrepaired(object.description()));
      }
    });
    return result;
  }
}
