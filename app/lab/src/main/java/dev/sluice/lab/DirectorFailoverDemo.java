package dev.sluice.lab;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The default demo of {@code sluice demo}. Two directors share a VIP by VRRP, check three web
 * servers, and forward to them by direct routing, while a client sends requests continuously.
 *
 * <p>The steps kill a web server, kill the master's daemon and pull the master's cable, and undo
 * each fault again. A download must survive all the failovers. {@link DemoLauncher} calls {@link
 * #build} and then {@link #run}, on one thread.
 */
final class DirectorFailoverDemo {
  private static final String VIP = DemoNetwork.VIP;
  private static final List<Integer> WEIGHTS = List.of(3, 2, 1);
  private static final int STEPS = 9;

  /** The argument of {@link #configuration} that adds nothing to the {@code vrrp_instance}. */
  private static final String NO_EXTRA_LINES = "";

  private static final String FAST_FAILOVER_LINE = "\n    fast_failover on";
  private static final int DASHBOARD_PORT = 9180;
  private static final int RESPONSE_BYTES = 8_000;
  private static final int INTERVAL_MILLIS = 20;
  private static final int TIMEOUT_MILLIS = 2_000;
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  /**
   * How far a server's share may deviate from its weight, in percent of all requests. It allows for
   * incomplete scheduling rounds at both ends of the measurement.
   */
  private static final double SHARE_TOLERANCE_PERCENT = 3;

  private final Lab lab;
  private final Path launcher;
  private final DemoStepRunner output;
  private final DemoNetwork network;
  private final Path key;
  private final List<LabThreads> webs = new ArrayList<>();
  private final LabDirector director1;
  private final LabDirector director2;

  /**
   * How long the takeover took without BFD, when the backup could only notice that the adverts had
   * stopped.
   */
  private Duration takeoverWithoutBfd = Duration.ZERO;

  /** Whether director2, whose daemon runs throughout the demo, serves the dashboard. */
  private final boolean web;

  DirectorFailoverDemo(Lab lab, Path launcher, DemoStepRunner output, boolean web) {
    this.lab = lab;
    this.launcher = launcher;
    this.web = web;
    this.output = output;
    output.expectSteps(STEPS);
    output.print("sluice demo: a pair of directors on this machine, built from network namespaces");
    this.network = new DemoNetwork(lab);
    this.key = lab.folder("etc").resolve("sync.key");
    this.director1 = LabDirector.sluice(network.director1, launcher, configuration(NO_EXTRA_LINES));
    this.director2 = LabDirector.sluice(network.director2, launcher, configuration(NO_EXTRA_LINES));
    output.observe(director1);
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
                   '-- VIP .222 ---'          weight 3  weight 2  weight 1
                                              '-- the VIP hidden on lo --'

        The configuration, the same on both directors:
        """);
    output.print(configuration(NO_EXTRA_LINES).indent(4));
    List<String> setup = List.of("realserver", "add", VIP, "--drop-refusals", "80");
    output.print("\nOn each web server: sluice " + String.join(" ", setup));
    for (LabHost web : network.webs) {
      List<String> command = new ArrayList<>(List.of(launcher.toString()));
      command.addAll(setup);
      command.addAll(List.of("--runtime-dir", lab.folder(web.name()).toString()));
      String _ = lab.commandRunner().run(web, command, DEADLINE).orThrow();
      webs.add(LabWebServer.start(web, 80, RESPONSE_BYTES));
    }
    String _ = director1.runCommand("sync-key", key.toString()).orThrow();
    director1.start();
    director2.start();
    return network.hosts();
  }

  /** Prints the URL of the dashboard, and waits until somebody has opened it. */
  void awaitDashboardOpened() {
    LoopbackTcpRelay relay = LoopbackTcpRelay.open(network.director2, DASHBOARD_PORT);
    lab.onClose("the relay to the dashboard", relay::close);
    String token = director2.runCommand("token", "make", "demo", "--admin").orThrow();
    output.heading("The dashboard of director2:  http://127.0.0.1:%d/".formatted(relay.port()));
    output.print("    Token for making changes:  " + token.lines().findFirst().orElse(""));
    output.print("    The demo begins when you open the dashboard.");
    try {
      relay.awaitFirstConnection();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Runs all steps in the network that {@link #build} has created, and returns the exit status. */
  int run() {
    if (!output.step(
        lab, "Election: one MASTER, one BACKUP, three healthy servers", this::election)) {
      return output.summary();
    }
    HttpTrafficProbe probe =
        HttpTrafficProbe.start(
            network.client,
            new HttpTrafficProbe.Plan(VIP, 80, "/", INTERVAL_MILLIS, TIMEOUT_MILLIS, 0));
    output.traffic(probe);
    output.step(
        lab,
        "Distribution by weight 3:2:1, with direct replies to the client",
        () -> verifyDistribution(probe));
    output.step(lab, "web02 is killed and taken out of service", () -> webDies(probe));
    output.step(lab, "web02 is started again", () -> webReturns(probe));
    LongLivedConnection download = LongLivedConnection.open(network.client, VIP, 80);
    download.awaitMore(DEADLINE);
    output.step(lab, "The master's daemon is killed (SIGKILL)", () -> masterDies(probe));
    output.step(lab, "The master is started again and preempts", () -> masterReturns(probe));
    output.step(lab, "The master's cable is pulled", () -> cablePulled(probe));
    output.step(lab, "The cable is plugged in and the master preempts", () -> cableBack(probe));
    output.step(
        lab, "A download has survived all four failovers", () -> verifyDownloadSurvived(download));
    download.close();
    HttpTrafficProbe.Summary all = probe.summary(Long.MIN_VALUE);
    int status = output.summary();
    output.print(
        "The client sent %d requests, %d of them failed; its longest wait between two answers was %s."
            .formatted(all.requests(), all.failed(), DemoStepRunner.seconds(all.maxGap())));
    return status;
  }

  private String election() {
    Duration took =
        output.awaitShowingTraffic(
            "director1 to be MASTER and director2 BACKUP",
            () ->
                director1.isMaster("web", VIP)
                    && !director2.holds(VIP)
                    && director2.vrrpState("web").equals("BACKUP"));
    for (LabDirector director : List.of(director1, director2)) {
      output.awaitShowingTraffic(
          "all web servers to pass their checks on " + director,
          () -> DemoNetwork.WEBS.stream().allMatch(web -> director.realState(web).equals("up")));
    }
    output.note("sluice status on director1:");
    output.print("");
    output.print(director1.runCommand("status").orThrow().indent(11));
    output.print("");
    LenientJson plane = director1.status().get("plane");
    String hooks =
        plane.get("interfaces").items().stream()
            .map(each -> "%s %s".formatted(each.get("name").text(), each.get("hook").text()))
            .reduce((a, b) -> a + ", " + b)
            .orElse("none");
    if (output.usesIpvs()) {
      output.note("director1 forwards with the kernel's IPVS");
    } else {
      output.note("director1 forwards with eBPF (%s)".formatted(hooks));
    }
    return "director1 is MASTER %s after the start".formatted(DemoStepRunner.seconds(took));
  }

  private String verifyDistribution(HttpTrafficProbe probe) {
    probe.awaitResponses(5, DEADLINE);
    DeviceCounters client = network.segment.counters(network.client);
    DeviceCounters director = network.segment.counters(network.director1);
    List<DeviceCounters> before = network.webs.stream().map(network.segment::counters).toList();
    long start = System.nanoTime();
    output.awaitShowingTraffic("300 answers", () -> probe.summary(start).requests() >= 300);
    HttpTrafficProbe.Summary summary = probe.summary(start);
    DeviceCounters clientMoved = network.segment.counters(network.client).since(client);
    DeviceCounters directorMoved = network.segment.counters(network.director1).since(director);
    long webRx = 0;
    long webTx = 0;
    for (int i = 0; i < before.size(); i++) {
      DeviceCounters moved = network.segment.counters(network.webs.get(i)).since(before.get(i));
      webRx += moved.rxBytes();
      webTx += moved.txBytes();
    }
    output.print("");
    output.print("           by interface counters   received        sent");
    for (Map.Entry<String, long[]> row :
        List.of(
            Map.entry("client", new long[] {clientMoved.rxBytes(), clientMoved.txBytes()}),
            Map.entry("director1", new long[] {directorMoved.rxBytes(), directorMoved.txBytes()}),
            Map.entry("web01-03", new long[] {webRx, webTx}))) {
      output.print(
          "           %-21s %8d kB %8d kB"
              .formatted(row.getKey(), row.getValue()[0] / 1000, row.getValue()[1] / 1000));
    }
    output.print("");
    String _ = DemoStepRunner.requireNoFailures(output.outcomes());
    int weights = WEIGHTS.stream().mapToInt(Integer::intValue).sum();
    for (int i = 0; i < WEIGHTS.size(); i++) {
      String name = network.webs.get(i).name();
      double share = 100.0 * summary.perServer().getOrDefault(name, 0) / summary.requests();
      double expectedShare = 100.0 * WEIGHTS.get(i) / weights;
      require(
          Math.abs(share - expectedShare) <= SHARE_TOLERANCE_PERCENT,
          () ->
              "%s answered %.1f %% of the requests, but its weight calls for %.1f %%"
                  .formatted(name, share, expectedShare));
    }
    for (HttpTrafficProbe.Sample sample : probe.samples(start)) {
      require(
          sample.detail().equals(DemoNetwork.CLIENT),
          () ->
              "a web server saw %s instead of the client's own address".formatted(sample.detail()));
    }
    require(
        directorMoved.rxBytes() < clientMoved.rxBytes() / 4
            && directorMoved.txBytes() < clientMoved.rxBytes() / 4,
        () ->
            "replies went through the director: it received %d and sent %d bytes, the client received %d"
                .formatted(
                    directorMoved.rxBytes(), directorMoved.txBytes(), clientMoved.rxBytes()));
    return "%s of %d; the director forwarded %d kB, the client received %d kB directly from the servers"
        .formatted(
            DemoNetwork.shares(summary),
            summary.requests(),
            directorMoved.txBytes() / 1000,
            clientMoved.rxBytes() / 1000);
  }

  private String webDies(HttpTrafficProbe probe) {
    long start = System.nanoTime();
    webs.get(1).kill();
    long dead = System.nanoTime();
    output.note("web02's server is killed");
    boolean ipvs = output.usesIpvs();
    output.note(
        ipvs
            ? "IPVS cannot redispatch, so web02's clients are refused until its check notices"
            : "redispatch moves its failed handshakes to other servers, and triggers its check");
    Duration took =
        output.awaitShowingTraffic(
            "director1 to take web02 out",
            () -> director1.realState(DemoNetwork.WEBS.get(1)).equals("down"));
    output.note("director1 has taken web02 out");
    long out = System.nanoTime();
    probe.awaitResponses(100, DEADLINE);
    long applied = out + Duration.ofMillis(200).toNanos();
    HttpTrafficProbe.Summary after = probe.summary(applied);
    List<HttpTrafficProbe.Sample> outcomes = output.outcomes();
    // No load balancer can save a request that the server had accepted.
    String requests =
        ipvs
            ? DemoStepRunner.requireNoFailuresExcept(
                outcomes,
                one -> one.endNanos() - start > 0 && one.startNanos() - applied < 0,
                "IPVS has no redispatch to save")
            : DemoStepRunner.requireNoFailuresExcept(
                outcomes, one -> one.diedWithServer(start, dead), "web02 had already accepted");
    require(
        !after.perServer().containsKey("web02"),
        () -> "web02 answered although it is dead: %s".formatted(after.perServer()));
    boolean lucky = ipvs && HttpTrafficProbe.summary(outcomes).failed() == 0;
    String limit = lucky ? ", although IPVS has no redispatch" : "";
    return "down after %s; %s%s; answers since then: %s"
        .formatted(DemoStepRunner.seconds(took), requests, limit, DemoNetwork.shares(after));
  }

  private String webReturns(HttpTrafficProbe probe) {
    long start = System.nanoTime();
    webs.set(1, LabWebServer.start(network.webs.get(1), 80, RESPONSE_BYTES));
    output.note("web02's server is started again");
    Duration took =
        output.awaitShowingTraffic(
            "web02 to answer requests again",
            () -> probe.summary(start).perServer().containsKey("web02"));
    return outcome("back after " + DemoStepRunner.seconds(took));
  }

  private String masterDies(HttpTrafficProbe probe) {
    director1.process().kill();
    output.note("director1's daemon is killed; its forwarding plane stays in the kernel");
    Duration took =
        output.awaitShowingTraffic("director2 to take the VIP over", () -> director2.holds(VIP));
    takeoverWithoutBfd = took;
    output.note("director2 has the VIP");
    probe.awaitResponses(50, DEADLINE);
    return outcome("director2 took over after " + DemoStepRunner.seconds(took));
  }

  private String masterReturns(HttpTrafficProbe probe) {
    director1.start();
    output.note("director1's daemon is started again");
    Duration took = awaitDirector1Master();
    probe.awaitResponses(50, DEADLINE);
    return outcome("director1 took the VIP back after " + DemoStepRunner.seconds(took));
  }

  private String cablePulled(HttpTrafficProbe probe) {
    director1.configure(configuration(FAST_FAILOVER_LINE));
    director2.configure(configuration(FAST_FAILOVER_LINE));
    director1.reload();
    director2.reload();
    output.awaitShowingTraffic(
        "the directors to monitor each other with BFD",
        () -> hasBfdSessionUp(director1) && hasBfdSessionUp(director2));
    output.note("both were reloaded with 'fast_failover on', and monitor each other with BFD");
    network.segment.cut(network.director1);
    output.note("director1's cable is pulled: as if the machine died");
    Duration took =
        output.awaitShowingTraffic("director2 to take the VIP over", () -> director2.holds(VIP));
    output.note("director2 has the VIP");
    probe.awaitResponses(50, DEADLINE);
    return outcome(
        "director2 took over after %s with BFD, compared with %s without BFD in step 5"
            .formatted(DemoStepRunner.seconds(took), DemoStepRunner.seconds(takeoverWithoutBfd)));
  }

  private static boolean hasBfdSessionUp(LabDirector director) {
    return director.query("status").get("bfd").items().stream()
        .anyMatch(session -> session.get("state").text().equals("up"));
  }

  private String cableBack(HttpTrafficProbe probe) {
    network.segment.reconnect(network.director1);
    Duration took = awaitDirector1Master();
    probe.awaitResponses(50, DEADLINE);
    return outcome("director1 took the VIP back after " + DemoStepRunner.seconds(took));
  }

  private String verifyDownloadSurvived(LongLivedConnection download) {
    download.awaitMore(DEADLINE);
    return outcome("the download has received %d lines and continues".formatted(download.lines()));
  }

  private Duration awaitDirector1Master() {
    Duration took =
        output.awaitShowingTraffic(
            "director1 to be MASTER again and director2 to release the VIP",
            () -> director1.isMaster("web", VIP) && !director2.holds(VIP));
    output.note("director1 has the VIP, director2 is BACKUP");
    return took;
  }

  private String outcome(String what) {
    return what + "; " + DemoStepRunner.requireNoFailures(output.outcomes());
  }

  private static void require(boolean holds, Supplier<String> otherwise) {
    if (!holds) {
      throw new LabException(otherwise.get());
    }
  }

  private String configuration(String more) {
    var reals = new StringBuilder();
    for (int i = 0; i < WEIGHTS.size(); i++) {
      reals.append(
          "    real_server %s 80 {\n        name %s\n        weight %d\n    }\n"
              .formatted(DemoNetwork.WEBS.get(i), network.webs.get(i).name(), WEIGHTS.get(i)));
    }
    return """
    cluster {
        key %s
        director director1 %s
        director director2 %s
    }
    vrrp_instance web {
        virtual_router_id 88%s
        virtual_ipaddress {
            %s/24
        }
    }
    virtual_server %s 80 {
        lb_algo wrr
        lb_kind DR
    %s}
    """
            .formatted(key, DemoNetwork.DIRECTOR1, DemoNetwork.DIRECTOR2, more, VIP, VIP, reals)
        + (web ? "@director2 api { listen 127.0.0.1:%d }\n".formatted(DASHBOARD_PORT) : "");
  }
}
