package dev.sluice.cli.simulate.fabric;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.cli.command.DurationParser;
import dev.sluice.cli.simulate.SimulationLauncher;
import dev.sluice.config.model.Configuration;
import dev.sluice.sim.preview.BgpSimulationResult;
import dev.sluice.sim.preview.BgpSimulationRun;
import dev.sluice.sim.preview.BgpTopology;
import dev.sluice.sim.preview.CommandLineFault;
import dev.sluice.sim.preview.RandomRunSummary;
import java.io.PrintStream;
import java.util.List;
import java.util.SequencedMap;
import java.util.stream.Collectors;

/**
 * Runs {@code sluice simulate} for directors that announce their VIPs as routes, instead of using
 * VRRP. The <em>fabric</em> is the simulated network of directors, servers and ECMP routers.
 *
 * <p>The class runs either the faults on the command line, or with {@code --runs} many runs with
 * additional random faults. {@link SimulationLauncher} calls it with the loaded files.
 */
public final class FabricSimulation {
  private static final int MAX_RUNS = 1_000_000;

  private FabricSimulation() {}

  /**
   * Runs the simulation and prints the result.
   *
   * @param files the configuration of each director, with an {@code announce} block
   * @return the exit status, which is 3 if clients go unserved for longer than the detection time
   *     although a director could serve them, or if a planned run ends with unserved clients
   */
  public static int run(
      SequencedMap<String, Configuration> files,
      SimulationLauncher.Request request,
      PrintStream out) {
    for (String option : List.of("--address", "--loss", "--delay")) {
      if (request.given().contains(option)) {
        throw onlyForVrrp(option);
      }
    }
    BgpTopology fabric =
        BgpTopology.of(files, DurationParser.nanos("simulate: --detect", request.detect()));
    for (String name : files.keySet()) {
      if (fabric.servers().containsValue(name) || fabric.sites().containsKey(name)) {
        throw CommandException.usage(
            "simulate: "
                + name
                + " is the name of a file, and of a site or a server: rename the file");
      }
    }
    List<CommandLineFault> faults = FabricFaultParser.of(fabric, request.items());
    if (request.given().contains("--runs")) {
      return runRandomFaults(fabric, faults, request, out);
    }
    long until =
        request.until().isEmpty()
            ? fabric.runDurationNanos(faults)
            : DurationParser.nanos("simulate: --until", request.until());
    BgpSimulationResult outcome = BgpSimulationRun.play(fabric, faults, request.seed(), until);
    boolean good = outcome.good();
    out.print(
        request.json()
            ? FabricJsonFormatter.of(fabric, outcome, good)
            : FabricTextFormatter.of(fabric, outcome));
    return good ? ExitCode.OK : ExitCode.NO;
  }

  private static int runRandomFaults(
      BgpTopology fabric,
      List<CommandLineFault> faults,
      SimulationLauncher.Request request,
      PrintStream out) {
    for (String option : List.of("--until", "--start")) {
      if (request.given().contains(option)) {
        throw CommandException.usage(
            "simulate: "
                + option
                + " cannot be combined with --runs: each lasts until all has settled, and a"
                + " fault ends as in --kill a@5s..20s");
      }
    }
    String word = request.runs();
    int runs = word.matches("\\d{1,7}") ? Integer.parseInt(word) : 0;
    if (runs < 1 || runs > MAX_RUNS) {
      throw CommandException.usage(
          "simulate: --runs '" + word + "': expected a number from 1 to " + MAX_RUNS);
    }
    RandomRunSummary search = RandomRunSummary.of(fabric, faults, request.seed(), runs);
    String commonOptions =
        (request.given().contains("--detect") ? " --detect " + request.detect() : "")
            + request.items().stream()
                .map(item -> " " + item.option() + " " + item.text())
                .collect(Collectors.joining());
    out.print(
        request.json()
            ? FabricJsonFormatter.of(fabric, search, commonOptions)
            : FabricTextFormatter.of(fabric, search, commonOptions));
    return search.examples().isEmpty() ? ExitCode.OK : ExitCode.NO;
  }

  static CommandException onlyForVrrp(String option) {
    return CommandException.usage(
        "simulate: "
            + option
            + " is for VRRP instances, and announced addresses are being simulated ('sluice"
            + " help simulate')");
  }
}
