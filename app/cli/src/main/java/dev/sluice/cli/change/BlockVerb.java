package dev.sluice.cli.change;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.cli.command.DurationParser;
import dev.sluice.cli.command.Verb;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice block NETWORK... [--for 1h] [--service VIP:PORT] [--force]}. */
public final class BlockVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    ServiceChangeCall.optionsWithService(
        spec,
        "block only in this service (address or name)",
        "Drops the new connections of clients, even if 'allow' names them; existing connections"
            + " continue. It lasts until it expires or until 'sluice unblock', even across"
            + " restarts. 'sluice get blocks' lists all blocks. It applies only to virtual servers:"
            + " block the clients of a tracked program in the firewall.");
    declareNetworks(spec);
    ServiceChangeCall.option(
        spec, "TIME", "such as 90s, 10m, 1h or 7d: when it expires (default: never)", "--for");
    spec.addOption(
        OptionSpec.builder("--force")
            .type(boolean.class)
            .description(
                "also if the network contains a director, a VIP, a real server or everybody")
            .build());
  }

  static void declareNetworks(CommandSpec spec) {
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("0..*")
            .arity("1..*")
            .required(true)
            .paramLabel("NETWORK")
            .type(List.class)
            .auxiliaryTypes(String.class)
            .description("an address, or ADDRESS/LENGTH")
            .build());
  }

  @Override
  public int run(ParseResult line, Context context) {
    String time = line.matchedOptionValue("--for", (String) null);
    Long seconds = time == null ? null : DurationParser.seconds("block: --for", time);
    String service = line.matchedOptionValue("--service", (String) null);
    boolean force = line.hasMatchedOption("--force");
    List<String> networks = line.matchedPositionalValue(0, List.of());
    return new ServiceChangeCall("block", line)
        .send(
            context,
            networks.stream().map(n -> ServiceChange.block(n, service, seconds, force)).toList());
  }
}
