package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ApiJson;
import dev.sluice.api.rollout.Departure;
import dev.sluice.api.rollout.SideEffects.Broken;
import dev.sluice.api.status.StatusReport;
import java.util.List;
import org.junit.jupiter.api.Test;

class BrokenConnectionCounterTest {
  private static final String WEB = "192.0.2.10:80/tcp";

  private static List<Broken> broken(Departure departure, String serving) {
    String json =
        """
        {"vip":"192.0.2.10","port":80,"protocol":"tcp","serving":"%s","reals":[
          {"address":"192.0.2.21","port":80,"active":3,"inactive":50},
          {"address":"192.0.2.22","port":80,"active":7},
          {"address":"192.0.2.23","port":80,"active":0}]}
        """
            .formatted(serving);
    return BrokenConnectionCounter.of(
        List.of(departure), List.of(ApiJson.from(StatusReport.Service.class, json)));
  }

  @Test
  void establishedConnectionsOfServersThatGoCountWhereTheClientsCome() {
    var first = new Broken("192.0.2.21:80", WEB, 3);
    var all = new Departure(WEB, true, List.of());
    assertThat(broken(new Departure(WEB, false, List.of("192.0.2.21:80")), "master"))
        .containsExactly(first);
    assertThat(broken(all, "master")).containsExactly(new Broken("192.0.2.22:80", WEB, 7), first);
    assertThat(broken(all, "standby")).isEmpty();
    assertThat(broken(new Departure("192.0.2.10:443/tcp", true, List.of()), "master")).isEmpty();
  }
}
