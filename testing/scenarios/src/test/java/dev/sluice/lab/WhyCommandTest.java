package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code sluice why} of two routers of one group. */
@Tag("netns")
@ExtendWith(LabExtension.class)
@Tag("rest")
class WhyCommandTest {
  private static final String VIP = "10.90.0.100";

  @Test
  void bothDirectorsReportTheMasterAndTheReason(Lab lab) {
    VirtualSwitch lan = lab.segment("lan");
    LabDirector low = router(lan, lab.host("low"), "10.90.0.1", 100, "down_timer_adverts 20");
    assertThat(low.runCommand("why", "instance", "web"))
        .satisfies(r -> assertThat(r.status()).isEqualTo(1))
        .satisfies(r -> assertThat(r.err()).contains("no daemon answers at"));
    LabDirector high = router(lan, lab.host("high"), "10.90.0.2", 150);
    high.start();
    lab.await("a master", () -> high.isMaster("web", VIP));
    low.start();
    lab.await("the other to hear it", () -> why(low).get("master").text().equals("10.90.0.2"));

    assertThat(decisive(low).get("name").text()).isEqualTo("election");
    assertThat(decisive(low).get("text").text())
        .isEqualTo("10.90.0.2 has the higher priority (150 against our 100)");
    assertThat(low.runCommand("why", "instance", "web").out())
        .startsWith("web is BACKUP for ")
        .contains("  > election ", "Decisions", "INIT -> BACKUP");
    assertThat(why(high).get("verdict").text()).startsWith("we are MASTER: no master heard");

    // The address's owner is explained by its instance; what does not exist is said so.
    assertThat(high.runCommand("why", "vip", VIP).out()).startsWith("web is MASTER for ");
    assertThat(high.runCommand("why", "instance", "wep").err()).contains("did you mean 'web'?");

    high.host().ip("link", "set", "eth0", "down");
    lab.await(
        "the fault", () -> why(high).get("verdict").text().contains("interface eth0 is down"));
    assertThat(decisive(high).get("name").text()).isEqualTo("fault");
  }

  private static LenientJson why(LabDirector director) {
    ExternalCommand.Result result = director.runCommand("why", "instance", "web", "--json");
    return result.status() == 0 ? LenientJson.parse(result.out()) : new LenientJson(null);
  }

  private static LenientJson decisive(LabDirector director) {
    return why(director).get("chain").items().stream()
        .filter(term -> term.get("decides").text().equals("true"))
        .findFirst()
        .orElse(new LenientJson(null));
  }

  private static LabDirector router(
      VirtualSwitch lan, LabHost host, String address, int priority, String... lines) {
    return LabDirector.of(
        lan.join(host, address + "/24"),
        Requirements.sluice(),
        ConfigBlocks.instance(priority, "0.3", VIP + "/24", lines));
  }
}
