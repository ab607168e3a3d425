package dev.sluice.lab;

import dev.sluice.lab.DemoOutput.EbpfFeature;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The other classic picture: a VIP in front of two real nginx proxies, web01-03 behind them. At
 * first nothing is forwarded by sluice: the VIP follows a living nginx, by the file that {@code
 * sluice init --program} writes. Then both machines serve ({@link BothServeDemo}).
 */
final class ProxyDemo {
  private static final String VIP = DemoNetwork.VIP;
  private static final int STEPS = 7 + BothServeDemo.STEPS;

  /** Between two requests of the client, and until it gives one up. */
  private static final int INTERVAL_MILLIS = 20;

  private static final int TIMEOUT_MILLIS = 2_000;
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  private final Lab lab;
  private final DemoOutput output;
  private final DemoNetwork network;
  private final Director director1;
  private final Director director2;
  private final List<Nginx> proxies = new ArrayList<>();

  ProxyDemo(Lab lab, Path launcher, DemoOutput output) {
    this.lab = lab;
    this.output = output;
    output.expectSteps(STEPS);
    output.say(
        "sluice demo nginx: a VIP in front of two nginx proxies, built from network namespaces");
    this.network = new DemoNetwork(lab);
    this.director1 = Director.sluice(network.director1, launcher, "");
    this.director2 = Director.sluice(network.director2, launcher, "");
    output.observe(director2);
  }

  /** Builds the network and starts everything but the client. */
  List<Host> build() {
    output.say(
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
    network.webs.forEach(web -> WebServer.start(web, 80, 0));
    proxies.add(proxy(network.director1));
    proxies.add(proxy(network.director2));
    configure("floating", "--program nginx --port 80");
    // Neither is preferred, so the one that starts first keeps the VIP.
    director1.start().awaitMaster("web", VIP);
    director2.start();
    return network.hosts();
  }

  private void configure(String way, String options) {
    String configuration = init(way, options);
    output.say("");
    output.say(configuration.indent(4));
    output.say("");
    director1.configure(configuration);
    director2.configure(configuration);
  }

  private String init(String way, String options) {
    String command =
        "init --director director1=%s --director director2=%s --vip %s %s"
            .formatted(DemoNetwork.DIRECTOR1, DemoNetwork.DIRECTOR2, VIP, options);
    output.say("");
    output.say("    sluice " + command);
    Path file = lab.folder("init").resolve(way + ".conf");
    List<String> words = new ArrayList<>(List.of(command.split(" ", -1)));
    words.addAll(List.of("--key", file.resolveSibling("sync.key").toString(), file.toString()));
    String _ = director1.verb(words.toArray(String[]::new)).orThrow();
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new LabException("cannot read " + file + ": " + e.getMessage());
    }
  }

  /** Runs the whole show and returns the exit status. */
  int run() {
    build();
    if (!output.step(lab, "Election: the VIP is on director1", this::election)) {
      return output.summary();
    }
    Probe probe =
        Probe.start(
            network.client, new Probe.Plan(VIP, 80, "/", INTERVAL_MILLIS, TIMEOUT_MILLIS, 0));
    output.traffic(probe);
    output.step(lab, "Requests through director1's nginx to web01-03", () -> proxied(probe));
    output.step(lab, "nginx dies on director1: the VIP moves", () -> nginxDies(probe));
    output.step(lab, "nginx is back on director1: the VIP stays", () -> nginxReturns(probe));
    output.step(lab, "nginx hangs on director2: the VIP moves", () -> nginxHangs(probe));
    Probe.Summary all = probe.summary(Long.MIN_VALUE);
    output.step(lab, "nginx is down on both: the VIP stays", this::bothDown);
    output.stopTraffic();
    if (output.step(
        lab,
        "The second way: the directors are also the servers",
        EbpfFeature.CONNECTION_SYNC,
        this::bothServe)) {
      new BothServeDemo(lab, output, network.client, director1, proxies.getFirst()).run();
    }
    int status = output.summary();
    output.say(
        "With the floating IP, until nginx was down on both, the client sent %d requests, and %d failed; its longest wait between two answers was %s."
            .formatted(all.requests(), all.failed(), DemoOutput.seconds(all.longestGap())));
    return status;
  }

