package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * docs/how-to/proxies.md, with the real programs. It prints the times that the page gives; {@code
 * -Dsluice.rounds=N} measures each several times.
 */
@Tag("netns")
@Tag("rest")
@Isolated
@ExtendWith(LabExtension.class)
class ProgramPairTest {
  private static final String VIP = DemoNetwork.VIP;
  private static final int ROUNDS = Integer.getInteger("sluice.rounds", 1);
  private static final int MAX_ROUNDS = 4;
  private static final Duration AFTER_END = Duration.ofSeconds(2);
  private static final Duration AFTER_HANG = Duration.ofSeconds(4);

  private Lab lab;
  private DemoNetwork network;
  private List<LabDirector> directors;
  private String ssh;
  private Path file;

  /** Two machines on which the package has started its daemon, and three web servers. */
  private void install(Lab in) throws IOException {
    Requirements.tool("sshd", "openssh-server");
    lab = in;
    network = new DemoNetwork(lab);
    network.webs.forEach(web -> LabWebServer.start(web, 80, 0));
    directors =
        List.of(
            LabDirector.sluice(network.director1, Requirements.launcher(), "").start(),
            LabDirector.sluice(network.director2, Requirements.launcher(), "").start());
    ssh = ApplyAllTest.startSshd(lab, directors.getLast());
    file = lab.folder("work").resolve("sluice.conf");
    lab.await("both daemons", () -> directors.stream().allMatch(d -> d.status().present()));
  }

  private void initAndApply(String program, String ports) {
    ApplyAllTest.run(
            directors.getFirst(),
            "init",
            file.toString(),
            "--key=" + file.resolveSibling("sync.key"),
            "--director=lb1=" + DemoNetwork.DIRECTOR1,
            "--director=lb2=" + DemoNetwork.DIRECTOR2,
            "--vip=" + VIP,
            "--program=" + program,
            "--port=" + ports)
        .orThrow();
    assertThat(apply().orThrow()).contains("is active on lb1, lb2");
    directors.forEach(LabDirector::awaitInSync);
  }

  private ExternalCommand.Result apply() {
    return ApplyAllTest.run(directors.getFirst(), "apply", file.toString(), "--all", ssh);
  }

  @Test
  @Tag("nginx")
  void nginxInTwoCommands(Lab in) throws IOException {
    Requirements.nginx();
    install(in);
    List<LabNginx> nginx =
        directors.stream().map(d -> NginxFailoverDemo.startProxy(d.host())).toList();
    initAndApply("nginx", "80");
    assertThat(nginx).allSatisfy(one -> assertThat(one.accessLog()).isEmpty());
    assertThat(HttpTrafficProbe.runSequentially(network.client, VIP, 80, 9).perServer()).hasSize(3);

    int first = master();
    String since = directors.get(first).vrrp("web").get("since").text();
    nginx.get(first).process().signal("HUP");
    awaitAnswersForLongerThanAFailover();
    assertThat(directors.get(first).vrrp("web").get("since").text()).isEqualTo(since);
    assertShortRestartMovesNothing(nginx);

    assertFastest(
        AFTER_END,
        () -> {
          LabNginx dying = nginx.get(master());
          Duration took = timeToMove("nginx ends", dying.process()::kill);
          assertReturnMovesNothing("nginx", dying::restart);
          return took;
        });
    assertFastest(
        AFTER_HANG,
        () -> {
          LabNginx hanging = nginx.get(master());
          Duration took = timeToMove("nginx hangs", hanging.process()::freeze);
          hanging.process().kill();
          assertReturnMovesNothing("nginx", hanging::restart);
          return took;
        });

    Files.writeString(file, Files.readString(file).replace("port 80", "port 81"));
    int master = master();
    ExternalCommand.Result mistyped = apply();
    assertThat(mistyped.status()).as(mistyped.err()).isEqualTo(3);
    assertThat(mistyped.err()).has(phrases("nginx is down (port 81: connection refused"));
    assertThat(master()).isEqualTo(master);

    assertStandbyTakesOver(nginx);
    master = master();

    nginx.get(1 - master).process().kill();
    // The master may still have the report of port 81.
    directors.get(1 - master).awaitOutput("status", "nginx is down (port 80: connection refused");
    directors.get(master).awaitOutput("status", "up here, down on lb" + (2 - master));
    ExternalCommand.Result refused = directors.get(master).runCommand("drain", "director");
    assertThat(refused.status()).as(refused.out()).isEqualTo(3);
    assertThat(refused.out() + refused.err()).has(phrases("nginx is down there"));
    nginx.get(master).process().kill();
    directors.get(1 - master).awaitOutput("status", "CRITICAL program_down on lb" + (master + 1));
    System.out.print(directors.get(1 - master).runCommand("status").out());
    assertThat(master()).isEqualTo(master);
  }

  private void assertStandbyTakesOver(List<LabNginx> nginx) {
    directors.forEach(this::awaitFullPriority);
    directors.forEach(LabDirector::awaitInSync);
    int first = master();
    directors.get(first).runCommand("switchover", "web").orThrow();
    assertThat(master()).isNotEqualTo(first);
    LabNginx dying = nginx.get(1 - first);
    timeToMove("nginx ends beside a director on standby", dying.process()::kill);
    assertReturnMovesNothing("nginx", dying::restart);
  }

