package dev.sluice.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Implements {@code sluice demo nginx}: a VIP in front of two real nginx proxies, which have three
 * web servers behind them.
 *
 * <p>In the first part, sluice forwards nothing. It runs the configuration that {@code sluice init
 * --program} writes, and only moves the VIP to a director whose nginx works, while the demo kills
 * and freezes the proxies. In the second part, both proxies serve at once ({@link
 * ActiveActiveProxyDemo}). {@link DemoLauncher} runs the steps on one thread.
 */
final class NginxFailoverDemo {
  private static final String VIP = DemoNetwork.VIP;
  private static final int STEPS = 7 + ActiveActiveProxyDemo.STEPS;

  /** The time between two requests of the client. */
  private static final int INTERVAL_MILLIS = 20;

  private static final int TIMEOUT_MILLIS = 2_000;
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  private final Lab lab;
  private final DemoStepRunner output;
  private final DemoNetwork network;
  private final LabDirector director1;
  private final LabDirector director2;
  private final List<LabNginx> proxies = new ArrayList<>();

  NginxFailoverDemo(Lab lab, Path launcher, DemoStepRunner output) {
    this.lab = lab;
    this.output = output;
    output.expectSteps(STEPS);
    output.print(
        "sluice demo nginx: a VIP in front of two nginx proxies, built from network namespaces");
    this.network = new DemoNetwork(lab);
    this.director1 = LabDirector.sluice(network.director1, launcher, "");
    this.director2 = LabDirector.sluice(network.director2, launcher, "");
    output.observe(director2);
  }

  /** Builds the network and starts everything but the client. */
  List<LabHost> build() {
    output.print(
        """

          client .100
            |
         ---+------+---------------+------------+---------+---------+---  172.29.88.0/24
                   |               |            |         |         |
               director1       director2      web01     web02     web03
               .224 MASTER     .225 BACKUP    .11       .12       .13
               nginx           nginx
                   '-- VIP .222 ---'

        There are two ways (docs/how-to/proxies.md). The first is a floating IP, which stays
        with a working nginx. This command writes the file of both directors:
        """);
    network.webs.forEach(web -> LabWebServer.start(web, 80, 0));
    proxies.add(startProxy(network.director1));
    proxies.add(startProxy(network.director2));
    configure("floating", "--program nginx --port 80");
    // The directors have the same priority, so the one that starts first keeps the VIP.
    director1.start().awaitMaster("web", VIP);
    director2.start();
    return network.hosts();
  }

  private void configure(String variant, String options) {
    String configuration = init(variant, options);
    output.print("");
    output.print(configuration.indent(4));
    output.print("");
    director1.configure(configuration);
    director2.configure(configuration);
  }

