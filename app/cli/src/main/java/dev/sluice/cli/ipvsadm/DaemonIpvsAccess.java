package dev.sluice.cli.ipvsadm;

import dev.sluice.api.RuntimeDir;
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
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The table over the control socket; where nobody listens there, the kernel's. */
final class DaemonIpvsAccess implements IpvsAccess {
  static final String ABSENT = "Can't initialize ipvs\nsluice: ";
  static final String FORBIDDEN = "Can't initialize ipvs: Permission denied (you must be root)";

  private final RuntimeDir runtime;

  /** Whether a daemon has answered: if it ends, the rest of the rules is not for the kernel. */
  private boolean answered;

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
    return ask(request, IpvsTable.class, k -> k.services(only, templates));
  }

  @Override
  public IpvsTable connections() {
    return ask(new Request.Connections(), IpvsTable.class, IpvsAccess::connections);
  }

  @Override
  public boolean print(List<String> words, PrintStream out) {
    var command = new ArrayList<>(List.of("ipvsadm"));
    command.addAll(words);
    return asked(daemon -> DaemonQuestion.copyText(daemon, command, out), _ -> false);
  }

  @Override
  public List<IpvsOutcome> change(List<IpvsChange> changes) {
    return asked(
        daemon -> daemon.ask(new Request.Change(changes), IpvsAnswer.class).outcomes(),
        kernel -> kernel.change(changes));
  }

  /** Each network namespace has a table of its own, unless somebody names the daemon. */
  private @Nullable String network() {
    return runtime.asked() ? null : CurrentNetns.word();
  }

  /** Asks something over a connection. */
  private interface Question<T> {
    T ask(ControlClient.Connection daemon) throws NoDaemonException, RefusedException;
  }

  private <T> T ask(Request request, Class<T> answer, Function<IpvsAccess, T> otherwise) {
    return asked(daemon -> daemon.ask(request, answer), otherwise);
  }

  private <T> T asked(Question<T> question, Function<IpvsAccess, T> otherwise) {
    try (var daemon = ControlClient.open(runtime, network())) {
      answered = true;
      return question.ask(daemon);
    } catch (RefusedException e) {
      throw new CommandException(
          UsageError.REFUSED, "sluice: the daemon answers: " + e.getMessage());
    } catch (NoDaemonException e) {
      if (e.absent() && !answered) {
        return otherwise.apply(new KernelIpvsAccess(runtime, String.valueOf(e.getMessage())));
      }
      throw e.forbidden()
          ? new CommandException(UsageError.USAGE, FORBIDDEN + "\nsluice: " + e.getMessage())
          : new CommandException(UsageError.REFUSED, ABSENT + e.getMessage());
    }
  }
}
