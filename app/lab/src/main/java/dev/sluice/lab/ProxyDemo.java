package dev.sluice.lab;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The other classic picture: a VIP in front of two real nginx proxies, web01-03 behind them.
 * Nothing is forwarded by sluice. The VIP follows a living nginx: {@code track_process} notices
 * that it is dead, a {@code vrrp_script} that it does not answer.
 */
final class ProxyDemo {
  private static final String VIP = DemoNetwork.VIP;
  private static final int STEPS = 5;

  /** Between two requests of the client, and until it gives one up. */
  private static final int PACE_MILLIS = 20;

  private static final int PATIENCE_MILLIS = 2_000;
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  private final Lab lab;
  private final DemoOutput output;
  private final DemoNetwork network;
  private final Director director1;
  private final Director director2;
  private @Nullable Nginx nginx1;

  ProxyDemo(Lab lab, Director.Program program, DemoOutput output) {
    this.lab = lab;
    this.output = output;
    output.say("sluice demo nginx: a VIP in front of two nginx proxies, out of network namespaces");
    this.network = new DemoNetwork(lab);
    this.director1 =
        Director.of(
            network.director1, program, configuration("nginx1", 150, DemoNetwork.DIRECTOR2));
    this.director2 =
        Director.of(
            network.director2, program, configuration("nginx2", 100, DemoNetwork.DIRECTOR1));
  }

  /** Builds the network and starts everything but the client. */
  List<Host> build() {
    output.say(
        """

          client .100
            |
         ---+------+---------------+------------+---------+---------+---  172.29.88.0/24
                   |               |            |         |         |
               director1       director2      web01     web02     web03
               .224 MASTER     .225 BACKUP    .11       .12       .13
               nginx           nginx
                   '-- VIP .222 ---'

        director1's keepalived.conf, to copy. On director2 the priority is 100, and the peer .224.
        docs/how-to/proxies.md says what moves the address, and when.
        Both machines of the demo have one list of processes, so their nginx are called nginx1 and
        nginx2; write 'process nginx'.
        """);
    output.say(configuration("nginx1", 150, DemoNetwork.DIRECTOR2).indent(4));
    output.say("");
    network.webs.forEach(web -> WebServer.start(web, 80, 0));
    nginx1 = proxy(network.director1, "nginx1");
    proxy(network.director2, "nginx2");
    director1.start();
    director2.start();
    return network.hosts();
  }

  /** Runs the whole show and returns the exit status. */
  int run() {
    build();
    if (!output.step(lab, "Election: the VIP is on director1", this::election)) {
      output.say(lab.logs(20));
      return output.summary(STEPS);
    }
    Probe probe =
        Probe.start(network.client, new Probe.Plan(VIP, 80, "/", PACE_MILLIS, PATIENCE_MILLIS, 0));
    output.traffic(probe);
    output.step(lab, "Requests through director1's nginx to web01-03", () -> proxied(probe));
    output.step(lab, "nginx dies on director1: the VIP moves", () -> nginxDies(probe));
    output.step(lab, "nginx is back on director1: the VIP returns", () -> nginxReturns(probe));
    output.step(lab, "nginx hangs on director1: the VIP moves", () -> nginxHangs(probe));
    int status = output.summary(STEPS);
    Probe.Summary all = probe.summary(Long.MIN_VALUE);
    output.say(
        "The client sent %d requests, %d of them failed; its longest wait between two answers was %s."
            .formatted(all.requests(), all.failed(), DemoOutput.seconds(all.longestGap())));
    if (status != 0) {
      output.say(lab.logs(20));
    }
    return status;
  }

  private String election() {
    Duration took =
        output.watch(
            "director1 to hold the VIP",
            () -> director1.isMaster("proxy", VIP) && !director2.holds(VIP));
    return "director1 is MASTER %s after the start".formatted(DemoOutput.seconds(took));
  }

