package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** What a TCP proxy's clients and backends notice of its check, and of a move of its VIP. */
@Tag("netns")
@Tag("rest")
@ExtendWith(LabExtension.class)
class ProgramConnectionsTest {
  private static final String VIP = DemoNetwork.VIP;
  private static final String BACKEND = DemoNetwork.WEBS.getFirst();
  private static final String CONTAINER = DemoNetwork.WEBS.getLast();

  /** A download gets ten lines a second, and a frozen program loses its VIP within four seconds. */
  private static final int LINES_OF_FIVE_SECONDS = 50;

  private Lab lab;
  private DemoNetwork network;

  @Test
  void aFullProxyKeepsItsVipAndEveryMoveResetsItsClients(Lab in) throws IOException {
    Requirements.tool("haproxy", "haproxy");
    Requirements.tool("nft", "nftables");
    lab = in;
    network = new DemoNetwork(lab);
    LabWebServer.start(network.webs.getFirst(), 80, 0);
    LabProcess proxy1 = haproxy(network.director1);
    LabProcess proxy2 = haproxy(network.director2);
    LabProcess container = haproxy(network.webs.getLast());
    LabDirector lb1 = director(network.director1);
    LabDirector lb2 = director(network.director2);
    lb1.runCommand("sync-key", key().toString()).orThrow();
    lb1.start().awaitMaster("web", VIP);
    lb2.start();
    lb1.awaitSuccessor();

    // Each proxy serves two clients, and its queue holds two more.
    List<LongLivedConnection> atContainer = downloads(CONTAINER, 4);
    List<LongLivedConnection> clients = downloads(VIP, 4);
    lab.await("a download of five seconds", () -> hasLasted(clients) && hasLasted(atContainer));
    assertThat(lb1.holds(VIP)).as("the full proxy has its VIP").isTrue();
    lb1.awaitOutput("status", "clients are waiting", "may only be overloaded");
    assertThat(lb1.process().log()).doesNotContain("is down");
    assertThat(proxy2.log()).as("the connections of the backup's proxy").doesNotContain("web/");
    atContainer.forEach(LongLivedConnection::close);

    var willBreak = phrases("4 connections to " + VIP + " will break");
    assertThat(lb1.runCommand("switchover", "web", "--dry-run").orThrow()).has(willBreak);
    assertThat(lb1.runCommand("drain", "director", "--dry-run").orThrow()).has(willBreak);
    assertThat(clients).allMatch(client -> client.endReason().isEmpty());
    assertThat(lb1.runCommand("drain", "director", "--wait").orThrow())
        .has(phrases("4 connections to " + VIP + " broke"));
    assertReset(clients);
    lb1.runCommand("undrain", "director").orThrow();

    List<LongLivedConnection> beforeFreeze = runningDownload();
    proxy2.freeze();
    assertReset(beforeFreeze);
    lb1.awaitMaster("web", VIP);
    proxy2.signal("CONT");
    lb1.awaitSuccessor();

    List<LongLivedConnection> beforeStop = runningDownload();
    lb1.process().terminate(Lab.AWAIT_TIMEOUT);
    assertReset(beforeStop);
    assertThat(lb1.holds(VIP)).isFalse();
    assertThat(proxy1.alive()).isTrue();

    container.kill();
    lb2.awaitOutput("status", "container is down (port 8080: connection refused");

    // Silence beside a listener whose queue is empty does not come from a full program.
    network.director2.exec(
        "nft",
        "add chain ip published in { type filter hook input priority 0; };"
            + " add rule ip published in tcp dport 80 drop");
    lb2.awaitOutput("status", "haproxy is down (port 80: no connection within");
  }

