package dev.sluice.cli.ipvsadm;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.cli.command.CommandException;
import dev.sluice.daemon.ipvs.table.KernelRules;
import dev.sluice.daemon.plane.LastPlane;
import dev.sluice.daemon.plane.PlaneDecision.Kind;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The table of the kernel's IPVS, while no daemon runs. See
 * docs/reference/ipvsadm.md#without-a-daemon.
 */
final class KernelIpvsAccess implements IpvsAccess {
  private static final Path LOADED = Path.of("/proc/net/ip_vs");

  private final RuntimeDir runtime;
  private final String noDaemon;

  /**
   * Asks nothing yet.
   *
   * @param noDaemon that no daemon answers, with the remedy
   */
  KernelIpvsAccess(RuntimeDir runtime, String noDaemon) {
    this.runtime = runtime;
    this.noDaemon = noDaemon;
  }

  @Override
  public IpvsTable services() {
    return services(null, false);
  }

  @Override
  public IpvsTable services(@Nullable IpvsKey only, boolean templates) {
    return asked(kernel -> kernel.table(only, _ -> true));
  }

  @Override
  public IpvsTable connections() {
    return asked(KernelRules::connections);
  }

  @Override
  public List<IpvsOutcome> change(List<IpvsChange> changes) {
    return asked(kernel -> kernel.change(changes));
  }

  private <T> T asked(Function<KernelRules, T> question) {
    Kind last = LastPlane.of(runtime).orElse(null);
    if (last == Kind.XDP) {
      // An empty list would be taken for the director's, and a rule would be hidden by the next
      // one.
      throw refusal(
          Files.exists(LOADED)
              ? "\nsluice: this machine uses the eBPF data plane; to work on the kernel's IPVS"
                  + " instead: rm "
                  + LastPlane.file(runtime)
              : "");
    }
    // Who names a daemon does not have a module loaded for it.
    if (last == null && runtime.asked() && !Files.exists(LOADED)) {
      throw refusal("");
    }
    try (KernelRules kernel = KernelRules.open()) {
      return question.apply(kernel);
    } catch (SyscallException e) {
      if (e.is(Errno.EPERM) || e.is(Errno.EACCES)) {
        throw new CommandException(UsageError.USAGE, DaemonIpvsAccess.FORBIDDEN);
      }
      throw refusal(e.is(Errno.ENOENT) ? "" : "\nsluice: cannot " + e.getMessage());
    }
  }

  private CommandException refusal(String more) {
    return new CommandException(UsageError.REFUSED, DaemonIpvsAccess.ABSENT + noDaemon + more);
  }
}
