package dev.sluice.cli.why;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.ServiceProblemFormatter;
import dev.sluice.api.status.Serving;
import dev.sluice.api.status.StatusReport.Check;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.api.status.StatusReport.Symptom;
import dev.sluice.api.status.SymptomKind;
import dev.sluice.api.testing.Samples;
import dev.sluice.api.why.WhyReal;
import dev.sluice.api.why.WhyService;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A service that is down and has clients all the same says why. */
class FailOpenTextTest {
  private static final String SAID = "fail_open sends clients to servers that are down";

  private static Service service(boolean open) {
    var check = new Check("TCP_CHECK", false, "connection refused", 1, null);
    var real =
        Samples.of(
            Real.class,
            "10.0.0.11",
            80,
            open ? 1 : 0,
            1,
            ServerCondition.DOWN,
            0,
            0,
            0,
            0,
            0,
            check,
            List.of());
    return Samples.of(
        Service.class,
        "192.0.2.1",
        80,
        "tcp",
        "rr",
        "DR",
        ServiceCondition.DOWN,
        1,
        null,
        false,
        0,
        0,
        0,
        List.of(real),
        false,
        Serving.MASTER,
        0,
        32,
        0,
        0,
        null,
        null,
        false,
        open);
  }

  private static String why(boolean open, Symptom... signs) {
    return WhyServiceFormatter.of(
        new WhyService(List.of(new WhyService.Place(service(open), List.of(signs))), null),
        List.of());
  }

  @Test
  void inTheTroubleOfStatus() {
    assertThat(ServiceProblemFormatter.of("192.0.2.1:80/tcp", service(true)))
        .extracting(Problem::summary)
        .containsExactly(
            "192.0.2.1:80/tcp is down: 1 of 1 server is down (10.0.0.11: connection refused); "
                + SAID);
    assertThat(ServiceProblemFormatter.servers(service(false))).doesNotContain("fail_open");
  }

  @Test
  void inWhyServiceAlsoBesideASign() {
    var sign =
        new Symptom(
            SymptomKind.UNANSWERED,
            "192.0.2.1",
            "192.0.2.1:80/tcp",
            List.of(),
            true,
            "",
            "",
            "",
            "",
            "",
            "",
            null);
    assertThat(why(true)).contains(SAID);
    assertThat(why(true, sign))
        .startsWith("192.0.2.1:80/tcp is down, clients not served: " + SAID + "\n");
    assertThat(why(false) + why(false, sign)).doesNotContain("fail_open");
  }

  @Test
  void inWhyReal() {
    WhyReal why = WhyReal.of(List.of(service(true)), List.of(), "10.0.0.11");
    assertThat(new WhyRealServerFormatter(why, Instant.EPOCH).text())
        .contains("fail_open still sends clients to it");
  }
}
