package dev.sluice.cli.simulate;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.cli.command.DurationParser;
import dev.sluice.cli.simulate.fabric.FabricSimulation;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.sim.cluster.SimulatedDelaysAndLoss;
import dev.sluice.sim.preview.VrrpSimulationRun;
import dev.sluice.sim.preview.VrrpTopology;
import java.io.PrintStream;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Runs {@code sluice simulate}: loads the configuration of each router, simulates the planned
 * faults on a virtual clock and network, and prints the result. This class runs VRRP clusters
 * itself, with a {@link VrrpFaultParser} and a {@link VrrpSimulationReport}. It passes clusters
 * that announce their VIPs as routes to {@link FabricSimulation}.
 */
public final class SimulationLauncher {

  private SimulationLauncher() {}

  /**
   * The options of a simulation, mostly still as the text of the command line.
   *
   * @param items the planned events; an event that starts a router comes after the events that stop
   *     it
   * @param given the names of the options that were typed
   */
  public record Request(
      List<Path> files,
      List<String> addresses,
      List<EventOption> items,
      String loss,
      String delay,
      String until,
      String detect,
      String runs,
      long seed,
      Set<String> given,
      boolean json) {
    public Request {
      files = List.copyOf(files);
      addresses = List.copyOf(addresses);
      items = List.copyOf(items);
      given = Set.copyOf(given);
    }
  }

  /** One planned event, such as the option {@code --kill} with the text {@code a@5s}. */
  public record EventOption(String option, String text) {}

  /**
   * The options that select the simulation of announced addresses, even if the files also have VRRP
   * instances.
   */
  private static final List<String> ANNOUNCED_ONLY_OPTIONS =
      List.of("--announced", "--crash", "--cut", "--drain", "--detect", "--runs");

  /** The parser of each option that plans an event in a VRRP simulation. */
  private static final Map<String, BiConsumer<VrrpFaultParser, String>> EVENT_PARSERS =
      Map.of(
          "--kill", VrrpFaultParser::kill,
          "--stop", VrrpFaultParser::stop,
          "--start", VrrpFaultParser::start,
          "--freeze", VrrpFaultParser::freeze,
          "--partition", VrrpFaultParser::partition,
          "--one-way", VrrpFaultParser::oneWay,
          "--fault", VrrpFaultParser::fault,
          "--priority", VrrpFaultParser::priority);

  /**
   * Runs the simulation and prints the timeline.
   *
   * @return the exit status, which is 3 if at the end an instance does not have exactly one master,
   *     or an address not exactly one router; for announced addresses, see {@link
   *     FabricSimulation#run}
   */
  public static int run(Request request, PrintStream out) {
    SequencedMap<String, Configuration> files = load(request.files());
    Optional<String> option =
        ANNOUNCED_ONLY_OPTIONS.stream().filter(request.given()::contains).findFirst();
    boolean announced =
        option.isPresent()
            || (files.values().stream().anyMatch(file -> file.vrrpInstances().isEmpty())
                && files.values().stream().anyMatch(file -> file.announce() != null));
    int index = 0;
    for (Configuration file : files.values()) {
      Path path = request.files().get(request.files().size() == 1 ? 0 : index++);
      String source =
          path
              + file.directorName()
                  .filter(_ -> file.site() != null)
                  .map(" for "::concat)
                  .orElse("");
      if (announced && file.announce() == null) {
        throw CommandException.failed(
            option
                    .map(name -> name + " applies only to announced addresses")
                    .orElse("announced addresses are simulated")
                + ", and there is no block announce in "
                + source
                + (option.isPresent() ? "; with VRRP, try --stop or --kill" : ""));
      }
      if (!announced && file.vrrpInstances().isEmpty()) {
        throw CommandException.failed("there is no vrrp_instance in " + source);
      }
    }
    return announced ? FabricSimulation.run(files, request, out) : runVrrp(files, request, out);
  }

