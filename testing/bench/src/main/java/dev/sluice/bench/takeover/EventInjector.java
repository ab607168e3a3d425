package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.takeover.Series.Action;
import dev.sluice.bench.takeover.Series.Step;
import dev.sluice.bench.takeover.Timeline.Condition;
import dev.sluice.lab.Await;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LenientJson;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Injects the events of the pairwise test, such as a power cut, a switchover or a server restart,
 * into a pair of real daemons. It records in the {@link Timeline} when each disturbance begins and
 * ends, so that failures can be explained later. {@link SeriesRun} calls it on the test's thread,
 * and each call blocks until the event has had its effect.
 */
final class EventInjector {
  private static final Duration DEADLINE = Duration.ofSeconds(40);
  private static final Duration SERVER_RESTART = Duration.ofMillis(1500);

  /** A status costs the daemons time, which the clients might notice. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /**
   * The nftables rules for packet loss. SYN-ACKs are dropped more often, because many bugs need a
   * slow handshake.
   */
  private static final String LOSS =
      """
      add table inet loss
      add chain inet loss through { type filter hook forward priority 0; }
      add rule inet loss through numgen random mod 100 < 1 drop
      add rule inet loss through tcp flags & (syn | ack) == syn | ack numgen random mod 100 < 15 drop
      """;

  private final Network network;
  private final PairController pair;
  private final ServerFarm servers;
  private final Timeline timeline;

  /** The event that the next return takes back. */
  private Action absence = Action.COLD_START;

  EventInjector(Network network, PairController pair, ServerFarm servers, Timeline timeline) {
    this.network = network;
    this.pair = pair;
    this.servers = servers;
    this.timeline = timeline;
  }

  /** Starts both directors, for a piece that begins in the middle of a series. */
  void startBoth() {
    pair.master.start();
    pair.backup.start();
    awaitReady();
  }

  void beginLoss() {
    timeline.begin(Condition.PACKET_LOSS, 0, System.nanoTime());
    network.router.exec("nft", LOSS);
  }

  void endLoss() {
    network.router.exec("nft", "delete table inet loss");
    timeline.end(Condition.PACKET_LOSS);
  }

  /** Applies an event, and waits until the VIPs are on the expected director. */
  void apply(Step step) {
    int subject = step.subject();
    LabDirector director = subject == 1 ? pair.master : pair.backup;
    String server = ClusterFile.serverName(subject);
    switch (step.action()) {
      case COLD_START -> {
        switchOff(pair.backup, 2);
        director.start();
        await("lb1 to take the VIPs", () -> pair.holdsAll(director));
      }
      case POWER_CUT, KILL, STOP -> end(director, step);
      case RETURN -> restore(director, subject);
      case FREEZE, PAUSE -> suspend(director, step);
      case SWITCHOVER -> {
        begin(Condition.VIPS_MOVE);
        pair.switchOver();
        timeline.end(Condition.VIPS_MOVE);
      }
      case SWITCHOVER_BACK -> {
        begin(Condition.VIPS_MOVE);
        pair.switchBack();
        timeline.end(Condition.VIPS_MOVE);
        awaitReady();
      }
      case RELOAD -> {
        pair.reload();
        awaitReady();
      }
      case DRAIN -> {
        begin(Condition.SERVER_DRAINED);
        PairController.command(pair.master, "drain", "real", server);
      }
      case UNDRAIN -> {
        PairController.command(pair.master, "undrain", "real", server);
        awaitReady();
      }
      case SERVER_RESTART -> restartServers(subject);
    }
  }

  private void end(LabDirector director, Step step) {
    absence = step.action();
    boolean master = director.equals(pair.master);
    if (master) {
      begin(Condition.VIPS_MOVE);
    }
    if (absence != Action.STOP) {
      begin(Condition.DIRECTOR_CUT_OFF);
    }
    if (absence == Action.POWER_CUT) {
      switchOff(director, step.subject());
    }
    if (absence == Action.KILL) {
      director.process().kill();
    } else {
      director.process().signal("TERM");
    }
    if (master) {
      await("lb2 to take over", () -> pair.holdsAll(pair.backup));
      timeline.end(Condition.VIPS_MOVE);
    }
    // After a power cut the director is isolated, so nobody notices its stop, which removes the
    // addresses and the data plane.
    await("the daemon to end", () -> !director.process().alive());
  }