  private String init(String variant, String options) {
    String command =
        "init --director director1=%s --director director2=%s --vip %s %s"
            .formatted(DemoNetwork.DIRECTOR1, DemoNetwork.DIRECTOR2, VIP, options);
    output.print("");
    output.print("    sluice " + command);
    Path file = lab.folder("init").resolve(variant + ".conf");
    List<String> words = new ArrayList<>(List.of(command.split(" ", -1)));
    words.addAll(List.of("--key", file.resolveSibling("sync.key").toString(), file.toString()));
    String _ = director1.runCommand(words.toArray(String[]::new)).orThrow();
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new LabException("cannot read " + file + ": " + e.getMessage());
    }
  }

  /** Builds the network, runs all steps, and returns the exit status. */
  int run() {
    build();
    if (!output.step(lab, "Election: the VIP is on director1", this::election)) {
      return output.summary();
    }
    HttpTrafficProbe probe =
        HttpTrafficProbe.start(
            network.client,
            new HttpTrafficProbe.Plan(VIP, 80, "/", INTERVAL_MILLIS, TIMEOUT_MILLIS, 0));
    output.traffic(probe);
    output.step(lab, "Requests through director1's nginx to web01-03", () -> proxied(probe));
    output.step(lab, "nginx dies on director1: the VIP moves", () -> nginxDies(probe));
    output.step(lab, "nginx is back on director1: the VIP stays", () -> nginxReturns(probe));
    output.step(lab, "nginx hangs on director2: the VIP moves", () -> nginxHangs(probe));
    HttpTrafficProbe.Summary all = probe.summary(Long.MIN_VALUE);
    output.step(lab, "nginx is down on both: the VIP stays", this::bothDown);
    output.stopTraffic();
    if (output.step(lab, "The second way: the directors are also the servers", this::bothServe)) {
      new ActiveActiveProxyDemo(lab, output, network.client, director1, proxies.getFirst()).run();
    }
    int status = output.summary();
    output.print(
        "With the floating IP, until nginx was down on both, the client sent %d requests, and %d failed; its longest wait between two answers was %s."
            .formatted(all.requests(), all.failed(), DemoStepRunner.seconds(all.maxGap())));
    return status;
  }

  private String election() {
    director2.awaitBackupOf("web", DemoNetwork.DIRECTOR1);
    lab.await("director2 to be in sync", director2::isInSync);
    return "director1 is MASTER, director2 is BACKUP";
  }

  private String proxied(HttpTrafficProbe probe) {
    awaitThrough(probe, DemoNetwork.DIRECTOR1, System.nanoTime(), 90);
    Await.until(
        "every web server to answer",
        DEADLINE,
        () -> probe.summary(Long.MIN_VALUE).perServer().size() == network.webs.size(),
        () -> probe.summary(Long.MIN_VALUE).toString());
    return DemoNetwork.shares(probe.summary(Long.MIN_VALUE));
  }

  private String nginxDies(HttpTrafficProbe probe) {
    long start = System.nanoTime();
    proxies.getFirst().process().kill();
    output.note("director1's nginx is killed");
    String moved = awaitVipMoved(probe, start, director1, director2, DemoNetwork.DIRECTOR2);
    showStatus(director2, "up here, down on director1");
    return moved;
  }

  private String nginxHangs(HttpTrafficProbe probe) {
    long start = System.nanoTime();
    proxies.getLast().process().freeze();
    output.note("director2's nginx is stopped (SIGSTOP): the process exists, but does not answer");
    return awaitVipMoved(probe, start, director2, director1, DemoNetwork.DIRECTOR1);
  }

  private String awaitVipMoved(
      HttpTrafficProbe probe, long start, LabDirector from, LabDirector to, String address) {
    String name = to.host().name();
    output.awaitShowingTraffic(name + " to hold the VIP", () -> to.holds(VIP) && !from.holds(VIP));
    Duration took = Duration.ofNanos(System.nanoTime() - start);
    output.note(name + " has the VIP");
    awaitThrough(probe, address, start, 50);
    return "the VIP moved after %.2f s; %s"
        .formatted(took.toMillis() / 1e3, DemoStepRunner.describeRequests(output.outcomes()));
  }

  private String nginxReturns(HttpTrafficProbe probe) {
    proxies.getFirst().restart();
    output.note("director1's nginx is started again");
    showStatus(director1, "up here");
    // 100 responses take longer than a preemption would, so they show that none happens.
    awaitThrough(probe, DemoNetwork.DIRECTOR2, System.nanoTime(), 100);
    return "director2 keeps the VIP and its connections; "
        + DemoStepRunner.describeRequests(output.outcomes());
  }

  private String bothDown() {
    proxies.getFirst().process().kill();
    output.note("director1's nginx is killed, too");
    showStatus(director1, "down here, down on director2");
    if (!director1.holds(VIP)) {
      throw new LabException("director1 has given up the VIP");
    }
    return "director1 keeps the VIP";
  }

  private String bothServe() {
    List<LabDirector> directors = List.of(director1, director2);
    directors.forEach(director -> director.process().terminate(DEADLINE));
    proxies.getLast().process().kill();
    proxies.forEach(LabNginx::restart);
    output.note("both nginx are running again, unchanged. This command writes the other file:");
    configure(
        "both", "--server %s --server %s".formatted(DemoNetwork.DIRECTOR1, DemoNetwork.DIRECTOR2));
    directors.forEach(LabDirector::start);
    director1.awaitMaster("web", VIP);
    director2.awaitBackupOf("web", DemoNetwork.DIRECTOR1);
    director1.awaitSuccessor();
    return "director1 is MASTER, and forwards to both nginx";
  }

  private void showStatus(LabDirector director, String state) {
    director.awaitOutput("status", state);
    output.note("sluice status on %s: nginx  %s".formatted(director.host().name(), state));
  }

  /**
   * Waits for responses that came through the proxy with this address, which the web servers report
   * as their client.
   */
  private static void awaitThrough(HttpTrafficProbe probe, String proxy, long since, int count) {
    Await.until(
        count + " answers through " + proxy,
        DEADLINE,
        () ->
            probe.samples(since).stream().filter(s -> s.ok() && s.detail().equals(proxy)).count()
                >= count,
        () -> probe.summary(since).toString());
  }

  /**
   * Starts an ordinary nginx proxy for the web servers, with no configuration specific to sluice.
   */
  static LabNginx startProxy(LabHost host) {
    var servers = new StringBuilder();
    for (String web : DemoNetwork.WEBS) {
      servers.append("server ").append(web).append(":80; ");
    }
    return LabNginx.start(
        host,
        VIP,
        80,
        """
        upstream webs { %s}
        server {
          listen 80;
          location / { proxy_pass http://webs; }
          %s
        }
        """
            .formatted(servers, DownloadClients.location(host)));
  }
}
