package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.DenyingFirewall;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code redispatch} with checks so rare that only traffic can start them. */
@Tag("netns")
@Tag("xdp")
@Tag("nginx")
@ExtendWith(LabExtension.class)
@Tag("rest")
class DyingServerTest {
  private static final String DYING = DirectRouting.REALS.get(1);

  private static final String SERVICE =
      """
      virtual_server %s 80 {
        lb_algo rr
        lb_kind DR
        protocol TCP
        redispatch
        auto_check
        warmup 1
        delay_loop 3600
        connect_timeout 2
        retry 1
        delay_before_retry 3600
        real_server %s 80 { }
        real_server %s 80 { }
        real_server %s 80 { }
      }
      """
          .formatted(
              DirectRouting.VIP, DirectRouting.REALS.get(0), DYING, DirectRouting.REALS.get(2));

  @Test
  void aSilentServerIsPausedAndItsNewClientsGoToOthers(Lab lab) {
    Requirements.nginx();
    var net = DirectRouting.build(lab);
    net.webs.forEach(web -> LabNginx.web(web, 80));
    var _ = DenyingFirewall.on(net.director.host());
    net.director.configure(DirectRouting.VRRP + SERVICE);
    net.startDirector();

    net.segment.cut(net.webs.get(1));
    HttpTrafficProbe first =
        HttpTrafficProbe.start(
            net.client, new HttpTrafficProbe.Plan(DirectRouting.VIP, 80, "/", 20, 60_000, 30));
    lab.await("all requests to end", () -> first.samples(Long.MIN_VALUE).size() == 30);
    assertThat(first.summary(Long.MIN_VALUE).failures()).isEmpty();
    awaitLog(net, "redispatched to other servers");
    assertThat(net.director.runCommand("why", "real", DYING).out())
        .has(phrases("is paused, weight 0 of 1", "redispatched from it"));
    String labels = "{service=\"%s:80/tcp\",real=\"%s:80\"} ".formatted(DirectRouting.VIP, DYING);
    assertThat(net.director.runCommand("metrics").out())
        .contains("sluice_real_paused" + labels + "1", "sluice_real_redispatched_total" + labels)
        .doesNotContain("sluice_real_redispatched_total" + labels + "0");

    net.segment.reconnect(net.webs.get(1));
    awaitLog(net, DYING + ":80 is no longer paused");
    HttpTrafficProbe later = net.load();
    lab.await(
        "web02 to answer", () -> later.summary(Long.MIN_VALUE).perServer().containsKey("web02"));
  }

  private static void awaitLog(DirectRouting net, String text) {
    net.lab.await("'" + text + "' in the log", () -> net.director.process().log().contains(text));
  }
}
