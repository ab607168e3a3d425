package dev.sluice.bench.checks;

import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.rig.Usage;
import dev.sluice.lab.Await;
import dev.sluice.lab.Host;
import dev.sluice.lab.JavaProgram;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The engine of checks and HAProxy's {@code option httpchk} in turn, each pinned to one core, with
 * the same targets: nginx on the other core, under addresses of 127.0.0.0/8 in a namespace of its
 * own. How many checks were made is what nginx has counted.
 */
public final class CheckBench {
  private static final int PORT = 8080;

  /**
   * The port at which the kernel shows nginx a connection when its request is there: that spares it
   * a third.
   */
  private static final int HTTP_PORT = 8081;

  private static final int TLS_1_2_PORT = 8443;
  private static final int TLS_1_3_PORT = 8444;
  private static final int HTTP_SERVERS = 16_000;
  private static final int TLS_SERVERS = 1_000;

  /** A JVM compiles what it does often: it is measured when that is done. */
  private static final int WARM_SECONDS = 40;

  private static final int WINDOW_SECONDS = 6;
  private static final Pattern RESULT = Pattern.compile("MEMORY .* whole=\\d+\\R");
  private static final Pattern FIGURE = Pattern.compile("(\\w+)=([0-9.-]+)");

  private CheckBench() {}

  /** A kind of check, and the port where it is answered. */
  private enum Kind {
    TCP("tcp", PORT),
    HTTP("http", HTTP_PORT),
    TLS_1_2("https", TLS_1_2_PORT),
    TLS_1_3("https", TLS_1_3_PORT);

    private final String word;
    private final int port;

    Kind(String word, int port) {
      this.word = word;
      this.port = port;
    }

    boolean tls() {
      return word.equals("https");
    }
  }

  /** The figures of a window of some seconds. */
  private record Window(double cpuPer10000, double user, double perSecond, String line) {
    double figure(String name) {
      Matcher m = FIGURE.matcher(line);
      while (m.find()) {
        if (m.group(1).equals(name)) {
          return Double.parseDouble(m.group(2));
        }
      }
      throw new IllegalStateException("no " + name + " in: " + line);
    }
  }

  /** Prints HTTP checks. */
  public static void http(Run run) {
    compare(run, "HTTP, 16,000 servers every 2 s", Kind.HTTP, HTTP_SERVERS);
  }

  /** Prints checks with TLS. */
  public static void tls(Run run) {
    compare(run, "HTTPS with TLS 1.2, 1,000 servers every 2 s", Kind.TLS_1_2, TLS_SERVERS);
    compare(run, "HTTPS with TLS 1.3, 1,000 servers every 2 s", Kind.TLS_1_3, TLS_SERVERS);
  }

  private static void compare(Run run, String title, Kind kind, int servers) {
    var ours = new ArrayList<Window>();
    var theirs = new ArrayList<Window>();
    for (int i = 0; i < run.number(3, 1); i++) {
      ours.addAll(sluice(kind, servers, 3));
      theirs.addAll(haproxy(kind, servers, 3));
    }
    try (Table table =
        run.table(title, "checks/s", "CPU ms per 10,000 checks", "of it in the program")) {
      row(table, "sluice", ours);
      row(table, "HAProxy", theirs);
    }
    try (Table table = run.figures("sluice's tries begin late by, µs")) {
      for (String part : List.of("p50", "p99", "max")) {
        table.row(part, spread(ours, w -> w.figure(part)));
      }
    }
  }

  private static void row(Table table, String program, List<Window> windows) {
    table.row(
        program,
        spread(windows, Window::perSecond),
        spread(windows, w -> w.cpuPer10000() * 1000),
        spread(windows, w -> w.user() * 1000));
  }

  private static Spread spread(List<Window> windows, ToDoubleFunction<Window> of) {
    return Spread.of(windows.stream().mapToDouble(of).boxed().toList());
  }

  /** Prints how punctual checks of very many servers are, and their memory. */
  public static void many(Run run) {
    try (Table table =
        run.table(
            "20,000 servers every 2 s, one core",
            "tries/s",
            "late p50, µs",
            "late p99, µs",
            "latest, µs",
            "most at once",
            "bytes per server",
            "with its configuration")) {
      for (Kind kind : List.of(Kind.TCP, Kind.HTTP)) {
        List<Window> all = sluice(kind, 20_000, run.number(10, 3));
        table.row(
            kind.word,
            spread(all, Window::perSecond),
            spread(all, w -> w.figure("p50")),
            spread(all, w -> w.figure("p99")),
            spread(all, w -> w.figure("max")),
            spread(all, w -> w.figure("peak")),
            all.getFirst().figure("engine"),
            all.getFirst().figure("whole"));
      }
    }
  }

  private static List<Window> sluice(Kind kind, int servers, int windows) {
    try (Lab lab = Lab.open()) {
      Host host = responder(lab);
      List<String> command =
          JavaProgram.command(
              CheckProgram.class,
              List.of("-XX:+UseZGC", "-Xms64m", "-Xmx512m", "-XX:-UsePerfData"),
              List.of(
                  kind.word,
                  Integer.toString(servers),
                  "2000",
                  Integer.toString(kind.port),
                  Integer.toString(WARM_SECONDS),
                  Integer.toString(WINDOW_SECONDS),
                  Integer.toString(windows)));
      command.addAll(0, List.of("taskset", "-c", "0"));
      LabProcess prober = host.start("prober", command);
      Await.until(
          "the result of the prober",
          Lab.PATIENCE,
          () -> RESULT.matcher(prober.log()).find(),
          () -> prober.log());
      List<String> lines = prober.log().lines().toList();
      lines.forEach(System.err::println);
      return lines.stream()
          .filter(line -> line.startsWith("RESULT"))
          .map(line -> window(line + " " + lines.getLast()))
          .toList();
    }
  }

