package dev.sluice.cli.change;

import dev.sluice.api.ServiceChange;
import dev.sluice.cli.command.Verb;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice maintenance real|service NAME}. */
public final class MaintenanceVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    ServiceChangeCall.declare(
        spec,
        "Gives a real server no new connections, and leaves its checks out until 'sluice undrain': whatever happens to it, nobody is told. Present connections go on as long as it serves them.");
    ServiceChangeCall.declareKeep(spec);
  }

  @Override
  public int run(ParseResult line, Context context) {
    var call = new ServiceChangeCall("maintenance", line);
    return call.send(
        context,
        ServiceChange.of(ServiceChange.Operation.MAINTENANCE, call.service(), call.real())
            .keeping(call.keep()));
  }
}
