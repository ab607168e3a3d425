package dev.sluice.bench.sync;

import static dev.sluice.lab.Fabric.VIP;

import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.rig.TunnelEnd;
import dev.sluice.lab.Bird;
import dev.sluice.lab.Command;
import dev.sluice.lab.ConfigBlocks;
import dev.sluice.lab.Director;
import dev.sluice.lab.Fabric;
import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabProcess;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.scenarios.Frr;
import dev.sluice.sync.key.KeyChange;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * Directors side by side behind a router: how soon the router's kernel follows an order or a power
 * cut, and how many of 10,000 connections it costs when one of three directors goes. Root.
 */
public final class FabricBench {
  private static final int BFD_MILLIS = 100;
  private static final String SLOPPY = "lvs_settings {\n sloppy_tcp 1\n schedule_icmp 1\n}\n";

  /** Longer than a look of connection_sync, and than any pause of a routing daemon. */
  private static final Duration REST = Duration.ofMillis(500);

  /** What happens to connections between their start and the end of a director. */
  private enum Case {
    UNCHANGED("the same servers, not shared"),
    TUNNELS("the same servers through tunnels, not shared"),
    BY_TABLE("the same servers, with connection_sync"),
    CHANGED("after a fourth server came, not shared"),
    SHARED("after a fourth server came, with connection_sync");

    private final String words;

    Case(String words) {
      this.words = words;
    }
  }

  private FabricBench() {}

  /** Prints the figures. */
  public static void run(Run run) {
    run(run, run.number(3, 1));
  }

  /** Prints how soon a router follows an order, a part of {@link #run}. */
  public static void routes(Run run) {
    run(run, 0);
  }

  private static void run(Run run, int rounds) {
    var figures = new Figures();
    try (Table table = run.figures("what")) {
      orders(run, false, figures);
      if (Frr.installed("bgpd")) {
        orders(run, true, figures);
      }
      for (int i = 0; i < rounds; i++) {
        for (Case of : Case.values()) {
          losses(run, of, figures);
        }
        SitesBench.measure(run, figures);
      }
      figures.rows(table);
    } catch (Exception e) {
      throw new IllegalStateException("the measurement failed: " + e.getMessage(), e);
    }
  }

  private static void orders(Run run, boolean frr, Figures figures) throws Exception {
    try (Lab lab = Lab.open()) {
      var fabric = new Fabric(lab, run.launcher(), 10 * BFD_MILLIS);
      String services = SLOPPY + service("DR");
      Director ordered = director(run, fabric, 11, frr, services);
      Director _ = director(run, fabric, 12, false, services);
      fabric.awaitNextHops(VIP, 11, 12);
      LabProcess routes = monitor(fabric.router());
      for (int i = -4; i < run.number(40, 6); i++) {
        Run.pass(REST);
        boolean back = i % 2 != 0;
        int before = routes.log().length();
        Instant sent = order(ordered, back);
        Instant routed = nextRoute(lab, routes, before);
        String to = " to the router's kernel, " + (frr ? "FRR" : "BIRD") + ", ms";
        if (i >= 0) {
          figures.add("from an order" + to, millis(sent, routed));
        }
        if (i >= 0 && !back) {
          // The daemon notes when it decided to drain, before it does anything for that.
          String noted = Files.readString(ordered.runtimeDirectory().resolve("drained")).strip();
          figures.add("from the decision" + to, millis(Instant.parse(noted), routed));
        }
      }
    }
  }

  /** As {@code drain director --force} gives it, without the start of a command; returns when. */
  private static Instant order(Director to, boolean back) throws Exception {
    String line =
        "{\"verb\":\"director\",\"director\":{\"back\":%b,\"force\":true}}\n".formatted(back);
    var socket = UnixDomainSocketAddress.of(to.runtimeDirectory().resolve("control.sock"));
    return NetworkNamespace.in(
        to.host().namespaceFile(),
        () -> {
          try (var channel = SocketChannel.open(socket)) {
            Instant sent = Instant.now();
            channel.write(StandardCharsets.UTF_8.encode(line));
            if (channel.read(ByteBuffer.allocate(4096)) < 0) {
              throw new IOException("the order got no answer");
            }
            return sent;
          }
        });
  }

  static LabProcess monitor(Host router) {
    LabProcess routes =
        router.start("monitor", List.of("ip", "-ts", "monitor", "route"), Map.of("TZ", "UTC"));
    Run.pass(REST);
    return routes;
  }

  /** Milliseconds from the moment that a cause returns to the router's next route for the VIP. */
  static double untilRoute(Lab lab, LabProcess routes, Callable<Instant> cause) throws Exception {
    int before = routes.log().length();
    Instant began = cause.call();
    return millis(began, nextRoute(lab, routes, before));
  }

  private static double millis(Instant from, Instant to) {
    return Duration.between(from, to).toNanos() / 1e6;
  }

