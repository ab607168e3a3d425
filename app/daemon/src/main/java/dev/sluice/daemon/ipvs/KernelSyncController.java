package dev.sluice.daemon.ipvs;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.plane.ipvs.IpvsNetlinkClient;
import dev.sluice.plane.ipvs.KernelChange;
import dev.sluice.plane.ipvs.KernelSyncDaemon;
import dev.sluice.plane.ipvs.KernelSyncDaemon.Role;
import dev.sluice.sync.ipvs.SyncSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Starts and stops the kernel's own IPVS sync threads, which implement {@code lvs_sync_daemon} when
 * the kernel's IPVS is the data plane. The master role sends connections to other directors, and
 * the backup role receives them.
 *
 * <p>A thread that already runs with the desired settings is left alone, so it keeps running
 * through a restart of sluice. If the kernel refuses a request, the request is retried every
 * second. {@link SyncDaemonManager} owns this controller and calls it on the core thread.
 */
final class KernelSyncController {
  private static final System.Logger LOG = System.getLogger(KernelSyncController.class.getName());
  private static final Path PROC_IP_VS = Path.of("/proc/net/ip_vs");

  /**
   * The sync threads that should run, or null if sluice does not manage the kernel's sync threads.
   */
  private @Nullable List<KernelSyncDaemon> desired;

  private @Nullable Diagnosis fault;

  /** Makes the kernel run exactly these roles, with these settings. */
  void setRoles(Set<Role> roles, SyncSettings settings) {
    List<KernelSyncDaemon> next = roles.stream().sorted().map(r -> daemon(r, settings)).toList();
    if (!next.equals(desired)) {
      desired = next;
      reconcile(next);
    }
  }

  private static KernelSyncDaemon daemon(Role role, SyncSettings s) {
    return new KernelSyncDaemon(
        role, s.device(), s.syncId(), s.maxLength(), s.group(), s.port(), s.ttl());
  }

  /** Stops the roles that {@link #setRoles} has requested. */
  void stop() {
    if (desired != null) {
      reconcile(List.of());
      desired = fault == null ? null : List.of();
    }
  }

  /**
   * Stops the sync threads that a killed daemon has left running with these settings. Does not load
   * the module {@code ip_vs}.
   */
  void stopLeftBehind(SyncSettings settings) {
    if (!Files.exists(PROC_IP_VS)) {
      return;
    }
    try (IpvsNetlinkClient kernel = IpvsNetlinkClient.open()) {
      kernel.daemons().stream()
          .filter(d -> d.equals(daemon(d.role(), settings)))
          .forEach(d -> kernel.change(new KernelChange.StopDaemon(d.role())));
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.WARNING, "lvs_sync_daemon: cannot {0}", e.getMessage());
    }
  }

  /** Returns whether the kernel runs the master role. */
  boolean isSending() {
    return fault == null
        && desired != null
        && desired.stream().anyMatch(d -> d.role() == Role.MASTER);
  }

  /** Retries a request that the kernel has refused. Called once a second. */
  void tick() {
    List<KernelSyncDaemon> current = desired;
    if (current != null && fault != null) {
      reconcile(current);
    }
  }

  private void reconcile(List<KernelSyncDaemon> daemons) {
    try (IpvsNetlinkClient kernel = IpvsNetlinkClient.open()) {
      List<KernelSyncDaemon> running = kernel.daemons();
      running.stream()
          .filter(d -> !daemons.contains(d))
          .forEach(d -> kernel.change(new KernelChange.StopDaemon(d.role())));
      for (KernelSyncDaemon d : daemons) {
        if (!running.contains(d)) {
          kernel.change(new KernelChange.StartDaemon(d));
          LOG.log(
              System.Logger.Level.INFO,
              "lvs_sync_daemon: the kernel {0} by {1}, id {2}",
              d.role() == Role.MASTER ? "sends connections" : "takes connections",
              d.interfaceName(),
              d.syncId());
        }
      }
      fault = null;
    } catch (SyscallException e) {
      var diagnosis = new Diagnosis("lvs_sync_daemon: cannot " + e.getMessage(), remedy(e));
      if (!diagnosis.equals(fault)) {
        LOG.log(System.Logger.Level.WARNING, diagnosis.sentence());
      }
      fault = diagnosis;
    }
  }

  private static String remedy(SyscallException refusal) {
    return switch (refusal.errno()) {
      case Errno.ENODEV -> "name an interface that exists";
      case Errno.EINVAL -> "no server of another IP version than its service";
      default -> "";
    };
  }

  /**
   * Returns the reason why a role does not run, with the fix, or an empty list if all roles run.
   */
  List<Problem> problems() {
    return fault == null
        ? List.of()
        : List.of(ProblemCode.IPVS_SYNC_FAILED.of(Subject.DIRECTOR, fault));
  }
}
