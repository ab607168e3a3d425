package dev.sluice.cli.top;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ApiJson;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.status.StatusReport.Real;
import java.util.List;
import org.junit.jupiter.api.Test;

class TopDrainToggleTest {
  @Test
  void findsADrainInAllServicesExceptWhereItHasEnded() {
    ServiceOverride drain =
        ApiJson.from(
            ServiceOverride.class,
            """
            {"service": "*", "real": "10.1.0.12", "admin": "drain",
             "since": "2026-12-22T11:59:00Z", "deadline": "2026-12-22T12:09:14Z"}
            """);
    Real drained =
        ApiJson.from(
            Real.class,
            """
            {"address": "10.1.0.12", "port": 443, "state": "draining",
             "drain": {"state": "draining", "since": "2026-12-22T11:59:00Z"}}
            """);
    assertThat(TopDrainToggle.findDrain(Answers.WEB, drained, List.of(drain))).isEqualTo(drain);
    Real excepted = Answers.server("10.1.0.12", 443);
    assertThat(TopDrainToggle.findDrain(Answers.WEB, excepted, List.of(drain))).isNull();
  }
}
