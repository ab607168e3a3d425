package dev.sluice.bench.load;

import static dev.sluice.bench.rig.DaemonPair.LOAD_VIP;
import static dev.sluice.scenarios.DirectorPair.VIP;

import dev.sluice.bench.rig.DaemonPair;
import dev.sluice.bench.rig.Footprint;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.SyntheticClients;
import dev.sluice.bench.rig.SyntheticClients.Kind;
import dev.sluice.bench.rig.SyntheticClients.Load;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.rig.Usage;
import dev.sluice.bench.sync.EchoServer;
import dev.sluice.bench.sync.IdleConnections;
import dev.sluice.lab.Command;
import dev.sluice.lab.Director;
import dev.sluice.lab.Json;
import dev.sluice.lab.LabException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Half an hour of a pair with fast failover under mixed load: a server flaps, both directors are
 * reloaded and scraped every ten seconds, and they switch over every five minutes.
 */
public final class EnduranceBench {
  private static final int STEP_SECONDS = 10;
  private static final int LONG_CONNECTIONS = 1_000;
  private static final int ECHO_PORT = 7;
  private static final List<Load> LOADS =
      List.of(
          new Load(Kind.SHORT_TCP, 80, 2_000, Long.MAX_VALUE, 10_000),
          new Load(Kind.UDP, 53, 500, Long.MAX_VALUE, 10_000),
          new Load(Kind.SHORT_TCP, 443, 500, Long.MAX_VALUE, 4_000_000));
  private static final String INSTANCE = "fast_failover on";
  private static final String TAKEOVER = "-> MASTER";
  private static final String FLAP = DaemonPair.SECOND_SERVER + ":80 is down";

  private final Run run;
  private final DaemonPair pair;
  private final IdleConnections held;
  private final Verdict verdict = new Verdict();
  private final Map<Director, List<Footprint>> samples = new LinkedHashMap<>();
  private final Map<Director, Integer> pausesAtStart = new HashMap<>();
  private final Switchovers switchovers;

  private EnduranceBench(Run run, DaemonPair pair, IdleConnections held) {
    this.run = run;
    this.pair = pair;
    this.held = held;
    this.switchovers = new Switchovers(run.number(30, 4), this::switchOver);
  }

  /** Prints the verdict, and exits with status 1 if a condition was not met. */
  public static void run(Run run) {
    Verdict verdict;
    try (var pair = new DaemonPair(run, "-XX:MaxRAM=" + Verdict.LIMIT_MB + "m");
        var held = new IdleConnections()) {
      verdict = new EnduranceBench(run, pair, held).measure();
      if (!verdict.isPassed()) {
        run.text("%s", pair.lab.logs(40));
      }
    } catch (Exception e) {
      throw new IllegalStateException("the endurance run broke off: " + e.getMessage(), e);
    }
    verdict.print(run);
    if (!verdict.isPassed()) {
      System.exit(1);
    }
  }

  private static String services(int weight) {
    String flapping =
        """
        delay_loop 1
        real_server %s 80 {
          weight %d
          TCP_CHECK {
            connect_port %d
            connect_timeout 1
            retry 0
          }
        }
        """
            .formatted(DaemonPair.SECOND_SERVER, weight, ECHO_PORT);
    return "lvs_settings {\n  connections 1048576\n}\n"
        + DaemonPair.service(VIP, ECHO_PORT, "TCP")
        + DaemonPair.service(LOAD_VIP, 80, "TCP", flapping)
        + DaemonPair.service(LOAD_VIP, 53, "UDP")
        + DaemonPair.service(LOAD_VIP, 443, "TCP", "persistence_timeout 30");
  }

  private Verdict measure() throws Exception {
    EchoServer.start(pair.server, ECHO_PORT);
    pair.start(INSTANCE, services(1));
    pair.lab.await(
        "BFD to be up",
        () ->
            pair.b.ask("status").get("bfd").items().stream()
                .anyMatch(session -> session.get("state").text().equals("up")));
    held.open(pair.client, new InetSocketAddress(VIP, ECHO_PORT), LONG_CONNECTIONS);
    int takeoversBefore = logged(TAKEOVER).size();
    pair.both()
        .forEach(director -> pausesAtStart.put(director, DaemonPair.pauses(director).size()));
    int steps = run.number(180, 12);
    List<SyntheticClients> clients =
        LOADS.stream().map(load -> new SyntheticClients(pair, load)).toList();
    Thread router = Thread.ofPlatform().daemon().start(() -> followMaster(clients));
    try {
      runSteps(steps);
      verdict.require("the load followed the master", router.isAlive(), "");
    } catch (LabException e) {
      verdict.require("the run reaches its end", false, String.valueOf(e.getMessage()));
    } finally {
      router.interrupt();
      router.join();
      clients.forEach(SyntheticClients::close);
    }
    run.text("%s", String.join("\n", logged(TAKEOVER)));
    switchovers.check(steps, logged(TAKEOVER).size() - takeoversBefore, verdict);
    verdict.require(
        "all long connections are alive", held.allAnswer(), LONG_CONNECTIONS + " opened");
    if (pair.both().stream().allMatch(director -> director.process().alive())) {
      checkLoad(steps, clients.stream().mapToLong(SyntheticClients::opened).sum());
    }
    samples.forEach((director, its) -> {
      verdict.requireWithinLimit(director.host().name(), its);
      // A quick run ends while the JVM still warms up.
      if (!run.quick() && its.size() == steps) {
        verdict.requireLevel(director.host().name(), its.subList(steps / 3, steps));
      }
    });
    return verdict;
  }

