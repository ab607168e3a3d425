package dev.sluice.report.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.Serving;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.testing.Samples;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.symptom.ActiveSymptom;
import dev.sluice.diagnose.symptom.SymptomNetworkContext;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.symptom.Symptom;
import java.net.InetAddress;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class SymptomReportsTest {
  private static final ServiceNameLookup NO_NAMES = ServiceNameLookup.of(EmptyConfiguration.get());
  private static final List<ActiveSymptom> BOTH =
      List.of(returning("10.0.0.11"), returning("10.0.0.12"));

  private static ActiveSymptom returning(String server) {
    var key = new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.1"), 80, Protocol.TCP);
    var real = new RealKey(InetAddress.ofLiteral(server), 80);
    var scope = new Symptom.Scope(key, ForwardingMethod.DR, List.of(real), false);
    return new ActiveSymptom(
        new Symptom.Returning(scope, new Symptom.FailedAttempts(1, 32, 0, false, true)),
        SymptomNetworkContext.UNKNOWN,
        Instant.EPOCH);
  }

  private static StatusReport.Service service(boolean sorry, int... weights) {
    List<StatusReport.Real> reals =
        Arrays.stream(weights)
            .mapToObj(w ->
                Samples.of(
                    StatusReport.Real.class,
                    "10.0.0.11",
                    80,
                    w,
                    1,
                    ServerCondition.UP,
                    0,
                    0,
                    0,
                    0,
                    0,
                    null,
                    List.of()))
            .toList();
    return Samples.of(
        StatusReport.Service.class,
        "192.0.2.1",
        80,
        "tcp",
        "rr",
        "DR",
        ServiceCondition.UP,
        1,
        null,
        sorry,
        0,
        0,
        0,
        reals,
        false,
        Serving.MASTER);
  }

  /** Two servers that were both set up by half: each has its sign, and no client is served. */
  @Test
  void nobodyIsServedWhenPacketsComeBackFromEveryServer() {
    assertThat(SymptomReports.of(BOTH, List.of(service(false, 0, 0)), NO_NAMES))
        .extracting(StatusReport.Symptom::nobody)
        .containsExactly(true, true);
  }

  @Test
  void anotherServerOrTheSorryServerStillServes() {
    assertThat(SymptomReports.of(BOTH, List.of(service(false, 0, 0, 1)), NO_NAMES))
        .extracting(StatusReport.Symptom::nobody)
        .containsExactly(false, false);
    assertThat(SymptomReports.of(BOTH, List.of(service(true, 0, 0)), NO_NAMES))
        .extracting(StatusReport.Symptom::nobody)
        .containsExactly(false, false);
  }
}
