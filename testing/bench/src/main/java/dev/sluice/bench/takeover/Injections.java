package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.SyntheticClients;
import dev.sluice.bench.takeover.FaultLab.Director;
import dev.sluice.bench.takeover.FaultLab.Link;
import dev.sluice.bench.takeover.FaultLab.RealServer;
import dev.sluice.lab.ExternalCommand;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabProcess;
import dev.sluice.lab.VirtualSwitch;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The steps from which the {@link Fault}s are made. Each step changes a {@link FaultLab} and notes
 * its own repair, so that {@link #repair} undoes any combination. Most steps change only a switch,
 * where no director can see them.
 */
final class Injections {
  static final int FLOOD_RATE = 2_000;
  private static final int SCAN_RATE = 1_000;
  private static final int FORGED_ADDRESSES = 1_000_000;
  private static final int BROKEN_CLIENT_RATE = 20;
  private static final int SYNC_PORT = 8849;

  /** The last address of the clients' network, which no steady client has. */
  private static final String BROKEN_CLIENT = "198.18.255.254";

  final FaultLab lab;
  private final Deque<Runnable> repairs = new ArrayDeque<>();
  private final Set<VirtualSwitch> filtering = new HashSet<>();
  private final ColumnLoad steadyClients;
  private final ColumnLoad brokenClient;

  Injections(FaultLab lab, ColumnLoad steadyClients) {
    this.lab = lab;
    this.steadyClients = steadyClients;
    brokenClient =
        new ColumnLoad(lab.loop(), TakeoverMatrix.REQUEST_TIMEOUT, BROKEN_CLIENT_RATE, _ -> {});
  }

  /** Undoes all steps, the last one first. */
  void repair() {
    while (!repairs.isEmpty()) {
      repairs.pop().run();
    }
  }

  /** A source address filter, which passes only the directors' own packets. */
  void dropForwarded(List<Director> directors) {
    for (Director director : directors) {
      director
          .forwardingLinks()
          .forEach(link -> dropFrom(link, "ip saddr != " + own(List.of(director))));
    }
  }

  /** A filter that passes the clients' addresses, but no director's address from another port. */
  void dropBorrowedSources() {
    for (Director director : lab.directors()) {
      String others = own(lab.directors().stream().filter(each -> !each.equals(director)).toList());
      director.forwardingLinks().forEach(link -> dropFrom(link, "ip saddr " + others));
    }
  }

  void dropChecks(List<Director> directors) {
    for (Director director : directors) {
      dropFrom(
          director.toServers(),
          "ip saddr %s tcp dport %d".formatted(own(List.of(director)), lab.port()));
    }
  }

  void dropSync(List<Director> directors) {
    for (Director director : directors) {
      for (String direction : List.of("iifname", "oifname")) {
        for (String end : List.of("sport", "dport")) {
          drop(
              director.toPeers().segment(),
              "%s %s meta l4proto { tcp, udp } th %s %d"
                  .formatted(direction, director.toPeers().port(), end, SYNC_PORT));
        }
      }
    }
  }

  void loseServers(List<Director> directors) {
    directors.forEach(each -> each.servers().forEach(server -> separate(each.toServers(), server)));
  }

  void loseGateway(List<Director> directors) {
    directors.forEach(each -> separate(each.toClients(), each.gateway()));
  }

  /** The port keeps its link. */
  void loseVlan(Link link) {
    link.segment().isolate(link.host(), link.device());
    repairs.push(() -> link.segment().readmit(link.host(), link.device()));
  }

  /** Both ends lose their carrier. */
  void cutCable() {
    for (Director director : lab.directors()) {
      Link end = director.toPeers();
      end.segment().cut(end.host(), end.device());
      repairs.push(() -> end.segment().reconnect(end.host(), end.device()));
    }
  }

  /** A power cut also takes the carrier from the other end of the cable. */
  void cutPowerAndCable(Director director) {
    PairController pair = Objects.requireNonNull(lab.pair());
    repairs.push(() -> pair.restorePower(director.daemon()));
    // The peer must not receive a farewell on any path.
    loseVlan(director.toClients());
    cutCable();
    pair.cutPower(director.daemon());
  }

  /**
   * Makes the router ask for the VIP again, after the directors have had time to react. Its ARP
   * entry would otherwise hide for a random time that nobody has the VIP.
   */
  void expireArpEntry() {
    BenchRun.sleep(Duration.ofSeconds(2));
    lab.edge().ip("neigh", "flush", "to", lab.vip());
  }

  void flood(List<Director> directors) {
    directors.forEach(
        each -> forge(each, SyntheticClients.Kind.SYN, lab.port(), FLOOD_RATE, FORGED_ADDRESSES));
  }

  void scanPorts() {
    lab.directors().forEach(each -> forge(each, SyntheticClients.Kind.PORT_SCAN, 1, SCAN_RATE, 1));
  }

  private void forge(Director at, SyntheticClients.Kind kind, int port, int rate, int addresses) {
    var load = new SyntheticClients.Load(kind, port, rate, Long.MAX_VALUE, addresses);
    var clients =
        new SyntheticClients(at.toClients().segment(), List.of(at.daemon()), lab.vip(), load);
    repairs.push(clients::close);
  }

  /** A real client, which repeats its SYNs. Its requests are not counted. */
  void addClientWithoutReturnPath() {
    lab.edge().ip("route", "add", "blackhole", BROKEN_CLIENT);
    repairs.push(() -> lab.edge().ip("route", "del", "blackhole", BROKEN_CLIENT));
    InetAddress address = InetAddress.ofLiteral(BROKEN_CLIENT);
    Tally _ = lab.loop().call(() -> brokenClient.start(lab.service(_ -> address)));
    repairs.push(() -> lab.loop().execute(brokenClient::stop));
  }

  /** The steady clients start again after each repair. */
  void endTraffic() {
    lab.loop().execute(steadyClients::stop);
  }

  void killServers() {
    for (RealServer server : lab.servers()) {
      server.program().kill(true);
      repairs.push(server::start);
    }
  }

  /** As with a full accept queue, each server loses most SYNs at random, also those of probes. */
  void overloadServers() {
    for (RealServer server : lab.servers()) {
      drop(
          server.link().segment(),
          "oifname %s tcp flags syn numgen random mod 100 < 70".formatted(server.link().port()));
    }
  }

  /**
   * Confines a daemon to one CPU, of which a busy loop leaves it about 1.5%. Its real-time threads
   * still run. The lab gives each process an autogroup of its own, see sched(7).
   */
  void starve(Director director) {
    long pid = director.daemon().process().pid();
    String allowed = shell("taskset -cp %d".formatted(pid)).replaceFirst("(?s).*: ", "").strip();
    String cpu = allowed.replaceFirst("\\D.*", "");
    // taskset fails if one of the daemon's threads ends meanwhile.
    String confine =
        "taskset -acp %2$s %1$d || taskset -acp %2$s %1$d && echo %3$d >/proc/%1$d/autogroup";
    LabProcess busyLoop =
        director
            .daemon()
            .host()
            .start("busy", List.of("taskset", "-c", cpu, "sh", "-c", "while :; do :; done"));
    String _ = shell(confine.formatted(pid, cpu, 19));
    repairs.push(() -> {
      busyLoop.kill();
      String _ = shell(confine.formatted(pid, allowed, 0));
    });
  }

  /** Sync gets 64 kbit/s to each director, behind a queue of some seconds. Adverts pass at once. */
  void slowSync() {
    for (Director director : lab.directors()) {
      Link link = director.toPeers();
      configure(
          link.segment(),
          """
          qdisc add dev %1$s root handle 1: htb
          class add dev %1$s parent 1: classid 1:1 htb rate 64kbit
          qdisc add dev %1$s parent 1:1 bfifo limit 32000
          filter add dev %1$s parent 1: protocol ip u32 match ip dport %2$d 0xffff flowid 1:1
          filter add dev %1$s parent 1: protocol ip u32 match ip sport %2$d 0xffff flowid 1:1
          """
              .formatted(link.port(), SYNC_PORT),
          "tc",
          "-batch");
      repairs.push(() ->
          configure(link.segment(), "qdisc del dev " + link.port() + " root\n", "tc", "-batch"));
    }
  }

  private static String own(List<Director> directors) {
    return directors.stream()
        .flatMap(director -> director.addresses().stream())
        .collect(Collectors.joining(", ", "{ ", " }"));
  }

  private void separate(Link one, Link other) {
    dropFrom(one, "oifname " + other.port());
    dropFrom(other, "oifname " + one.port());
  }

  private void dropFrom(Link link, String match) {
    drop(link.segment(), "iifname " + link.port() + " " + match);
  }

  private void drop(VirtualSwitch segment, String match) {
    configure(
        segment,
        """
        add table bridge fault
        add chain bridge fault frames { type filter hook forward priority 0; }
        add rule bridge fault frames %s drop
        """
            .formatted(match),
        "nft",
        "-f");
    if (filtering.add(segment)) {
      repairs.push(() -> {
        filtering.remove(segment);
        configure(segment, "delete table bridge fault\n", "nft", "-f");
      });
    }
  }

  /** Passes lines to a program in a switch's namespace. */
  private static void configure(
      VirtualSwitch segment, String lines, String program, String option) {
    var command = List.of("nsenter", "--net=" + segment.namespaceFile(), program, option, "-");
    String _ = ExternalCommand.run(command, lines, Lab.AWAIT_TIMEOUT).orThrow();
  }

  private static String shell(String line) {
    return ExternalCommand.run(List.of("sh", "-c", line)).orThrow();
  }
}
