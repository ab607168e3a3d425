package dev.sluice.bench.load;

import static dev.sluice.bench.rig.DaemonPair.LOAD_VIP;
import static dev.sluice.scenarios.DirectorPair.VIP;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.CpuUsage;
import dev.sluice.bench.rig.DaemonPair;
import dev.sluice.bench.rig.Footprint;
import dev.sluice.bench.rig.SyntheticClients;
import dev.sluice.bench.rig.SyntheticClients.Kind;
import dev.sluice.bench.rig.SyntheticClients.Load;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.sync.EchoServer;
import dev.sluice.bench.sync.IdleConnections;
import dev.sluice.lab.ExternalCommand;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LabException;
import dev.sluice.lab.LenientJson;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The benchmark {@code endurance}: a soak test of half an hour for a pair of real daemons with fast
 * failover, under mixed load. Every ten seconds a server flaps, and both directors are reloaded and
 * scraped. Every five minutes they switch over.
 *
 * <p>The run fails if a long-lived connection breaks, an unplanned failover happens, or memory,
 * threads or file descriptors grow ({@link EnduranceResult}). The steps run on the main thread, and
 * a second thread points the synthetic clients at the current master.
 */
public final class EnduranceBench {
  private static final int STEP_SECONDS = 10;

  /**
   * The JVM compiles a method at its 128th call. At one reload per step, the code of a reload would
   * be compiled in the 22nd minute, and that one increase would look like a leak.
   */
  private static final int WARM_UP_RELOADS = 150;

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

  private final BenchRun run;
  private final DaemonPair pair;
  private final IdleConnections held;
  private final EnduranceResult result = new EnduranceResult();
  private final Map<LabDirector, List<Footprint>> samples = new LinkedHashMap<>();
  private final Map<LabDirector, Integer> pausesAtStart = new HashMap<>();
  private final SwitchoverSchedule switchovers;

  private EnduranceBench(BenchRun run, DaemonPair pair, IdleConnections held) {
    this.run = run;
    this.pair = pair;
    this.held = held;
    this.switchovers = new SwitchoverSchedule(run.fullOrQuick(30, 4), this::switchOver);
  }

