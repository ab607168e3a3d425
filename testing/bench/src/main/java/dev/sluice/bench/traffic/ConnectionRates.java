package dev.sluice.bench.traffic;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Measurements;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.rig.Wrk;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lab.Await;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.LabProcess;
import dev.sluice.plane.xdp.options.XdpMode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;

/**
 * The benchmark {@code plane-connections}: HTTP requests per second with a new connection for each
 * request. It compares sluice with no director, plain routing, nftables, HAProxy and nginx, each in
 * its own {@link TriangleTopology}.
 *
 * <p>With {@link Servers#IDLE idle} servers the host's processors are the limit, so the cost of
 * every hop shows. With {@link Servers#BUSY busy} servers the servers are the limit, as in most
 * sites.
 */
final class ConnectionRates {
  private static final int HTTP = TrafficBench.HTTP;
  private static final Duration START_TIMEOUT = Duration.ofSeconds(30);

  /** Until the daemons' JVMs have compiled connection sync. */
  private static final int WARM_UP_SECONDS = 20;

  /** The work of an answer for the server. */
  private enum Servers {
    /** Next to nothing; all share the processors. */
    IDLE,
    /** A page is compressed. The server has one processor, all others have the other one. */
    BUSY
  }

  private final Servers servers;

  private ConnectionRates(Servers servers) {
    this.servers = servers;
  }

  /** Prints the figures: a second for each in every round. */
  static void run(BenchRun run, int rounds) {
    for (Servers servers : Servers.values()) {
      Measurements rates = new ConnectionRates(servers).measure(run, rounds);
      String head =
          "short HTTP connections, %s servers".formatted(servers.name().toLowerCase(Locale.ROOT));
      try (Table table = run.table(head, "a second", "/ no director")) {
        for (String name : rates.names()) {
          Spread rate = rates.spread(name);
          table.row(name, rate, rate.median() / rates.spread("no director").median());
        }
      }
    }
  }

  private Measurements measure(BenchRun run, int rounds) {
    try (Lab lab = Lab.open()) {
      TriangleTopology straight = served(lab, "no");
      TriangleTopology routed = served(lab, "ro");
      routed.route();
      TriangleTopology haproxy = served(lab, "ha");
      haproxy(haproxy.director);
      TriangleTopology nginx = served(lab, "ng");
      stream(nginx.director);
      TriangleTopology masked = served(lab, "ma");
      masked.route();
      masquerade(masked.director);
      TriangleTopology net = served(lab, "sl");
      TriangleTopology pair = served(lab, "pa");
      for (LabDirector daemon : pair.startPair(run.launcher())) {
        if (servers == Servers.BUSY) {
          daemon.host().exec("taskset", "-apc", "0", "" + daemon.process().pid());
        }
      }
      for (int second = 0; second < run.fullOrQuick(WARM_UP_SECONDS, 1); second++) {
        double _ = rate(pair, TriangleTopology.VIP);
      }
      TriangleTopology full = served(lab, "fn");
      full.route();
      // This is the kernel's default range. Full NAT uses the ports above and below it.
      full.director.sysctl("net.ipv4.ip_local_port_range", "32768 60999");
      try (Balancer balancer = Balancer.on(net.director, XdpMode.AUTO);
          Balancer fullNat = Balancer.on(full.director, XdpMode.AUTO, ForwardingMethod.FULLNAT)) {
        Map<String, DoubleSupplier> rates = new LinkedHashMap<>();
        rates.put("no director", () -> rate(straight, TriangleTopology.STRAIGHT));
        rates.put("sluice, a pair with the README's file", () -> rate(pair, TriangleTopology.VIP));
        rates.put(
            "sluice",
            () -> {
              balancer.tick();
              return rate(net, TriangleTopology.VIP);
            });
        rates.put(
            "sluice, full NAT",
            () -> {
              fullNat.tick();
              return rate(full, TriangleTopology.VIP);
            });
        rates.put("nftables, DNAT and masquerade", () -> rate(masked, TriangleTopology.VIP));
        rates.put("ip_forward", () -> rate(routed, TriangleTopology.VIP));
        rates.put("HAProxy, TCP", () -> rate(haproxy, TriangleTopology.VIP));
        rates.put("nginx, stream", () -> rate(nginx, TriangleTopology.VIP));
        return Measurements.shuffled(1, rounds, rates);
      }
    }
  }

