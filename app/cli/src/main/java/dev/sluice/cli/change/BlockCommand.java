package dev.sluice.cli.change;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.DurationParser;
import dev.sluice.cli.command.Subcommand;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice block NETWORK... [--for 1h] [--service VIP:PORT] [--force]}, which makes
 * the running daemon drop new connections from the given client networks.
 */
public final class BlockCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    ServiceChangeCall.declareOptionsWithServiceHelp(
        spec,
        "block the clients only in this service (address or name)",
        "Drops new connections from the given networks, even if an 'allow' line lists"
            + " them. Existing connections continue. A block lasts, even across restarts,"
            + " until it expires or until you run 'sluice unblock'. 'sluice get blocks' lists"
            + " all blocks.",
        "Blocks apply only to virtual servers. Use the firewall to block the clients of"
            + " a tracked program.");
    declareNetworks(spec);
    Declare.value(
        spec,
        "--for",
        "TIME",
        "how long the block lasts, such as 90s, 10m, 1h or 7d (default: no expiry)");
    Declare.flag(
        spec,
        "--force",
        "block the network even if it contains a director, a VIP, a real server or all"
            + " addresses");
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Block a network for one hour", "sluice block 198.51.100.0/24 --for 1h"));
  }

  static void declareNetworks(CommandSpec spec) {
    Declare.argument(spec, "NETWORK", "1..*", "an address, or ADDRESS/LENGTH");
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