  private String proxied(Probe probe) {
    awaitThrough(probe, DemoNetwork.DIRECTOR1, System.nanoTime(), 90);
    Await.until(
        "every web server to answer",
        DEADLINE,
        () -> probe.summary(Long.MIN_VALUE).perServer().size() == network.webs.size(),
        () -> probe.summary(Long.MIN_VALUE).toString());
    return DemoNetwork.shares(probe.summary(Long.MIN_VALUE));
  }

  private String nginxDies(Probe probe) {
    long start = System.nanoTime();
    nginx1().process().kill();
    output.note("director1's nginx is killed; track_process notices");
    return moved(probe, start);
  }

  private String nginxHangs(Probe probe) {
    long start = System.nanoTime();
    nginx1().process().freeze();
    output.note(
        "director1's nginx is stopped (SIGSTOP): it is there, and answers nobody; the script"
            + " fails");
    return moved(probe, start);
  }

  private String moved(Probe probe, long start) {
    output.watch("director2 to hold the VIP", () -> director2.holds(VIP) && !director1.holds(VIP));
    Duration took = Duration.ofNanos(System.nanoTime() - start);
    output.note("director2 has the VIP");
    awaitThrough(probe, DemoNetwork.DIRECTOR2, start, 50);
    long end = System.nanoTime();
    // The client learns of unanswered requests only when they time out.
    awaitThrough(probe, DemoNetwork.DIRECTOR2, end, PATIENCE_MILLIS / PACE_MILLIS + 10);
    List<Probe.Sample> asked =
        probe.samples(start).stream().filter(each -> each.startNanos() < end).toList();
    return "the VIP moved after %.2f s; %d of %d requests failed"
        .formatted(
            took.toMillis() / 1e3, asked.stream().filter(s -> !s.ok()).count(), asked.size());
  }

  private String nginxReturns(Probe probe) {
    long start = System.nanoTime();
    nginx1().restart();
    output.note("director1's nginx is started again");
    Duration took =
        output.watch(
            "director1 to hold the VIP", () -> director1.holds(VIP) && !director2.holds(VIP));
    output.note("director1 has the VIP");
    long back = System.nanoTime();
    awaitThrough(probe, DemoNetwork.DIRECTOR1, back, 50);
    Probe.Summary since = probe.summary(start);
    return "the VIP returned after %s; %d of %d requests failed"
        .formatted(DemoOutput.seconds(took), since.failed(), since.requests());
  }

  private Nginx nginx1() {
    Nginx nginx = nginx1;
    if (nginx == null) {
      throw new LabException("nginx was never started");
    }
    return nginx;
  }

  /**
   * Waits for answers that came through the proxy with that address: the web servers see it as
   * their client.
   */
  private static void awaitThrough(Probe probe, String proxy, long since, int count) {
    Await.until(
        count + " answers through " + proxy,
        DEADLINE,
        () ->
            probe.samples(since).stream().filter(s -> s.ok() && s.detail().equals(proxy)).count()
                >= count,
        () -> probe.summary(since).toString());
  }

  static Nginx proxy(Host host, String name) {
    var servers = new StringBuilder();
    for (String web : DemoNetwork.WEBS) {
      servers.append("server ").append(web).append(":80; ");
    }
    return Nginx.start(
        host,
        name,
        VIP,
        80,
        """
        upstream webs { %s}
        server {
          listen 80;
          location / { proxy_pass http://webs; }
          location = /health { access_log off; return 200; }
        }
        """
            .formatted(servers));
  }

  /** The configuration of docs/how-to/proxies.md, for one of the machines. */
  static String configuration(String nginx, int priority, String peer) {
    return """
    global_defs {
        enable_script_security
        script_user nobody
    }

    vrrp_track_process nginx {          # is it there?
        process %s
    }

    vrrp_script answers {               # and does it answer?
        script "/usr/bin/curl -sf -o /dev/null http://127.0.0.1/health"
        interval 1
        fall 2
    }

    vrrp_instance proxy {
        state BACKUP
        interface eth0
        virtual_router_id 88
        priority %d
        unicast_peer {
            %s
        }
        virtual_ipaddress {
            %s/24
        }
        track_process {
            nginx
        }
        track_script {
            answers
        }
    }
    """
        .formatted(nginx, priority, peer, VIP);
  }
}
