package dev.sluice.diagnose.symptom;

import dev.sluice.vrrp.VrrpSnapshot;
import java.time.Duration;
import java.time.Instant;

/** A master whose daemon was killed keeps answering ARP until its addresses expire. */
public final class FormerMaster {
  /** The kernel removes an expired address up to 1.5 s late, and a probe takes up to a second. */
  private static final Duration EXPIRY_MARGIN = Duration.ofMillis(2500);

  private FormerMaster() {}

  /** Whether the predecessor of this master may have answered a probe that ended at that time. */
  public static boolean mayHaveAnswered(VrrpSnapshot.Instance master, Instant probedAt) {
    VrrpSnapshot.Lease lease = master.lease();
    return lease.runs()
        && probedAt.isBefore(master.since().plusSeconds(lease.seconds()).plus(EXPIRY_MARGIN));
  }
}