  private static Window window(String line) {
    var raw = new Window(0, 0, 0, line);
    double per = 10_000 / raw.figure("tries");
    return new Window(
        raw.figure("cpu") * per,
        raw.figure("user") * per,
        raw.figure("tries") / raw.figure("seconds"),
        line);
  }

  private static List<Window> haproxy(Kind kind, int servers, int windows) {
    try (Lab lab = Lab.open()) {
      Host host = responder(lab);
      var text =
          new StringBuilder(
              """
              global
                nbthread 1
                ulimit-n 8192
              defaults
                mode http
                timeout connect 2s
                timeout client 2s
                timeout server 2s
                timeout check 2s
              frontend f
                bind 127.0.0.1:9
                default_backend b
              backend b
                option httpchk GET /
              """);
      text.append("  default-server inter 2s fall 3 rise 2");
      text.append(kind.tls() ? " check-ssl verify none\n" : "\n");
      for (int i = 0; i < servers; i++) {
        text.append(
            "  server s%d 127.%d.%d.%d:%d check\n"
                .formatted(i, 1 + i / 62_500, i / 250 % 250, 1 + i % 250, kind.port));
      }
      Path file = write(lab, "haproxy.cfg", text.toString());
      LabProcess process =
          host.start(
              "haproxy", List.of("taskset", "-c", "0", "haproxy", "-db", "-f", file.toString()));
      long before = requests(host);
      Await.until(
          "HAProxy checks",
          Lab.PATIENCE,
          () -> requests(host) > before + servers,
          () -> process.log());
      Run.pass(Duration.ofSeconds(WINDOW_SECONDS));
      var all = new ArrayList<Window>();
      for (int i = 0; i < windows; i++) {
        all.add(window(host, process));
      }
      return all;
    }
  }

  private static Window window(Host host, LabProcess haproxy) {
    Usage before = Usage.of(haproxy);
    long made = requests(host);
    long from = System.nanoTime();
    Run.pass(Duration.ofSeconds(WINDOW_SECONDS));
    Usage spent = Usage.of(haproxy).since(before);
    double seconds = Run.millisSince(from) / 1e3;
    made = requests(host) - made;
    return new Window(
        spent.seconds() * 10_000 / made, spent.userSeconds() * 10_000 / made, made / seconds, "");
  }

  /** A namespace in which every address of 127.0.0.0/8 answers. */
  private static Host responder(Lab lab) {
    Host host = lab.host("checks");
    host.sysctl("net.core.somaxconn", "65535");
    Path key = lab.folder("nginx").resolve("key.pem");
    Path certificate = lab.folder("nginx").resolve("cert.pem");
    host.exec(
        "openssl",
        "req",
        "-x509",
        "-newkey",
        "ec",
        "-pkeyopt",
        "ec_paramgen_curve:prime256v1",
        "-nodes",
        "-days",
        "2",
        "-subj",
        "/CN=sluice",
        "-keyout",
        key.toString(),
        "-out",
        certificate.toString());
    Path file =
        write(
            lab,
            "nginx.conf",
            """
            user root;
            worker_processes 1;
            worker_rlimit_nofile 16384;
            daemon off;
            pid %1$s/nginx.pid;
            error_log %1$s/error.log crit;
            events { worker_connections 8192; multi_accept on; }
            http {
              access_log off;
              server {
                listen %2$d backlog=1024;
                listen %5$d backlog=1024 deferred;
                location / { return 200 "ok\n"; }
                location = /requests { stub_status; }
              }
              ssl_certificate %1$s/cert.pem;
              ssl_certificate_key %1$s/key.pem;
              ssl_session_cache shared:checks:20m;
              server {
                listen %3$d ssl backlog=65535;
                ssl_protocols TLSv1.2;
                location / { return 200 "ok\n"; }
              }
              server {
                listen %4$d ssl backlog=65535;
                ssl_protocols TLSv1.3;
                location / { return 200 "ok\n"; }
              }
            }
            """
                .formatted(lab.folder("nginx"), PORT, TLS_1_2_PORT, TLS_1_3_PORT, HTTP_PORT));
    LabProcess nginx =
        host.start("nginx", List.of("taskset", "-c", "1", "nginx", "-c", file.toString()));
    Await.until(
        "nginx answers", Lab.PATIENCE, () -> host.accepts("127.0.0.1", PORT), () -> nginx.log());
    return host;
  }

  /** Requests so far, by nginx's own count, this one included. */
  private static long requests(Host host) {
    String text = host.exec("curl", "-s", "http://127.0.0.1:" + PORT + "/requests");
    String[] counts = text.lines().skip(2).findFirst().orElseThrow().strip().split(" +", -1);
    return Long.parseLong(counts[2]);
  }

  private static Path write(Lab lab, String name, String text) {
    try {
      return Files.writeString(lab.folder("nginx").resolve(name), text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
