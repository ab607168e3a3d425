package dev.sluice.cli.ipvsadm;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.daemon.ipvs.table.KernelIpvsRuleTable;
import dev.sluice.daemon.ipvs.table.MissedServices;
import dev.sluice.daemon.plane.LastPlaneKindFile;
import dev.sluice.daemon.plane.PlaneKindDecision.Kind;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@link IpvsAccess} to the kernel's own IPVS over netlink, to which {@link DaemonIpvsAccess}
 * falls back while no daemon runs. It refuses to work on a host whose daemon last used the eBPF
 * data plane. See docs/reference/ipvsadm.md#without-a-daemon.
 */
final class KernelIpvsAccess implements IpvsAccess {
  private static final Path IPVS_PROC_FILE = Path.of("/proc/net/ip_vs");

  private final RuntimeDir runtime;
  private final String noDaemonMessage;

  /**
   * Creates the access without contacting the kernel.
   *
   * @param noDaemon the error message that no daemon responds, including how to fix that
   */
  KernelIpvsAccess(RuntimeDir runtime, String noDaemon) {
    this.runtime = runtime;
    this.noDaemonMessage = noDaemon;
  }

  @Override
  public IpvsTable services() {
    return services(null, false);
  }

  @Override
  public IpvsTable services(@Nullable IpvsKey only, boolean templates) {
    return withKernel(kernel -> kernel.table(only, _ -> true));
  }

  @Override
  public IpvsTable connections() {
    return withKernel(KernelIpvsRuleTable::connections);
  }

  @Override
  public List<IpvsOutcome> change(List<IpvsChange> changes) {
    if (LastPlaneKindFile.read(runtime).orElse(null) == Kind.XDP) {
      MissedServices.note(
          runtime,
          changes.stream()
              .filter(change -> change.operation() == IpvsChange.Operation.ADD_SERVICE)
              .flatMap(change -> Stream.ofNullable(change.key()))
              .toList());
    }
    return withKernel(kernel -> kernel.change(changes));
  }

  private <T> T withKernel(Function<KernelIpvsRuleTable, T> operation) {
    Kind last = LastPlaneKindFile.read(runtime).orElse(null);
    if (last == Kind.XDP) {
      // The kernel's empty listing would be mistaken for the director's table, and the next daemon
      // would hide any rule that is added to the kernel.
      throw refusal(
          Files.exists(IPVS_PROC_FILE)
              ? "\nsluice: this machine uses the eBPF data plane; to work on the kernel's IPVS"
                  + " instead: rm "
                  + LastPlaneKindFile.file(runtime)
              : "");
    }
    // A user who has selected a daemon explicitly does not want the IPVS module to be loaded
    // instead.
    if (last == null && runtime.isExplicit() && !Files.exists(IPVS_PROC_FILE)) {
      throw refusal("");
    }
    try (KernelIpvsRuleTable kernel = KernelIpvsRuleTable.open()) {
      return operation.apply(kernel);
    } catch (SyscallException e) {
      if (e.is(Errno.EPERM) || e.is(Errno.EACCES)) {
        throw new CommandException(IpvsadmUsageException.USAGE, DaemonIpvsAccess.PERMISSION_DENIED);
      }
      throw refusal(e.is(Errno.ENOENT) ? "" : "\nsluice: cannot " + e.getMessage());
    }
  }

  private CommandException refusal(String more) {
    return new CommandException(
        IpvsadmUsageException.REFUSED, DaemonIpvsAccess.NO_DAEMON_PREFIX + noDaemonMessage + more);
  }
}
