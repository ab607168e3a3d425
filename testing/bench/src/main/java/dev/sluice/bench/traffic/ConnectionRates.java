package dev.sluice.bench.traffic;

import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.rig.Wrk;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lab.Await;
import dev.sluice.lab.Director;
import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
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
 * HTTP with a connection for each request, through one director after another. With {@link
 * Servers#IDLE idle} servers the machine's processors are the limit, and every hop takes from them;
 * with {@link Servers#BUSY busy} ones the servers are, as in most sites.
 */
final class ConnectionRates {
  private static final int HTTP = TrafficBench.HTTP;
  private static final Duration PATIENCE = Duration.ofSeconds(30);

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
  static void run(Run run, int rounds) {
    for (Servers servers : Servers.values()) {
      Figures rates = new ConnectionRates(servers).measure(run, rounds);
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

  private Figures measure(Run run, int rounds) {
    try (Lab lab = Lab.open()) {
      Triangle straight = served(lab, "no");
      Triangle routed = served(lab, "ro");
      routed.route();
      Triangle haproxy = served(lab, "ha");
      haproxy(haproxy.director);
      Triangle nginx = served(lab, "ng");
      stream(nginx.director);
      Triangle masked = served(lab, "ma");
      masked.route();
      masquerade(masked.director);
      Triangle net = served(lab, "sl");
      Triangle pair = served(lab, "pa");
      for (Director daemon : pair.startPair(run.launcher())) {
        if (servers == Servers.BUSY) {
          daemon.host().exec("taskset", "-apc", "0", "" + daemon.process().pid());
        }
      }
      for (int second = 0; second < run.number(WARM_UP_SECONDS, 1); second++) {
        double _ = rate(pair, Triangle.VIP);
      }
      Triangle full = served(lab, "fn");
      full.route();
      // The kernel's: what is above and below it is for full NAT.
      full.director.sysctl("net.ipv4.ip_local_port_range", "32768 60999");
      try (Balancer balancer = Balancer.on(net.director, XdpMode.AUTO);
          Balancer fullNat = Balancer.on(full.director, XdpMode.AUTO, ForwardingMethod.FULLNAT)) {
        Map<String, DoubleSupplier> rates = new LinkedHashMap<>();
        rates.put("no director", () -> rate(straight, Triangle.STRAIGHT));
        rates.put("sluice, a pair with the README's file", () -> rate(pair, Triangle.VIP));
        rates.put(
            "sluice",
            () -> {
              balancer.tick();
              return rate(net, Triangle.VIP);
            });
        rates.put(
            "sluice, full NAT",
            () -> {
              fullNat.tick();
              return rate(full, Triangle.VIP);
            });
        rates.put("nftables, DNAT and masquerade", () -> rate(masked, Triangle.VIP));
        rates.put("ip_forward", () -> rate(routed, Triangle.VIP));
        rates.put("HAProxy, TCP", () -> rate(haproxy, Triangle.VIP));
        rates.put("nginx, stream", () -> rate(nginx, Triangle.VIP));
        return Figures.shuffled(1, rounds, rates);
      }
    }
  }

  private static void masquerade(Host director) {
    for (String command :
        List.of(
            "add table ip bench",
            "add chain ip bench in { type nat hook prerouting priority -100; }",
            "add rule ip bench in ip daddr " + Triangle.VIP + " dnat to " + Triangle.SERVER,
            "add chain ip bench out { type nat hook postrouting priority 100; }",
            "add rule ip bench out ip daddr " + Triangle.SERVER + " masquerade")) {
      director.exec("nft", command);
    }
  }

  /** The command on its processor, where the servers have one of their own. */
  private List<String> placed(int processor, String... command) {
    return servers == Servers.IDLE
        ? List.of(command)
        : Stream.concat(Stream.of("taskset", "-c", "" + processor), Stream.of(command)).toList();
  }

  private double rate(Triangle net, String address) {
    List<String> wrk =
        placed(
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

  private Triangle served(Lab lab, String name) {
    Triangle net = new Triangle(lab, name);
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

  private void stream(Host director) {
    director.ip("addr", "add", Triangle.VIP + "/32", "dev", "lo");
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
            .formatted(Triangle.VIP, HTTP, Triangle.SERVER));
  }

  private void nginx(Host host, int processor, String first, String rest) {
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
    LabProcess nginx = host.start("nginx", placed(processor, "nginx", "-c", file.toString()));
    Await.until("nginx listens", PATIENCE, () -> host.accepts(Triangle.VIP, HTTP), nginx::log);
  }

  private void haproxy(Host director) {
    director.ip("addr", "add", Triangle.VIP + "/32", "dev", "lo");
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
                .formatted(Triangle.VIP, HTTP, Triangle.SERVER));
    LabProcess haproxy =
        director.start("haproxy", placed(0, "haproxy", "-db", "-f", file.toString()));
    Await.until(
        "HAProxy listens", PATIENCE, () -> director.accepts(Triangle.VIP, HTTP), haproxy::log);
  }

  private static Path write(Path file, String text) {
    try {
      return Files.writeString(file, text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
