package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.DownloadClients.Download;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Two machines with nginx that are both directors and real servers, under load. It prints the
 * figures of docs/how-to/proxies.md#both-machines-serve.
 */
@Tag("netns")
@Tag("nginx")
@Isolated
@ExtendWith(LabExtension.class)
@Tag("rest")
class BothServeTest {
  private static final String VIP = DemoNetwork.VIP;
  private static final int DOWNLOADS = 20;

  /** More than 300 new connections a second. */
  private static final int INTERVAL_MILLIS = 3;

  private static final int TIMEOUT_MILLIS = 8_000;

  private record Machine(LabDirector director, LabNginx nginx, String address) {
    LabHost host() {
      return director.host();
    }

    String name() {
      return host().name();
    }
  }

  private Lab lab;
  private DemoNetwork network;
  private HttpTrafficProbe probe;
  private DownloadClients downloads;

  @Test
  void maintenanceBreaksNothingAndAPowerCutOnlyThatHostsConnections(Lab in) throws IOException {
    Requirements.nginx();
    Requirements.tool("sshd", "openssh-server");
    lab = in;
    // Otherwise a starting daemon, with its nice value, would starve the other machine's nginx.
    lab.enableFairShare();
    LabExtension.spareCompiler(lab);
    network = new DemoNetwork(lab);
    Machine one = install(network.director1, DemoNetwork.DIRECTOR1);
    Machine two = install(network.director2, DemoNetwork.DIRECTOR2);
    initAndApply(one, two);

    probe =
        HttpTrafficProbe.start(
            network.client,
            new HttpTrafficProbe.Plan(VIP, 80, "/", INTERVAL_MILLIS, TIMEOUT_MILLIS, 0));
    downloads = DownloadClients.start(network.client, VIP, 80, DOWNLOADS);
    lab.await("all downloads", () -> downloads.running() == DOWNLOADS);
    assertNothingFailed("at rest", one, two);
    for (Machine machine : List.of(one, two)) {
      assertThat(machine.director.runCommand("status").out()).doesNotContain("Trouble");
    }
    String file = two.director.configurationFile().toString();
    assertThat(two.director.runCommand("doctor", "-f", file).out()).doesNotContain("is on lo");

    restartSluiceAlone(one, two);
    reboot(one, two, false);
    reboot(two, one, true);
    killNginx(two, one);
    cutPower(one, two);
  }

  /** A machine on which the package has started its daemon, and an nginx that knows no VIP. */
  private Machine install(LabHost host, String address) {
    LabDirector director = LabDirector.sluice(host, Requirements.launcher(), "").start();
    String site =
        """
        server {
          listen 80 backlog=1024;
          location / { return 200 "%s $remote_addr\\n"; }
          %s
        }
        """
            .formatted(host.name(), DownloadClients.location(host));
    return new Machine(director, LabNginx.start(host, "0.0.0.0", 80, site), address);
  }

  private void initAndApply(Machine one, Machine two) throws IOException {
    String ssh = ApplyAllTest.startSshd(lab, two.director);
    Path file = lab.folder("work").resolve("sluice.conf");
    lab.await(
        "both daemons",
        () -> Stream.of(one, two).allMatch(m -> m.director.query("status").present()));
    String steps =
        ApplyAllTest.run(
                one.director,
                "init",
                file.toString(),
                "--key=" + file.resolveSibling("sync.key"),
                "--director=lb1=" + one.address,
                "--director=lb2=" + two.address,
                "--vip=" + VIP,
                "--server=" + one.address,
                "--server=" + two.address)
            .orThrow();
    assertThat(steps).doesNotContain("realserver");
    assertThat(ApplyAllTest.run(one.director, "apply", file.toString(), "--all", ssh).orThrow())
        .contains("is active on lb1, lb2");
    awaitMaster(one);
    one.director.awaitSuccessor();
  }

  /** The master's nginx goes on serving while its daemon is stopped. */
  private void restartSluiceAlone(Machine one, Machine two) {
    one.director.process().terminate(Lab.AWAIT_TIMEOUT);
    awaitMaster(two);
    assertNothingFailed("sluice stops on the master", one, two);
    network.client.ip("neigh", "flush", "to", VIP);
    assertNothingFailed("the client asks by ARP while sluice is stopped", one, two);
    assertThat(neighbor(VIP)).isEqualTo(mac(two));

    one.director.start();
    awaitMaster(one);
    assertNothingFailed("sluice starts and takes the VIP back", one, two);
  }

  private void reboot(Machine machine, Machine other, boolean slowPort) {
    machine.director.awaitInSync();
    other.director.awaitInSync();
    long begun = System.nanoTime();
    System.out.print(machine.director.runCommand("drain", "machine").orThrow());
    System.out.printf("the drain took %.1f s%n", (System.nanoTime() - begun) / 1e9);
    machine.director.process().terminate(Lab.AWAIT_TIMEOUT);
    switchOff(machine);

    ExternalCommand.Result refused = other.director.runCommand("drain", "machine");
    assertThat(refused.status()).as("the last server").isEqualTo(3);
    assertThat(refused.err()).has(phrases("--force"));

    boot(machine, slowPort);
    machine.director.awaitBackupOf("web", other.address);
    machine.director.awaitInSync();
    lab.await("the standby", () -> machine.director.vrrp("web").get("stands_back_since").present());
    assertNothingFailed(machine.name() + " is drained and rebooted");
    assertNothingFailed(machine.name() + " stays out", other);
    assertThat(machine.director.vrrpState("web")).isEqualTo("BACKUP");

    System.out.print(machine.director.runCommand("undrain", "machine").orThrow());
    assertNothingFailed(machine.name() + " is brought back", machine, other);
    assertThat(machine.director.vrrp("web").get("stands_back_since").present()).isFalse();
    assertThat(machine.director.runtimeDirectory().resolve("state/machine-drain")).doesNotExist();
  }

