package dev.sluice.bench;

import dev.sluice.bench.config.ConfigBench;
import dev.sluice.bench.fleet.FleetBench;
import dev.sluice.bench.ipvs.IpvsBench;
import dev.sluice.bench.load.ConnectionLogBench;
import dev.sluice.bench.load.EnduranceBench;
import dev.sluice.bench.load.PairBench;
import dev.sluice.bench.load.SyncGrowthBench;
import dev.sluice.bench.load.SyncLoadBench;
import dev.sluice.bench.packet.ConnectionCostBench;
import dev.sluice.bench.packet.CoresBench;
import dev.sluice.bench.packet.CrowdBench;
import dev.sluice.bench.packet.PacketBench;
import dev.sluice.bench.redispatch.RedispatchBench;
import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.EventRange;
import dev.sluice.bench.rig.FaultOptions;
import dev.sluice.bench.scale.CommandBench;
import dev.sluice.bench.scale.ScaleBench;
import dev.sluice.bench.start.StartBench;
import dev.sluice.bench.sync.SyncBench;
import dev.sluice.bench.takeover.FaultsBench;
import dev.sluice.bench.takeover.PairwiseBench;
import dev.sluice.bench.takeover.TakeoverBench;
import dev.sluice.bench.traffic.TrafficBench;
import dev.sluice.bench.vrrp.OutageBench;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The command line of the benchmarks: {@code ./dev bench [--quick] [--only ROW,…] [--against
 * CHECKOUT | --launcher FILE] [NAME…]}. It runs the named benchmarks one after the other, and
 * prints Markdown tables in the form of docs/reference/performance.md. A prefix such as {@code
 * scale} selects all benchmarks whose names begin with {@code scale-}. Without a name, a few short
 * benchmarks run.
 *
 * <ul>
 *   <li>{@code --quick} runs fewer rounds.
 *   <li>{@code --against} alternates with another build, and compares the two ({@link
 *       BuildComparison}).
 *   <li>{@code --launcher} runs the daemons of another build.
 *   <li>{@code --seed}, {@code --first} and {@code --count} choose the events of {@code pairwise}.
 *       The seed also chooses the files of {@code commands}.
 *   <li>{@code load-sync} runs the build of {@code --beside FILE} at the same time, and measures
 *       {@code --after SECONDS,…}.
 *   <li>{@code faults} plays each row {@code --runs} times for {@code --limit} seconds, and runs
 *       the build of {@code --beside FILE} as an older peer.
 * </ul>
 */
public final class Main {
  static final int USAGE = 2;
  private static final int EVENTS = 200;
  private static final int QUICK_EVENTS = 20;
  private static final int FAULT_SECONDS = 60;
  private static final int QUICK_FAULT_SECONDS = 20;

  /** The benchmark that compares builds itself, because some of its cells are not numbers. */
  private static final String FAULTS = "faults";

  /** The benchmark that runs both builds at the same time. */
  private static final String COMMANDS = "commands";

  private static final List<String> DEFAULT_BENCHMARKS = List.of("packet", "config", "start");

  /** The benchmarks whose tables plane-packet also prints. A prefix does not select them. */
  private static final List<String> PARTS_OF_PACKET = List.of("plane-methods");

  private static final Map<String, Consumer<BenchRun>> ALL = new LinkedHashMap<>();

  static {
    ALL.put("packet", PacketBench::brief);
    ALL.put("plane-packet", PacketBench::run);
    ALL.put("plane-methods", PacketBench::methods);
    ALL.put("plane-whole", ConnectionCostBench::run);
    ALL.put("plane-cores", CoresBench::run);
    ALL.put("plane-traffic", TrafficBench::run);
    ALL.put("plane-connections", TrafficBench::connections);
    ALL.put("plane-crowd", CrowdBench::run);
    ALL.put("ipvs", IpvsBench::run);
    ALL.put("config", ConfigBench::run);
    ALL.put("start", StartBench::run);
    ALL.put("scale-large", ScaleBench::large);
    ALL.put("scale-checked", ScaleBench::checked);
    ALL.put(COMMANDS, CommandBench::run);
    ALL.put("load-idle", PairBench::idle);
    ALL.put("load-persistent", PairBench::persistent);
    ALL.put("endurance", EnduranceBench::run);
    ALL.put("load-sync", SyncLoadBench::run);
    ALL.put("load-growth", SyncGrowthBench::run);
    ALL.put("load-log", ConnectionLogBench::run);
    ALL.put("takeover", TakeoverBench::run);
    ALL.put("pairwise", PairwiseBench::run);
    ALL.put(FAULTS, FaultsBench::run);
    ALL.put("sync", SyncBench::run);
    ALL.put("fleet", FleetBench::run);
    ALL.put("vrrp-outage", OutageBench::run);
    ALL.put("redispatch-deaths", RedispatchBench::deaths);
  }

  private Main() {}

