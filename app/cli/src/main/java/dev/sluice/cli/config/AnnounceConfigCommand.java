package dev.sluice.cli.config;

import dev.sluice.announce.router.RoutingDaemonConfigGenerator;
import dev.sluice.announce.router.RoutingDaemonConfigGenerator.Prepending;
import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.Subcommand;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice announce-config bird|frr}, which prints the configuration that BIRD or
 * FRR needs to export the VIPs of sluice's {@code announce} block as routes. It needs no running
 * daemon.
 */
public final class AnnounceConfigCommand implements Subcommand {
  private static final List<String> DAEMONS = List.of("bird", "frr");

  /** The highest usable AS number. The last 32-bit number is reserved (RFC 7300). */
  private static final long MAX_AS_NUMBER = 0xffff_fffeL;

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Prints the part of bird.conf or frr.conf that exports the addresses of the"
                + " 'announce' block, with an example BGP or OSPF session as a comment. The"
                + " output is the same for every director and address, and needs no running daemon.");
    Declare.argument(spec, String.join("|", DAEMONS), "1", "the routing daemon", DAEMONS);
    Declare.value(
        spec,
        "--as",
        "NUMBER",
        "for frr or --prepend: the directors' AS number, as in 'router bgp NUMBER'");
    Declare.value(
        spec,
        "--prepend",
        "COUNT",
        "for eBGP only: lengthen the AS path by 1 to 3 hops for each worse route class, so that"
            + " distant routers prefer the better one");
    Declare.flag(spec, "--ospf", "use OSPF instead of BGP");
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Print the lines for bird.conf", "sluice announce-config bird"),
        new Example("Print the lines for frr.conf", "sluice announce-config frr --as 65001"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    String daemon = line.matchedPositionalValue(0, "");
    String as = line.matchedOptionValue("--as", (String) null);
    String prepend = line.matchedOptionValue("--prepend", (String) null);
    if (daemon.equals("bird") && as != null && prepend == null) {
      throw CommandException.usage(
          "announce-config: the configuration for BIRD needs no AS number; omit --as");
    }
    boolean ospf = line.hasMatchedOption("--ospf");
    if (ospf && prepend != null) {
      throw CommandException.usage("announce-config: OSPF has no AS path; omit --prepend");
    }
    if (prepend != null && !prepend.matches("[1-3]")) {
      throw CommandException.usage(
          "announce-config: --prepend '" + prepend + "' is not a number from 1 to 3");
    }
    if (ospf && as != null) {
      throw CommandException.usage("announce-config: OSPF needs no AS number; omit --as");
    }
    Prepending prepending =
        prepend == null
            ? Prepending.NONE
            : new Prepending(parseAsNumber(as, "--prepend"), Integer.parseInt(prepend));
    String text =
        switch (daemon) {
          case "bird" ->
              ospf
                  ? RoutingDaemonConfigGenerator.birdOspf()
                  : RoutingDaemonConfigGenerator.bird(prepending);
          case "frr" ->
              ospf
                  ? RoutingDaemonConfigGenerator.frrOspf()
                  : RoutingDaemonConfigGenerator.frr(parseAsNumber(as, "frr"), prepending);
          default ->
              throw CommandException.usage(
                  "announce-config: there is no routing daemon '"
                      + daemon
                      + "'; expected bird or frr");
        };
    context.terminal().out().print(text);
    context.terminal().out().flush();
    return ExitCode.OK;
  }

  private static long parseAsNumber(@Nullable String as, String neededBy) {
    long number = as != null && as.matches("[0-9]{1,10}") ? Long.parseLong(as) : 0;
    if (number < 1 || number > MAX_AS_NUMBER) {
      throw CommandException.usage(
          "announce-config: %s needs --as with the directors' AS number, from 1 to %d"
              .formatted(neededBy, MAX_AS_NUMBER));
    }
    return number;
  }
}
