package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;

/** LVS-DR in front of three real nginx servers. */
@Tag("netns")
@Tag("xdp")
@Tag("nginx")
@ExtendWith(LabExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("rest")
class DirectRoutingTest {
  private static final int BIG_BYTES = 100_000;

  private final List<LabNginx> servers = new ArrayList<>();
  private Lab lab;
  private DirectRouting net;

  @BeforeAll
  void start(Lab shared) throws IOException {
    Requirements.nginx();
    lab = shared;
    net = DirectRouting.build(lab);
    for (LabHost web : net.webs) {
      Path root = lab.folder(web.name() + "-root");
      Files.writeString(root.resolve("big"), web.name() + " -\n" + "x".repeat(BIG_BYTES));
      String site =
          """
          server {
            listen 80 backlog=1024;
            location / { return 200 "%s $remote_addr\\n"; }
            location = /big { root %s; }
          }
          """
              .formatted(web.name(), root);
      servers.add(LabNginx.start(web, "0.0.0.0", 80, site));
    }
    net.director.configure(
        DirectRouting.configuration(DirectRouting.WEIGHTS) + DirectRouting.EACH_IN_TURN);
    net.startDirector();
  }

  /** It comes first, because it counts all requests in the servers' logs. */
  @Test
  @Order(1)
  void requestsAreSharedExactlyByWeightAndSeenWithTheClientsOwnAddress() {
    HttpTrafficProbe.Summary all =
        HttpTrafficProbe.runSequentially(net.client, DirectRouting.VIP, 80, 60);

    assertThat(all.failures()).isEmpty();
    assertThat(all.perServer()).isEqualTo(DirectRouting.exactShares(60, 3, 2, 1));
    // nginx logs a request after it has answered.
    lab.await(
        "all requests to be logged",
        () -> servers.stream().mapToInt(server -> server.accessLog().size()).sum() >= 60);
    for (int i = 0; i < servers.size(); i++) {
      // The checks ask at the server's own address and send no request; all the rest came to the
      // VIP.
      assertThat(servers.get(i).accessLog())
          .hasSize(60 * DirectRouting.WEIGHTS.get(i) / 6)
          .allMatch(
              line -> line.startsWith(DirectRouting.CLIENT + " " + DirectRouting.VIP + " GET / "));
    }
  }

  @Test
  @Order(2)
  void noReplyBytePassesThroughTheDirector() {
    Requirements.tool("tcpdump", "tcpdump");
    LabProcess capture = replyCapture(net);
    DeviceCounters director = net.segment.counters(net.director.host());
    DeviceCounters client = net.segment.counters(net.client);

    HttpTrafficProbe probe =
        HttpTrafficProbe.start(
            net.client, new HttpTrafficProbe.Plan(DirectRouting.VIP, 80, "/big", 0, 5_000, 30));
    probe.awaitDone(Lab.AWAIT_TIMEOUT);

    assertThat(probe.summary(Long.MIN_VALUE).failures()).isEmpty();
    DeviceCounters toClient = net.segment.counters(net.client).since(client);
    DeviceCounters through = net.segment.counters(net.director.host()).since(director);
    assertThat(toClient.rxBytes()).isGreaterThan(30L * BIG_BYTES);
    // Requests and acknowledgements pass the director, both ways of its cable; a single answer more
    // would show.
    assertThat(through.txBytes()).isGreaterThan(30L * 200);
    assertThat(through.rxBytes()).isLessThan(toClient.rxBytes() / 5);
    assertThat(through.txBytes()).isLessThan(toClient.rxBytes() / 5);
    capture.signal("INT");
    capture.awaitLog("captured", Lab.AWAIT_TIMEOUT);
    assertThat(capture.log().lines()).contains("0 packets captured");
  }

  @Test
  @Order(3)
  void aServerThatDiesUnderLoadIsTakenOutAndComesBack() {
    HttpTrafficProbe probe = net.load();

    servers.get(1).process().kill();
    net.awaitReal(DirectRouting.REALS.get(1), "down");
    long out = System.nanoTime();
    probe.awaitResponses(100, Lab.AWAIT_TIMEOUT);
    HttpTrafficProbe.Summary without = probe.summary(out);
    assertThat(without.failures()).isEmpty();
    assertThat(without.perServer()).containsOnlyKeys("web01", "web03");

    long start = System.nanoTime();
    servers.get(1).restart();
    net.awaitReal(DirectRouting.REALS.get(1), "up");
    lab.await("web02 to answer again", () -> probe.summary(start).perServer().containsKey("web02"));
    assertThat(probe.summary(start).failures()).isEmpty();
  }

  /** At the switch, on the director's port: what comes from the VIP's port 80 is a reply. */
  private static LabProcess replyCapture(DirectRouting net) {
    LabProcess capture =
        net.segment.capture(
            net.director.host(), "src host " + DirectRouting.VIP + " and tcp src port 80");
    capture.awaitLog("listening on", Lab.AWAIT_TIMEOUT);
    return capture;
  }
}
