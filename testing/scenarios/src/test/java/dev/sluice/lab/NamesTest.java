package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** An operator who knows services and servers only by their names. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class NamesTest {
  private static final String VIP = "10.149.1.100";
  private static final String CLIENT = "10.149.1.9";
  private static final String SERVICE = "shop/web (10.149.1.100:80/tcp)";
  private static final String WEB1 = "web1 (10.149.2.11:80)";
  private static final String CONFIGURATION =
      """
      api {
        listen 127.0.0.1:9180
      }
      virtual_server 10.149.1.100 80 {
        name shop/web
        lb_algo rr
        lb_kind NAT
        protocol TCP
        delay_loop 1
        real_server 10.149.2.11 80 {
          name web1
          TCP_CHECK {
          }
        }
        real_server 10.149.2.12 80 {
          name web2
          TCP_CHECK {
          }
        }
      }
      """;

  private static String get(LabDirector director, String token, String path) {
    return director
        .host()
        .run("curl", "-fsS", "-H", "Authorization: Bearer " + token, "http://127.0.0.1:9180" + path)
        .orThrow();
  }

  @Test
  void namesAreShownAndAcceptedAndARenamingResetsNothing(Lab lab) {
    Requirements.tool("curl", "curl");
    var net = new NatNetwork(lab, "10.149.1", "10.149.2");
    net.director.address("eth0", VIP + "/32");
    for (int i = 1; i <= 2; i++) {
      LabWebServer.start(net.web(i), 80, 0);
    }
    LabDirector lb =
        LabDirector.sluice(net.director, Requirements.launcher(), CONFIGURATION).start();
    lb.awaitReal("10.149.2.11", "up");
    lb.awaitReal("10.149.2.12", "up");
    lb.process().awaitLog("serving HTTP at", Lab.AWAIT_TIMEOUT);
    String token = lb.runCommand("token", "make", "test").orThrow().strip();

    assertThat(lb.runCommand("drain", "real", "web2", "--wait").orThrow())
        .contains("web2 (10.149.2.12:80) of " + SERVICE);
    assertThat(HttpTrafficProbe.runSequentially(net.client, VIP, 80, 4).perServer()).hasSize(1);
    assertThat(lb.runCommand("status").orThrow())
        .contains(SERVICE, WEB1, "web2 (10.149.2.12:80) of " + SERVICE);
    assertThat(lb.runCommand("drain", "real", "web1", "--dry-run").err())
        .contains("the last healthy server of " + SERVICE);
    assertThat(lb.runCommand("why", "real", "web1").orThrow()).startsWith(WEB1 + " of shop/web (");
    assertThat(lb.runCommand("which", CLIENT, "shop/web").orThrow())
        .startsWith(CLIENT + " to " + SERVICE + ": " + WEB1);
    assertThat(lb.runCommand("help", "--names", "real").orThrow().lines()).contains("web1", "web2");
    HttpTrafficProbe load =
        HttpTrafficProbe.start(net.client, new HttpTrafficProbe.Plan(VIP, 80, "/", 20, 5_000, 0));
    load.awaitResponses(1, Lab.AWAIT_TIMEOUT);
    for (String path :
        List.of(
            "/api/v1/services/shop/web",
            "/api/v1/services?name=web1",
            "/api/v1/why/real/web1",
            "/api/v1/which?client=" + CLIENT + "&service=shop/web",
            "/api/v1/connections?server=web1&virtual=shop/web")) {
      assertThat(get(lb, token, path)).as(path).contains("name\":\"shop/web\"", "name\":\"web1\"");
    }
    assertThat(get(lb, token, "/healthz?service=shop/web")).contains("true");
    assertThat(get(lb, token, "/api/v1/history?service=shop/web")).contains("shop/web");
    String trace = "/api/v1/trace?host=web1&seconds=1&count=1";
    String traced = trace.replace("web1", "shop/web");
    lab.await("a traced packet", () -> get(lb, token, traced).contains("name\":\"web1\""));
    assertThat(get(lb, token, trace)).contains("packets");

    LenientJson before = LenientJson.parse(get(lb, token, "/api/v1/why/real/web1"));
    lb.configure(CONFIGURATION.replace("web1", "blue").replace("web2", "green"));
    lb.reload();
    String labels = "{service=\"10.149.1.100:80/tcp\",real=\"10.149.2.11:80\"";
    lab.await(
        "the new name",
        () -> get(lb, token, "/metrics").contains("real_info" + labels + ",name=\"blue\"} 1"));
    lb.process()
        .awaitLog(SERVICE + " changed (real_server blue (10.149.2.11:80) name", Lab.AWAIT_TIMEOUT);
    LenientJson old = server(before);
    LenientJson now = server(LenientJson.parse(get(lb, token, "/api/v1/why/real/blue")));
    assertThat(now.get("connections").number())
        .isGreaterThanOrEqualTo(old.get("connections").number());
    assertThat(check(now).get("runs").number())
        .isGreaterThanOrEqualTo(check(old).get("runs").number());
    assertThat(get(lb, token, "/metrics")).has(phrases("sluice_real_up" + labels + "} 1"));
    assertThat(lb.runCommand("undrain", "real", "green").orThrow())
        .contains("new connections again");

    var _ =
        lb.runCommand("add", "real", "10.149.2.13", "--service", "shop/web", "--name", "red")
            .orThrow();
    lab.await(
        "the event of a server that does not answer",
        () -> get(lb, token, "/api/v1/events?since=0").contains("\"real_name\":\"red\""));
    lab.await(
        "its line in the log",
        () -> lb.process().log().contains(SERVICE + ": real server red (10.149.2.13:80) is down"));
    assertThat(lb.runCommand("undrain", "real", "red", "--wait", "--deadline", "1s").err())
        .contains("red (10.149.2.13:80) of " + SERVICE);

    net.director.sysctl("net.ipv4.ip_forward", "0");
    String obstacle = SERVICE + ": servers with NAT";
    Pattern symptom = Pattern.compile(Pattern.quote(SERVICE) + ": \\d+ of \\d+ connections");
    lab.await("a symptom in the log", () -> shows(lb.process().log(), symptom, obstacle));
    lab.await("the same in status", () -> symptom.matcher(lb.runCommand("status").out()).find());
    lab.await(
        "the doctor's findings",
        () -> shows(lb.runCommand("doctor").out(), symptom, "full NAT of " + SERVICE));
  }

  private static boolean shows(String output, Pattern pattern, String text) {
    return pattern.matcher(output).find() && output.contains(text);
  }

  private static LenientJson server(LenientJson why) {
    return why.get("places").items().getFirst().get("real");
  }

  private static LenientJson check(LenientJson server) {
    return server.get("checks").items().getFirst();
  }
}
