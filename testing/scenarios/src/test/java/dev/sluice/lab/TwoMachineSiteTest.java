package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * The site everybody wants: two machines, each a director and a real server. IPVS's directors send
 * packets to each other for ever; here the BACKUP serves what the MASTER sends it.
 */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class TwoMachineSiteTest {
  private static final String VIP = "10.92.0.100";

  /** Requests that are open when the VIP moves break; of 50 a second that is a fraction of one. */
  private static final int UNDER_WAY = 25;

  @Test
  void bothServeWhoeverIsMaster(Lab lab) {
    VirtualSwitch lan = lab.segment("lan");
    LabHost client = lan.join(lab.host("client"), "10.92.0.9/24");
    LabHost a = lan.join(lab.host("a"), "10.92.0.1/24").hideVip(VIP);
    LabHost b = lan.join(lab.host("b"), "10.92.0.2/24").hideVip(VIP);
    List.of(a, b).forEach(host -> LabWebServer.start(host, 80, 2_000));
    LabDirector first = LabDirector.of(a, Requirements.sluice(), configuration(150)).start();
    LabDirector second = LabDirector.of(b, Requirements.sluice(), configuration(100)).start();
    awaitMaster(first, second);
    second.awaitBackupOf("web", "10.92.0.1");

    HttpTrafficProbe.Summary shared = HttpTrafficProbe.runSequentially(client, VIP, 80, 40);
    assertThat(shared.failures()).isEmpty();
    assertThat(shared.perServer()).isEqualTo(java.util.Map.of("a", 20, "b", 20));
    // A loop would show as a flood between the two.
    assertThat(lan.counters(b).txPackets()).isLessThan(5_000);

    HttpTrafficProbe load =
        HttpTrafficProbe.start(client, new HttpTrafficProbe.Plan(VIP, 80, "/", 20, 2_000, 0));
    load.awaitResponses(20, Lab.AWAIT_TIMEOUT);
    long stop = System.nanoTime();
    first.process().terminate(Lab.AWAIT_TIMEOUT);
    awaitMaster(second, second);
    long after = System.nanoTime();
    load.awaitResponses(50, Lab.AWAIT_TIMEOUT);
    HttpTrafficProbe.Summary then = load.summary(after);
    assertThat(then.failures()).as("%s", lab.logs(40)).isEmpty();
    assertThat(then.perServer()).as("a is still a real server").containsOnlyKeys("a", "b");
    assertThat(load.summary(stop).failures()).hasSizeLessThanOrEqualTo(UNDER_WAY);

    long start = System.nanoTime();
    first.start();
    awaitMaster(first, second);
    second.awaitBackupOf("web", "10.92.0.1");
    long back = System.nanoTime();
    load.awaitResponses(50, Lab.AWAIT_TIMEOUT);
    assertThat(load.summary(back).failures()).isEmpty();
    assertThat(load.summary(back).perServer()).containsOnlyKeys("a", "b");
    assertThat(load.summary(start).failures()).hasSizeLessThanOrEqualTo(UNDER_WAY);
  }

  /** {@code master} is, and both servers of every director that lives passed their checks. */
  private static void awaitMaster(LabDirector master, LabDirector other) {
    master.awaitMaster("web", VIP);
    for (LabDirector director : List.of(master, other)) {
      director.awaitReal("10.92.0.1", "up");
      director.awaitReal("10.92.0.2", "up");
    }
  }

  private static String configuration(int priority) {
    // The backup is to take over when the master stops, not when it stalls.
    String patience = priority == 100 ? "down_timer_adverts 10" : "";
    return ConfigBlocks.instance(priority, "0.2", VIP + "/24", patience)
        + DirectRouting.EACH_IN_TURN
        + ConfigBlocks.service(VIP, "DR", "TCP_CHECK {\n}", "10.92.0.1", "10.92.0.2");
  }
}
