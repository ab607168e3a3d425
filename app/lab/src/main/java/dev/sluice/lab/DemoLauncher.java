package dev.sluice.lab;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;

/**
 * The entry point of {@code sluice demo}, which builds a whole cluster from network namespaces on
 * the local computer, with real daemons and real packets. It checks the prerequisites, runs one
 * demo on the calling thread, and removes everything afterwards.
 *
 * <p>The default is a pair of directors in front of web servers ({@link DirectorFailoverDemo}). The
 * argument {@code nginx} selects two nginx proxies behind one VIP ({@link NginxFailoverDemo}),
 * {@code sites} two data centers ({@link SitesDemo}), and {@code kubernetes} a Kubernetes cluster
 * ({@link KubernetesDemo}). With {@code --hold}, the network stays up until the demo is
 * interrupted. With {@code --json}, the demo prints a {@link DemoReport}.
 */
public final class DemoLauncher {
  private static final int OK = 0;
  private static final int FAILED = 1;
  private static final int USAGE = 2;
  private static final int LOG_LINES = 8;
  private static final String DEFAULT = "directors";

  /** The names of the demos other than the default one. */
  public static final List<String> SCENARIOS = List.of("nginx", "sites", "kubernetes");

  private static final List<String> OPTIONS = List.of("--hold", "--web", "--json");
  private static final String SYNOPSIS =
      "usage: sluice demo [nginx|sites|kubernetes] [--hold] [--web] [-o json]";

  private DemoLauncher() {}

  /**
   * Runs the demo and returns the exit status: 0 if all steps passed, 1 if not, 2 for wrong usage.
   *
   * @param out receives the steps as they happen, or with {@code --json} only the report
   * @param err receives errors, and with {@code --json} also the steps
   * @param launcher the {@code sluice} that runs the directors
   * @param version the version of sluice, for the report
   * @param arguments what follows {@code demo} on the command line
   */
  public static int run(
      PrintStream out, PrintStream err, Path launcher, String version, List<String> arguments) {
    String name = arguments.stream().filter(SCENARIOS::contains).findFirst().orElse(DEFAULT);
    String misuse = usageError(name, arguments);
    if (!misuse.isEmpty()) {
      err.println("sluice demo: " + misuse);
      err.println(SYNOPSIS);
      return USAGE;
    }
    boolean json = arguments.contains("--json");
    String missing = missingPrerequisite(name, launcher);
    DemoReport report;
    if (missing.isEmpty()) {
      var output = new DemoStepRunner(json ? err : out, !json && DemoStepRunner.shouldUseColor());
      Lab lab = Lab.open();
      int status =
          runAndCleanUp(lab, output, () -> runScenario(name, lab, output, launcher, arguments));
      if (lab.interrupted()) {
        return FAILED;
      }
      lab.leftBehind().forEach(what -> err.println("sluice demo: left behind: " + what));
      if (lab.leftBehind().isEmpty()) {
        output.print("Everything is taken down; nothing is left behind on this machine.");
      } else {
        output.error("the demo could not remove all that it created");
      }
      report = output.report(name, status == OK && lab.leftBehind().isEmpty());
    } else {
      err.println("sluice demo: " + missing);
      report =
          new DemoReport(
              name,
              /* passed= */ false,
              /* plane= */ null,
              /* planeReason= */ null,
              0,
              List.of(),
              missing);
    }
    if (json) {
      out.println(report.toJson(version, DemoSystemInfo.local()));
    }
    return report.passed() ? OK : FAILED;
  }

  private static String usageError(String name, List<String> arguments) {
    for (String argument : arguments) {
      if (!SCENARIOS.contains(argument) && !OPTIONS.contains(argument)) {
        return "unknown argument '%s'".formatted(argument);
      }
    }
    if (arguments.contains("--web") && !name.equals(DEFAULT)) {
      return "the %s demo has no dashboard; leave out --web".formatted(name);
    }
    if (arguments.contains("--hold") && arguments.contains("--json")) {
      return "with --hold the demo does not end, so it cannot print a report; leave out -o json";
    }
    return "";
  }

