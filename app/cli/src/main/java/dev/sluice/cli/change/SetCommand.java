package dev.sluice.cli.change;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.Subcommand;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice set server|service NAME weight N}, which overrides the weight of real
 * servers in the running daemon.
 */
public final class SetCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    ServiceChangeCall.declare(
        spec,
        "Changes the weight of a real server, or of every server of a service," + " immediately.",
        "The weight decides a server's share of new connections. Weight 0 means no new"
            + " connections.");
    Declare.argument(spec, "weight", "1", "the word 'weight'");
    Declare.argument(spec, "N", "1", "the new weight, 0 or more");
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Change the weight of a server in all its services",
            "sluice set server 192.0.2.21 weight 5"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    var call = new ServiceChangeCall("set", line);
    String what = line.matchedPositionalValue(2, "");
    String number = line.matchedPositionalValue(3, "");
    if (!what.equals("weight") || !number.matches("\\d{1,9}")) {
      throw CommandException.usage(
          "set: expected 'weight' and a number after the name, as in: sluice set server "
              + call.name()
              + " weight 5");
    }
    return call.send(
        context, ServiceChange.setWeight(call.service(), call.real(), Integer.parseInt(number)));
  }
}
