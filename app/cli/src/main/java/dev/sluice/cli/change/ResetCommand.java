package dev.sluice.cli.change;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.Subcommand;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice reset server|service|all [NAME]}, which removes runtime overrides
 * (drains, weights, additions and removals), so that the configuration file applies again.
 */
public final class ResetCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    ServiceChangeCall.declareOptions(
        spec,
        "Removes the runtime overrides of a real server, or of a service and its"
            + " servers; 'reset all' removes all of them, and all blocks.",
        "This undoes drain, maintenance, set, add and remove, so that the"
            + " configuration file applies again.");
    ServiceChangeCall.declareKind(spec, "all");
    Declare.argument(spec, "NAME", "0..1", "a name, or an address with or without its port");
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Return one server to the settings of the configuration file",
            "sluice reset server 192.0.2.21"),
        new Example("Show which overrides 'reset all' would remove", "sluice reset all --dry-run"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    var call = new ServiceChangeCall("reset", line);
    boolean all = line.matchedPositionalValue(0, "").equals("all");
    if (!all) {
      call.requireName();
    } else if (line.hasMatchedPositional(1) || line.hasMatchedOption("--service")) {
      throw CommandException.usage(
          "reset: 'all' takes no name and no --service; did you mean 'reset service VIP'?");
    }
    return call.send(
        context,
        ServiceChange.of(
            ServiceChange.Operation.RESET, all ? null : call.service(), all ? null : call.real()));
  }
}
