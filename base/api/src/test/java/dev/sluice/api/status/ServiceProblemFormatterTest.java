package dev.sluice.api.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ApiJson;
import dev.sluice.api.OpenEnum;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.api.testing.Samples;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class ServiceProblemFormatterTest {
  private static StatusReport.Real real(int number, String state) {
    var check = new StatusReport.Check("TCP_CHECK", false, "connection refused", 1, null);
    return Samples.of(
        StatusReport.Real.class,
        "10.0.0." + number,
        80,
        state.equals("up") ? 1 : 0,
        1,
        OpenEnum.of(ServerCondition.class, state),
        0,
        0,
        0,
        0,
        0,
        check,
        List.of());
  }

  private List<Problem> problems = List.of();

  private static List<Problem> of(
      String state, String serving, boolean failsOpen, StatusReport.Real... reals) {
    return ServiceProblemFormatter.of(
        "192.0.2.10:80/tcp",
        Samples.of(
            StatusReport.Service.class,
            "192.0.2.10",
            80,
            "tcp",
            "rr",
            "DR",
            OpenEnum.of(ServiceCondition.class, state),
            1,
            null,
            false,
            0,
            0,
            0,
            List.of(reals),
            false,
            OpenEnum.of(Serving.class, serving),
            0,
            32,
            0,
            0,
            null,
            null,
            false,
            failsOpen));
  }

  private static List<String> of(String state, StatusReport.Real... reals) {
    return of(state, "master", false, reals).stream().map(Problem::sentence).toList();
  }

  @Test
  void onlyAServiceThatFailsItsClientsIsCritical() {
    List<ProblemLifecycle> stages = new ArrayList<>();
    problems = of("degraded", "master", false, real(1, "down"), real(2, "up"));
    stages.add(ProblemLifecycle.raised(ProblemCode.SERVERS_DOWN, () -> problems));
    problems = of("down", "master", true, real(1, "down"));
    stages.add(ProblemLifecycle.raised(ProblemCode.SERVICE_FAILS_OPEN, () -> problems));
    problems = of("below_quorum", "master", false, real(1, "down"), real(2, "up"));
    stages.add(ProblemLifecycle.raised(ProblemCode.SERVICE_BELOW_QUORUM, () -> problems));
    problems = of("down", "standby", false, real(1, "down"));
    stages.add(ProblemLifecycle.raised(ProblemCode.SERVICE_DOWN, () -> problems));
    assertThat(stages).map(stage -> stage.problem().severity()).containsOnly(Severity.WARNING);
    assertThat(of("down", "master", false, real(1, "down")))
        .map(Problem::severity)
        .containsExactly(Severity.CRITICAL);

    problems = of("up", "master", false, real(1, "up"));
    stages.forEach(ProblemLifecycle::assertEnded);
  }

  /** Somebody may have forgotten it. */
  @Test
  void drainedServersAreNamedWhereTheyAreMissing() {
    assertThat(of("down", real(1, "down"), real(2, "draining")))
        .containsExactly(
            "192.0.2.10:80/tcp is down: 1 of 2 servers is down (10.0.0.1: connection refused); drained by an operator: 1 of 2; remedy: sluice undrain service 192.0.2.10:80/tcp");
  }

  @Test
  void aDrainIsNoTroubleByItself() {
    assertThat(of("up", real(1, "up"), real(2, "draining"))).isEmpty();
  }

  private static StatusReport.Real withWeightZero(String source) {
    return ApiJson.from(
        StatusReport.Real.class,
        """
        {"address": "10.0.0.1", "port": 80, "state": "up", "checks": [], "weight_source": %s}
        """
            .formatted(source));
  }

  @Test
  void aWeightOfZeroIsNamedBesideADrain() {
    var overridden = withWeightZero("\"an operator's override of weight 1\"");
    assertThat(of("down", overridden, real(2, "maintenance")))
        .containsExactly(
            "192.0.2.10:80/tcp is down: drained by an operator: 1 of 2; set to weight 0: 1 of 2; remedy: sluice undrain service 192.0.2.10:80/tcp; or restore the file's settings with 'sluice reset server 10.0.0.1:80 --service 192.0.2.10:80/tcp'");
    assertThat(of("up", overridden, real(2, "up"))).isEmpty();
  }

  @Test
  void aWeightOfZeroInTheFileNeedsNoReset() {
    assertThat(of("down", withWeightZero("null")))
        .singleElement()
        .asString()
        .contains("set to weight 0: 1 of 1", "give 10.0.0.1:80 a weight above 0")
        .doesNotContain("reset");
  }

  private static List<Problem> withOneExpected(ServiceCondition state, StatusReport.Real... reals) {
    Object[] fields =
        Arrays.copyOf(
            new Object[] {
              "192.0.2.10",
              80,
              "tcp",
              "fo",
              "FNAT",
              state,
              1,
              null,
              false,
              0,
              0,
              0,
              List.of(reals),
              false,
              Serving.MASTER,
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
    return ServiceProblemFormatter.of(
        "192.0.2.10:80/tcp", Samples.of(StatusReport.Service.class, fields));
  }

  @Test
  void aSecondPrimaryIsAProblemAndAReplicaIsNot() {
    problems =
        withOneExpected(ServiceCondition.DEGRADED, real(1, "up"), real(2, "up"), real(3, "down"));
    var life = ProblemLifecycle.raised(ProblemCode.TOO_MANY_SERVERS_UP, () -> problems);
    assertThat(life.problem().summary())
        .contains("2 servers pass their checks (10.0.0.1, 10.0.0.2)");
    problems =
        withOneExpected(ServiceCondition.UP, real(1, "up"), real(2, "down"), real(3, "down"));
    life.assertEnded();
    assertThat(problems).isEmpty();
  }
}
