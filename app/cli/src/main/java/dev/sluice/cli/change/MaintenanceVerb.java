package dev.sluice.cli.change;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.cli.command.Verb;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice maintenance real|service NAME}. */
public final class MaintenanceVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    ServiceChangeCall.declare(
        spec,
        "Stops new connections to a real server and pauses its health checks and"
            + " alerts until 'sluice undrain'. Existing connections continue.");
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
