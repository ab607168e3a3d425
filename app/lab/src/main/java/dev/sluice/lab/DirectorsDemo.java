package dev.sluice.lab;

import dev.sluice.lab.DemoOutput.EbpfFeature;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The main job: two directors share a VIP by VRRP, check three web servers and forward to them in
 * LVS-DR mode, while a client never stops requesting. A web server dies, the master's daemon dies,
 * the master's cable is pulled; each comes back, and a download goes on all the while.
 */
final class DirectorsDemo {
  private static final String VIP = DemoNetwork.VIP;
  private static final List<Integer> WEIGHTS = List.of(3, 2, 1);
  private static final int STEPS = 9;

  /** No further lines in the {@code vrrp_instance}. */
  private static final String PLAIN = "";

  private static final String FAST = "\n    fast_failover on";
  private static final int PAGE_PORT = 9180;
  private static final int ANSWER_BYTES = 8_000;
  private static final int INTERVAL_MILLIS = 20;
  private static final int TIMEOUT_MILLIS = 2_000;
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  /**
   * The greatest distance of a share from the weights, in percent of all requests: rounding at both
   * ends of the count.
   */
  private static final double SHARE_TOLERANCE_PERCENT = 3;

  private final Lab lab;
  private final Path launcher;
  private final DemoOutput output;
  private final DemoNetwork network;
  private final Path key;
  private final List<LabThreads> webs = new ArrayList<>();
  private final Director director1;
  private final Director director2;

  /** The time that the backup needed when it noticed by adverts alone. */
  private Duration byAdverts = Duration.ZERO;

  /** Whether director2, which lives through all of it, has a web page. */
  private final boolean web;