  private static void masquerade(LabHost director) {
    for (String command :
        List.of(
            "add table ip bench",
            "add chain ip bench in { type nat hook prerouting priority -100; }",
            "add rule ip bench in ip daddr "
                + TriangleTopology.VIP
                + " dnat to "
                + TriangleTopology.SERVER,
            "add chain ip bench out { type nat hook postrouting priority 100; }",
            "add rule ip bench out ip daddr " + TriangleTopology.SERVER + " masquerade")) {
      director.exec("nft", command);
    }
  }

  /**
   * Returns a command that is pinned to a processor if the server has a processor of its own, and
   * otherwise unchanged.
   */
  private List<String> pinned(int processor, String... command) {
    return servers == Servers.IDLE
        ? List.of(command)
        : Stream.concat(Stream.of("taskset", "-c", "" + processor), Stream.of(command)).toList();
  }

  private double rate(TriangleTopology net, String address) {
    List<String> wrk =
        pinned(
            0,
            "wrk",
            "-t1",
            "-c32",
            "-d1s",
            "-H",
            "Connection: close",
            "-H",
            "Accept-Encoding: gzip",
            "http://" + address + "/");
    return Wrk.requestsPerSecond(net.client, wrk);
  }

  private TriangleTopology served(Lab lab, String name) {
    TriangleTopology net = new TriangleTopology(lab, name);
    Path folder = lab.folder(net.server.name());
    write(folder.resolve("index.html"), page());
    String answer =
        servers == Servers.IDLE
            ? "return 200 \"ok\\n\";"
            : "root " + folder + "; gzip on; gzip_comp_level 6;";
    nginx(
        net.server,
        1,
        "",
        """
        http {
          access_log off;
          types { text/html html; }
          server {
            listen %d backlog=4096;
            location / { %s }
          }
        }
        """
            .formatted(HTTP, answer));
    return net;
  }

  /** Numbers in words of the same few letters: some compression, and some work. */
  private static String page() {
    StringBuilder page = new StringBuilder();
    for (int i = 0; page.length() < 12_000; i++) {
      page.append(Integer.toString(i * 7919, 5)).append(' ');
    }
    return page.toString();
  }

  private void stream(LabHost director) {
    director.ip("addr", "add", TriangleTopology.VIP + "/32", "dev", "lo");
    nginx(
        director,
        0,
        "load_module /usr/lib/nginx/modules/ngx_stream_module.so;\n",
        """
        stream {
          server {
            listen %1$s:%2$d backlog=4096;
            proxy_pass %3$s:%2$d;
          }
        }
        """
            .formatted(TriangleTopology.VIP, HTTP, TriangleTopology.SERVER));
  }

  private void nginx(LabHost host, int processor, String first, String rest) {
    Path folder = host.lab().folder(host.name());
    String text =
        """
        %2$suser root;
        worker_processes %3$d;
        worker_rlimit_nofile 16384;
        daemon off;
        pid %1$s/nginx.pid;
        error_log %1$s/error.log crit;
        events { worker_connections 8192; }
        """
            .formatted(folder, first, servers == Servers.IDLE ? 2 : 1);
    Path file = write(folder.resolve("nginx.conf"), text + rest);
    LabProcess nginx = host.start("nginx", pinned(processor, "nginx", "-c", file.toString()));
    Await.until(
        "nginx listens",
        START_TIMEOUT,
        () -> host.isListening(TriangleTopology.VIP, HTTP),
        nginx::log);
  }

  private void haproxy(LabHost director) {
    director.ip("addr", "add", TriangleTopology.VIP + "/32", "dev", "lo");
    Path file =
        write(
            director.lab().folder(director.name()).resolve("haproxy.cfg"),
            """
            global
              maxconn 8000
            defaults
              mode tcp
              timeout connect 5s
              timeout client 30s
              timeout server 30s
            listen web
              bind %1$s:%2$d
              server web01 %3$s:%2$d
            """
                .formatted(TriangleTopology.VIP, HTTP, TriangleTopology.SERVER));
    LabProcess haproxy =
        director.start("haproxy", pinned(0, "haproxy", "-db", "-f", file.toString()));
    Await.until(
        "HAProxy listens",
        START_TIMEOUT,
        () -> director.isListening(TriangleTopology.VIP, HTTP),
        haproxy::log);
  }

  private static Path write(Path file, String text) {
    try {
      return Files.writeString(file, text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
