package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.OpenEnum;
import dev.sluice.api.command.CommandWording;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.Inspection;
import dev.sluice.api.rollout.Step.Verdict.Result;
import dev.sluice.api.status.CheckState;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.Serving;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.testing.Samples;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TrialHealthGateTest {
  private static final Problem FAULT =
      ProblemCode.INSTANCE_FAULT.of(Subject.DIRECTOR, "web is FAULT");

  private static Instant at(int second) {
    return Instant.ofEpochSecond(100L + second);
  }

  private static TrialHealthGate gate(boolean inherits, Problem... before) {
    return gate(inherits, new HealthBaseline(health("up", -1, before), List.of()));
  }

  private static TrialHealthGate gate(boolean inherits, HealthBaseline before) {
    return gate(preview(inherits, List.of(), null), before);
  }

  private static ChangePreview preview(
      boolean inherits, List<String> changes, Inspection inspection) {
    var server = new ChangePreview.Server("192.0.2.10:80/tcp", "192.0.2.21:80", 1, inherits, false);
    return new ChangePreview(
        null,
        "lb1",
        changes,
        List.of(),
        List.of(),
        List.of(),
        true,
        null,
        List.of(),
        List.of(),
        List.of(),
        List.of(server),
        5,
        null,
        inspection != null
            ? inspection
            : new Inspection(List.of(), List.of(), List.of(), List.of(), List.of(), List.of(), 0),
        null,
        null,
        null);
  }

  private static TrialHealthGate gate(ChangePreview change, HealthBaseline before) {
    return new TrialHealthGate(
        change,
        before,
        new VipAcceptanceGate(List.of(), before, _ -> List.of()),
        at(0),
        CommandWording.PLAIN);
  }

  static DirectorHealth health(String phase, int tried, Problem... problems) {
    return health("192.0.2.21", 80, phase, tried, problems);
  }

  /** One server, behind a service with its port. */
  static DirectorHealth health(
      String server, int port, String phase, int tried, Problem... problems) {
    var detail =
        new StatusReport.CheckDetail(
            "TCP_CHECK",
            "",
            OpenEnum.of(CheckState.class, phase),
            phase.equals("up"),
            "evidence",
            0,
            phase.equals("unchecked") ? null : at(tried).toString(),
            null,
            1,
            0,
            1,
            0,
            List.of(),
            false);
    var check = new StatusReport.Check("TCP_CHECK", !phase.equals("down"), "evidence", 0, null);
    var real =
        Samples.of(
            StatusReport.Real.class,
            server,
            port,
            1,
            1,
            OpenEnum.of(ServerCondition.class, phase),
            0,
            0,
            0,
            0,
            0,
            check,
            List.of(detail));
    var service =
        Samples.of(
            StatusReport.Service.class,
            "192.0.2.10",
            port,
            "tcp",
            "wlc",
            "DR",
            ServiceCondition.UP,
            1,
            null,
            false,
            0,
            0,
            0,
            List.of(real),
            false,
            Serving.STANDBY);
    return new DirectorHealth(
        false, List.of(), List.of(service), List.of(problems), false, List.of(), false);
  }

  @ParameterizedTest
  @CsvSource({
    "up,false,1,1,WAITING",
    "up,false,1,4,PASSED",
    "down,false,1,1,FAILED",
    "going_down,false,1,9,WAITING",
    "unchecked,false,0,9,WAITING",
    "unchecked,false,0,26,FAILED",
    "up,true,-1,9,WAITING",
    "down,true,-1,9,WAITING",
    "up,true,1,9,PASSED",
    "maintenance,false,1,4,PASSED"
  })
  void aServerHasToPassItsOwnCheck(
      String phase, boolean inherits, int tried, int now, Result expected) {
    assertThat(gate(inherits).poll(health(phase, tried), at(now)).result()).isEqualTo(expected);
  }

  @Test
  void aReplacedFileGetsItsTimeAndMustNotBreakTheApi() {
    var replaced =
        new Inspection(List.of(), List.of(), List.of(), List.of(), List.of(), List.of(), 5);
    var before = new HealthBaseline(health("up", -1), List.of());
    ChangePreview change = preview(false, List.of(), replaced);
    assertThat(gate(change, before).poll(health("up", 1), at(4)).result())
        .isEqualTo(Result.WAITING);
    assertThat(gate(change, before).poll(health("up", 1), at(6)).result()).isEqualTo(Result.PASSED);
    DirectorHealth broken = health("up", 1, ProblemCode.API_FAILED.of(Subject.DIRECTOR, "no key"));
    assertThat(gate(change, before).poll(broken, at(26)).result()).isEqualTo(Result.FAILED);
    assertThat(gate(false).poll(broken, at(26)).result()).isEqualTo(Result.PASSED);
  }

  @ParameterizedTest
  @CsvSource({
    "192.0.2.21, 80, down, PASSED",
    "192.0.2.21, 443, down, PASSED",
    "192.0.2.21, 443, up, FAILED",
    "192.0.2.21, 80, unchecked, FAILED",
    "192.0.2.22, 80, down, FAILED"
  })
  void aServerThatWasDownBeforeDoesNotFailTheTrial(
      String server, int port, String phase, Result expected) {
    var before = new HealthBaseline(health(server, port, phase, -1), List.of());
    var verdict = gate(false, before).poll(health("down", 1), at(4));
    assertThat(verdict.result()).isEqualTo(expected);
    assertThat(verdict.reasons().getFirst().contains("not verified"))
        .isEqualTo(expected == Result.PASSED);
  }

  @Test
  void theOutagesOfOthersCountUnlessThisDirectorKnowsBetter() {
    Problem down = ProblemCode.SERVICE_DOWN.of(Subject.DIRECTOR, "down");
    List<String> outages = new HealthBaseline(health("down", -1, down), List.of()).outages();
    var fresh = new HealthBaseline(health("192.0.2.99", 443, "up", -1), outages);
    assertThat(gate(false, fresh).poll(health("down", 1, down), at(4)).result())
        .isEqualTo(Result.PASSED);
    var informed = new HealthBaseline(health("up", -1), outages);
    assertThat(gate(false, informed).poll(health("down", 1), at(4)).result())
        .isEqualTo(Result.FAILED);
  }

  @Test
  void aServiceThatWasDownMayBeBelowItsQuorumButNotTheReverse() {
    Problem down = ProblemCode.SERVICE_DOWN.of(Subject.DIRECTOR, "down");
    Problem few = ProblemCode.SERVICE_BELOW_QUORUM.of(Subject.DIRECTOR, "few");
    assertThat(gate(false, down).poll(health("up", 1, few), at(4)).result())
        .isEqualTo(Result.PASSED);
    assertThat(gate(false, few).poll(health("up", 1, down), at(4)).result())
        .isEqualTo(Result.FAILED);
  }

  @Test
  void aCheckThatLetsAReplicaPassFailsTheTrial() {
    Problem both = ProblemCode.TOO_MANY_SERVERS_UP.of(Subject.DIRECTOR, "two primaries");
    assertThat(gate(false).poll(health("up", 1, both), at(30)).result()).isEqualTo(Result.FAILED);
    assertThat(gate(false, both).poll(health("up", 1, both), at(4)).result())
        .isEqualTo(Result.PASSED);
  }

  @Test
  void aTrackerWithAWeightFailsTheTrialUnlessItHadFailedBefore() {
    Problem nginx = ProblemCode.TRACKER_FAILED.of(Subject.tracker("process", "nginx"), "down");
    Problem other = ProblemCode.TRACKER_FAILED.of(Subject.tracker("process", "other"), "down");
    assertThat(gate(false, other).poll(health("up", 1, nginx), at(26)).result())
        .isEqualTo(Result.FAILED);
    assertThat(gate(false, nginx).poll(health("up", 1, nginx), at(4)).result())
        .isEqualTo(Result.PASSED);
  }

  @Test
  void aScriptWithoutAResultIsAwaited() {
    String status =
        """
        {"vrrp":[{"state":"BACKUP","trackers":[{"kind":"script","name":"x","standing":"pending"}]}],
         "services":[]}
        """;
    assertThat(DirectorHealth.of(Samples.status(status)).problems())
        .anyMatch(p -> p.is(ProblemCode.TRACKER_FAILED));
    assertThat(DirectorHealth.of(Samples.status(status.replace("script", "program"))).problems())
        .anyMatch(p -> p.is(ProblemCode.TRACKER_FAILED));
    assertThat(DirectorHealth.of(Samples.status(status.replace("pending", "up"))).problems())
        .isEmpty();
  }

  @Test
  void aBackupsWarningCountsIfItsCodeIsCritical() {
    TrialHealthGate gate = gate(false);
    DirectorHealth faulty = health("up", 1, FAULT.criticalIf(false));
    assertThat(gate.poll(faulty, at(9)).result()).isEqualTo(Result.WAITING);
    assertThat(gate.poll(faulty, at(26)).result()).isEqualTo(Result.FAILED);
  }

  @Test
  void theSecondVerificationHasTheSameTolerance() {
    TrialHealthGate gate = gate(false);
    assertThat(gate.poll(health("up", 1), at(4)).result()).isEqualTo(Result.PASSED);
    assertThat(gate.poll(health("going_down", 59, FAULT), at(60)).result())
        .isEqualTo(Result.WAITING);
  }

  @Test
  void aBackupNoticesAServiceWhoseAddressNoInstanceHas() {
    String status =
        """
        {"vrrp":[{"state":"BACKUP"}],
         "services":[{"vip":"192.0.2.100","port":80,"protocol":"tcp","serving":"absent"}]}
        """;
    assertThat(DirectorHealth.of(Samples.status(status)).problems())
        .anyMatch(p -> p.is(ProblemCode.SERVICE_UNREACHABLE));
    assertThat(DirectorHealth.of(Samples.status(status.replace("absent", "standby"))).problems())
        .isEmpty();
  }

  @Test
  void failingClientsEndTheTrialSoon() {
    assertThat(gate(false).poll(health("up", 1, FAULT), at(4)).result()).isEqualTo(Result.FAILED);
  }

  @Test
  void oldProblemsAndMereWarningsDoNotCount() {
    DirectorHealth health =
        health("up", 1, FAULT, ProblemCode.PEER_DOWN.of(Subject.DIRECTOR, "down"));
    assertThat(gate(false, FAULT.criticalIf(false)).poll(health, at(4)).result())
        .isEqualTo(Result.PASSED);
  }

  @ParameterizedTest
  @CsvSource({"up,4,PASSED", "down,4,WAITING", "down,26,FAILED"})
  void aFailingReplicaPassesOnlyBesideTheExpectedPrimary(String primary, int now, Result expected) {
    List<StatusReport.Real> reals =
        List.of(
            health("down", 1).services().getFirst().reals().getFirst(),
            health("192.0.2.22", 80, primary, 1).services().getFirst().reals().getFirst());
    Object[] fields =
        Arrays.copyOf(
            new Object[] {
              "192.0.2.10",
              80,
              "tcp",
              "fo",
              "FNAT",
              ServiceCondition.UP,
              1,
              null,
              false,
              0,
              0,
              0,
              reals,
              false,
              Serving.STANDBY,
              0,
              32,
              0,
              0,
              null,
              null,
              false,
              false
            },
            28);
    fields[27] = 1;
    var health =
        new DirectorHealth(
            false,
            List.of(),
            List.of(Samples.of(StatusReport.Service.class, fields)),
            List.of(),
            false,
            List.of(),
            false);
    assertThat(gate(false).poll(health, at(now)).result()).isEqualTo(expected);
  }

  /** The service 192.0.2.10:80/tcp, with a quorum of one server. */
  static StatusReport.Service service(boolean master, List<StatusReport.Real> reals) {
    return service(master, reals, ServiceCondition.UP);
  }

  private static StatusReport.Service service(
      boolean master, List<StatusReport.Real> reals, ServiceCondition state) {
    return Samples.of(
        StatusReport.Service.class,
        "192.0.2.10",
        80,
        "tcp",
        "wlc",
        "DR",
        state,
        1,
        null,
        false,
        0,
        0,
        0,
        reals,
        false,
        master ? Serving.MASTER : Serving.STANDBY);
  }

  /** Servers from 192.0.2.21 on, in these phases. The phase "stale" has passed the old check. */
  private static DirectorHealth servers(String phases, int tried, ServiceCondition state) {
    List<StatusReport.Real> reals = new ArrayList<>();
    for (String phase : phases.split(" ", -1)) {
      boolean stale = phase.equals("stale");
      reals.add(
          health("192.0.2." + (21 + reals.size()), 80, stale ? "up" : phase, stale ? -1 : tried)
              .services()
              .getFirst()
              .reals()
              .getFirst());
    }
    return new DirectorHealth(
        false,
        List.of(),
        List.of(service(false, reals, state)),
        List.of(),
        false,
        List.of(),
        false);
  }

  private static String withChecks(String timeouts) {
    var text =
        new StringBuilder("virtual_server 192.0.2.10 80 {\nlb_algo rr\nlb_kind DR\nprotocol TCP\n");
    int host = 21;
    for (String timeout : timeouts.split(" ", -1)) {
      text.append(
          "real_server 192.0.2.%d 80 {\nTCP_CHECK {\nconnect_timeout %s\n}\n}\n"
              .formatted(host++, timeout));
    }
    return text + "}\n";
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          one of two is broken       | 5 5   | 2 2   | up up      | down up      | DEGRADED     | PASSED
          the other had the check    | 5 2   | 2 2   | up up      | down up      | DEGRADED     | PASSED
          the other is not checked   | 5 5   | 2 2   | up up      | down stale   | DEGRADED     | WAITING
          the check is mistyped      | 5 5   | 2 2   | up up      | down down    | DOWN         | FAILED
          it is mistyped for one     | 5 5   | 1 2   | up up      | down up      | DEGRADED     | FAILED
          most fail                  | 5 5 5 | 2 2 2 | up up up   | down down up | DEGRADED     | FAILED
          one of them was down       | 5 5 5 | 2 2 2 | up down up | down down up | DEGRADED     | PASSED
          the quorum is lost         | 5 5   | 2 2   | up up      | down up      | BELOW_QUORUM | FAILED
          the check is not new       | 2 2   | 2 2   | up up      | down up      | DEGRADED     | FAILED
          """)
  void aNewCheckMayFindABrokenServer(
      String what,
      String oldTimeouts,
      String newTimeouts,
      String before,
      String after,
      ServiceCondition state,
      Result expected) {
    var change =
        preview(
            true,
            List.of(),
            ClientRig.inspection(withChecks(oldTimeouts), withChecks(newTimeouts), List.of()));
    var baseline = new HealthBaseline(servers(before, -1, ServiceCondition.UP), List.of());
    var verdict = gate(change, baseline).poll(servers(after, 1, state), at(4));
    assertThat(verdict.result()).as(what).isEqualTo(expected);
    assertThat(verdict.reasons().getFirst().startsWith("warning: 192.0.2.21:80"))
        .isEqualTo(expected == Result.PASSED);
  }

  @Test
  void aServiceWhoseServersWereAlreadyFailingMayGoDown() {
    Problem down =
        ProblemCode.SERVICE_DOWN.of(Subject.of(Subject.Kind.SERVICE, ClientRig.WEB), "down");
    var before = new HealthBaseline(health("going_down", -1), List.of());
    assertThat(gate(false, before).poll(health("down", 1, down), at(4)).result())
        .isEqualTo(Result.PASSED);
  }

  @ParameterizedTest
  @CsvSource({"kubernetes removed, PASSED", "vrrp_instance web changed, FAILED"})
  void aBackupMayLackTheKubernetesServicesThatTheChangeRemoves(String change, Result expected) {
    Problem lacks =
        ProblemCode.CANNOT_FORWARD
            .of(Subject.DIRECTOR, "lb1 serves Kubernetes Services in this instance")
            .criticalIf(false);
    var gate =
        gate(
            preview(false, List.of(change), null), new HealthBaseline(health("up", -1), List.of()));
    assertThat(gate.poll(health("up", 1, lacks), at(30)).result()).isEqualTo(expected);
  }
}
