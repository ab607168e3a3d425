package dev.sluice.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.DirectorPair;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.Socket;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * The dashboard of a cluster's master while things go wrong. The cases are scripts that drive a
 * browser, and ask this class to act on the directors.
 */
@Tag("netns")
@Tag("xdp")
@Tag("long")
@ExtendWith(LabExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DashboardPairTest {
  private static final int CONTROL_PORT = 9181;
  private static final String FILE =
      """
      cluster {
        key KEY_FILE
        director lb1 192.0.2.11
        director lb2 192.0.2.12
      }
      api {
        listen 127.0.0.1:9180
      }
      vrrp_instance web {
        virtual_router_id 51
        advert_int 1
        virtual_ipaddress {
          192.0.2.10/24
        }
      }
      virtual_server 192.0.2.10 80 {
        name shop
        lb_algo wrr
        lb_kind DR
        real_server 192.0.2.21 80 {
          name web1
          weight 1
        }
        real_server 192.0.2.22 80 {
          name checkout_frontend_production_frankfurt_rack17_unit42.example.com
        }
      }
      virtual_server 192.0.2.10 81 {
        name payments_gateway_production_frankfurt_availability_zone_b_blue_canary_deployment
        lb_kind DR
        real_server 192.0.2.23 81 { }
        real_server 192.0.2.24 81 { }
      }
      """;

  private DirectorPair pair;

  @BeforeAll
  void start(Lab lab) {
    DashboardTest.needsBrowser();
    pair = new DirectorPair(lab, Requirements.sluice(), DirectorPair.Layout.MANUAL);
    HeldConnections.serve(pair.server("web1", "192.0.2.21"), 80, 1);
    HeldConnections.serve(pair.server("web2", "192.0.2.22"), 80, 1);
    HeldConnections.serve(pair.server("web3", "192.0.2.23"), 81, 1);
    HeldConnections.serve(pair.server("web4", "192.0.2.24"), 81, 1);
    SyncKey.writeTo(pair.key);
    pair.configure(_ -> FILE.replace("KEY_FILE", pair.key.toString()));
    pair.start();
    HeldConnections.hold(pair.client, "192.0.2.10", 80, 1, 4);
    pair.a.host().threads("control").listen(CONTROL_PORT, this::act);
  }

  @Test
  void ordersDoWhatTheirPreviewsSay() {
    run("orders.mjs");
  }

  @Test
  void viewsShowThePresent() {
    run("views.mjs");
  }

  @Test
  void oldDataAndEndedSessionsAreMarked() {
    run("session.mjs");
  }

  @Test
  void theCommandsThatTheDemoPrintsReachEachDirector() {
    var printed = new ByteArrayOutputStream();
    DemoLauncher.printCommands(
        pair.lab, new DemoStepRunner(new PrintStream(printed, true, UTF_8), false));
    List<String> lines = printed.toString(UTF_8).lines().filter(l -> l.contains("--net")).toList();
    assertThat(lines).hasSize(2);
    for (int i = 0; i < lines.size(); i++) {
      String json = ExternalCommand.run(List.of("sh", "-c", lines.get(i) + " -o json")).out();
      assertThat(LenientJson.parse(json).get("pid").number())
          .isEqualTo(pair.both().get(i).process().pid());
    }
  }

  private void run(String script) {
    pair.awaitReady();
    LabProcess person =
        DashboardTest.person(pair.a, script, Map.of("FILE", pair.a.configurationFile().toString()));
    assertThat(person.awaitEnd(Lab.AWAIT_TIMEOUT)).as(person::log).isTrue();
    System.out.println(person.log());
    assertThat(person.exitStatus()).as(person::log).isZero();
  }

  /** Serves one line of a script: an action on lb1, or a director's name and a sluice command. */
  private void act(Socket script) throws IOException {
    String[] words =
        Objects.requireNonNull(LabSockets.line(script.getInputStream())).split(" ", -1);
    String output = "";
    switch (words[0]) {
      case "freeze" -> pair.a.process().signal("STOP");
      case "thaw" -> pair.a.process().signal("CONT");
      case "kill" -> pair.a.process().kill();
      case "start" -> pair.a.start();
      case "ready" -> pair.a.awaitSuccessor();
      default ->
          output =
              (words[0].equals("lb1") ? pair.a : pair.b)
                  .runCommand(Arrays.copyOfRange(words, 1, words.length))
                  .orThrow();
    }
    script.getOutputStream().write(("ok\n" + output).getBytes(UTF_8));
  }
}
