package dev.sluice.diagnose.symptom;

import dev.sluice.vrrp.VrrpSnapshot;
import java.time.Duration;
import java.time.Instant;

/**
 * Decides whether an ARP reply for one of our VIPs may come from the previous master. A master
 * whose daemon was killed keeps replying until the lifetime (the lease) of its addresses expires.
 * Such a reply must not be reported as a split brain or as a duplicate address.
 */
public final class FormerMasterLease {
  /** The kernel removes an expired address up to 1.5 s late, and a probe takes up to a second. */
  private static final Duration EXPIRY_MARGIN = Duration.ofMillis(2500);

  private FormerMasterLease() {}

  /**
   * Returns whether the previous master of this instance may have answered a probe that ended at
   * {@code probedAt}.
   */
  public static boolean mayHaveAnswered(VrrpSnapshot.Instance master, Instant probedAt) {
    VrrpSnapshot.Lease lease = master.lease();
    return lease.active()
        && probedAt.isBefore(master.since().plusSeconds(lease.seconds()).plus(EXPIRY_MARGIN));
  }
}
