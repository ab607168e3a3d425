package dev.sluice.cli.change;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.cli.command.Subcommand;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice unblock NETWORK... [--service VIP:PORT]}, which removes blocks of client
 * networks that {@link BlockCommand} has added.
 */
public final class UnblockCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    ServiceChangeCall.declareOptionsWithServiceHelp(
        spec,
        "remove only the block that was made for this service (address or name)",
        "Removes blocks that 'sluice block' has made. Give each network exactly as it"
            + " was blocked. It is not an error if a network is not blocked.");
    BlockCommand.declareNetworks(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(new Example("Allow a blocked network again", "sluice unblock 198.51.100.0/24"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    String service = line.matchedOptionValue("--service", (String) null);
    List<String> networks = line.matchedPositionalValue(0, List.of());
    return new ServiceChangeCall("unblock", line)
        .send(context, networks.stream().map(n -> ServiceChange.unblock(n, service)).toList());
  }
}
