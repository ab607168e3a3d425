package dev.sluice.bench.checks;

import dev.sluice.bench.rig.Lan;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.lab.Await;
import dev.sluice.lab.Command;
import dev.sluice.lab.ConfigBlocks;
import dev.sluice.lab.Director;
import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabProcess;
import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * From a server's death to its removal from the plane: a client connects to the VIP as fast as it
 * can, every second time to a server that dies; the last connection that still gets there is the
 * measure. keepalived forwards nothing where the kernel has no IPVS: there the line in its notify
 * pipe counts, so that of sluice is measured, too.
 */
public final class RemovalBench {
  private static final String VIP = "10.99.0.100";
  private static final String MORTAL = "10.99.0.11";
  private static final String OTHER = "10.99.0.12";

  /** So long after its removal no client comes to a server any more. */
  private static final long CALM_NANOS = 300_000_000;

  private static final String CHECK =
      "HTTP_GET {\nurl {\npath /\n}\nconnect_timeout 1\nretry 0\nwarmup 0\n}";

  private RemovalBench() {}

  /**
   * One death, in milliseconds.
   *
   * @param asked from the death to the first check that fails: the configuration's part
   * @param notified from there to the line in the notify pipe
   * @param removed from there to the last client that was still sent to it
   */
  private record Death(double asked, double notified, double removed) {}

  /** Prints the figures. */
  public static void run(Run run) {
    try (Table table =
        run.table(
            "server's death, HTTP_GET every second, retry 0",
            "other servers",
            "until a check fails, ms",
            "from there until the pipe says so, ms",
            "until the last client was sent there, ms")) {
      int deaths = run.number(20, 5);
      row(table, "sluice", 0, measure(run, true, 0, deaths));
      row(table, "sluice", 10_000, measure(run, true, 10_000, deaths));
      row(table, "keepalived", 0, measure(run, false, 0, deaths));
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalStateException("a server's death could not be measured", e);
    }
  }

  private static void row(Table table, String program, int others, List<Death> all) {
    boolean forwards = all.stream().allMatch(d -> d.removed >= 0);
    table.row(
        program,
        others,
        Spread.of(all.stream().map(Death::asked).toList()),
        Spread.of(all.stream().map(Death::notified).toList()),
        forwards ? Spread.of(all.stream().map(Death::removed).toList()) : "");
  }

  private static List<Death> measure(Run run, boolean ours, int others, int deaths)
      throws Exception {
    try (Lan lan = new Lan()) {
      Host client = lan.host("client", 9);
      Host director = lan.host("director", 1);
      director.address("eth0", VIP + "/16");
      Host mortal = lan.host("mortal", 11).hideVip(VIP);
      Host other = lan.host("other", 12).hideVip(VIP);
      client.sysctl("net.ipv4.ip_local_port_range", "1024 65000");
      Path folder = lan.lab.folder("removal");
      Path pipe = folder.resolve("pipe");
      String _ = director.exec("mkfifo", pipe.toString());
      InetAddress checker = InetAddress.ofLiteral(lan.address(1));
      try (var dying = new FailingServer(mortal, checker);
          var _ = new FailingServer(other, checker)) {
        LabProcess daemon =
            ours
                ? Director.sluice(director, run.launcher(), text(pipe, others)).start().process()
                : keepalived(run.root(), director, folder, text(pipe, others));
        var word = new NotifyPipe(pipe, "[" + MORTAL + "]");
        Thread load = null;
        if (ours) {
          load = Thread.ofPlatform().name("client").daemon(true).start(() -> connect(client));
          lan.lab.await("clients get through", () -> dying.clients() > 1000);
        }
        var all = new ArrayList<Death>();
        for (int i = 0; i < deaths; i++) {
          // At any moment of the interval.
          Run.pass(Duration.ofMillis(1_500 + i * 1_000L / deaths));
          all.add(death(dying, word, daemon, load));
        }
        if (load != null) {
          load.interrupt();
          load.join();
        }
        return all;
      }
    }
  }

  private static Death death(
      FailingServer server, NotifyPipe word, LabProcess daemon, @Nullable Thread load) {
    int before = word.downs();
    int ups = word.ups();
    long death = System.nanoTime();
    server.die();
    Await.until("the server is down", Lab.PATIENCE, () -> word.downs() > before, daemon::log);
    if (load != null) {
      Await.until(
          "no client comes to a dead server",
          Lab.PATIENCE,
          () -> System.nanoTime() - server.clientNanos() > CALM_NANOS,
          daemon::log);
    }
    long refused = server.refusedNanos();
    var seen =
        new Death(
            (refused - death) / 1e6,
            (word.lastDownNanos() - refused) / 1e6,
            load == null ? -1 : Math.max(0, (server.clientNanos() - refused) / 1e6));
    server.revive();
    Await.until("the server is up again", Lab.PATIENCE, () -> word.ups() > ups, daemon::log);
    return seen;
  }

  /** Connects to the VIP again and again, until it is interrupted. */
  private static void connect(Host from) {
    NetworkNamespace.enter(from.namespaceFile());
    var vip = new InetSocketAddress(InetAddress.ofLiteral(VIP), 80);
    while (!Thread.currentThread().isInterrupted()) {
      try (var socket = new Socket()) {
        socket.setSoLinger(true, 0);
        socket.connect(vip, 200);
      } catch (IOException _) {
        // Before the daemon is up, and where a server resets.
      }
      LockSupport.parkNanos(200_000);
    }
  }

  private static String text(Path pipe, int others) {
    var text = new StringBuilder("global_defs {\n  lvs_notify_fifo %s\n}\n".formatted(pipe));
    text.append(ConfigBlocks.service(VIP, "DR", CHECK, MORTAL, OTHER));
    for (int port = 10_000; port < 10_000 + others / 2; port++) {
      text.append(
          """
          virtual_server %s %d {
            lb_algo rr
            lb_kind DR
            protocol TCP
            real_server %s %d {
            }
            real_server %s %d {
            }
          }
          """
              .formatted(VIP, port, MORTAL, port, OTHER, port));
    }
    return text.toString();
  }

  /** Starts keepalived's checkers alone; where the kernel lacks IPVS, a library simulates it. */
  private static LabProcess keepalived(Path root, Host director, Path folder, String text)
      throws IOException {
    Path file = Files.writeString(folder.resolve("keepalived.conf"), text);
    Map<String, String> environment = Map.of();
    if (!Files.exists(Path.of("/proc/net/ip_vs"))) {
      Path stub = folder.resolve("no-ipvs.so");
      Path source = root.resolve("testing/scenarios/src/test/resources/dev/sluice/lab/no-ipvs.c");
      String _ =
          Command.run(List.of("cc", "-shared", "-fPIC", "-o", stub.toString(), source.toString()))
              .orThrow();
      environment = Map.of("LD_PRELOAD", stub.toString());
    }
    return director.start(
        "keepalived",
        List.of(
            "keepalived",
            "-n",
            "-l",
            "-D",
            "-C",
            "-f",
            file.toString(),
            "-p",
            folder.resolve("parent.pid").toString(),
            "-c",
            folder.resolve("checkers.pid").toString()),
        environment);
  }
}
