package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.DenyingFirewall;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** An operator empties a server for maintenance, while persistent clients use it. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class DrainTest {
  private static final String VIP = "10.97.1.100";

  private static final String SERVICE =
      """
      virtual_server %s 80 {
        lb_algo rr
        lb_kind NAT
        protocol TCP
        delay_loop 1
        persistence_timeout 300
        real_server 10.97.2.11 80 {
          TCP_CHECK {
          }
        }
        real_server 10.97.2.12 80 {
          TCP_CHECK {
          }
        }
      }
      """
          .formatted(VIP);

  @Test
  void nobodyLosesAnythingBeforeTheDeadline(Lab lab) {
    var net = new NatNetwork(lab, "10.97.1", "10.97.2");
    net.director.address("eth0", VIP + "/32");
    for (int i = 1; i <= 2; i++) {
      LabWebServer.start(net.web(i), 80, 0);
    }
    LabDirector director =
        LabDirector.sluice(DenyingFirewall.on(net.director), Requirements.launcher(), SERVICE)
            .start();
    director.awaitReal("10.97.2.11", "up");
    director.awaitReal("10.97.2.12", "up");

    HttpTrafficProbe probe =
        HttpTrafficProbe.start(net.client, new HttpTrafficProbe.Plan(VIP, 80, "/", 10, 30_000, 0));
    lab.await("requests", () -> probe.samples(Long.MIN_VALUE).size() > 50);
    String first = only(probe.summary(Long.MIN_VALUE));
    String real = "10.97.2.1" + first.charAt(first.length() - 1);
    try (var download = LongLivedConnection.open(net.client, VIP, 80)) {
      download.awaitMore(Lab.AWAIT_TIMEOUT);
      ExternalCommand.Result drained = director.runCommand("drain", "real", real);
      assertThat(drained.status()).as(drained.err()).isZero();
      long after = System.nanoTime();
      lab.await("requests after that", () -> probe.samples(after).size() > 50);
      assertThat(only(probe.summary(after))).isNotEqualTo(first);
      download.awaitMore(Lab.AWAIT_TIMEOUT);

      director.process().kill();
      director.start();
      director.awaitReal(real, "draining");
      download.awaitMore(Lab.AWAIT_TIMEOUT);

      LabProcess waiting =
          net.director.start(
              "drain",
              List.of(
                  Requirements.launcher().toString(),
                  "drain",
                  "real",
                  real,
                  "--wait",
                  "--runtime-dir",
                  director.runtimeDirectory().toString()));
      waiting.awaitLog("connection", Lab.AWAIT_TIMEOUT);
      waiting.terminate(Lab.AWAIT_TIMEOUT);
      assertThat(waiting.log())
          .contains("interrupted", "'sluice undrain real " + real + "' undoes it");

      ExternalCommand.Result late =
          director.runCommand(
              "drain", "real", real, "--deadline", "2s", "--then", "reset", "--wait");
      assertThat(late.status()).as("no").isEqualTo(3);
      assertThat(late.err()).has(phrases("1 connection is left at the deadline"));
      lab.await("the client to be reset", () -> download.endReason().contains("reset"));
    }
    assertThat(director.runCommand("undrain", "real", real).status()).isZero();
    director.awaitReal(real, "up");
    assertThat(probe.summary(Long.MIN_VALUE).failures()).isEmpty();
    assertThat(director.query("status").get("overrides").items()).isEmpty();
  }

  private static String only(HttpTrafficProbe.Summary summary) {
    Map<String, Integer> servers = summary.perServer();
    assertThat(servers).as("persistence").hasSize(1);
    return List.copyOf(servers.keySet()).getFirst();
  }
}