  /** A run whose load did not arrive proves nothing. */
  private void checkLoad(int steps, long sent) {
    long planned = LOADS.stream().mapToLong(Load::perSecond).sum() * steps * STEP_SECONDS;
    List<Json> status = pair.both().stream().map(director -> director.ask("status")).toList();
    long scheduled =
        status.stream()
            .flatMap(one -> one.get("services").items().stream())
            .mapToLong(service -> service.get("connections").number())
            .sum();
    verdict.require(
        "the load arrived",
        scheduled >= 0.95 * planned,
        "%,d connections planned, %,d sent, %,d counted".formatted(planned, sent, scheduled));
    List<Long> generations = status.stream().map(one -> one.get("generation").number()).toList();
    verdict.require(
        "the reloads were applied",
        generations.stream().allMatch(n -> n >= 0.9 * steps),
        "generations " + generations);
    int flaps = logged(FLAP).size();
    verdict.require("the server flapped", flaps >= steps / 2, flaps + " times down on both");
  }

  private void runSteps(int steps) {
    long begin = System.nanoTime();
    try (Table table =
        run.table(
            "second",
            "director",
            "connections",
            "entries",
            "heap, MB",
            "resident, MB",
            "maps, MB",
            "threads",
            "descriptors",
            "CPU, s",
            "longest pause, ms")) {
      for (int step = 1; step <= steps; step++) {
        switchovers.atStep(step);
        pair.server.ip(
            "addr", step % 2 == 0 ? "add" : "del", DaemonPair.SECOND_SERVER + "/24", "dev", "eth0");
        pair.configure(INSTANCE, services(1 + step % 3));
        pair.both().forEach(Director::reload);
        if (!held.allAnswer()) {
          throw new LabException("a long connection broke after " + step * STEP_SECONDS + " s");
        }
        Run.pass(
            Duration.ofSeconds((long) step * STEP_SECONDS).minusNanos(System.nanoTime() - begin));
        for (Director director : pair.both()) {
          sample(director, step, table);
        }
      }
    }
  }

  private void sample(Director director, int step, Table table) {
    String scrape = DaemonPair.get(director, "/metrics");
    Footprint now = Footprint.of(director.process());
    samples.computeIfAbsent(director, _ -> new ArrayList<>()).add(now);
    if (step % run.number(6, 2) == 0) {
      table.row(
          step * STEP_SECONDS,
          director.host().name(),
          (long) DaemonPair.metric(scrape, "sluice_service_connections_total"),
          (long) DaemonPair.metric(scrape, "sluice_plane_connections"),
          DaemonPair.metric(scrape, "sluice_heap_used_bytes") / (1 << 20),
          now.resident(),
          now.maps(),
          now.threads(),
          now.descriptors(),
          Usage.of(director.process()).seconds(),
          DaemonPair.pauses(director).stream()
              .skip(pausesAtStart.getOrDefault(director, 0))
              .reduce(0.0, Math::max));
    }
  }

  private Command.Result switchOver(boolean back) {
    return back ? pair.a.verb("switchover", "web", "--back") : pair.a.verb("switchover", "web");
  }

  /** Synthetic clients do not hear gratuitous ARP. */
  private void followMaster(List<SyntheticClients> clients) {
    try {
      while (!Thread.currentThread().isInterrupted()) {
        Director master = pair.b.holds(VIP) ? pair.b : pair.a;
        clients.forEach(each -> each.sendTo(master));
        Run.pass(Duration.ofMillis(100));
      }
    } catch (LabException _) {
      // Interrupted at the end of the run.
    }
  }

  private List<String> logged(String text) {
    return pair.both().stream()
        .flatMap(director -> director.process().log().lines())
        .filter(line -> line.contains(text))
        .sorted()
        .toList();
  }
}
