package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.ProblemCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * An operator sets up, maintains and changes a pair, and meets the ten most common problems. Each
 * time, the operator pastes what {@code sluice status} advises, and the problem ends.
 *
 * <p>A step gives only the first words of a command, to choose it among those in the remedy. The
 * rest of the command comes from the printed text.
 */
@Tag("netns")
@Tag("xdp")
@Tag("rest")
@ExtendWith(LabExtension.class)
class RemediesTest {
  private static final String VIP = "192.0.2.10";
  private static final String LB1 = "192.0.2.11";
  private static final String LB2 = "192.0.2.12";
  private static final String WEB1 = "192.0.2.21";
  private static final String WEB2 = "192.0.2.22";
  private static final String DIRECT_ROUTING = "lb_kind DR";
  private static final String IP_FORWARD = "net.ipv4.ip_forward";

  private OperatorShell shell;
  private LabHost client;
  private LabDirector lb1;
  private LabDirector lb2;

  /** The README's file, with faster checks and with timers that a busy machine cannot miss. */
  private String configuration(String serviceLines) {
    return """
    cluster {
      @lb1 key %s
      @lb2 key %s
      director lb1 192.0.2.11
      director lb2 192.0.2.12
    }
    vrrp_instance web {
      virtual_router_id 51
      advert_int 2
      virtual_ipaddress {
        192.0.2.10/24
      }
    }
    virtual_server 192.0.2.10 80 {
      %s
      delay_loop 1
      connect_timeout 15
      real_server 192.0.2.21 80 { }
      real_server 192.0.2.22 80 { }
    }
    """
        .formatted(key(lb1), key(lb2), serviceLines);
  }

  @Test
  void thePrintedRemediesFixTheTopTenProblems(Lab lab) throws IOException {
    VirtualSwitch lan = lab.segment("lan");
    client = lan.join(lab.host("client"), "192.0.2.9/24");
    // The first server has the VIP but does not hide it, and the second server lacks it.
    LabHost web1 = lan.join(lab.host("web1"), WEB1 + "/24").address("lo", VIP + "/32");
    LabHost web2 = lan.join(lab.host("web2"), WEB2 + "/24");
    LabWebServer.start(web1, 80, 0);
    LabThreads secondServer = LabWebServer.start(web2, 80, 0);
    shell = new OperatorShell(lab);
    shell.allowLogin(WEB1, web1);
    shell.allowLogin(WEB2, web2);
    lb1 = LabDirector.sluice(lan.join(lab.host("lb1"), LB1 + "/24"), Requirements.launcher(), "");
    lb2 = LabDirector.sluice(lan.join(lab.host("lb2"), LB2 + "/24"), Requirements.launcher(), "");
    lb1.configure(configuration(DIRECT_ROUTING));
    lb2.configure(configuration(DIRECT_ROUTING));
    lb1.start();

    theKeyIsMissing();
    theSecondDirectorDoesNotRun();
    aServerAnswersArpForTheVip();
    aServerLacksTheVip();

    aServerIsDown(secondServer, web2);
    allServersAreDrained();
    theBackupIsStillDrained();

    theFileIsEditedButNotReloaded();
    onlyOneDirectorHasReloaded();
    theForwardingMethodIsLeftOut();

    for (LabDirector director : List.of(lb1, lb2)) {
      Await.until(
          "no problem to be left on " + director,
          Lab.AWAIT_TIMEOUT,
          () -> new LiveProblems(director).all().isEmpty(),
          () -> director.runCommand("status").out());
    }
  }

  private void theKeyIsMissing() throws IOException {
    var problem = PrintedProblem.await(lb1, ProblemCode.SYNC_FAILED);
    paste(lb1, problem.advice("sluice sync-key"));
    problem.awaitEnd();
    Files.copy(key(lb1), key(lb2), StandardCopyOption.COPY_ATTRIBUTES);
  }

  private void theSecondDirectorDoesNotRun() {
    var problem = PrintedProblem.await(lb1, ProblemCode.PEER_DOWN);
    assertThat(problem.text()).containsAnyOf("lb2", LB2);
    paste(lb2, problem.advice("systemctl"));
    problem.awaitEnd();
    lb1.awaitMaster("web", VIP);
    lb2.awaitBackupOf("web", LB1);
  }

  private void aServerAnswersArpForTheVip() {
    var problem = PrintedProblem.await(lb1, ProblemCode.ADDRESS_TAKEN);
    paste(lb1, problem.advice("sluice realserver"));
    problem.awaitEnd();
  }

