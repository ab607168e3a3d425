package dev.sluice.bench.control;

import dev.sluice.bench.rig.Lan;
import dev.sluice.bench.rig.ManyServices;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.lab.Command;
import dev.sluice.lab.ConfigBlocks;
import dev.sluice.lab.Director;
import dev.sluice.lab.Host;
import dev.sluice.lab.LabException;
import dev.sluice.lab.Probe;
import dev.sluice.lab.WebServer;
import dev.sluice.linux.NetworkNamespace;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * Changes by HTTP among ten thousand services, and a scrape of them; then requests that clients
 * send while servers are drained and the addresses change directors.
 */
public final class ControlBench {
  private static final int PORT = 9180;
  private static final int SERVICES = 10_000;
  private static final Duration PACE = Duration.ofMillis(100);

  private ControlBench() {}

  /** Measures the answers to single changes, and to scrapes. */
  public static void changes(Run run) {
    var many = new ManyServices(SERVICES, false);
    try (Lan lan = new Lan();
        Table table = run.figures("%,d services of 10 servers".formatted(SERVICES))) {
      Host host = routed(lan.host("a", 1));
      Director director =
          Director.sluice(host, run.launcher(), many.text(1))
              .options("--api", "127.0.0.1:" + PORT)
              .start();
      lan.lab.await(
          "the last service",
          () -> director.verb("ipvsadm", "-Ln", "-t", many.lastVip() + ":80").status() == 0);
      String token = token(director);
      Run.pass(Duration.ofSeconds(5));
      var took = new ArrayList<Double>();
      for (int i = 0; i < run.number(200, 50); i++) {
        Run.pass(PACE);
        String body =
            "{\"changes\":[{\"operation\":\"set\",\"service\":\"%s:80\",\"weight\":%d}]}"
                .formatted(many.lastVip(), 2 + i % 5);
        took.add(ask(host, "POST /api/v1/changes", token, body, "\"refused\":null"));
      }
      table.row("a weight in force, over HTTP, ms", Spread.of(took));
      table.row("the same, p10..p90, ms", Spread.inner(took));
      took.clear();
      for (int i = 0; i < run.number(10, 3); i++) {
        took.add(ask(host, "GET /metrics", token, "", "sluice_"));
      }
      table.row("a scrape, ms", Spread.of(took));
    }
  }

  /**
   * Measures changes with {@code share_changes}: the answer comes when both planes have the table.
   */
  public static void shared(Run run) {
    var many = new ManyServices(SERVICES, false);
    try (Lan lan = new Lan();
        Table table =
            run.figures("two directors, %,d services of 10 servers".formatted(SERVICES))) {
      Path key = lan.lab.folder("key").resolve("sync.key");
      String file =
          ConfigBlocks.connectionSync(key, lan.address(1), lan.address(2))
                  .replace("}", "  share_changes\n}")
              + many.text(1);
      Host host = routed(lan.host("a", 1));
      Director a =
          Director.sluice(host, run.launcher(), file).options("--api", "127.0.0.1:" + PORT);
      Director b = Director.sluice(routed(lan.host("b", 2)), run.launcher(), file);
      String _ = a.verb("sync-key", key.toString()).orThrow();
      a.start();
      b.start();
      lan.lab.await(
          "both to be in sync",
          () ->
              a.verb("drain", "service", many.lastVip(), "--dry-run").out().contains("also on")
                  && b.verb("ipvsadm", "-Ln", "-t", many.lastVip() + ":80").status() == 0);
      String token = token(a);
      Run.pass(Duration.ofSeconds(5));
      var weights = new ArrayList<Double>();
      var drains = new ArrayList<Double>();
      for (int i = 0; i < run.number(200, 50); i++) {
        weights.add(
            sharedChange(
                host,
                token,
                "\"set\",\"service\":\"%s:80\",\"weight\":%d"
                    .formatted(many.lastVip(), 2 + i % 5)));
        drains.add(
            sharedChange(
                host,
                token,
                "\"%s\",\"real\":\"10.96.128.1\"".formatted(i % 2 == 0 ? "drain" : "undrain")));
      }
      table.row("a weight active on both, by HTTP, ms", Spread.of(weights));
      table.row("a drain or undrain in all services active on both, ms", Spread.of(drains));
    }
  }

  private static double sharedChange(Host host, String token, String operation) {
    Run.pass(PACE);
    String body = "{\"changes\":[{\"operation\":" + operation + "}]}";
    return ask(host, "POST /api/v1/changes", token, body, "\"state\":\"applied\"");
  }

