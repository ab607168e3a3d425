package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static dev.sluice.lab.SyncedPair.SERVERS;
import static dev.sluice.lab.SyncedPair.VIP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Real daemons list their worst problem first, and end each one when its cause is gone. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class ProblemsTest {
  /** Its checks ask the given ports of the two servers; only port 80 is open. */
  private static String service(int port, int... checked) {
    var text =
        new StringBuilder(
            "virtual_server " + VIP + " " + port + " {\nlb_kind DR\nprotocol TCP\ndelay_loop 1\n");
    for (int i = 0; i < checked.length; i++) {
      text.append(
          "real_server %s %d {\nTCP_CHECK {\nconnect_port %d\nconnect_timeout 30\nretry 0\n}\n}\n"
              .formatted(SERVERS[i], port, checked[i]));
    }
    return text + "}\n";
  }

  @Test
  void oneDeadServiceAmongTwoHundredMinorProblemsComesFirst(Lab lab) {
    String services =
        IntStream.range(1000, 1200)
                .mapToObj(port -> service(port, 80, 81))
                .collect(Collectors.joining())
            + service(9000, 82);
    var pair =
        new SyncedPair(
            lab, priority -> ConfigBlocks.instance(priority, "1", VIP + "/24") + services);
    LabDirector a = pair.a.start();
    a.awaitMaster("web", VIP);
    LabDirector b = pair.b.start();
    var problems = new LiveProblems(a);
    String outage = VIP + ":9000/tcp is down";
    Problem down = problems.awaitRaised(ProblemCode.SERVICE_DOWN, outage);
    a.awaitOutput(
        "metrics",
        "sluice_problems{code=\"service_down\",severity=\"critical\"} 1",
        "sluice_problems{code=\"servers_down\",severity=\"warning\"} 200");

    assertThat(problems.all().getFirst().key()).isEqualTo(down.key());
    assertThat(a.status().get("warnings").items().getFirst().text()).startsWith(outage);
    assertThat(a.runCommand("status").out())
        .containsSubsequence("Trouble", "service_down", "servers_down")
        .has(phrases("199 more"));
    assertThat(a.runCommand("top").out()).contains(outage);
    lab.await("the outage first at the peer", () -> isCriticalFirst(b, outage));
    assertThat(new LiveProblems(b).awaitRaised(ProblemCode.SERVICE_DOWN, outage).severity())
        .as("the backup does not page, too")
        .isEqualTo(Severity.WARNING);

    LabWebServer.start(pair.servers.getFirst(), 82, 0);
    problems.awaitEnded(down);
    String event = "problem service_down ended: " + down.subject().id();
    lab.await(event, () -> a.runCommand("events", "--no-wait").out().contains(event));
    lab.await("its end at the peer", () -> !isCriticalFirst(b, outage));
  }

  private static boolean isCriticalFirst(LabDirector observer, String summary) {
    return observer.query("status").get("peers").items().stream()
        .flatMap(peer -> peer.get("state").get("problem_groups").items().stream().limit(1))
        .map(group -> group.get("problem"))
        .anyMatch(p ->
            p.get("severity").text().equals("critical")
                && p.get("summary").text().startsWith(summary));
  }

  private static LabDirector director(Lab lab, String file) {
    return LabDirector.of(
        lab.segment("lan").join(lab.host("a"), SyncedPair.A + "/24"), Requirements.sluice(), file);
  }

  @Test
  void aClusterEnablesAMissingCheckScriptWhenItAppears(Lab lab) throws IOException {
    Path script = lab.folder("files").resolve("check");
    LabDirector a =
        director(
            lab,
            """
            cluster {
              director a %s
            }
            global_defs {
              script_user root
            }
            virtual_server %s 80 {
              lb_kind DR
              delay_loop 1
              real_server %s 80 {
                MISC_CHECK {
                  misc_path %s
                }
              }
            }
            """
                    .formatted(SyncedPair.A, VIP, SERVERS[0], script)
                + ConfigBlocks.instance(100, "0.5", VIP + "/24"));
    var problems = new LiveProblems(a.start());
    Problem missing = problems.awaitRaised(ProblemCode.SCRIPT_NOT_RUN, script.toString());
    Files.writeString(script, "#!/bin/sh\nexit 7\n");
    assertThat(script.toFile().setExecutable(true)).isTrue();
    problems.awaitEnded(missing);
    problems.awaitRaised(ProblemCode.SERVICE_DOWN, "exit status 7");
  }

  @Test
  @Tag("long")
  void faultsOfTheHostEndWithoutAReload(Lab lab) throws IOException {
    Path list = lab.folder("files").resolve("servers");
    Path tracked = Files.writeString(list.resolveSibling("tracked"), "1");
    LabDirector a =
        director(
            lab,
            """
            track_file ready {
              file %s
              weight 0
            }
            static_routes {
              10.7.0.0/24 via 10.99.0.254 dev eth0
            }
            virtual_server %s 80 {
              lb_kind DR
              protocol TCP
              real_server file %s {
              }
            }
            """
                    .formatted(tracked, VIP, list)
                + ConfigBlocks.instance(
                    100,
                    "0.5",
                    VIP + "/24",
                    "track_file {\nready\n}",
                    "virtual_ipaddress_excluded {\n2001:db8::100/64\n}"));
    a.host().sysctl("net.ipv6.conf.eth0.disable_ipv6", "1");
    var problems = new LiveProblems(a.start());

    Problem fault = problems.awaitRaised(ProblemCode.INSTANCE_FAULT, "web is FAULT");
    Files.writeString(tracked, "0");
    Problem unread = problems.awaitRaised(ProblemCode.SOURCE_FAILED, list.toString());
    Files.writeString(list, SERVERS[0] + " 8080\n");
    List<Problem> others =
        List.of(
            problems.awaitRaised(ProblemCode.SOURCE_IGNORED, "port 8080"),
            problems.awaitRaised(ProblemCode.ADDRESS_NOT_ADDED, "2001:db8::100"),
            problems.awaitRaised(ProblemCode.ROUTE_MISSING, "10.7.0.0/24"));
    List.of(fault, unread).forEach(problems::awaitEnded);

    Files.writeString(list, SERVERS[0] + "\n");
    a.host().sysctl("net.ipv6.conf.eth0.disable_ipv6", "0");
    a.host().address("eth0", "10.99.0.1/24");
    others.forEach(problems::awaitEnded);
  }

  @Test
  @Tag("long")
  void faultsOfTheFilesEndWithAReload(Lab lab) throws IOException {
    Requirements.tool("nft", "nftables");
    String good =
        ConfigBlocks.instance(100, "0.5", VIP + "/24")
            + ConfigBlocks.service(VIP, "DR", "", SERVERS);
    Requirements.tool("openssl", "openssl");
    Path pem = lab.folder("files").resolve("client.pem");
    LabDirector a =
        director(
            lab,
            good
                + "SSL {\ncertificate %1$s\nkey %1$s\n}\n".formatted(pem)
                + """
                typo
                global_defs {
                  lvs_sync_daemon absent0
                  startup_script /sluice-test/absent
                }
                bfd_instance far {
                  neighbor_ip 10.99.0.2
                  source_ip 10.99.0.1
                }
                """);
    // It expires in the second in which it is signed.
    a.host()
        .exec(
            "sh",
            "-c",
            "openssl req -new -newkey ed25519 -nodes -subj /CN=a -keyout $0 -out $0.csr && openssl x509 -req -days 0 -in $0.csr -key $0 >> $0",
            pem.toString());
    a.host()
        .exec(
            "nft",
            "add table ip f; add chain ip f in { type filter hook input priority 0; }; add rule ip f in ip daddr "
                + VIP
                + " tcp dport 80 drop");
    var problems = new LiveProblems(a.options("--plane", "xdp").start());
    List<Problem> raised =
        new ArrayList<>(
            List.of(
                problems.awaitRaised(ProblemCode.CERTIFICATE_EXPIRING, pem + " expired"),
                problems.awaitRaised(ProblemCode.CONFIG_IGNORED, "typo"),
                problems.awaitRaised(ProblemCode.SCRIPT_NOT_RUN, "/sluice-test/absent"),
                problems.awaitRaised(ProblemCode.IPVS_SYNC_FAILED, "absent0"),
                problems.awaitRaised(ProblemCode.BFD_NOT_RUNNING, "far"),
                problems.awaitRaised(ProblemCode.FIREWALL_BYPASSED, VIP)));
    Path token =
        Files.createDirectories(a.runtimeDirectory().resolve("state/tokens")).resolve("deploy");
    Files.writeString(token, "cut");
    raised.add(problems.awaitRaised(ProblemCode.STATE_DAMAGED, "deploy"));
    a.configure(good);
    raised.add(problems.awaitRaised(ProblemCode.CONFIG_EDITED, "not reloaded"));

    a.runCommand("token", "revoke", "deploy").orThrow();
    a.host().exec("nft", "delete table ip f");
    a.reload();
    raised.forEach(problems::awaitEnded);
  }
}
