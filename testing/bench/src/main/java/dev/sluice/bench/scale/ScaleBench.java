package dev.sluice.bench.scale;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.CpuUsage;
import dev.sluice.bench.rig.Lan;
import dev.sluice.bench.rig.ManyServices;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.lab.Await;
import dev.sluice.lab.HttpTrafficProbe;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.LabWebServer;
import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The benchmarks {@code scale-large} and {@code scale-checked}: one real daemon with 10,000 virtual
 * servers of ten real servers each. They measure:
 *
 * <ul>
 *   <li>the time until a client of the last service is served, after a start and after a reload
 *       that changes one weight;
 *   <li>the time of each command that lists all services;
 *   <li>memory and CPU time when idle;
 *   <li>the longest gap between VRRP adverts, which are due every 10 ms.
 * </ul>
 */
public final class ScaleBench {
  private static final Duration IDLE_PERIOD = Duration.ofSeconds(10);

  /** The listing commands that are timed. */
  private static final List<String> COMMANDS =
      List.of(
          "status",
          "status --json",
          "metrics",
          "ipvsadm -Ln",
          "ipvsadm -Ln --stats",
          "ipvsadm -Sn");

  private final BenchRun run;
  private final ManyServices many;
  private final Lan lan;
  private final LabDirector director;
  private final HttpTrafficProbe probe;
  private final Path ipvsadm;

  private ScaleBench(BenchRun run, ManyServices many, Lan lan) {
    this.run = run;
    this.many = many;
    this.lan = lan;
    LabHost client = lan.host("client", 9);
    client.ip("route", "add", ManyServices.VIPS, "via", lan.address(1));
    LabHost web = lan.host("web", 11);
    for (String network : List.of(ManyServices.VIPS, ManyServices.NEAR, ManyServices.FAR)) {
      web.ip("route", "add", "local", network, "dev", "lo");
    }
    var _ = LabWebServer.start(web, 80, 100);
    LabHost host = lan.host("a", 1);
    host.sysctl("net.ipv4.ip_forward", "1");
    host.ip("route", "add", "local", ManyServices.VIPS, "dev", "lo");
    host.ip("route", "add", ManyServices.NEAR, "dev", "eth0");
    host.ip("route", "add", ManyServices.FAR, "via", lan.address(11));
    director = LabDirector.sluice(host, run.launcher(), configuration(1));
    probe =
        HttpTrafficProbe.start(
            client, new HttpTrafficProbe.Plan(many.lastVip(), 80, "/", 20, 500, 0));
    ipvsadm = link(lan.lab, run.launcher());
  }

  private String configuration(int lastWeight) {
    return ConfigBlocks.instance(200, "0.01", "10.99.0.100/16") + many.text(lastWeight);
  }

  /** Measures 10,000 services without checks. */
  public static void large(BenchRun run) {
    measure(run, new ManyServices(10_000, false));
  }

  /** Measures 10,000 services with a check for each real server. */
  public static void checked(BenchRun run) {
    measure(run, new ManyServices(10_000, true));
  }

  private static void measure(BenchRun run, ManyServices many) {
    try (Lan lan = new Lan();
        Table table =
            run.figures(
                "%,d services of %d servers, %s"
                    .formatted(
                        many.services(),
                        ManyServices.REALS,
                        many.checked() ? "each checked" : "unchecked"))) {
      var bench = new ScaleBench(run, many, lan);
      table.row("in force after a start, ms", bench.starts());
      bench.measureIdle(table);
      table.row("one weight in force after a reload, ms", bench.reloads());
      bench.measureCommands(table);
      bench.director.process().terminate(Lab.AWAIT_TIMEOUT);
    }
  }

  private Spread starts() {
    List<Double> took = new ArrayList<>();
    for (int i = 0; i < run.fullOrQuick(3, 1); i++) {
      if (i > 0) {
        director.process().terminate(Lab.AWAIT_TIMEOUT);
      }
      long begin = System.nanoTime();
      director.start();
      took.add(millisUntilAnswered(begin));
    }
    return Spread.of(took);
  }