  /** Silences a director's machine, and ends the server on it. */
  private void switchOff(LabDirector director, int number) {
    int local = ServerFarm.idOf(number, true);
    timeline.begin(Condition.SERVER_DOWN, local, System.nanoTime());
    network.isolate(director.host());
    servers.kill(local, true);
  }

  private void restore(LabDirector director, int subject) {
    if (absence == Action.POWER_CUT || absence == Action.COLD_START) {
      // A stop leaves the VIPs of a director's own server on its loopback, but a boot does not.
      for (Family family : network.families) {
        String vips = family.withLength(family.front + 0);
        director.host().ip(family.option(), "addr", "flush", "dev", "lo", "to", vips);
      }
      network.readmit(director.host());
      servers.start(ServerFarm.idOf(subject, true));
    }
    timeline.end(Condition.DIRECTOR_CUT_OFF);
    director.start();
    if (director.equals(pair.master)) {
      awaitPreemption();
    }
    awaitReady();
  }

  /** Watches lb2, as a killed daemon leaves its addresses on lb1. */
  private void awaitPreemption() {
    long[] lastUnmoved = {System.nanoTime()};
    await(
        "lb1 to preempt",
        () -> {
          long now = System.nanoTime();
          boolean unmoved = pair.holdsAll(pair.backup);
          if (unmoved) {
            lastUnmoved[0] = now;
          }
          return !unmoved;
        });
    timeline.begin(Condition.VIPS_MOVE, 0, lastUnmoved[0]);
    await("lb1 to be the only master", pair::hasOnlyFirstMaster);
    timeline.end(Condition.VIPS_MOVE);
  }

  /** Stops the daemon for a moment; in a pause, its machine is also silent. */
  private void suspend(LabDirector director, Step step) {
    boolean wholeHost = step.action() == Action.PAUSE;
    boolean master = director.equals(pair.master);
    if (master) {
      begin(Condition.VIPS_MOVE);
    }
    if (wholeHost) {
      begin(Condition.DIRECTOR_CUT_OFF);
      int local = ServerFarm.idOf(step.subject(), true);
      timeline.begin(Condition.SERVER_DOWN, local, System.nanoTime());
      network.isolate(director.host());
    }
    director.process().signal("STOP");
    long resumeNanos = System.nanoTime() + PairController.FREEZE.toNanos();
    if (master) {
      await("lb2 to take over", () -> pair.holdsAll(pair.backup));
      timeline.end(Condition.VIPS_MOVE);
    }
    BenchRun.sleep(Duration.ofNanos(Math.max(0, resumeNanos - System.nanoTime())));
    if (wholeHost) {
      network.readmit(director.host());
    }
    director.process().signal("CONT");
    timeline.end(Condition.DIRECTOR_CUT_OFF);
    if (master) {
      awaitPreemption();
    }
    awaitReady();
  }

  /** Restarts the first or second server of all services, wherever it runs. */
  private void restartServers(int number) {
    List<Integer> ids = List.of(ServerFarm.idOf(number, false), ServerFarm.idOf(number, true));
    for (int id : ids) {
      timeline.begin(Condition.SERVER_DOWN, id, System.nanoTime());
      servers.kill(id, false);
    }
    BenchRun.sleep(SERVER_RESTART);
    ids.forEach(servers::start);
    awaitReady();
  }

  private void begin(Condition condition) {
    timeline.begin(condition, 0, System.nanoTime());
  }

  /** Waits until lb1 is master, lb2 could take over, and both use all servers. */
  private void awaitReady() {
    await(
        "lb1 to be the only master, with a backup in sync and all servers up",
        () -> {
          BenchRun.sleep(POLL_INTERVAL);
          return pair.isReady() && usesAllServers(pair.backup) && usesAllServers(pair.master);
        });
    timeline.end(Condition.SERVER_DOWN, Condition.SERVER_DRAINED);
  }

  private static boolean usesAllServers(LabDirector director) {
    List<LenientJson> reals =
        director.query("status").get("services").items().stream()
            .flatMap(service -> service.get("reals").items().stream())
            .toList();
    return !reals.isEmpty() && reals.stream().allMatch(EventInjector::isInUse);
  }

  private static boolean isInUse(LenientJson real) {
    return real.get("state").text().equals("up")
        && !real.get("paused").present()
        && !real.get("drain").present();
  }

  private void await(String what, BooleanSupplier condition) {
    Duration _ = Await.until(what, DEADLINE, condition);
  }
}