  /** Runs the measurements that the words name. */
  public static void main(String[] args) {
    List<String> arguments = new ArrayList<>(List.of(args));
    boolean quick = arguments.remove("--quick");
    Path root = Path.of(System.getProperty("sluice.root", ".")).toAbsolutePath();
    String against = option(arguments, "--against", "another checkout of sluice");
    Path other = against == null ? null : Path.of(against).toAbsolutePath().normalize();
    String only = option(arguments, "--only", "names of rows, with commas between them");
    String given =
        option(arguments, "--launcher", "the program that starts another build of sluice");
    Path launcher = given == null ? root.resolve("sluice") : Path.of(given).toAbsolutePath();
    if (given != null && other != null) {
      fail("--against takes the launchers of both checkouts: leave out --launcher");
    }
    if (given != null && !Files.isExecutable(launcher)) {
      fail("--launcher " + launcher + " is not a program: name one such as /usr/bin/sluice");
    }
    String second =
        option(arguments, "--beside", "the program that starts another build of sluice");
    Path beside = second == null ? null : Path.of(second).toAbsolutePath();
    if (beside != null && !Files.isExecutable(beside)) {
      fail("--beside " + beside + " is not a program: name one such as /usr/bin/sluice");
    }
    List<Integer> after = seconds(arguments, "--after");
    boolean faults = arguments.contains(FAULTS);
    if (((beside != null && !faults) || !after.isEmpty())
        && (other != null || !arguments.contains("load-sync"))) {
      fail(
          "--beside and --after are options of load-sync, and do not combine with --against;"
              + " faults also takes --beside");
    }
    if (!faults && (arguments.contains("--runs") || arguments.contains("--limit"))) {
      fail("--runs and --limit are options of faults");
    }
    if ((faults || arguments.contains(COMMANDS))
        && other != null
        && !Files.isExecutable(other.resolve("sluice"))) {
      fail("--against " + other + " has no program 'sluice': name a checkout that is built");
    }
    var faultOptions =
        new FaultOptions(
            number(arguments, "--runs", 1),
            number(arguments, "--limit", quick ? QUICK_FAULT_SECONDS : FAULT_SECONDS),
            other);
    List<String> rows = only == null ? List.of() : List.of(only.split(","));
    var piece =
        new EventRange(
            number(arguments, "--seed", 1),
            number(arguments, "--first", 1),
            number(arguments, "--count", quick ? QUICK_EVENTS : EVENTS));
    BenchRun run =
        new BenchRun(root, launcher, quick, System.out, piece, rows, beside, after, faultOptions);
    for (String name :
        (arguments.isEmpty() ? DEFAULT_BENCHMARKS : arguments)
            .stream().flatMap(Main::named).toList()) {
      System.out.printf("%n## %s%n%n", name);
      if (other == null || name.equals(FAULTS) || name.equals(COMMANDS)) {
        ALL.getOrDefault(name, _ -> {}).accept(run);
      } else {
        new BuildComparison(run, other).measure(name);
      }
    }
  }

  /** The names of all measurements. */
  static Set<String> names() {
    return ALL.keySet();
  }

  private static Stream<String> named(String token) {
    if (ALL.containsKey(token)) {
      return Stream.of(token);
    }
    List<String> names =
        ALL.keySet().stream()
            .filter(name -> name.startsWith(token + "-") && !PARTS_OF_PACKET.contains(name))
            .toList();
    if (names.isEmpty()) {
      fail("no measurement '" + token + "': " + String.join(", ", ALL.keySet()) + "");
    }
    return names.stream();
  }

  /**
   * Removes an option and its value from the arguments. Returns the value, or null if the option is
   * absent.
   */
  private static @Nullable String option(List<String> arguments, String name, String needs) {
    int at = arguments.indexOf(name);
    if (at < 0) {
      return null;
    }
    if (at + 1 == arguments.size()) {
      fail(name + " needs " + needs);
    }
    arguments.remove(at);
    return arguments.remove(at);
  }

  /** Takes an option with a positive number out of the words. */
  private static int number(List<String> arguments, String name, int byDefault) {
    String text = option(arguments, name, "a number");
    if (text != null && !text.matches("[1-9]\\d{0,5}")) {
      fail(name + " needs a number from 1 to 999999, not '" + text + "'");
    }
    return text == null ? byDefault : Integer.parseInt(text);
  }

  /** Takes an option with a list of seconds out of the words, and sorts the list. */
  private static List<Integer> seconds(List<String> arguments, String name) {
    String text = option(arguments, name, "seconds, with commas between them");
    if (text != null && !text.matches("[1-9]\\d{0,4}(,[1-9]\\d{0,4})*")) {
      fail(name + " needs seconds such as 60,600, not '" + text + "'");
    }
    return text == null
        ? List.of()
        : Stream.of(text.split(",")).map(Integer::valueOf).sorted().toList();
  }

  private static void fail(String why) {
    System.err.println("bench: " + why);
    System.exit(USAGE);
  }
}