  DirectorsDemo(Lab lab, Path launcher, DemoOutput output, boolean web) {
    this.lab = lab;
    this.launcher = launcher;
    this.web = web;
    this.output = output;
    output.expectSteps(STEPS);
    output.say("sluice demo: a pair of directors on this machine, built from network namespaces");
    this.network = new DemoNetwork(lab);
    this.key = lab.folder("etc").resolve("sync.key");
    this.director1 = Director.sluice(network.director1, launcher, configuration(PLAIN));
    this.director2 = Director.sluice(network.director2, launcher, configuration(PLAIN));
    output.observe(director1);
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
                   '-- VIP .222 ---'          weight 3  weight 2  weight 1
                                              '-- the VIP hidden on lo --'

        The configuration, the same on both directors:
        """);
    output.say(configuration(PLAIN).indent(4));
    List<String> setup = List.of("realserver", "add", VIP, "--drop-refusals", "80");
    output.say("\nOn each web server: sluice " + String.join(" ", setup));
    for (Host web : network.webs) {
      List<String> command = new ArrayList<>(List.of(launcher.toString()));
      command.addAll(setup);
      command.addAll(List.of("--runtime-dir", lab.folder(web.name()).toString()));
      String _ = lab.verbs().run(web, command, DEADLINE).orThrow();
      webs.add(WebServer.start(web, 80, ANSWER_BYTES));
    }
    String _ = director1.verb("sync-key", key.toString()).orThrow();
    director1.start();
    director2.start();
    return network.hosts();
  }

  /** Tells the way to the web page, and waits until somebody has opened it. */
  void awaitVisitor() {
    Relay relay = Relay.open(network.director2, PAGE_PORT);
    lab.onClose("the relay to the dashboard", relay::close);
    String token = director2.verb("token", "make", "demo", "--admin").orThrow();
    output.heading("The dashboard of director2:  http://127.0.0.1:%d/".formatted(relay.port()));
    output.say("    Token for making changes:  " + token.lines().findFirst().orElse(""));
    output.say("    The demo begins when you open the dashboard.");
    try {
      relay.awaitUse();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Runs the whole show in the network that was built, and returns the exit status. */
  int run() {
    if (!output.step(
        lab, "Election: one MASTER, one BACKUP, three healthy servers", this::election)) {
      return output.summary();
    }
    Probe probe =
        Probe.start(
            network.client, new Probe.Plan(VIP, 80, "/", INTERVAL_MILLIS, TIMEOUT_MILLIS, 0));
    output.traffic(probe);
    output.step(
        lab,
        "Distribution by weight 3:2:1, with direct replies to the client",
        () -> traffic(probe));
    output.step(
        lab,
        "web02 is killed and taken out of service",
        EbpfFeature.REDISPATCH,
        () -> webDies(probe));
    output.step(lab, "web02 is started again", () -> webReturns(probe));
    LastingConnection download = LastingConnection.open(network.client, VIP, 80);
    download.awaitMore(DEADLINE);
    output.step(lab, "The master's daemon is killed (SIGKILL)", () -> masterDies(probe));
    output.step(lab, "The master is started again and preempts", () -> masterReturns(probe));
    output.step(lab, "The master's cable is pulled", () -> cablePulled(probe));
    output.step(lab, "The cable is plugged in and the master preempts", () -> cableBack(probe));
    output.step(
        lab,
        "A download has survived all four failovers",
        EbpfFeature.CONNECTION_SYNC,
        () -> goesOn(download));
    download.close();
    Probe.Summary all = probe.summary(Long.MIN_VALUE);
    int status = output.summary();
    output.say(
        "The client sent %d requests, %d of them failed; its longest wait between two answers was %s."
            .formatted(all.requests(), all.failed(), DemoOutput.seconds(all.longestGap())));
    return status;
  }

  private String election() {
    Duration took =
        output.watch(
            "director1 to be MASTER and director2 BACKUP",
            () ->
                director1.isMaster("web", VIP)
                    && !director2.holds(VIP)
                    && director2.vrrpState("web").equals("BACKUP"));
    for (Director director : List.of(director1, director2)) {
      output.watch(
          "all web servers to pass their checks on " + director,
          () -> DemoNetwork.WEBS.stream().allMatch(web -> director.realState(web).equals("up")));
    }
    output.note("sluice status on director1:");
    output.say("");
    output.say(director1.verb("status").orThrow().indent(11));
    output.say("");
    Json plane = director1.status().get("plane");
    String hooks =
        plane.get("interfaces").items().stream()
            .map(each -> "%s %s".formatted(each.get("name").text(), each.get("hook").text()))
            .reduce((a, b) -> a + ", " + b)
            .orElse("none");
    if (output.usesIpvs()) {
      output.say(
          """
          This machine forwards with IPVS, which has neither redispatch nor connection_sync.
          Steps 3 and 9 cannot pass. In steps 5 to 8, a request can fail if it is in progress
          when the VIP moves.
          """
              .indent(11));
    } else {
      output.note("director1 forwards with eBPF (%s)".formatted(hooks));
    }
    return "director1 is MASTER %s after the start".formatted(DemoOutput.seconds(took));
  }

  private String traffic(Probe probe) {
    probe.awaitAnswers(5, DEADLINE);
    Counters client = network.segment.counters(network.client);
    Counters director = network.segment.counters(network.director1);
    List<Counters> before = network.webs.stream().map(network.segment::counters).toList();
    long start = System.nanoTime();
    output.watch("300 answers", () -> probe.summary(start).requests() >= 300);
    Probe.Summary summary = probe.summary(start);
    Counters clientMoved = network.segment.counters(network.client).since(client);
    Counters directorMoved = network.segment.counters(network.director1).since(director);
    long webRx = 0;
    long webTx = 0;
    for (int i = 0; i < before.size(); i++) {
      Counters moved = network.segment.counters(network.webs.get(i)).since(before.get(i));
      webRx += moved.rxBytes();
      webTx += moved.txBytes();
    }
    output.say("");
    output.say("           by interface counters   received        sent");
    for (Map.Entry<String, long[]> row :
        List.of(
            Map.entry("client", new long[] {clientMoved.rxBytes(), clientMoved.txBytes()}),
            Map.entry("director1", new long[] {directorMoved.rxBytes(), directorMoved.txBytes()}),
            Map.entry("web01-03", new long[] {webRx, webTx}))) {
      output.say(
          "           %-21s %8d kB %8d kB"
              .formatted(row.getKey(), row.getValue()[0] / 1000, row.getValue()[1] / 1000));
    }
    output.say("");
    String _ = DemoOutput.noneFailed(output.outcomes());
    int weights = WEIGHTS.stream().mapToInt(Integer::intValue).sum();
    for (int i = 0; i < WEIGHTS.size(); i++) {
      String name = network.webs.get(i).name();
      double share = 100.0 * summary.perServer().getOrDefault(name, 0) / summary.requests();
      double due = 100.0 * WEIGHTS.get(i) / weights;
      demand(
          Math.abs(share - due) <= SHARE_TOLERANCE_PERCENT,
          () ->
              "%s answered %.1f %% of the requests, but its weight calls for %.1f %%"
                  .formatted(name, share, due));
    }
    for (Probe.Sample sample : probe.samples(start)) {
      demand(
          sample.detail().equals(DemoNetwork.CLIENT),
          () ->
              "a web server saw %s instead of the client's own address".formatted(sample.detail()));
    }
    demand(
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

  private String webDies(Probe probe) {
    long start = System.nanoTime();
    webs.get(1).kill();
    long dead = System.nanoTime();
    output.note("web02's server is killed");
    if (!output.usesIpvs()) {
      output.note(
          "redispatch moves its failed handshakes to other servers, and triggers its check");
    }
    Duration took =
        output.watch(
            "director1 to take web02 out",
            () -> director1.realState(DemoNetwork.WEBS.get(1)).equals("down"));
    output.note("director1 has taken web02 out");
    long out = System.nanoTime();
    probe.awaitAnswers(100, DEADLINE);
    Probe.Summary after = probe.summary(out + Duration.ofMillis(200).toNanos());
    List<Probe.Sample> outcomes = output.outcomes();
    // No load balancer can save a request that the server had accepted.
    String requests =
        DemoOutput.noneFailedExcept(
            outcomes, one -> one.diedWithServer(start, dead), "web02 had already accepted");
    demand(
        !after.perServer().containsKey("web02"),
        () -> "web02 answered although it is dead: %s".formatted(after.perServer()));
    return "down after %s; %s; answers since then: %s"
        .formatted(DemoOutput.seconds(took), requests, DemoNetwork.shares(after));
  }

  private String webReturns(Probe probe) {
    long start = System.nanoTime();
    webs.set(1, WebServer.start(network.webs.get(1), 80, ANSWER_BYTES));
    output.note("web02's server is started again");
    Duration took =
        output.watch(
            "web02 to answer requests again",
            () -> probe.summary(start).perServer().containsKey("web02"));
    return outcome("back after " + DemoOutput.seconds(took));
  }

  private String masterDies(Probe probe) {
    director1.process().kill();
    output.note("director1's daemon is killed; its forwarding plane stays in the kernel");
    Duration took = output.watch("director2 to take the VIP over", () -> director2.holds(VIP));
    byAdverts = took;
    output.note("director2 has the VIP");
    probe.awaitAnswers(50, DEADLINE);
    return outcome("director2 took over after " + DemoOutput.seconds(took));
  }

  private String masterReturns(Probe probe) {
    director1.start();
    output.note("director1's daemon is started again");
    Duration took = awaitDirector1Master();
    probe.awaitAnswers(50, DEADLINE);
    return outcome("director1 took the VIP back after " + DemoOutput.seconds(took));
  }

  private String cablePulled(Probe probe) {
    director1.configure(configuration(FAST));
    director2.configure(configuration(FAST));
    director1.reload();
    director2.reload();
    output.watch(
        "the directors to monitor each other with BFD",
        () -> watched(director1) && watched(director2));
    output.note("both were reloaded with 'fast_failover on', and monitor each other with BFD");
    network.segment.cut(network.director1);
    output.note("director1's cable is pulled: as if the machine died");
    Duration took = output.watch("director2 to take the VIP over", () -> director2.holds(VIP));
    output.note("director2 has the VIP");
    probe.awaitAnswers(50, DEADLINE);
    return outcome(
        "director2 took over after %s with BFD, compared with %s without BFD in step 5"
            .formatted(DemoOutput.seconds(took), DemoOutput.seconds(byAdverts)));
  }

  private static boolean watched(Director director) {
    return director.ask("status").get("bfd").items().stream()
        .anyMatch(session -> session.get("state").text().equals("up"));
  }

  private String cableBack(Probe probe) {
    network.segment.mend(network.director1);
    Duration took = awaitDirector1Master();
    probe.awaitAnswers(50, DEADLINE);
    return outcome("director1 took the VIP back after " + DemoOutput.seconds(took));
  }

  private String goesOn(LastingConnection download) {
    download.awaitMore(DEADLINE);
    return outcome("the download has received %d lines and continues".formatted(download.lines()));
  }

  private Duration awaitDirector1Master() {
    Duration took =
        output.watch(
            "director1 to be MASTER again and director2 to release the VIP",
            () -> director1.isMaster("web", VIP) && !director2.holds(VIP));
    output.note("director1 has the VIP, director2 is BACKUP");
    return took;
  }

  private String outcome(String what) {
    return what + "; " + DemoOutput.noneFailed(output.outcomes());
  }

  private static void demand(boolean holds, Supplier<String> otherwise) {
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
        + (web ? "@director2 api { listen 127.0.0.1:%d }\n".formatted(PAGE_PORT) : "");
  }
}
