package dev.sluice.cli.simulate;

import dev.sluice.api.command.CommandException;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OptionParsers;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice simulate a.conf b.conf --kill a@5s}, which predicts what failures would
 * do to a cluster with the given configuration. This class declares the options, and passes them to
 * {@link SimulationLauncher}.
 */
public final class SimulateCommand implements Subcommand {
  private static final List<String> EVENT_OPTIONS =
      List.of(
          "--kill",
          "--stop",
          "--start",
          "--freeze",
          "--partition",
          "--one-way",
          "--fault",
          "--priority",
          "--crash",
          "--cut",
          "--drain");

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Simulates failures with your configuration. It shows which router is MASTER at"
                + " what time, for how long there is no master, and which connections are kept,"
                + " reset or lost. It runs the daemon's own logic on a simulated network and"
                + " clock. Nothing on this machine is changed, and the same command always gives"
                + " the same result.",
            "Each TCP service gets 10 clients, which send once a second and reconnect every"
                + " 20 seconds. All files with connection_sync are peers of each other.",
            "One file with a cluster block describes all its directors, in all sites."
                + " --kill, --stop, --start, --freeze and --partition then also accept the name"
                + " of a site. With several files, each router is named after its file (a.conf is"
                + " a), or after its directory if the file names are equal. Instances with the"
                + " same virtual_router_id and address family form a group; if a router has"
                + " several such instances, the interface decides. Tracked scripts, processes and"
                + " programs are assumed to be healthy. All routers start at 0s, unless --start"
                + " gives another time.",
            "With --announced, or if the files have an announce block and no vrrp_instance,"
                + " the command simulates announced VIPs, with health checks, route classes and"
                + " ECMP routers. --kill, --start and --partition then also accept the address or"
                + " name of a server, and every fault may have an end, as in --kill"
                + " north@30s..60s. --one-way, --fault, --priority, --address, --loss and --delay"
                + " are for VRRP only.")
        .footer(
            "If priorities are equal, the routers' addresses decide. A router's address is"
                + " the first of these that exists: --address, its unicast_src_ip or"
                + " mcast_src_ip, the address that the others list as unicast_peer, or 192.0.2.1,"
                + " 192.0.2.2, ... (fe80::1, ...) in the order of the files.",
            "The exit status is 3 if an instance or a VIP has no master, or several"
                + " masters, at the end. With announced VIPs, it is 3 if clients get no answer at"
                + " the end, or if an outage lasts longer than the detection time although a"
                + " director could serve the clients. Broken connections do not change the exit"
                + " status.");
    Declare.argument(
        spec,
        "FILE",
        "0..*",
        "one file with a cluster block, or the keepalived.conf of each router");
    repeatableOption(
        spec, "--kill", "ROUTER@TIME", "the router loses power, and sends no last advert (a@5s)");
    repeatableOption(
        spec, "--stop", "ROUTER@TIME", "the router's daemon stops cleanly and sends priority 0");
    repeatableOption(spec, "--start", "ROUTER@TIME", "the router starts, or comes back");
    repeatableOption(
        spec, "--freeze", "ROUTER@TIME..TIME", "the router's daemon freezes and then resumes");
    repeatableOption(
        spec,
        "--partition",
        "ROUTERS@TIME..TIME",
        "a,b: a and b cannot reach each other; a,b/c: c is cut off from a and b");
    repeatableOption(spec, "--one-way", "A,B@TIME..TIME", "B receives nothing from A");
    repeatableOption(spec, "--fault", "ROUTER:INTERFACE@TIME..TIME", "an interface fails");
    repeatableOption(
        spec,
        "--priority",
        "ROUTER:INSTANCE:CHANGE@TIME",
        "a tracker adds CHANGE to the priority (a:VI_1:-20@4s)");
    Declare.flag(
        spec,
        "--announced",
        "simulate announced addresses instead of VRRP; the next five options imply it");
    repeatableOption(
        spec,
        "--crash",
        "ROUTER@TIME..TIME",
        "the director's daemon crashes; forwarding continues until its address leases" + " expire");
    repeatableOption(
        spec,
        "--cut",
        "ROUTER@TIME..TIME",
        "the director's uplink fails; for a site, all its uplinks fail");
    repeatableOption(
        spec,
        "--drain",
        "ROUTER@TIME..TIME",
        "the director or site is drained, as by 'drain director --force' or 'drain site"
            + " NAME --force'");
    Declare.value(
        spec, "--detect", "TIME", "time until routers detect a silent director (default: 300ms)");
    Declare.value(
        spec, "--runs", "NUMBER", "number of runs with random faults, starting at --seed");
    repeatableOption(spec, "--address", "ROUTER=ADDRESS", "the address a router sends from");
    Declare.value(spec, "--loss", "SHARE", "share of adverts that are lost (default: 0%%)");
    Declare.value(spec, "--delay", "TIME", "network delay of adverts (default: 1ms)");
    Declare.value(spec, "--until", "TIME", "end of the simulation (default: when all has settled)");
    Declare.value(spec, "--seed", "NUMBER", "random seed for packet loss (default: 1)");
    OutputFormat.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "See what happens if lb1 loses power", "sluice simulate sluice.conf --kill lb1@5s"),
        new Example(
            "Cut the network between two keepalived routers for 10 seconds",
            "sluice simulate a.conf b.conf --partition a,b@10s..20s"),
        new Example(
            "Try 1000 random sequences of faults on directors that announce their VIPs",
            "sluice simulate lb1.conf lb2.conf lb3.conf --runs 1000"));
  }

  private static void repeatableOption(
      CommandSpec spec, String name, String label, String description) {
    spec.addOption(
        OptionSpec.builder(name)
            .paramLabel(label)
            .arity("1")
            .type(List.class)
            .auxiliaryTypes(String.class)
            .description(description)
            .build());
  }

  @Override
  public int run(ParseResult line, Context context) {
    List<Path> files = new ArrayList<>();
    for (String word : line.matchedPositionalValue(0, List.<String>of())) {
      files.add(OptionParsers.path("simulate", word));
    }
    List<SimulationLauncher.EventOption> items = new ArrayList<>();
    for (String option : EVENT_OPTIONS) {
      for (String text : line.matchedOptionValue(option, List.<String>of())) {
        items.add(new SimulationLauncher.EventOption(option, text));
      }
    }
    return SimulationLauncher.run(
        new SimulationLauncher.Request(
            files,
            line.matchedOptionValue("--address", List.of()),
            items,
            line.matchedOptionValue("--loss", "0%"),
            line.matchedOptionValue("--delay", "1ms"),
            line.matchedOptionValue("--until", ""),
            line.matchedOptionValue("--detect", "300ms"),
            line.matchedOptionValue("--runs", ""),
            seed(line.matchedOptionValue("--seed", "1")),
            line.matchedOptions().stream().map(OptionSpec::longestName).collect(Collectors.toSet()),
            OutputFormat.of(line) == OutputFormat.JSON),
        context.terminal().out());
  }

  private static long seed(String word) {
    try {
      return Long.parseLong(word);
    } catch (NumberFormatException e) {
      throw CommandException.usage("simulate: --seed '" + word + "' is not a number");
    }
  }
}
