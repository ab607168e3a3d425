package dev.sluice.daemon.ipvs;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.plane.ipvs.KernelChange;
import dev.sluice.plane.ipvs.KernelIpvs;
import dev.sluice.plane.ipvs.KernelSyncDaemon;
import dev.sluice.plane.ipvs.KernelSyncDaemon.Role;
import dev.sluice.sync.ipvs.SyncSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * {@code lvs_sync_daemon} by the kernel's own threads, where its IPVS forwards. Those that run as
 * wanted are not touched, so they go on through a restart; what the kernel refuses is tried again
 * each second. On the core thread.
 */
final class KernelSync {
  private static final System.Logger LOG = System.getLogger(KernelSync.class.getName());
  private static final Path LOADED = Path.of("/proc/net/ip_vs");

  /** Null: the kernel's threads are not ours. */
  private @Nullable List<KernelSyncDaemon> wanted;

  private @Nullable Diagnosis fault;

  /** Makes these roles run, and no other. */
  void run(Set<Role> roles, SyncSettings settings) {
    List<KernelSyncDaemon> next = roles.stream().sorted().map(r -> daemon(r, settings)).toList();
    if (!next.equals(wanted)) {
      wanted = next;
      settle(next);
    }
  }

  private static KernelSyncDaemon daemon(Role role, SyncSettings s) {
    return new KernelSyncDaemon(
        role, s.device(), s.syncId(), s.maxLength(), s.group(), s.port(), s.ttl());
  }

  /** Ends the roles that {@link #run} has asked for. */
  void stop() {
    if (wanted != null) {
      wanted = null;
      settle(List.of());
      fault = null;
    }
  }

  /** Ends those of a killed daemon that had these settings; does not load {@code ip_vs}. */
  void stopLeftBehind(SyncSettings settings) {
    if (!Files.exists(LOADED)) {
      return;
    }
    try (KernelIpvs kernel = KernelIpvs.open()) {
      kernel.daemons().stream()
          .filter(d -> d.equals(daemon(d.role(), settings)))
          .forEach(d -> kernel.change(new KernelChange.StopDaemon(d.role())));
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.WARNING, "lvs_sync_daemon: cannot {0}", e.getMessage());
    }
  }

  /** Tries again after a refusal; once a second. */
  void tick() {
    List<KernelSyncDaemon> now = wanted;
    if (now != null && fault != null) {
      settle(now);
    }
  }

  private void settle(List<KernelSyncDaemon> roles) {
    try (KernelIpvs kernel = KernelIpvs.open()) {
      List<KernelSyncDaemon> running = kernel.daemons();
      running.stream()
          .filter(d -> !roles.contains(d))
          .forEach(d -> kernel.change(new KernelChange.StopDaemon(d.role())));
      for (KernelSyncDaemon d : roles) {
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
      var now = new Diagnosis("lvs_sync_daemon: cannot " + e.getMessage(), remedy(e));
      if (!now.equals(fault)) {
        LOG.log(System.Logger.Level.WARNING, now.sentence());
      }
      fault = now;
    }
  }

  private static String remedy(SyscallException refusal) {
    return switch (refusal.errno()) {
      case Errno.ENODEV -> "name an interface that exists";
      case Errno.EINVAL -> "no server of another IP version than its service";
      default -> "";
    };
  }

  /** Why a role does not run, with the remedy; empty: all do. */
  List<Problem> problems() {
    return fault == null
        ? List.of()
        : List.of(ProblemCode.IPVS_SYNC_FAILED.of(Subject.DIRECTOR, fault));
  }
}