  /** Clients that are sent there are refused until the health check fails. */
  private void killNginx(Machine machine, Machine other) {
    long killed = System.nanoTime();
    machine.nginx.process().kill();
    other.director.awaitReal(machine.address, "down");
    List<Download> ended = downloads.awaitOutcomes();
    List<HttpTrafficProbe.Sample> requests = probe.awaitOutcomes(Lab.AWAIT_TIMEOUT);
    report("nginx is killed", requests, ended);
    requests.stream()
        .filter(request -> !request.ok())
        .mapToLong(request -> request.startNanos() - killed)
        .max()
        .ifPresent(nanos -> System.out.printf("the last one failed after %.1f s%n", nanos / 1e9));
    assertThat(ended.stream().filter(Download::failed))
        .noneMatch(download -> download.server().equals(other.name()));

    machine.nginx.restart();
    other.director.awaitReal(machine.address, "up");
    assertNothingFailed("nginx is back", machine, other);
  }

  private void cutPower(Machine master, Machine other) {
    awaitMaster(master);
    network.segment.cut(master.host());
    long cut = System.nanoTime();
    master.director.process().kill();
    master.nginx.process().kill();
    awaitMaster(other);
    other.director.awaitReal(master.address, "down");

    List<Download> ended = downloads.awaitOutcomes();
    List<HttpTrafficProbe.Sample> requests = probe.awaitOutcomes(Lab.AWAIT_TIMEOUT);
    report("power cut of the master", requests, ended);
    assertThat(ended.stream().filter(Download::failed))
        .isNotEmpty()
        .noneMatch(download -> download.server().equals(other.name()));
    assertThat(requests.stream().filter(request -> !request.ok()))
        .as("only requests that were under way may fail")
        .allMatch(request -> request.startNanos() - cut < 0);
  }

  private void switchOff(Machine machine) {
    machine.nginx.process().kill();
    network.segment.isolate(machine.host());
  }

  /** Only the state directory survives. As on a real machine, nginx is up before sluice. */
  private void boot(Machine machine, boolean slowPort) {
    LabHost host = machine.host();
    host.ip("address", "del", VIP + "/32", "dev", "lo");
    host.ip("neigh", "flush", "all");
    host.sysctl("net.ipv4.conf.all.arp_ignore", "0");
    host.sysctl("net.ipv4.conf.all.arp_announce", "0");
    Path runtime = machine.director.runtimeDirectory();
    host.exec(
        "find",
        runtime.toString(),
        "-mindepth",
        "1",
        "-maxdepth",
        "1",
        "!",
        "-type",
        "d",
        "-delete");
    assertThat(Files.exists(runtime.resolve("standing-back"))).isFalse();
    if (!slowPort) {
      network.segment.readmit(host);
    }
    machine.nginx.restart();
    machine.director.start();
    if (slowPort) {
      awaitMaster(machine);
      network.segment.readmit(host);
    }
  }

  private void awaitMaster(Machine machine) {
    lab.await(
        machine.name() + " to be master",
        () ->
            machine.director.vrrpState("web").equals("MASTER")
                && machine.host().hasAddress("eth0", VIP));
  }

  private String neighbor(String address) {
    return network.client.ip("neigh", "show", address).replaceAll("(?s).*lladdr (\\S+).*", "$1");
  }

  private static String mac(Machine machine) {
    return machine.host().ip("link", "show", "eth0").replaceAll("(?s).*ether (\\S+).*", "$1");
  }

  /**
   * Waits for all downloads and requests under way.
   *
   * @param servers exactly those that have answered requests since the last call; none: any
   */
  private void assertNothingFailed(String step, Machine... servers) {
    List<Download> ended = downloads.awaitOutcomes();
    List<HttpTrafficProbe.Sample> requests = probe.awaitOutcomes(Lab.AWAIT_TIMEOUT);
    report(step, requests, ended);
    assertThat(ended).isNotEmpty();
    assertThat(ended.stream().filter(Download::failed)).as(step).isEmpty();
    assertThat(HttpTrafficProbe.summary(requests).failures()).as(step).isEmpty();
    assertThat(requests.stream().map(HttpTrafficProbe.Sample::detail).distinct())
        .as("the clients that nginx sees")
        .containsExactly(DemoNetwork.CLIENT);
    if (servers.length > 0) {
      assertThat(HttpTrafficProbe.summary(requests).perServer().keySet())
          .as(step)
          .containsExactlyInAnyOrderElementsOf(Stream.of(servers).map(Machine::name).toList());
    }
  }

  private static void report(
      String step, List<HttpTrafficProbe.Sample> requests, List<Download> ended) {
    var starts =
        requests.stream().mapToLong(HttpTrafficProbe.Sample::startNanos).summaryStatistics();
    System.out.printf(
        "%s: %s in %s; %d of %d downloads failed%n",
        step,
        DemoStepRunner.describeRequests(requests),
        DemoStepRunner.seconds(Duration.ofNanos(starts.getMax() - starts.getMin())),
        ended.stream().filter(Download::failed).count(),
        ended.size());
  }
}
