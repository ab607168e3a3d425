package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The dashboard: its logic in Node.js, and the page of a real daemon in a real browser. */
@ExtendWith(LabExtension.class)
class DashboardTest {
  private static final Path HTTP = Path.of("../../management/http").toAbsolutePath().normalize();
  private static final Path TESTS = HTTP.resolve("src/test/web");
  private static final String VIP = "10.90.0.100";

  private static final String CONFIGURATION =
      """
      api {
        listen 127.0.0.1:9180
      }
      vrrp_instance <b>web</b> {
        interface eth0
        virtual_router_id 51
        priority 150
        advert_int 0.2
        version 3
        virtual_ipaddress {
          10.90.0.100/24
        }
      }
      virtual_server 10.90.0.100 80 {
        delay_loop 1
        lb_algo rr
        lb_kind DR
        protocol TCP
        real_server 10.90.0.11 80 {
          name web1
          HTTP_GET {
            url {
              path /?token=hunter2
            }
          }
        }
        real_server 10.90.0.12 80 {
          TCP_CHECK {
          }
        }
      }
      """;

  @Test
  void itsLogicDoesWhatItSays() {
    Requirements.tool("node", "nodejs");
    ExternalCommand.Result result =
        ExternalCommand.run(
            List.of("node", "--test", TESTS.resolve("pure.test.mjs").toString()),
            "",
            Lab.AWAIT_TIMEOUT);
    assertThat(result.status()).as(result.out() + result.err()).isZero();
  }

  @Test
  @Tag("netns")
  @Tag("xdp")
  @Tag("rest")
  void aPersonSeesWhatHappens(Lab lab) {
    needsBrowser();
    VirtualSwitch lan = lab.segment("lan");
    LabDirector director =
        LabDirector.of(
            lan.join(lab.host("director"), "10.90.0.1/24"), Requirements.sluice(), CONFIGURATION);
    LabHost living = lan.join(lab.host("living"), "10.90.0.11/24");
    LabHost mortal = lan.join(lab.host("mortal"), "10.90.0.12/24");
    LabWebServer.start(living, 80, 100);
    LabThreads server = LabWebServer.start(mortal, 80, 100);
    director.start();
    director.awaitMaster("<b>web</b>", VIP);
    LabProcess person = person(director, "browser.mjs", Map.of());
    await(person, "all is up");
    server.kill();
    await(person, "it fits on a telephone");
    director.process().terminate(Lab.AWAIT_TIMEOUT);
    await(person, "the daemon is away");
    director.start();
    await(person, "the daemon is back");
    director.configure(CONFIGURATION + degradedServicesThenADeadOne(200));
    director.reload();
    await(person, "the dead service comes first");
    director.configure(CONFIGURATION + services(10_000));
    director.reload();
    await(person, "ten thousand services are a list");
  }

  @Test
  @Tag("netns")
  @Tag("xdp")
  @Tag("long")
  void aPersonAtTheBackupSeesTheMasterDie(Lab lab) {
    needsBrowser();
    VirtualSwitch lan = lab.segment("lan");
    Path key = lab.folder("key").resolve("sync.key");
    LabWebServer.start(lan.join(lab.host("web"), "10.90.0.11/24"), 80, 100);
    LabDirector master = pair(lan.join(lab.host("a"), "10.90.0.1/24"), 150, key);
    LabDirector backup = pair(lan.join(lab.host("b"), "10.90.0.2/24"), 100, key);
    SyncKey.writeTo(key);
    master.start();
    master.awaitMaster("web", VIP);
    backup.start();
    backup.awaitInSync();
    LabProcess person = person(backup, "failover.mjs", Map.of());
    await(person, "the line is broken");
    master.process().kill();
    await(person, "the other one is master");
    master.start();
    await(person, "all is as before");
  }

  private static LabDirector pair(LabHost host, int priority, Path key) {
    return LabDirector.of(
        host,
        Requirements.sluice(),
        "api {\n  listen 127.0.0.1:9180\n}\n"
            + "site north {\n  network 10.90.0.0/24\n}\n"
            + ConfigBlocks.connectionSync(key, "10.90.0.1", "10.90.0.2")
                .replace("connection_sync {", "connection_sync {\n  share_changes")
            + ConfigBlocks.instance(priority, "0.2", VIP + "/24")
            + ConfigBlocks.service(VIP, "DR", "TCP_CHECK {\n    }", "10.90.0.11"));
  }

  static void needsBrowser() {
    Requirements.tool("node", "nodejs");
    Requirements.tool("chromium", "chromium");
    Assumptions.assumeTrue(
        Files.isDirectory(HTTP.resolve("target/web/node_modules/playwright-core")),
        "needs the packages that build the dashboard: ./dev build, with npm and its registry");
  }

  /** Starts a scenario in a browser on the director. */
  static LabProcess person(LabDirector director, String scenario, Map<String, String> variables) {
    director.process().awaitLog("serving HTTP at", Lab.AWAIT_TIMEOUT);
    String name = scenario.replace(".mjs", "");
    var environment = new HashMap<>(variables);
    environment.put(
        "TOKEN", director.runCommand("token", "make", name, "--admin").orThrow().strip());
    environment.put("CHROMIUM", ExternalCommand.find("chromium").orElseThrow().toString());
    return director
        .host()
        .start("person", List.of("node", TESTS.resolve(scenario).toString()), environment);
  }

  private static void await(LabProcess person, String what) {
    person.awaitLog("seen: " + what, Lab.AWAIT_TIMEOUT);
  }

  private static String degradedServicesThenADeadOne(int degraded) {
    var text = new StringBuilder();
    for (int i = 0; i <= degraded; i++) {
      int port = 1000 + i;
      String living = i < degraded ? "real_server 10.90.0.11 " + port + " {\n}" : "";
      text.append(
          """
          virtual_server 10.90.0.100 %d {
            delay_loop 2
            lb_algo rr
            lb_kind DR
            protocol TCP
            %s
            real_server 10.90.0.12 %d {
              TCP_CHECK {
              }
            }
          }
          """
              .formatted(port, living, port));
    }
    return text.toString();
  }

  private static String services(int count) {
    var text = new StringBuilder();
    for (int i = 0; i < count; i++) {
      text.append(
          """
          virtual_server 10.91.%d.%d 80 {
            lb_algo rr
            lb_kind DR
            protocol TCP
            real_server 10.90.0.11 80 {
            }
          }
          """
              .formatted(i / 256, i % 256));
    }
    return text.toString();
  }
}