  private String election() {
    director2.awaitBackupOf("web", DemoNetwork.DIRECTOR1);
    lab.await("director2 to be in sync", () -> director2.isInStep() || output.usesIpvs());
    return "director1 is MASTER, director2 is BACKUP";
  }

  private String proxied(Probe probe) {
    awaitThrough(probe, DemoNetwork.DIRECTOR1, System.nanoTime(), 90);
    Await.until(
        "every web server to answer",
        DEADLINE,
        () -> probe.summary(Long.MIN_VALUE).perServer().size() == network.webs.size(),
        () -> probe.summary(Long.MIN_VALUE).toString());
    return DemoNetwork.shares(probe.summary(Long.MIN_VALUE));
  }

  private String nginxDies(Probe probe) {
    long start = System.nanoTime();
    proxies.getFirst().process().kill();
    output.note("director1's nginx is killed");
    String moved = moved(probe, start, director1, director2, DemoNetwork.DIRECTOR2);
    showStatus(director2, "up here, down on director1");
    return moved;
  }

  private String nginxHangs(Probe probe) {
    long start = System.nanoTime();
    proxies.getLast().process().freeze();
    output.note("director2's nginx is stopped (SIGSTOP): the process exists, but does not answer");
    return moved(probe, start, director2, director1, DemoNetwork.DIRECTOR1);
  }

  private String moved(Probe probe, long start, Director from, Director to, String address) {
    String name = to.host().name();
    output.watch(name + " to hold the VIP", () -> to.holds(VIP) && !from.holds(VIP));
    Duration took = Duration.ofNanos(System.nanoTime() - start);
    output.note(name + " has the VIP");
    awaitThrough(probe, address, start, 50);
    return "the VIP moved after %.2f s; %s"
        .formatted(took.toMillis() / 1e3, DemoOutput.requests(output.outcomes()));
  }

  private String nginxReturns(Probe probe) {
    proxies.getFirst().restart();
    output.note("director1's nginx is started again");
    showStatus(director1, "up here");
    // Longer than a preemption would take.
    awaitThrough(probe, DemoNetwork.DIRECTOR2, System.nanoTime(), 100);
    return "director2 keeps the VIP and its connections; " + DemoOutput.requests(output.outcomes());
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
    List<Director> directors = List.of(director1, director2);
    directors.forEach(director -> director.process().terminate(DEADLINE));
    proxies.getLast().process().kill();
    proxies.forEach(Nginx::restart);
    output.note("both nginx are running again, unchanged. This command writes the other file:");
    configure(
        "both", "--server %s --server %s".formatted(DemoNetwork.DIRECTOR1, DemoNetwork.DIRECTOR2));
    directors.forEach(Director::start);
    director1.awaitMaster("web", VIP);
    director2.awaitBackupOf("web", DemoNetwork.DIRECTOR1);
    output.requireConnectionSync();
    director1.awaitSuccessor();
    return "director1 is MASTER, and forwards to both nginx";
  }

  private void showStatus(Director director, String state) {
    director.awaitOutput("status", state);
    output.note("sluice status on %s: nginx  %s".formatted(director.host().name(), state));
  }

  /**
   * Waits for answers that came through the proxy with that address: the web servers see it as
   * their client.
   */
  private static void awaitThrough(Probe probe, String proxy, long since, int count) {
    Await.until(
        count + " answers through " + proxy,
        DEADLINE,
        () ->
            probe.samples(since).stream().filter(s -> s.ok() && s.detail().equals(proxy)).count()
                >= count,
        () -> probe.summary(since).toString());
  }

  /** An nginx that knows nothing of sluice. */
  static Nginx proxy(Host host) {
    var servers = new StringBuilder();
    for (String web : DemoNetwork.WEBS) {
      servers.append("server ").append(web).append(":80; ");
    }
    return Nginx.start(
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
            .formatted(servers, Downloads.location(host)));
  }
}
