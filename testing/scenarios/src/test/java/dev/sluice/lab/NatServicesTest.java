package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** One director with NAT, and a service for each scheduler, for redispatch and for gRPC. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("rest")
class NatServicesTest {
  private static final String VIP = "10.104.1.100";
  private static final int REDISPATCH_PORT = 80;
  private static final int REQUESTS = 12;
  private static final List<String> SCHEDULERS =
      List.of(
          "dh", "fo", "lblc", "lblcr", "lc", "maglev", "mh", "nq", "ovf", "rr", "sed", "sh", "twos",
          "wlc", "wrr");

  /** Nothing listens on port 81, and no check finds that out. */
  private static final String REDISPATCH =
      """
      virtual_server %s %d {
        lb_algo rr
        lb_kind NAT
        protocol TCP
        redispatch
        real_server 10.104.2.11 80 { }
        real_server 10.104.2.12 81 { }
      }
      """
          .formatted(VIP, REDISPATCH_PORT);

  private static final int GRPC_PORT = 82;
  private static final String GRPC =
      """
      virtual_server %s %d {
        lb_kind NAT
        protocol TCP
        delay_loop 1
        retry 0
        sorry_server 10.104.2.11 80
        real_server 10.104.2.13 80 {
          GRPC_CHECK {
            connect_port 50051
          }
        }
      }
      """
          .formatted(VIP, GRPC_PORT);

  /** Values of {@code HealthCheckResponse.ServingStatus} in gRPC's health.proto. */
  private static final byte SERVING = 1;

  private static final byte NOT_SERVING = 2;

  private NatNetwork net;
  private LabDirector director;

  private static int port(String scheduler) {
    return 8000 + SCHEDULERS.indexOf(scheduler);
  }

  private static String service(String scheduler) {
    return """
    virtual_server %s %d {
      lb_algo %s
      lb_kind NAT
      protocol TCP
      real_server 10.104.2.11 80 { }
      real_server 10.104.2.12 80 { }
    }
    """
        .formatted(VIP, port(scheduler), scheduler);
  }

  @BeforeAll
  void start(Lab lab) {
    net = new NatNetwork(lab, "10.104.1", "10.104.2");
    net.director.address("eth0", VIP + "/32");
    LabWebServer.start(net.web(1), 80, 0);
    LabWebServer.start(net.web(2), 80, 0);
    String services =
        SCHEDULERS.stream().map(NatServicesTest::service).collect(Collectors.joining());
    director =
        LabDirector.of(net.director, Requirements.sluice(), services + REDISPATCH + GRPC).start();
    director.awaitReal("10.104.2.12", "unchecked");
    director.awaitHook("eth1", "tcx");
  }

  /** The packet tests compare each scheduler's choices with those of the kernel's IPVS. */
  @ParameterizedTest
  @FieldSource("SCHEDULERS")
  void eachSchedulerServesAndAvoidsADrainedServer(String scheduler) {
    String service = VIP + ":" + port(scheduler);
    for (int drained = 1; drained <= 2; drained++) {
      String server = "10.104.2.1" + drained + ":80";
      director.runCommand("drain", "real", server, "--service", service).orThrow();
      director.awaitTable();
      assertOnlyServedBy("web0" + (3 - drained), port(scheduler));
      director.runCommand("undrain", "real", server, "--service", service).orThrow();
    }
  }

  @Test
  void aConnectionThatAServerRefusesGoesToAnotherServer() {
    assertOnlyServedBy("web01", REDISPATCH_PORT);
    director.process().awaitLog("redispatched to other servers", Lab.AWAIT_TIMEOUT);
  }

  @Test
  void clientsFollowTheGrpcHealthOfAServer() throws IOException {
    Requirements.nginx();
    LabHost web = net.web(3);
    LabWebServer.start(web, 80, 0);
    Path health = web.lab().folder("grpc").resolve("health");
    respondWith(SERVING, health);
    String site =
        """
        server {
          listen 50051 http2;
          root %s;
          default_type application/grpc;
          location /grpc.health.v1.Health/ { error_page 404 405 =200 /health; }
          location /health { add_trailer grpc-status 0 always; }
        }
        """
            .formatted(health.getParent());
    director.awaitReal("10.104.2.13", "down");
    LabNginx.start(web, "0.0.0.0", 50051, site);
    director.awaitReal("10.104.2.13", "up");
    assertOnlyServedBy("web03", GRPC_PORT);

    respondWith(NOT_SERVING, health);
    director.awaitReal("10.104.2.13", "down");
    assertOnlyServedBy("web01", GRPC_PORT);
    director.awaitOutput("why real 10.104.2.13", "NOT_SERVING");
  }

  /** Writes a gRPC message with this status as its first field. */
  private static void respondWith(byte status, Path file) throws IOException {
    Path next = Files.write(file.resolveSibling("next"), new byte[] {0, 0, 0, 0, 2, 8, status});
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
  }

  private void assertOnlyServedBy(String server, int port) {
    HttpTrafficProbe.Summary seen =
        HttpTrafficProbe.runSequentially(net.client, VIP, port, REQUESTS);
    assertThat(seen.failures()).isEmpty();
    assertThat(seen.perServer()).containsOnlyKeys(server);
  }
}
