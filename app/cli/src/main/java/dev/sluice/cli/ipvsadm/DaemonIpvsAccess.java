package dev.sluice.cli.ipvsadm;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.control.ControlClient;
import dev.sluice.api.control.ControlClient.NoDaemonException;
import dev.sluice.api.control.ControlClient.RefusedException;
import dev.sluice.api.control.CurrentNetns;
import dev.sluice.api.ipvs.IpvsAnswer;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.request.Request;
import dev.sluice.cli.command.DaemonClient;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The {@link IpvsAccess} that {@link IpvsadmCommand} normally uses. It sends each operation to the
 * running daemon over a new connection to the control socket, and blocks for the response. If no
 * daemon runs, it falls back to {@link KernelIpvsAccess}.
 */
final class DaemonIpvsAccess implements IpvsAccess {
  static final String NO_DAEMON_PREFIX = "Can't initialize ipvs\nsluice: ";
  static final String PERMISSION_DENIED =
      "Can't initialize ipvs: Permission denied (you must be root)";

  private final RuntimeDir runtime;
  private final ServiceStartWait start = new ServiceStartWait();

  /**
   * Whether a daemon has responded before. If that daemon stops during a restore, the remaining
   * rules must not go to the kernel.
   */
  private boolean daemonResponded;

  /** Whether a part of a listing has been printed, so that another attempt would repeat it. */
  private boolean printed;

  DaemonIpvsAccess(RuntimeDir runtime) {
    this.runtime = runtime;
  }

  @Override
  public IpvsTable services() {
    return services(null, false);
  }

  @Override
  public IpvsTable services(@Nullable IpvsKey only, boolean templates) {
    Request request = templates ? new Request.Templates(only) : new Request.Services(only);
    return request(request, IpvsTable.class, k -> k.services(only, templates));
  }

  @Override
  public IpvsTable connections() {
    return request(new Request.Connections(), IpvsTable.class, IpvsAccess::connections);
  }

  @Override
  public boolean print(List<String> words, PrintStream out) {
    var command = new ArrayList<>(List.of("ipvsadm"));
    command.addAll(words);
    var watched =
        new PrintStream(out) {
          @Override
          public void write(byte[] bytes, int from, int length) {
            printed = true;
            super.write(bytes, from, length);
          }
        };
    return withDaemon(
        daemon -> {
          DaemonClient.copyText(daemon, command, watched);
          return true;
        },
        _ -> false);
  }

  @Override
  public List<IpvsOutcome> change(List<IpvsChange> changes) {
    return send(Request.Change.of(changes, false));
  }

  @Override
  public List<IpvsOutcome> restore(List<IpvsChange> changes) {
    return send(Request.Change.of(changes, true));
  }

  private List<IpvsOutcome> send(Request.Change request) {
    return withDaemon(
        daemon -> daemon.send(request, IpvsAnswer.class).outcomes(),
        kernel -> kernel.change(request.changes()));
  }

  /**
   * Returns the network namespace in which the daemon must run, because each namespace has its own
   * table. Returns null if the user has selected a daemon explicitly.
   */
  private @Nullable String requiredNetns() {
    return runtime.isExplicit() ? null : CurrentNetns.id();
  }

  /** A request that is sent on an open connection. */
  private interface Exchange<T> {
    T run(ControlClient.Connection daemon) throws NoDaemonException, RefusedException;
  }

  private <T> T request(
      Request request, Class<T> responseType, Function<IpvsAccess, T> kernelFallback) {
    return withDaemon(daemon -> daemon.send(request, responseType), kernelFallback);
  }

  private <T> T withDaemon(Exchange<T> exchange, Function<IpvsAccess, T> kernelFallback) {
    while (true) {
      try (var daemon = ControlClient.open(runtime, requiredNetns())) {
        daemonResponded = true;
        return exchange.run(daemon);
      } catch (RefusedException e) {
        if (!awaitService()) {
          throw new CommandException(
              IpvsadmUsageException.REFUSED, "sluice: the daemon answers: " + e.getMessage());
        }
      } catch (NoDaemonException e) {
        if (!e.forbidden() && !printed && awaitService()) {
          continue;
        }
        if (e.absent() && !daemonResponded) {
          return kernelFallback.apply(
              new KernelIpvsAccess(runtime, String.valueOf(e.getMessage())));
        }
        throw e.forbidden()
            ? new CommandException(
                IpvsadmUsageException.USAGE, PERMISSION_DENIED + "\nsluice: " + e.getMessage())
            : new CommandException(
                IpvsadmUsageException.REFUSED, NO_DAEMON_PREFIX + e.getMessage());
      }
    }
  }

  private boolean awaitService() {
    return ControlClient.isService(runtime) && start.awaitNextAttempt();
  }
}
