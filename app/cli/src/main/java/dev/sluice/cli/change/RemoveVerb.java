package dev.sluice.cli.change;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.cli.command.Verb;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice remove real|service NAME}. */
public final class RemoveVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    ServiceChangeCall.declare(
        spec,
        "Removes a real server or a service immediately. 'lost_server' decides how its"
            + " connections end; run 'sluice drain' first to let them finish.");
  }

  @Override
  public int run(ParseResult line, Context context) {
    var call = new ServiceChangeCall("remove", line);
    return call.send(
        context, ServiceChange.of(ServiceChange.Operation.REMOVE, call.service(), call.real()));
  }
}
