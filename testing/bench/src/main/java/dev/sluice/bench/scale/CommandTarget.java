package dev.sluice.bench.scale;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.CpuUsage;
import dev.sluice.bench.rig.DaemonPair;
import dev.sluice.bench.rig.Footprint;
import dev.sluice.bench.rig.Lan;
import dev.sluice.bench.rig.ManyServices;
import dev.sluice.bench.rig.SyntheticClients;
import dev.sluice.lab.Await;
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
import java.util.Objects;

/** One build's daemon in a lab of its own, on which {@link CommandBench} times commands. */
final class CommandTarget implements AutoCloseable {
  private static final int CONNECTIONS_PER_SECOND = 60_000;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** Prints the exit status, and the seconds that have elapsed, in user mode and in the kernel. */
  private static final String TIMER =
      "cd \"$0\"; TIMEFORMAT='%3R %3U %3S'; { time \"$@\" >/dev/null 2>&1; echo $?; } 2>&1";

  /**
   * One run of a command.
   *
   * @param cpuMillis the CPU time of the command and of the daemon
   */
  record Call(double millis, double cpuMillis, int status) {}

  private final Lan lan = new Lan();
  private final Path launcher;
  private final LabDirector director;
  private final Path folder;
  private String token = "";

  CommandTarget(Path launcher, VariedServices file, String advertSeconds) {
    this.launcher = launcher;
    LabHost web = lan.host("web", 11);
    web.ip("route", "add", "local", ManyServices.NEAR, "dev", "lo");
    web.ip("route", "add", "local", ManyServices.FAR, "dev", "lo");
    var _ = LabWebServer.start(web, 80, 100);
    LabHost host = lan.host("a", 1);
    host.sysctl("net.ipv4.ip_forward", "1");
    host.ip("route", "add", "local", ManyServices.VIPS, "dev", "lo");
    host.ip("route", "add", ManyServices.NEAR, "dev", "eth0");
    host.ip("route", "add", ManyServices.FAR, "via", lan.address(11));
    String head =
        ConfigBlocks.instance(200, advertSeconds, "10.99.0.100/16")
            + "api {\n  listen 127.0.0.1:9180\n}\n";
    director = LabDirector.sluice(host, launcher, head + file.text(1));
    folder = Objects.requireNonNull(director.configurationFile().getParent());
    director.environment(
        "SLUICE_JAVA_OPTS",
        "-Xlog:gc:file=%s %s"
            .formatted(
                director.configurationFile().resolveSibling("gc.log"),
                System.getenv().getOrDefault("SLUICE_JAVA_OPTS", "")));
    try {
      Files.copy(director.configurationFile(), folder.resolve("a.conf"));
      Files.writeString(folder.resolve("b.conf"), head + file.text(2));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts the daemon, and returns the milliseconds until it has its services. */
  double start() {
    double millis =
        BenchRun.millis(() -> director.start().process().awaitLog("services added", TIMEOUT));
    token = director.runCommand("token", "create", "bench", "--admin").orThrow().strip();
    return millis;
  }

  /** Starts to open connections that stay in the table. */
  SyntheticClients connect(int count) {
    Await.until("the VIP", TIMEOUT, () -> director.holds("10.99.0.100"));
    return new SyntheticClients(
        lan.segment,
        List.of(director),
        VariedServices.VIP,
        new SyntheticClients.Load(
            SyntheticClients.Kind.OPEN_TCP, 80, CONNECTIONS_PER_SECOND, count, count));
  }

  double connections() {
    return DaemonPair.metric(director, "sluice_plane_connections");
  }

  /** Runs {@code sluice} with these words, or gets a route of the HTTP API. */
  Call call(String words) {
    List<String> line = new ArrayList<>(List.of("env", "LC_ALL=C"));
    line.add("SLUICE_RUNTIME_DIR=" + director.runtimeDirectory());
    line.addAll(List.of("bash", "-c", TIMER, folder.toString()));
    if (words.startsWith("/")) {
      line.addAll(List.of("curl", "-sf", "--noproxy", "*", "-H", "Authorization: Bearer " + token));
      line.add("http://127.0.0.1:9180" + words);
    } else {
      line.add(launcher.toString());
      line.addAll(List.of(words.split(" ", -1)));
    }
    CpuUsage before = CpuUsage.of(director.process());
    String[] out = director.host().exec(line.toArray(String[]::new)).strip().split("\\s+", -1);
    double daemon = CpuUsage.of(director.process()).since(before).seconds();
    return new Call(
        1e3 * Double.parseDouble(out[0]),
        1e3 * (Double.parseDouble(out[1]) + Double.parseDouble(out[2]) + daemon),
        Integer.parseInt(out[3]));
  }

  double residentMegabytes() {
    return Footprint.of(director.process()).resident();
  }

  double maxAdvertGapMillis(long since) {
    return lan.maxAdvertGapMillis(1, since);
  }

  /** Returns the garbage collector's pauses so far, in milliseconds. */
  List<Double> pauses() {
    return DaemonPair.pauses(director);
  }

  @Override
  public void close() {
    lan.close();
  }
}
