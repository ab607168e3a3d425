package dev.sluice.lab;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.IntSupplier;

/**
 * {@code sluice demo}: whole clusters on this machine, out of network namespaces, with real daemons
 * and real packets.
 *
 * <p>Without a word the main job ({@link DirectorsDemo}); with {@code nginx} two nginx proxies
 * behind one VIP ({@link ProxyDemo}); with {@code sites} two data centres ({@link SitesDemo}); with
 * {@code kubernetes} a cluster ({@link KubernetesDemo}); with {@code --hold} the network stays up
 * to walk about in until it is interrupted.
 */
public final class Demo {
  private static final int OK = 0;
  private static final int FAILED = 1;
  private static final int USAGE = 2;
  private static final int LOG_LINES = 15;
  private static final String HELP =
      """
      usage: sluice demo [nginx|sites|kubernetes] [--hold] [--web]

        (nothing)  two directors share a VIP and balance over three web servers;
                   a web server dies, the master dies, both come back
        nginx      two nginx proxies share a VIP, which follows a living nginx;
                   then both serve, and one is drained without a broken download
        sites      two sites of two directors each, behind routers with BIRD;
                   a director dies, a site is drained, a site goes dark and returns
        kubernetes a real control plane; a Service is created, its pods are rolled, the master
                   dies, the API server stops
        --hold     build the network, show how to enter it, and wait for Ctrl-C
        --web      watch it on a director's web page: begins when you open that;
                   with --hold the network stays afterwards
      """;

  private Demo() {}

  /**
   * Runs the demo and returns the exit status: 0 only if all of it happened, 1 if not, 2 for wrong
   * usage.
   *
   * @param out the show
   * @param err complaints
   * @param launcher the {@code sluice} that runs the directors
   * @param arguments what follows {@code demo} on the command line
   */
  public static int run(PrintStream out, PrintStream err, Path launcher, List<String> arguments) {
    boolean nginx = arguments.contains("nginx");
    boolean sites = arguments.contains("sites");
    boolean kubernetes = arguments.contains("kubernetes");
    boolean hold = arguments.contains("--hold");
    boolean web = arguments.contains("--web");
    if (arguments.contains("--help") || arguments.contains("-h")) {
      out.print(HELP);
      return OK;
    }
    for (String argument : arguments) {
      if (!List.of("nginx", "sites", "kubernetes", "--hold", "--web").contains(argument)) {
        err.print("sluice demo: unknown argument '%s'%n%s".formatted(argument, HELP));
        return USAGE;
      }
    }
    if ((nginx || sites || kubernetes) && web) {
      err.println(
          "sluice demo: there is no web page in the demo with "
              + (nginx ? "nginx" : sites ? "sites" : "kubernetes"));
      return USAGE;
    }
    String missing = missing(nginx, sites, !nginx && !sites);
    if (missing.isEmpty() && kubernetes && KubernetesCluster.programs(launcher).isEmpty()) {
      missing = "this picture " + KubernetesCluster.MISSING;
    }
    if (!missing.isEmpty()) {
      err.println("sluice demo: " + missing);
      return FAILED;
    }
    var output = new DemoOutput(out, DemoOutput.colourWanted());
    Lab lab = Lab.open();
    int status;
    if (!PinnedPlanes.mounted()) {
      lab.onClose("the BPF file system", PinnedPlanes::unmountWhenEmpty);
    }
    try (lab) {
      status =
          nginx
              ? proxies(lab, output, launcher, hold)
              : sites
                  ? sites(lab, output, launcher, hold)
                  : kubernetes
                      ? kubernetes(lab, output, launcher, hold)
                      : directors(lab, output, launcher, hold, web);
    }
    if (lab.interrupted()) {
      return FAILED;
    }
    lab.leftBehind().forEach(what -> err.println("sluice demo: left behind: " + what));
    if (lab.leftBehind().isEmpty()) {
      output.say("Everything is taken down; nothing is left behind on this machine.");
    }
    return lab.leftBehind().isEmpty() ? status : FAILED;
  }

  private static int proxies(Lab lab, DemoOutput output, Path launcher, boolean hold) {
    return show(
        lab,
        output,
        () -> {
          var demo = new ProxyDemo(lab, launcher, output);
          return hold ? hold(output, demo.build()) : demo.run();
        });
  }

  private static int sites(Lab lab, DemoOutput output, Path launcher, boolean hold) {
    return show(
        lab,
        output,
        () -> {
          var demo = new SitesDemo(lab, launcher, output);
          List<Host> hosts = demo.build();
          return hold ? hold(output, hosts) : demo.run();
        });
  }

  private static int kubernetes(Lab lab, DemoOutput output, Path launcher, boolean hold) {
    return show(
        lab,
        output,
        () -> {
          var demo = new KubernetesDemo(lab, launcher, output);
          return hold ? hold(output, demo.hosts()) : demo.run();
        });
  }

  private static int directors(
      Lab lab, DemoOutput output, Path launcher, boolean hold, boolean web) {
    return show(
        lab,
        output,
        () -> {
          var demo = new DirectorsDemo(lab, launcher, output, web);
          List<Host> hosts = demo.build();
          if (web) {
            demo.awaitVisitor();
          } else if (hold) {
            return hold(output, hosts);
          }
          int status = demo.run();
          return hold ? hold(output, hosts) : status;
        });
  }

  private static int show(Lab lab, DemoOutput output, IntSupplier demo) {
    try {
      return demo.getAsInt();
    } catch (LabException e) {
      // When interrupted, the shutdown hook takes the lab down and the JVM ends with the signal's
      // status.
      if (!lab.interrupted()) {
        output.failure(e.getMessage());
        output.say(lab.logs(LOG_LINES));
      }
      return FAILED;
    }
  }

  private static String missing(boolean nginx, boolean sites, boolean nft) {
    if (ProcessHandle.current().info().user().filter("root"::equals).isEmpty()) {
      return "network namespaces need root: call it as root";
    }
    for (String tool : List.of("ip", "nsenter")) {
      if (Command.find(tool).isEmpty()) {
        return tool + " is not installed: apt-get install iproute2 util-linux";
      }
    }
    if (nft && Command.find("nft").isEmpty()) {
      return "nft is not installed: apt-get install nftables";
    }
    if (sites && Command.find("bird").isEmpty()) {
      return "the routers of this picture run BIRD: apt-get install bird2";
    }
    if (nginx && !Nginx.installed()) {
      return "this picture needs a real nginx: apt-get install nginx-light";
    }
    return "";
  }

  private static int hold(DemoOutput output, List<Host> hosts) {
    output.heading("The network is up. Enter a machine (as root):");
    for (Host host : hosts) {
      output.say(
          "    nsenter --net=%-36s bash   # %s".formatted(host.namespaceFile(), host.name()));
    }
    output.say("");
    output.say("Ctrl-C takes it down.");
    try {
      new CountDownLatch(1).await();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    return OK;
  }
}