  private static Host routed(Host host) {
    host.ip("route", "add", "local", ManyServices.VIPS, "dev", "lo");
    host.ip("route", "add", ManyServices.NEAR, "dev", "eth0");
    host.ip("route", "add", ManyServices.FAR, "dev", "eth0");
    return host;
  }

  private static String token(Director director) {
    Command.Result made = director.verb("token", "make", "bench", "--admin");
    return made.orThrow().strip().lines().toList().getLast().strip();
  }

  /** Sends a request from this machine to itself; answers the milliseconds until the end of it. */
  private static double ask(Host host, String line, String token, String body, String expected) {
    long begin = System.nanoTime();
    try (Socket socket =
        NetworkNamespace.in(
            host.namespaceFile(), () -> new Socket(InetAddress.ofLiteral("127.0.0.1"), PORT))) {
      String request =
          "%s HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\nAuthorization: Bearer %s\r\n"
                  .formatted(line, token)
              + "Content-Length: %d\r\n\r\n%s".formatted(body.length(), body);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      byte[] answer = socket.getInputStream().readAllBytes();
      double took = Run.millisSince(begin);
      String text = new String(answer, StandardCharsets.UTF_8);
      if (!text.startsWith("HTTP/1.1 200") || !text.contains(expected)) {
        throw new LabException(line + ": " + text.substring(0, Math.min(400, text.length())));
      }
      return took;
    } catch (LabException e) {
      throw e;
    } catch (Exception e) {
      throw new LabException(line + ": " + e.getMessage());
    }
  }

  /** Counts the requests that fail while an operator works. */
  public static void moves(Run run) {
    try (Lan lan = new Lan();
        Table table =
            run.table(
                "while clients ask without a pause", "times", "requests", "a second", "failed")) {
      String vip = lan.vip(100);
      Host client = lan.host("client", 9);
      for (int i = 1; i <= 2; i++) {
        var _ = WebServer.start(lan.host("web0" + i, 10 + i).hideVip(vip), 80, 0);
      }
      Path key = lan.lab.folder("key").resolve("sync.key");
      Director a = Director.sluice(lan.host("a", 1), run.launcher(), pair(lan, 150, key));
      Director b = Director.sluice(lan.host("b", 2), run.launcher(), pair(lan, 100, key));
      String _ = a.verb("sync-key", key.toString()).orThrow();
      a.start();
      b.start();
      a.awaitMaster("web", vip);
      b.awaitInStep();
      for (int i = 1; i <= 2; i++) {
        a.awaitReal(lan.address(10 + i), "up");
        b.awaitReal(lan.address(10 + i), "up");
      }
      Probe probe = Probe.start(client, new Probe.Plan(vip, 80, "/", 0, 10_000, 0));
      Probe other = Probe.start(client, new Probe.Plan(vip, 80, "/", 0, 10_000, 0));
      List<Probe> probes = List.of(probe, other);
      int times = run.number(20, 3);
      row(
          table,
          "drain and undrain",
          times,
          probes,
          i -> {
            String real = lan.address(11 + i % 2);
            String _ = a.verb("drain", "real", real, "--wait").orThrow();
            String _ = a.verb("undrain", "real", real).orThrow();
          });
      row(
          table,
          "switchover and back",
          times,
          probes,
          _ -> {
            String _ = a.verb("switchover", "web").orThrow();
            b.awaitMaster("web", vip);
            String _ = a.verb("switchover", "web", "--back").orThrow();
            a.awaitMaster("web", vip);
            a.awaitInStep();
            b.awaitInStep();
          });
    }
  }

  private static String pair(Lan lan, int priority, Path key) {
    return ConfigBlocks.connectionSync(key, lan.address(1), lan.address(2))
        + ConfigBlocks.instance(priority, "1", lan.vip(100) + "/16")
        + ConfigBlocks.service(
            lan.vip(100), "DR", "TCP_CHECK {\n    }", lan.address(11), lan.address(12));
  }

  private static void row(
      Table table, String what, int times, List<Probe> probes, IntConsumer work) {
    long begin = System.nanoTime();
    for (int i = 0; i < times; i++) {
      work.accept(i);
      Run.pass(PACE);
    }
    double seconds = Run.millisSince(begin) / 1000;
    int requests = 0;
    int failed = 0;
    for (Probe probe : probes) {
      Probe.Summary summary = probe.summary(begin);
      requests += summary.requests();
      failed += summary.failed();
    }
    table.row(what, times, requests, Math.round(requests / seconds), failed);
  }
}
