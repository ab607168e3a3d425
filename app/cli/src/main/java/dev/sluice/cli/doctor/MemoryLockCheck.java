package dev.sluice.cli.doctor;

import dev.sluice.api.status.MemoryProtection;
import dev.sluice.api.status.StatusReport;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The check of {@code sluice doctor} for whether a lack of memory can delay the adverts. */
final class MemoryLockCheck {
  private static final String RISK = ": when memory runs short, late adverts can move the VIPs";

  private MemoryLockCheck() {}

  /**
   * Returns the finding about the running daemon, or without one about this process's rights.
   *
   * @param mayLock whether a daemon with the rights of this process could lock its memory
   */
  static List<DoctorFinding> examine(@Nullable StatusReport daemon, boolean mayLock) {
    MemoryProtection protection =
        daemon == null
            ? mayLock ? null : MemoryProtection.FORBIDDEN
            : daemon.vrrpLoop() == null ? null : daemon.vrrpLoop().memory();
    return switch (protection) {
      case ALL -> List.of(DoctorFinding.ok("memory", "locked: the daemon cannot be evicted"));
      case PROGRAM ->
          List.of(
              DoctorFinding.warn(
                  "memory",
                  "the daemon is too large to be locked by default, and can be swapped out" + RISK,
                  "write vrrp_no_swap in global_defs"));
      case FORBIDDEN ->
          List.of(
              DoctorFinding.warn(
                  "memory",
                  "locking is forbidden or limited" + RISK,
                  "give the daemon CAP_IPC_LOCK, or no limit (systemd: LimitMEMLOCK=infinity; a container: --ulimit memlock=-1)"));
      case null, default -> List.of();
    };
  }
}
