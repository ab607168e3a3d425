package dev.sluice.cli.simulate.fabric;

import dev.sluice.api.ExitCode;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DurationParser;
import dev.sluice.cli.simulate.Simulation;
import dev.sluice.config.model.Configuration;
import dev.sluice.sim.preview.Fabric;
import dev.sluice.sim.preview.FabricRun;
import dev.sluice.sim.preview.NamedFault;
import dev.sluice.sim.preview.Outcome;
import dev.sluice.sim.preview.RandomRuns;
import java.io.PrintStream;
import java.util.List;
import java.util.SequencedMap;
import java.util.stream.Collectors;

/** Plays faults, planned or drawn, with the files of directors that announce. */
public final class FabricSimulation {
  private static final int MOST_RUNS = 1_000_000;

  private FabricSimulation() {}

  /**
   * Plays them, and prints what came of it.
   *
   * @param files the configuration of each director, with a block {@code announce}
   * @return 3 when clients go unserved for longer than it takes to notice, though a director could
   *     serve them; or when a planned run ends with clients that get no answer
   */
  public static int run(
      SequencedMap<String, Configuration> files, Simulation.Request request, PrintStream out) {
    for (String option : List.of("--address", "--loss", "--delay")) {
      if (request.given().contains(option)) {
        throw onlyForVrrp(option);
      }
    }
    Fabric fabric = Fabric.of(files, DurationParser.nanos("simulate: --detect", request.detect()));
    for (String name : files.keySet()) {
      if (fabric.servers().containsValue(name) || fabric.sites().containsKey(name)) {
        throw CommandException.usage(
            "simulate: "
                + name
                + " is the name of a file, and of a site or a server: rename the file");
      }
    }
    List<NamedFault> faults = FaultPlan.of(fabric, request.items());
    if (request.given().contains("--runs")) {
      return search(fabric, faults, request, out);
    }
    long until =
        request.until().isEmpty()
            ? fabric.longEnough(faults)
            : DurationParser.nanos("simulate: --until", request.until());
    Outcome outcome = FabricRun.play(fabric, faults, request.seed(), until);
    boolean good = outcome.good();
    out.print(
        request.json() ? FabricJson.of(fabric, outcome, good) : FabricText.of(fabric, outcome));
    return good ? ExitCode.OK : ExitCode.NO;
  }

  private static int search(
      Fabric fabric, List<NamedFault> faults, Simulation.Request request, PrintStream out) {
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
    if (runs < 1 || runs > MOST_RUNS) {
      throw CommandException.usage(
          "simulate: --runs '" + word + "': expected a number from 1 to " + MOST_RUNS);
    }
    RandomRuns search = RandomRuns.of(fabric, faults, request.seed(), runs);
    String always =
        (request.given().contains("--detect") ? " --detect " + request.detect() : "")
            + request.items().stream()
                .map(item -> " " + item.option() + " " + item.text())
                .collect(Collectors.joining());
    out.print(
        request.json()
            ? FabricJson.of(fabric, search, always)
            : FabricText.of(fabric, search, always));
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
