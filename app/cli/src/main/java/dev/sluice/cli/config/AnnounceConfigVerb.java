package dev.sluice.cli.config;

import dev.sluice.announce.router.RouterConfig;
import dev.sluice.api.ExitCode;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.Verb;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice announce-config bird|frr}: the routing daemon's part of {@code announce}. */
public final class AnnounceConfigVerb implements Verb {
  /** The last one of 32 bits is reserved (RFC 7300). */
  private static final long LAST_AS = 0xffff_fffeL;

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Prints the part of bird.conf or frr.conf that exports the addresses of the"
                + " 'announce' block, with an example BGP or OSPF session as a comment. The"
                + " output is the same for every director and address, and needs no running daemon.");
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("0")
            .arity("1")
            .required(true)
            .paramLabel("DAEMON")
            .type(String.class)
            .description("bird or frr")
            .build());
    spec.addOption(
        OptionSpec.builder("--as")
            .paramLabel("NUMBER")
            .type(String.class)
            .description("frr: the directors' autonomous system, as in 'router bgp NUMBER'")
            .build());
    spec.addOption(
        OptionSpec.builder("--ospf")
            .type(boolean.class)
            .description("for routers that speak OSPF instead of BGP")
            .build());
  }

  @Override
  public int run(ParseResult line, Context context) {
    String daemon = line.matchedPositionalValue(0, "");
    String as = line.matchedOptionValue("--as", (String) null);
    if (daemon.equals("bird") && as != null) {
      throw CommandException.usage("announce-config: BIRD's part has no AS: leave --as out");
    }
    boolean ospf = line.hasMatchedOption("--ospf");
    if (ospf && as != null) {
      throw CommandException.usage("announce-config: OSPF has no AS: leave --as out");
    }
    String text =
        switch (daemon) {
          case "bird" -> ospf ? RouterConfig.birdOspf() : RouterConfig.bird();
          case "frr" -> ospf ? RouterConfig.frrOspf() : RouterConfig.frr(number(as));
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

  private static long number(@Nullable String as) {
    long number = as != null && as.matches("[0-9]{1,10}") ? Long.parseLong(as) : 0;
    if (number < 1 || number > LAST_AS) {
      throw CommandException.usage(
          "announce-config: frr needs --as NUMBER, that of 'router bgp' in frr.conf, from 1 to "
              + LAST_AS);
    }
    return number;
  }
}
