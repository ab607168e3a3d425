package dev.sluice.cli.change;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.cli.command.Subcommand;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice maintenance server|service NAME}, which drains real servers and also
 * pauses their health checks and alerts.
 */
public final class MaintenanceCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    ServiceChangeCall.declareOptions(
        spec,
        "Stops new connections to a real server, or to all servers of a service, and"
            + " pauses their health checks and alerts. Existing connections continue.",
        "Maintenance lasts, even across restarts, until you end it with 'sluice"
            + " undrain' or 'sluice reset'.");
    ServiceChangeCall.declareObject(spec);
    ServiceChangeCall.declareKeep(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Start maintenance, unless that would leave a service without a healthy server",
            "sluice maintenance server 192.0.2.21 --keep 1"),
        new Example("End the maintenance", "sluice undrain server 192.0.2.21"));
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
