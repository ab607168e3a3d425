package dev.sluice.lab;

import static dev.sluice.scenarios.DirectorPair.VIP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The connection log of a pair with full NAT, through a rotation, a takeover and a crash. */
@Tag("netns")
@Tag("xdp")
@Tag("rest")
@ExtendWith(LabExtension.class)
class LoggedPairTest {
  private static final String LOCAL = "10.98.0.102";
  private static final int HELD = 6;

  private static String file(int priority, String log) {
    return ConfigBlocks.instance(priority, "1", VIP + "/24\n" + LOCAL + "/24")
        + ConfigBlocks.service(
            VIP,
            "FNAT\n  local_address %s\n  connection_log %s".formatted(LOCAL, log),
            "",
            SyncedPair.SERVERS);
  }

  @Test
  void eachConnectionIsLoggedOnceWhereItBegan(Lab lab) throws IOException {
    Requirements.tool("logrotate", "logrotate");
    Requirements.tool("ss", "iproute2");
    Path folder = lab.folder("logs");
    Path ofA = folder.resolve("150/connections.log");
    Path ofB = folder.resolve("100/connections.log");
    var pair = new SyncedPair(lab, priority -> file(priority, (priority == 150 ? ofA : ofB) + ""));
    for (LabDirector director : pair.both()) {
      director.host().sysctl("net.ipv4.ip_forward", "1");
      director.start();
    }
    pair.awaitInSync();
    lab.await("both logs", () -> Files.exists(ofA) && Files.exists(ofB));
    LabProcess follower = follow(pair.b);

    HeldConnections held = HeldConnections.hold(pair.client, VIP, 80, 1, HELD);
    List<String> lines = await(lab, ofA, HELD);
    assertThat(pairs(lines, "client", "vip"))
        .containsExactlyInAnyOrderElementsOf(sockets(pair.client).toList());
    assertThat(pairs(lines, "server", "local"))
        .containsExactlyInAnyOrderElementsOf(
            pair.servers.stream().flatMap(LoggedPairTest::sockets).toList());

    String good = Files.readString(pair.a.configurationFile());
    pair.a.configure(good.replace(ofA.toString(), "connections.log"));
    assertThat(pair.a.runCommand("reload").err()).contains("refused", "is not an absolute path");
    pair.a.configure(good);

    rotate(pair.a.host(), ofA);
    assertThat(pair.serves(VIP)).isTrue();
    assertThat(await(lab, ofA, 1)).doesNotContainAnyElementsOf(lines);
    assertThat(Files.readAllLines(ofA.resolveSibling("connections.log.1"))).isEqualTo(lines);
    pair.a.awaitOutput("metrics", "sluice_connection_log_lines_total " + (HELD + 1));

    lab.await("the copies", () -> pair.b.connections() >= HELD);
    pair.lan.isolate(pair.a.host());
    pair.b.awaitMaster("web", VIP);
    assertThat(held.kept()).as(held::log).containsEntry(80, HELD);
    HeldConnections later = HeldConnections.hold(pair.client, VIP, 80, 1, 1);
    assertLogsOpenConnections(await(lab, ofB, 1), pair.client, follower, lab);

    pair.b.process().kill();
    HeldConnections withoutDaemon = HeldConnections.hold(pair.client, VIP, 80, 1, 1);
    pair.b.start();
    assertLogsOpenConnections(await(lab, ofB, 2), pair.client, follower, lab);
    assertThat(later.kept()).as(later::log).containsEntry(80, 1);
    assertThat(withoutDaemon.kept()).as(withoutDaemon::log).containsEntry(80, 1);
  }

  private static void assertLogsOpenConnections(
      List<String> lines, LabHost client, LabProcess follower, Lab lab) {
    assertThat(pairs(lines, "client", "vip"))
        .containsExactlyInAnyOrderElementsOf(sockets(client).toList());
    lab.await("the follower", () -> follower.log().lines().toList().containsAll(lines));
  }

  private static LabProcess follow(LabDirector director) {
    List<String> command =
        List.of(
            Requirements.launcher().toString(),
            "connection-log",
            "--json",
            "--runtime-dir",
            director.runtimeDirectory().toString());
    LabProcess follower = director.host().start("follower", command);
    follower.awaitLog("waiting for new connections", Lab.AWAIT_TIMEOUT);
    return follower;
  }

  /** With the manual's settings, and the {@code create} of distributions. */
  private static void rotate(LabHost host, Path log) throws IOException {
    Path settings = log.resolveSibling("logrotate.conf");
    Files.writeString(
        settings, log + " {\n rotate 14\n missingok\n create\n compress\n delaycompress\n}\n");
    host.exec("chmod", "644", settings.toString());
    host.exec("logrotate", "-f", "-s", log.resolveSibling("state").toString(), settings.toString());
  }

  /** Waits for so many whole lines; there must not be more. */
  private static List<String> await(Lab lab, Path log, int count) {
    lab.await(count + " lines in " + log, () -> read(log).split("\n", -1).length > count);
    List<String> lines = read(log).lines().toList();
    assertThat(lines).hasSize(count);
    return lines;
  }

  private static String read(Path log) {
    try {
      return Files.readString(log);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<String> pairs(List<String> lines, String own, String peer) {
    return lines.stream()
        .map(LenientJson::parse)
        .map(line -> line.get(own).text() + " " + line.get(peer).text())
        .toList();
  }

  /** The own and the peer's end of each established connection. */
  private static Stream<String> sockets(LabHost host) {
    return host.exec("ss", "-Htn", "state", "established")
        .lines()
        .map(line -> line.replaceAll("\\[::ffff:([\\d.]+)]", "$1").strip().split("\\s+", -1))
        .map(words -> words[2] + " " + words[3]);
  }
}