  /** The time of the first route for the VIP behind so many characters of the monitor's log. */
  private static Instant nextRoute(Lab lab, LabProcess routes, int before) {
    lab.await("the router's route", () -> routes.log().indexOf(VIP, before) >= 0);
    String log = routes.log();
    int stamp = log.lastIndexOf('[', log.indexOf(VIP, before)) + 1;
    var at = LocalDateTime.parse(log.substring(stamp, log.indexOf(']', stamp)));
    return at.toInstant(ZoneOffset.UTC);
  }

  private static void losses(Run run, Case of, Figures figures) throws Exception {
    int count = run.number(10_000, 1_000);
    String lost = "of %,d connections, lost ".formatted(count);
    try (Lab lab = Lab.open();
        var held = new HeldConnections()) {
      var fabric = new Fabric(lab, run.launcher(), BFD_MILLIS);
      for (int number = 21; number <= 24; number++) {
        Host server = fabric.join("web" + number, number).hideVip(VIP);
        if (of == Case.TUNNELS) {
          TunnelEnd.at(server, run.root());
        }
        LabProcess _ = EchoServer.start(server, 80);
      }
      String rest = SLOPPY + service(of == Case.TUNNELS ? "TUN" : "DR");
      boolean shares = of == Case.SHARED || of == Case.BY_TABLE;
      if (shares) {
        Path key = lab.folder("key").resolve("sync.key");
        KeyChange.make(key);
        rest += ConfigBlocks.connectionSync(key, "192.0.2.11", "192.0.2.12", "192.0.2.13");
      }
      List<Director> directors = new ArrayList<>();
      for (int number = 11; number <= 13; number++) {
        directors.add(director(run, fabric, number, false, rest));
      }
      fabric.awaitNextHops(VIP, 11, 12, 13);
      if (shares) {
        directors.forEach(
            one -> lab.await("the tables", () -> one.process().log().contains("are not shared")));
        // For two seconds after an announcement has begun, all connections are shared.
        Run.pass(Duration.ofSeconds(3));
      }
      held.open(fabric.client(), new InetSocketAddress(VIP, 80), count);
      if (of == Case.CHANGED || of == Case.SHARED) {
        directors.forEach(one -> verb(one, "add", "real", "192.0.2.24:80", "--service", VIP));
      }
      LabProcess routes = monitor(fabric.router());
      fabric.awaitNextHops(VIP, 11, 12, 13);
      if (shares) {
        Run.pass(REST.multipliedBy(4));
        figures.add(
            "of %,d connections, sent to a peer: ".formatted(count) + of.words, sent(directors));
      }
      double noticed =
          untilRoute(
              lab,
              routes,
              () -> {
                fabric.inside().isolate(directors.getFirst().host());
                return Instant.now();
              });
      figures.add("from a power cut to the router's kernel, BFD 3 x 100 ms, ms", noticed);
      fabric.awaitNextHops(VIP, 12, 13);
      figures.add(lost + "with one of three directors: " + of.words, held.lost());
      if (of == Case.SHARED) {
        // It is refused until connection_sync has missed the dead one, too.
        lab.await(
            "the drain",
            () -> directors.getLast().verb("drain", "director", "--wait").status() == 0);
        figures.add(lost + "when one of the other two is drained then", held.lost());
      }
    }
  }

  /** The connections that the directors have sent, each to both of its peers. */
  private static double sent(List<Director> directors) {
    return directors.stream()
            .flatMap(one -> one.verb("metrics").orThrow().lines())
            .filter(line ->
                line.startsWith("sluice_sync_connections_total") && line.contains("\"out\""))
            .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
            .sum()
        / 2;
  }

  private static void verb(Director on, String... words) {
    Command.Result result = on.verb(words);
    if (result.status() != 0) {
      throw new IllegalStateException(result.err());
    }
  }

  private static String service(String kind) {
    return ConfigBlocks.service(VIP, kind, "", "192.0.2.21", "192.0.2.22", "192.0.2.23")
        .replace("lb_algo rr", "lb_algo maglev\n  mh-port");
  }

  private static Director director(Run run, Fabric fabric, int number, boolean frr, String rest) {
    Host host = fabric.join("d" + number, number);
    Path socket;
    if (frr) {
      var daemon = new Frr(host, fabric.frrOf(host, number));
      LabProcess _ = daemon.start("bgpd");
      socket = daemon.folder().resolve("bgpd.vty");
    } else {
      var daemon = new Bird(host);
      LabProcess _ = daemon.start(fabric.birdOf(host, number));
      socket = daemon.socket();
    }
    String announce =
        "announce {\n virtual_ipaddress {\n %s\n}\n routing_daemon %s\n control_socket %s\n}\n"
            .formatted(VIP, frr ? "frr" : "bird", socket);
    return Director.sluice(host, run.launcher(), announce + rest).start();
  }
}
