package dev.sluice.cli.simulate;

import dev.sluice.api.ExitCode;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DurationParser;
import dev.sluice.cli.simulate.fabric.FabricSimulation;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.sim.cluster.Physics;
import dev.sluice.sim.preview.VrrpGroup;
import dev.sluice.sim.preview.VrrpRun;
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

/** Plays a planned failure with real configurations. */
public final class Simulation {

  private Simulation() {}

  /**
   * A simulation's options, in the words of the command line.
   *
   * @param items option and text; what starts a router comes after what ends it
   * @param given the options that were typed
   */
  public record Request(
      List<Path> files,
      List<String> addresses,
      List<Item> items,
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

  /** One thing that shall happen. */
  public record Item(String option, String text) {}

  /** Options that ask for the announced addresses of files that have VRRP instances, too. */
  private static final List<String> FOR_ANNOUNCED =
      List.of("--announced", "--crash", "--cut", "--drain", "--detect", "--runs");

  /** How each option of a plan is read. */
  private static final Map<String, BiConsumer<SimulationPlan, String>> READERS =
      Map.of(
          "--kill", SimulationPlan::kill,
          "--stop", SimulationPlan::stop,
          "--start", SimulationPlan::start,
          "--freeze", SimulationPlan::freeze,
          "--partition", SimulationPlan::partition,
          "--one-way", SimulationPlan::deaf,
          "--fault", SimulationPlan::fault,
          "--priority", SimulationPlan::priority);

  /**
   * Plays it and prints the timeline.
   *
   * @return 3 when at the end an instance has not exactly one master, or an address not one router;
   *     for announced addresses as {@link FabricSimulation#run} says
   */
  public static int run(Request request, PrintStream out) {
    SequencedMap<String, Configuration> files = load(request.files());
    Optional<String> option = FOR_ANNOUNCED.stream().filter(request.given()::contains).findFirst();
    boolean announced =
        option.isPresent()
            || (files.values().stream().anyMatch(file -> file.vrrpInstances().isEmpty())
                && files.values().stream().anyMatch(file -> file.announce() != null));
    int place = 0;
    for (Configuration file : files.values()) {
      Path path = request.files().get(request.files().size() == 1 ? 0 : place++);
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
    return announced ? FabricSimulation.run(files, request, out) : vrrp(files, request, out);
  }

  private static int vrrp(
      SequencedMap<String, Configuration> files, Request request, PrintStream out) {
    var group = new VrrpGroup(files, addresses(request.addresses(), List.copyOf(files.keySet())));
    var plan = new SimulationPlan(group);
    for (Item item : request.items()) {
      BiConsumer<SimulationPlan, String> reader = READERS.get(item.option());
      if (reader == null) {
        throw new IllegalArgumentException(item.option());
      }
      reader.accept(plan, item.text());
    }
    double loss = DurationParser.share("simulate: --loss", request.loss());
    long delay = DurationParser.nanos("simulate: --delay", request.delay());
    long until =
        request.until().isEmpty()
            ? group.longEnough(plan.last())
            : DurationParser.nanos("simulate: --until", request.until());
    var run =
        new VrrpRun(group, plan.planned(), new Physics(delay, 0, loss, 0, 0, 0), request.seed());
    VrrpRun.Result result = run.play(until);
    var report =
        new SimulationReport(
            group, result.timeline(), new ConnectionReport(result.connections(), result.omitted()));
    if (request.json()) {
      out.println(report.json());
    } else {
      out.print(report.text());
    }
    return report.good() ? ExitCode.OK : ExitCode.NO;
  }

  private static SequencedMap<String, Configuration> load(List<Path> paths) {
    if (paths.size() == 1) {
      return loadCluster(paths.getFirst());
    }
    if (paths.isEmpty()) {
      throw tooFewRouters();
    }
    List<String> names = RouterNames.of(paths);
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
