package dev.sluice.cli.change;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.cli.command.Verb;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice unblock NETWORK... [--service VIP:PORT]}. */
public final class UnblockVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    ServiceChangeCall.optionsWithService(
        spec,
        "end only the block that was made for this service (address or name)",
        "Ends the blocks of exactly these networks. One that is not blocked is no error.");
    BlockVerb.declareNetworks(spec);
  }

  @Override
  public int run(ParseResult line, Context context) {
    String service = line.matchedOptionValue("--service", (String) null);
    List<String> networks = line.matchedPositionalValue(0, List.of());
    return new ServiceChangeCall("unblock", line)
        .send(context, networks.stream().map(n -> ServiceChange.unblock(n, service)).toList());
  }
}