  private static int runAndCleanUp(Lab lab, DemoStepRunner output, Supplier<Integer> demo) {
    if (!PinnedPlaneDirectories.mounted()) {
      lab.onClose("the BPF file system", PinnedPlaneDirectories::unmountWhenEmpty);
    }
    try (lab) {
      int status = FAILED;
      try {
        status = Await.guarded(new DemoWatchdog(lab)::check, demo);
      } catch (DemoAbortedException e) {
        // The daemon has explained the failure, so the ends of all logs would only hide its words.
        output.abort(e);
        return FAILED;
      } catch (LabException e) {
        // When interrupted, the shutdown hook takes the lab down and the JVM ends with the signal's
        // status.
        if (lab.interrupted()) {
          return FAILED;
        }
        output.error(e.getMessage());
      }
      String logs = output.hasFailed() ? lab.processLogs(LOG_LINES) : "";
      if (!logs.isEmpty()) {
        output.heading("The last lines of each program's log");
        output.print(logs);
      }
      return status;
    }
  }

  private static int runScenario(
      String name, Lab lab, DemoStepRunner output, Path launcher, List<String> arguments) {
    boolean hold = arguments.contains("--hold");
    return switch (name) {
      case "nginx" -> {
        var demo = new NginxFailoverDemo(lab, launcher, output);
        yield hold ? hold(lab, output, demo.build()) : demo.run();
      }
      case "sites" -> {
        var demo = new SitesDemo(lab, launcher, output);
        List<LabHost> hosts = demo.build();
        yield hold ? hold(lab, output, hosts) : demo.run();
      }
      case "kubernetes" -> {
        var demo = new KubernetesDemo(lab, launcher, output);
        yield hold ? hold(lab, output, demo.hosts()) : demo.run();
      }
      default -> runDirectorsDemo(lab, output, launcher, hold, arguments.contains("--web"));
    };
  }

  private static int runDirectorsDemo(
      Lab lab, DemoStepRunner output, Path launcher, boolean hold, boolean web) {
    var demo = new DirectorFailoverDemo(lab, launcher, output, web);
    List<LabHost> hosts = demo.build();
    if (web) {
      DemoWatchdog.awaitDirectors(lab);
      printCommands(lab, output);
      demo.awaitDashboardOpened();
    } else if (hold) {
      return hold(lab, output, hosts);
    }
    int status = demo.run();
    return hold ? hold(lab, output, hosts) : status;
  }

  /**
   * Returns a message about the first prerequisite that this host lacks, or an empty string if all
   * are met.
   */
  private static String missingPrerequisite(String name, Path launcher) {
    if (ProcessHandle.current().info().user().filter("root"::equals).isEmpty()) {
      return "network namespaces need root: run the demo as root";
    }
    List<Program> needed = new ArrayList<>();
    needed.add(new Program("ip", "iproute2", "iproute"));
    needed.add(new Program("nsenter", "util-linux", "util-linux"));
    needed.add(new Program("hostname", "hostname", "hostname"));
    needed.add(
        switch (name) {
          case "nginx" -> new Program("nginx", "nginx-light", "nginx");
          case "sites" -> new Program("bird", "bird2", "bird");
          default -> new Program("nft", "nftables", "nftables");
        });
    for (Program program : needed) {
      if (ExternalCommand.find(program.name()).isEmpty()) {
        return "%s is not installed: run 'apt-get install %s' or 'dnf install %s'"
            .formatted(program.name(), program.deb(), program.rpm());
      }
    }
    if (name.equals("kubernetes") && LabKubernetesCluster.programs(launcher).isEmpty()) {
      return "this demo " + LabKubernetesCluster.MISSING_PROGRAMS_MESSAGE;
    }
    return "";
  }

  /** A program that a demo needs, and the packages that contain it. */
  private record Program(String name, String deb, String rpm) {}

  /** Each daemon has its own runtime directory, so a plain command would not find it. */
  static void printCommands(Lab lab, DemoStepRunner output) {
    output.heading("Run sluice commands against a director (as root, in another terminal):");
    for (LabDirector director : lab.directorsExpectedToRun()) {
      output.print("    # " + director.host().name());
      output.print("    " + director.shellCommand("status"));
    }
  }

  private static int hold(Lab lab, DemoStepRunner output, List<LabHost> hosts) {
    DemoWatchdog.awaitDirectors(lab);
    output.heading("The network is up. Enter a machine (as root):");
    for (LabHost host : hosts) {
      output.print(
          "    nsenter --net=%-36s bash   # %s".formatted(host.namespaceFile(), host.name()));
    }
    printCommands(lab, output);
    output.print("");
    output.print("Ctrl-C takes it down.");
    try {
      new CountDownLatch(1).await();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    return OK;
  }
}