  @Test
  @Tag("long")
  void aPlannedRestartKeepsTheClientsAndTheBackupWaitsOnlyForTheLease(Lab in) throws IOException {
    Requirements.tool("haproxy", "haproxy");
    Requirements.tool("nft", "nftables");
    lab = in;
    network = new DemoNetwork(lab);
    LabWebServer.start(network.webs.getFirst(), 80, 0);
    for (LabHost host : List.of(network.director1, network.director2, network.webs.getLast())) {
      var _ = haproxy(host);
    }
    LabDirector lb1 = director(network.director1);
    LabDirector lb2 = director(network.director2);
    lb1.runCommand("sync-key", key().toString()).orThrow();
    lb1.start().awaitMaster("web", VIP);
    lb2.start();
    lb1.awaitSuccessor();
    List<LongLivedConnection> clients = runningDownload();

    exitForRestart(lb1);
    lb1.start().awaitSuccessor();
    LongLivedConnection.awaitMore(clients, Lab.AWAIT_TIMEOUT);
    assertThat(clients).allMatch(client -> client.endReason().isEmpty());
    assertThat(lb2.process().log()).doesNotContain("-> MASTER", "interval");

    exitForRestart(lb1);
    lab.await("the takeover", () -> lb2.holds(VIP));
    assertThat(lb1.holds(VIP)).as("the lease has not ended yet").isTrue();
    clients.forEach(LongLivedConnection::close);
  }

  private void exitForRestart(LabDirector director) {
    LabProcess daemon = director.process();
    director.host().run("sh", "-c", "kill -s RTMIN+3 " + daemon.pid()).orThrow();
    lab.await("the daemon to exit", () -> !daemon.alive());
    assertThat(daemon.exitStatus()).isEqualTo(75);
    daemon.kill(); // The lab would report an exit that it has not requested.
  }

  private static boolean hasLasted(List<LongLivedConnection> downloads) {
    return downloads.stream()
        .anyMatch(one -> one.lines() > LINES_OF_FIVE_SECONDS || !one.endReason().isEmpty());
  }

  private List<LongLivedConnection> downloads(String address, int count) {
    return Stream.generate(() -> LongLivedConnection.open(network.client, address, 80))
        .limit(count)
        .toList();
  }

  private List<LongLivedConnection> runningDownload() {
    List<LongLivedConnection> one = downloads(VIP, 1);
    LongLivedConnection.awaitMore(one, Lab.AWAIT_TIMEOUT);
    return one;
  }

  private void assertReset(List<LongLivedConnection> clients) {
    lab.await(
        "the downloads to end", () -> clients.stream().noneMatch(c -> c.endReason().isEmpty()));
    assertThat(clients).extracting(LongLivedConnection::endReason).containsOnly("Connection reset");
    clients.forEach(LongLivedConnection::close);
  }

  private Path key() {
    return lab.folder("key").resolve("sync.key");
  }

  /** Its port 8080 is published as a container runtime does it: by NAT, without a listener. */
  private LabDirector director(LabHost host) {
    host.exec(
        "nft",
        "add table ip published;"
            + " add chain ip published out { type nat hook output priority -100; };"
            + " add rule ip published out tcp dport 8080 dnat to "
            + CONTAINER
            + ":80");
    return LabDirector.sluice(
        host,
        Requirements.launcher(),
        """
        cluster {
          key %s
          director lb1 %s
          director lb2 %s
        }
        vrrp_track_program haproxy {
          port 80
        }
        vrrp_track_program container {
          port 8080
        }
        vrrp_instance web {
          virtual_router_id 51
          virtual_ipaddress {
            %s/24
          }
          track_program {
            haproxy
            container
          }
        }
        """
            .formatted(key(), DemoNetwork.DIRECTOR1, DemoNetwork.DIRECTOR2, VIP));
  }

  /** It logs every connection, and passes each on to the backend. */
  private LabProcess haproxy(LabHost host) throws IOException {
    Path file = lab.folder("haproxy").resolve(host.name() + ".cfg");
    Files.writeString(
        file,
        """
        global
          log stdout format raw daemon
        listen web
          mode tcp
          log global
          option tcplog
          timeout connect 5s
          timeout client 5m
          timeout server 5m
          maxconn 2
          backlog 1
          bind :80
          server web01 %s:80
        """
            .formatted(BACKEND));
    LabProcess process = host.start("haproxy", List.of("haproxy", "-f", file.toString()));
    lab.await("HAProxy to listen", () -> host.exec("ss", "-Hltn").contains(":80 "));
    return process;
  }
}