  /** On a backup, a connection to the VIP would reach the master's HAProxy. */
  @Test
  void haproxyThatListensOnTheVipAlone(Lab in) throws IOException {
    Requirements.tool("haproxy", "haproxy");
    Requirements.tool("openssl", "openssl");
    install(in);
    Path folder = lab.folder("haproxy");
    network.director1.exec(
        "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=lab -keyout %1$s.key -out %1$s"
            .formatted(folder.resolve("lab.pem"))
            .split(" ", -1));
    Files.writeString(
        folder.resolve("haproxy.cfg"),
        """
        global
          maxconn 100
          log stdout format raw daemon
        defaults
          log global
          option dontlognull
          timeout connect 5s
          timeout client 30s
          timeout server 30s
        listen web
          mode http
          option httplog
          bind %1$s:80
          bind %1$s:443 ssl crt %2$s
          server web01 %3$s:80
        listen dead
          mode tcp
          option tcplog
          bind %1$s:25
          server nobody 172.29.88.99:25
        """
            .formatted(VIP, folder.resolve("lab.pem"), DemoNetwork.WEBS.getFirst()));
    LabProcess[] haproxy = {haproxy(0), haproxy(1)};
    initAndApply("haproxy", "80,443,25");
    assertThat(haproxy[master()].log()).doesNotContain("web/", "dead/");
    awaitAnswersForLongerThanAFailover();

    assertFastest(
        AFTER_END,
        () -> {
          int dying = master();
          Duration took = timeToMove("HAProxy ends", haproxy[dying]::kill);
          assertReturnMovesNothing("haproxy", () -> haproxy[dying] = haproxy(dying));
          return took;
        });
    assertFastest(
        AFTER_HANG,
        () -> {
          int hanging = master();
          Duration took = timeToMove("HAProxy hangs", haproxy[hanging]::freeze);
          awaitAnswersForLongerThanAFailover();
          directors.get(hanging).awaitOutput("status", "haproxy is down");
          haproxy[hanging].kill();
          assertReturnMovesNothing("haproxy", () -> haproxy[hanging] = haproxy(hanging));
          return took;
        });
  }

  private LabProcess haproxy(int director) {
    LabHost host = directors.get(director).host();
    host.sysctl("net.ipv4.ip_nonlocal_bind", "1");
    LabProcess process =
        host.start("haproxy", List.of("haproxy", "-f", lab.folder("haproxy") + "/haproxy.cfg"));
    Await.until(
        "HAProxy to listen", Lab.AWAIT_TIMEOUT, () -> host.isListening(VIP, 25), process::log);
    return process;
  }

  private int master() {
    lab.await("one master", () -> directors.get(0).holds(VIP) != directors.get(1).holds(VIP));
    return directors.get(0).holds(VIP) ? 0 : 1;
  }

  /** A busy machine only adds time, so the fastest of a few rounds is what sluice takes. */
  private void assertFastest(Duration within, Supplier<Duration> round) {
    List<Duration> times = new ArrayList<>();
    do {
      times.add(round.get());
    } while (times.size() < ROUNDS
        || (times.size() < MAX_ROUNDS && Collections.min(times).compareTo(within) >= 0));
    assertThat(Collections.min(times)).as("%s%n%s", times, lab.logs(15)).isLessThan(within);
  }

  private Duration timeToMove(String what, Runnable fault) {
    LabDirector successor = directors.get(1 - master());
    long start = System.nanoTime();
    fault.run();
    lab.await("the VIP to move when " + what, () -> successor.holds(VIP));
    Duration took = Duration.ofNanos(System.nanoTime() - start);
    System.out.printf("%s: %d ms%n", what, took.toMillis());
    return took;
  }

  /** The length of the restart is the input. A busy machine may stretch it beyond the promise. */
  private void assertShortRestartMovesNothing(List<LabNginx> nginx) {
    for (int pauseMillis : List.of(850, 700, 550, 400, 250, 0)) {
      LabDirector master = directors.get(master());
      LabNginx restarting = nginx.get(directors.indexOf(master));
      String since = master.vrrp("web").get("since").text();
      long ended = System.nanoTime();
      restarting.process().kill();
      LockSupport.parkNanos(ended + Duration.ofMillis(pauseMillis).toNanos() - System.nanoTime());
      restarting.restart();
      long millis = (System.nanoTime() - ended) / 1_000_000;
      System.out.printf("restart: %d ms%n", millis);
      if (millis < 1000) {
        awaitAnswersForLongerThanAFailover();
        assertThat(master.vrrp("web").get("since").text()).isEqualTo(since);
        return;
      }
      // A move may break some of these requests.
      probeForLongerThanAFailover();
      awaitFullPriority(master);
    }
    throw new AssertionError("nginx never restarted within a second");
  }

  private void awaitFullPriority(LabDirector director) {
    lab.await(
        "its full priority", () -> director.vrrp("web").get("effective_priority").number() == 150);
  }

  private void assertReturnMovesNothing(String program, Runnable start) {
    int master = master();
    LongLivedConnection download = LongLivedConnection.open(network.client, VIP, 80);
    directors.get(master).awaitOutput("status", program + " is down");
    start.run();
    awaitFullPriority(directors.get(1 - master));
    awaitAnswersForLongerThanAFailover();
    assertThat(master()).isEqualTo(master);
    assertThat(download.endReason()).isEmpty();
    download.close();
  }

  private void awaitAnswersForLongerThanAFailover() {
    assertThat(probeForLongerThanAFailover().failures()).isEmpty();
  }

  private HttpTrafficProbe.Summary probeForLongerThanAFailover() {
    HttpTrafficProbe probe =
        HttpTrafficProbe.start(
            network.client, new HttpTrafficProbe.Plan(VIP, 80, "/", 100, 20_000, 22));
    probe.awaitDone(Lab.AWAIT_TIMEOUT);
    return probe.summary(Long.MIN_VALUE);
  }
}