  private void aServerLacksTheVip() {
    HttpTrafficProbe clients =
        HttpTrafficProbe.start(client, new HttpTrafficProbe.Plan(VIP, 80, "/", 100, 2000, 0));
    var problem = PrintedProblem.await(lb1, ProblemCode.CLIENTS_UNANSWERED);
    paste(lb1, problem.advice("sluice realserver"));
    problem.awaitEnd();
    clients.kill();
    assertBothServersServe();
  }

  /** sluice cannot know how a server is started, so its command only shows what to repair. */
  private void aServerIsDown(LabThreads server, LabHost host) {
    server.kill();
    var problem = PrintedProblem.await(lb1, ProblemCode.SERVERS_DOWN);
    assertThat(paste(lb1, problem.advice("sluice why"))).containsPattern(WEB2 + ".*refused");
    LabWebServer.start(host, 80, 0);
    problem.awaitEnd();
    assertBothServersServe();
  }

  private void allServersAreDrained() {
    lb1.runCommand("drain", "real", WEB1).orThrow();
    lb1.runCommand("drain", "real", WEB2).orThrow();
    var problem = PrintedProblem.await(lb1, ProblemCode.SERVICE_DOWN);
    paste(lb1, problem.advice("sluice undrain"));
    problem.awaitEnd();
    assertBothServersServe();
  }

  private void theBackupIsStillDrained() {
    lb2.runCommand("drain", "director").orThrow();
    var problem = PrintedProblem.await(lb1, ProblemCode.BACKUP_UNFIT);
    assertThat(problem.text()).containsAnyOf("lb2", LB2);
    paste(lb2, problem.advice("sluice undrain"));
    problem.awaitEnd();
    lb1.awaitSuccessor();
  }

  private void theFileIsEditedButNotReloaded() {
    lb1.configure(configuration(DIRECT_ROUTING + "\nlb_algo wrr"));
    lb2.configure(configuration(DIRECT_ROUTING + "\nlb_algo wrr"));
    var problem = PrintedProblem.await(lb1, ProblemCode.CONFIG_EDITED);
    assertThat(shell.run(lb1, problem.advice("sluice diff")).out()).contains("wrr");
    paste(lb1, problem.advice("sluice reload"));
    problem.awaitEnd();
  }

  /** The previous step has left lb2 with the old configuration. */
  private void onlyOneDirectorHasReloaded() {
    var problem = PrintedProblem.await(lb1, ProblemCode.PEER_SERVICES_DIFFER);
    assertThat(shell.run(lb1, problem.advice("sluice diff")).out()).contains("lb2", "wrr");
    paste(lb2, problem.advice("sluice reload"));
    problem.awaitEnd();
    assertBothServersServe();
  }

  /**
   * Without lb_kind the service uses NAT. The message has one remedy for those who meant NAT, and
   * one for those who meant direct routing. Only the second fits the servers of this lab.
   */
  private void theForwardingMethodIsLeftOut() {
    List.of(lb1, lb2).forEach(each -> each.host().sysctl(IP_FORWARD, "0"));
    reloadBoth("");
    var problem = PrintedProblem.await(lb1, ProblemCode.FORWARDING_OFF);
    paste(lb1, problem.advice("sysctl"));
    problem.awaitEnd();

    lb1.host().sysctl(IP_FORWARD, "0");
    problem = PrintedProblem.await(lb1, ProblemCode.FORWARDING_OFF);
    reloadBoth(problem.advice("lb_kind"));
    problem.awaitEnd();
    lb1.awaitMaster("web", VIP);
    assertBothServersServe();
  }

  private void reloadBoth(String serviceLines) {
    for (LabDirector director : List.of(lb2, lb1)) {
      director.configure(configuration(serviceLines));
      director.runCommand("reload").orThrow();
    }
  }

  /** Runs a command that must succeed, and returns its output. */
  private String paste(LabDirector director, String commandLine) {
    return shell.run(director, commandLine).orThrow();
  }

  /** No request fails, and the requests go on until each server has answered some. */
  private void assertBothServersServe() {
    HttpTrafficProbe clients =
        HttpTrafficProbe.start(client, new HttpTrafficProbe.Plan(VIP, 80, "/", 20, 30_000, 0));
    clients.awaitResponses(20, Lab.AWAIT_TIMEOUT);
    client
        .lab()
        .await(
            "both servers to answer",
            () -> clients.summary(Long.MIN_VALUE).perServer().size() == 2);
    clients.awaitOutcomes(Lab.AWAIT_TIMEOUT);
    assertThat(clients.summary(Long.MIN_VALUE).failures()).isEmpty();
    clients.kill();
  }

  private static Path key(LabDirector director) {
    return director.configurationFile().resolveSibling("sync.key");
  }
}