  private static int runVrrp(
      SequencedMap<String, Configuration> files, Request request, PrintStream out) {
    var group =
        new VrrpTopology(files, addresses(request.addresses(), List.copyOf(files.keySet())));
    var plan = new VrrpFaultParser(group);
    for (EventOption item : request.items()) {
      BiConsumer<VrrpFaultParser, String> reader = EVENT_PARSERS.get(item.option());
      if (reader == null) {
        throw new IllegalArgumentException(item.option());
      }
      reader.accept(plan, item.text());
    }
    double loss = DurationParser.fraction("simulate: --loss", request.loss());
    long delay = DurationParser.nanos("simulate: --delay", request.delay());
    long until =
        request.until().isEmpty()
            ? group.runDurationNanos(plan.lastEventNanos())
            : DurationParser.nanos("simulate: --until", request.until());
    var run =
        new VrrpSimulationRun(
            group,
            plan.events(),
            new SimulatedDelaysAndLoss(delay, 0, loss, 0, 0, 0),
            request.seed());
    VrrpSimulationRun.Result result = run.play(until);
    var report =
        new VrrpSimulationReport(
            group,
            result.timeline(),
            new SimulatedConnectionReport(result.connections(), result.omitted()));
    if (request.json()) {
      out.println(report.json());
    } else {
      out.print(report.text());
    }
    return report.isHealthyAtEnd() ? ExitCode.OK : ExitCode.NO;
  }

  private static SequencedMap<String, Configuration> load(List<Path> paths) {
    if (paths.size() == 1) {
      return loadCluster(paths.getFirst());
    }
    if (paths.isEmpty()) {
      throw tooFewRouters();
    }
    List<String> names = SimulatedRouterNames.of(paths);
    SequencedMap<String, Configuration> files = new LinkedHashMap<>();
    for (int i = 0; i < names.size(); i++) {
      if (files.put(names.get(i), load(paths.get(i), names.get(i)).configuration()) != null) {
        throw CommandException.usage(
            "simulate: two routers would be called " + names.get(i) + ": rename " + paths.get(i));
      }
    }
    return files;
  }

  private static SequencedMap<String, Configuration> loadCluster(Path path) {
    requireFile(path);
    Cluster cluster =
        ConfigLoader.load(path, ConfigEnvironment.ofDirector("")).configuration().cluster();
    SequencedMap<String, Configuration> directors = new LinkedHashMap<>();
    for (String name : cluster == null ? List.<String>of() : cluster.names()) {
      directors.put(name, loadDirector(path, name).configuration());
    }
    if (directors.size() < 2) {
      throw tooFewRouters();
    }
    return directors;
  }

  private static LoadResult loadDirector(Path file, String name) {
    LoadResult result = ConfigLoader.load(file, ConfigEnvironment.ofDirector(name));
    if (!result.verdict().startable()) {
      throw CommandException.failed(
          "%s does not start with %s: 'sluice check --director %s %s' says why"
              .formatted(name, file, name, file));
    }
    return result;
  }

  private static CommandException tooFewRouters() {
    return CommandException.usage(
        "simulate: name the keepalived.conf of two routers or more, or one file whose cluster block"
            + " lists them ('sluice help simulate')");
  }

  private static void requireFile(Path file) {
    if (!Files.isRegularFile(file)) {
      throw CommandException.failed("there is no file " + file);
    }
  }

  private static LoadResult load(Path file, String name) {
    requireFile(file);
    LoadResult result = ConfigLoader.load(file, ConfigEnvironment.withEveryInterface(name));
    if (result.configuration().cluster() != null) {
      return loadDirector(file, name);
    }
    if (!result.verdict().startable()) {
      throw CommandException.failed(
          "no daemon starts with " + file + ": 'sluice check " + file + "' says why");
    }
    return result;
  }

  private static Map<String, List<InetAddress>> addresses(
      List<String> given, List<String> routers) {
    Map<String, List<InetAddress>> addresses = new HashMap<>();
    for (String text : given) {
      int equals = text.indexOf('=');
      String router = equals < 0 ? "" : text.substring(0, equals);
      if (!routers.contains(router)) {
        throw CommandException.usage(
            "simulate: --address '"
                + text
                + "': expected ROUTER=ADDRESS with a router of "
                + String.join(", ", routers));
      }
      try {
        InetAddress address = InetAddress.ofLiteral(text.substring(equals + 1));
        List<InetAddress> own = addresses.computeIfAbsent(router, _ -> new ArrayList<>());
        if (own.stream().anyMatch(a -> a.getAddress().length == address.getAddress().length)) {
          throw CommandException.usage(
              "simulate: --address '"
                  + text
                  + "': "
                  + router
                  + " already has an address of this family");
        }
        if (addresses.values().stream()
            .anyMatch(all ->
                all.stream().anyMatch(a -> Arrays.equals(a.getAddress(), address.getAddress())))) {
          throw CommandException.usage(
              "simulate: --address '" + text + "': another router has it already");
        }
        own.add(address);
      } catch (IllegalArgumentException e) {
        throw CommandException.usage(
            "simulate: --address '"
                + text
                + "': '"
                + text.substring(equals + 1)
                + "' is not an address");
      }
    }
    return addresses;
  }
}
