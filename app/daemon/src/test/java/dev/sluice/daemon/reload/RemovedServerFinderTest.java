package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.Departure;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.director.plan.ServicePlan;
import java.util.List;
import org.junit.jupiter.api.Test;

class RemovedServerFinderTest {
  private static final String WEB = "10.0.0.9:80/tcp";
  private static final String INSTANCE =
      "vrrp_instance web {\ninterface eth0\nvirtual_router_id 1\nvirtual_ipaddress { 10.0.0.9/24 }\n}\n";
  private static final String TWO = "real_server 10.0.0.1 80 {\n}\nreal_server 10.0.0.2 80 {\n}\n";
  private static final String ONE = "real_server 10.0.0.1 80 {\nweight 5\n}\n";

  private static String service(String selector, String servers) {
    return "virtual_server " + selector + " {\nlb_kind DR\nprotocol TCP\n" + servers + "}\n";
  }

  private static List<Departure> between(String before, String next) {
    return RemovedServerFinder.find(new PlanDifference(plan(before), plan(next)));
  }

  private static ServicePlan plan(String text) {
    return ServicePlan.of(
        ConfigLoader.parse("x", text, ConfigEnvironment.ofDirector("a")).configuration(),
        true,
        true);
  }

  @Test
  void aRemovedServerGoesAndAChangedOneStays() {
    assertThat(between(service("10.0.0.9 80", TWO), service("10.0.0.9 80", ONE)))
        .containsExactly(new Departure(WEB, false, List.of("10.0.0.2:80")));
    assertThat(between(service("10.0.0.9 80", ONE), service("10.0.0.9 80", TWO))).isEmpty();
  }

  @Test
  void allServersGoWithTheirServiceOrItsAddress() {
    String web = service("10.0.0.9 80", TWO);
    var all = new Departure(WEB, true, List.of());
    assertThat(between(INSTANCE + web, INSTANCE)).containsExactly(all);
    assertThat(between(INSTANCE + web, INSTANCE.replace(".9/", ".8/") + web)).containsExactly(all);
  }

  @Test
  void eachServiceOfAGroupLosesTheServerAtItsOwnPort() {
    String group = "virtual_server_group g {\n10.0.0.9 80\n10.0.0.9 443\n}\n";
    assertThat(between(group + service("group g", TWO), group + service("group g", ONE)))
        .containsExactly(
            new Departure(WEB, false, List.of("10.0.0.2:80")),
            new Departure("10.0.0.9:443/tcp", false, List.of("10.0.0.2:443")));
  }
}