  private double millisUntilAnswered(long begin) {
    HttpTrafficProbe.Sample first =
        Await.value(
            "an answer",
            Lab.AWAIT_TIMEOUT,
            () -> probe.samples(begin).stream().filter(HttpTrafficProbe.Sample::ok).findFirst(),
            director.process()::log);
    return (first.endNanos() - begin) / 1e6;
  }

  /** The last service loses its only server with a weight, and gets it back. */
  private Spread reloads() {
    List<Double> took = new ArrayList<>();
    for (int i = 0; i < run.fullOrQuick(3, 1); i++) {
      director.configure(configuration(0));
      director.reload();
      lan.lab.await(
          "a client that is refused",
          () ->
              !probe.samples(System.nanoTime() - 100_000_000L).stream()
                  .allMatch(HttpTrafficProbe.Sample::ok));
      BenchRun.sleep(Duration.ofSeconds(2));
      director.configure(configuration(1));
      long begin = System.nanoTime();
      director.reload();
      took.add(millisUntilAnswered(begin));
    }
    return Spread.of(took);
  }

  private void measureIdle(Table table) {
    BenchRun.sleep(IDLE_PERIOD);
    CpuUsage before = CpuUsage.of(director.process());
    long begin = System.nanoTime();
    BenchRun.sleep(IDLE_PERIOD);
    double seconds = CpuUsage.of(director.process()).since(before).seconds();
    table.row("processor time at rest, ms a second", seconds * 1e6 / BenchRun.millisSince(begin));
    table.row("proportional set size, MB", CpuUsage.megabytes(director.process()));
    table.row("longest gap between adverts at rest, ms", gap(begin));
  }

  private void measureCommands(Table table) {
    long begin = System.nanoTime();
    for (String command : COMMANDS) {
      List<Double> took = new ArrayList<>();
      long bytes = 0;
      for (int i = 0; i < run.fullOrQuick(3, 1); i++) {
        long at = System.nanoTime();
        bytes = runCommand(command);
        took.add(BenchRun.millisSince(at));
      }
      table.row(
          String.format(Locale.ROOT, "%s, ms (%.1f MB)", command, bytes / 1e6), Spread.of(took));
    }
    table.row("longest gap between adverts meanwhile, ms", gap(begin));
    long together = System.nanoTime();
    // As when several people and programs look at the same moment.
    COMMANDS.stream()
        .map(command -> Thread.ofPlatform().start(() -> runCommand(command)))
        .toList()
        .forEach(ScaleBench::join);
    table.row("the same, all asked at once, ms", gap(together));
  }

  private static void join(Thread thread) {
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Asks as {@code sluice metrics | wc -c} does, and returns the number of bytes. */
  private long runCommand(String command) {
    List<String> line = new ArrayList<>(List.of("sh", "-c", "\"$@\" | wc -c", "sh", "env"));
    line.add("SLUICE_RUNTIME_DIR=" + director.runtimeDirectory());
    boolean ofIpvsadm = command.startsWith("ipvsadm ");
    line.add((ofIpvsadm ? ipvsadm : run.launcher()).toString());
    line.addAll(List.of(command.replaceFirst("^ipvsadm ", "").split(" ", -1)));
    return Long.parseLong(director.host().exec(line.toArray(String[]::new)).strip());
  }

  private static Path link(Lab lab, Path launcher) {
    Path link = lab.folder("bin").resolve("ipvsadm");
    try {
      return Files.createSymbolicLink(link, launcher);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String gap(long begin) {
    return String.format(
        Locale.ROOT,
        "%.1f (of %d)",
        lan.maxAdvertGapMillis(1, begin),
        lan.adverts(1, begin).size());
  }
}