  /** Prints the verdict, and exits with status 1 if a condition was not met. */
  public static void run(BenchRun run) {
    EnduranceResult result;
    try (var pair = new DaemonPair(run, "-XX:MaxRAM=" + EnduranceResult.LIMIT_MB + "m");
        var held = new IdleConnections()) {
      result = new EnduranceBench(run, pair, held).measure();
      if (!result.isPassed()) {
        run.text("%s", pair.lab.logs(40));
      }
    } catch (Exception e) {
      throw new IllegalStateException("the endurance run broke off: " + e.getMessage(), e);
    }
    result.print(run);
    if (!result.isPassed()) {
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

  private EnduranceResult measure() throws Exception {
    EchoServer.start(pair.server, ECHO_PORT);
    pair.start(INSTANCE, services(1));
    int warmUps = run.fullOrQuick(WARM_UP_RELOADS, 3);
    warmUp(warmUps);
    pair.lab.await(
        "BFD to be up",
        () ->
            pair.b.query("status").get("bfd").items().stream()
                .anyMatch(session -> session.get("state").text().equals("up")));
    held.open(pair.client, new InetSocketAddress(VIP, ECHO_PORT), LONG_CONNECTIONS);
    int takeoversBefore = logged(TAKEOVER).size();
    pair.both()
        .forEach(director -> pausesAtStart.put(director, DaemonPair.pauses(director).size()));
    int steps = run.fullOrQuick(180, 12);
    List<SyntheticClients> clients =
        LOADS.stream().map(load -> new SyntheticClients(pair, load)).toList();
    Thread router = Thread.ofPlatform().daemon().start(() -> followMaster(clients));
    try {
      runSteps(steps);
      result.require("the load followed the master", router.isAlive(), "");
    } catch (LabException e) {
      result.require("the run reaches its end", false, String.valueOf(e.getMessage()));
    } finally {
      router.interrupt();
      router.join();
      clients.forEach(SyntheticClients::close);
    }
    run.text("%s", String.join("\n", logged(TAKEOVER)));
    switchovers.check(steps, logged(TAKEOVER).size() - takeoversBefore, result);
    result.require(
        "all long connections are alive", held.allRespond(), LONG_CONNECTIONS + " opened");
    if (pair.both().stream().allMatch(director -> director.process().alive())) {
      checkLoad(warmUps, steps, clients.stream().mapToLong(SyntheticClients::opened).sum());
    }
    samples.forEach((director, footprints) -> {
      result.requireWithinLimit(director.host().name(), footprints);
      // A quick run ends while the JVM still warms up.
      if (!run.quick() && footprints.size() == steps) {
        result.requireNoGrowth(director.host().name(), footprints.subList(steps / 3, steps));
      }
    });
    return result;
  }

  private void warmUp(int reloads) {
    for (int round = 1; round <= reloads; round++) {
      reload(round);
      int before = round;
      for (LabDirector director : pair.both()) {
        pair.lab.await(
            "reload " + round,
            () -> DaemonPair.metric(director, "sluice_config_generation") > before);
      }
    }
  }

  private void reload(int round) {
    pair.configure(INSTANCE, services(1 + round % 3));
    pair.both().forEach(LabDirector::reload);
  }

  /** A run whose load did not arrive proves nothing. */
  private void checkLoad(int warmUps, int steps, long sent) {
    long planned = LOADS.stream().mapToLong(Load::perSecond).sum() * steps * STEP_SECONDS;
    List<LenientJson> status =
        pair.both().stream().map(director -> director.query("status")).toList();
    long scheduled =
        status.stream()
            .flatMap(one -> one.get("services").items().stream())
            .mapToLong(service -> service.get("connections").number())
            .sum();
    result.require(
        "the load arrived",
        scheduled >= 0.95 * planned,
        "%,d connections planned, %,d sent, %,d counted".formatted(planned, sent, scheduled));
    List<Long> generations = status.stream().map(one -> one.get("generation").number()).toList();
    result.require(
        "the reloads were applied",
        generations.stream().allMatch(n -> n - warmUps >= 0.9 * steps),
        "generations " + generations);
    int flaps = logged(FLAP).size();
    result.require("the server flapped", flaps >= steps / 2, flaps + " times down on both");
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
        reload(step);
        if (!held.allRespond()) {
          throw new LabException("a long connection broke after " + step * STEP_SECONDS + " s");
        }
        BenchRun.sleep(
            Duration.ofSeconds((long) step * STEP_SECONDS).minusNanos(System.nanoTime() - begin));
        for (LabDirector director : pair.both()) {
          sample(director, step, table);
        }
      }
    }
  }

  private void sample(LabDirector director, int step, Table table) {
    String scrape = DaemonPair.get(director, "/metrics");
    Footprint now = Footprint.of(director.process());
    samples.computeIfAbsent(director, _ -> new ArrayList<>()).add(now);
    if (step % run.fullOrQuick(6, 2) == 0) {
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
          CpuUsage.of(director.process()).seconds(),
          DaemonPair.pauses(director).stream()
              .skip(pausesAtStart.getOrDefault(director, 0))
              .reduce(0.0, Math::max));
    }
  }

  private ExternalCommand.Result switchOver(boolean back) {
    return back
        ? pair.a.runCommand("switchover", "web", "--back")
        : pair.a.runCommand("switchover", "web");
  }

  /**
   * Keeps the synthetic clients pointed at the master, because they do not process gratuitous ARP.
   */
  private void followMaster(List<SyntheticClients> clients) {
    try {
      while (!Thread.currentThread().isInterrupted()) {
        LabDirector master = pair.b.holds(VIP) ? pair.b : pair.a;
        clients.forEach(each -> each.sendTo(master));
        BenchRun.sleep(Duration.ofMillis(100));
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
