package dev.sluice.cli.run;

import dev.sluice.api.command.CommandException;
import dev.sluice.cli.command.BuildVersion;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.lab.DemoLauncher;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice demo [nginx|sites|kubernetes]}, which builds a cluster in network
 * namespaces and shows a failover. This class only passes the options on to {@link DemoLauncher}.
 */
public final class DemoCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Builds a cluster in network namespaces on this machine, with real daemons and"
                + " real packets. Two directors share a VIP and balance over three web servers. A"
                + " web server fails, the master fails, and both come back.",
            "The demo needs root, and removes everything that it creates. With -o json, it"
                + " prints a report that contains no name or address of this machine.")
        .footer("The exit status is 0 only if every step has succeeded.");
    Declare.argument(
        spec,
        String.join("|", DemoLauncher.SCENARIOS),
        "0..1",
        "run another scenario: two nginx proxies that share a VIP, two sites that fail"
            + " over to each other behind BIRD routers, or a Kubernetes cluster",
        DemoLauncher.SCENARIOS);
    Declare.flag(
        spec, "--hold", "only build the network, print how to enter it, and wait for Ctrl-C");
    Declare.flag(
        spec,
        "--web",
        "show the demo on the dashboard, which only the default scenario can do; with"
            + " --hold, the network stays up");
    OutputFormat.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Watch a failover in the terminal", "sluice demo"),
        new Example("Watch it on the dashboard", "sluice demo --web"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    List<String> words = new ArrayList<>();
    if (line.hasMatchedPositional(0)) {
      words.add(line.matchedPositionalValue(0, ""));
    }
    if (line.hasMatchedOption("--hold")) {
      words.add("--hold");
    }
    if (line.hasMatchedOption("--web")) {
      words.add("--web");
    }
    if (OutputFormat.of(line) == OutputFormat.JSON) {
      words.add("--json");
    }
    String launcher = System.getProperty("sluice.launcher");
    if (launcher == null) {
      throw CommandException.failed(
          "demo starts several sluice daemons: run it through the launcher, ./sluice demo");
    }
    var terminal = context.terminal();
    return DemoLauncher.run(
        terminal.raw(), terminal.err(), Path.of(launcher), BuildVersion.text(), words);
  }
}
