package dev.sluice.cli.change;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.cli.command.Subcommand;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice remove server|service NAME}, which removes a real server or a service
 * from the running daemon at once. The configuration file does not change.
 */
public final class RemoveCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    ServiceChangeCall.declare(
        spec,
        "Removes a real server or a service immediately. The keyword 'lost_server'"
            + " decides what happens to its connections. To let them finish, run 'sluice"
            + " drain' first.");
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Remove a server from one service",
            "sluice remove server 192.0.2.23 --service 192.0.2.10:80"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    var call = new ServiceChangeCall("remove", line);
    return call.send(
        context, ServiceChange.of(ServiceChange.Operation.REMOVE, call.service(), call.real()));
  }
}
