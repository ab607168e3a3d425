package dev.sluice.lab.vrrp;

import static dev.sluice.lab.vrrp.Pairing.SLUICE_KEEPALIVED;
import static dev.sluice.lab.vrrp.Pairing.SLUICE_SLUICE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Lab;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LabException;
import dev.sluice.lab.LenientJson;
import dev.sluice.lab.Requirements;
import dev.sluice.lab.VirtualSwitch;
import dev.sluice.scenarios.Capture;
import dev.sluice.scenarios.IcmpProbe;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;

/**
 * A master whose daemon is killed and started again. What is back within the down interval goes on;
 * for the sake of busy machines that is 60 s here, once the election is over.
 */
@Order(1)
@Tag("rest")
class RestartTest {
  private static final RouterConfig QUICK = RouterConfig.v3("1");
  private static final String SLOW = "20";
  private static final String GOES_ON = "continues as MASTER after the previous daemon was killed";

  @Scenario({SLUICE_KEEPALIVED, SLUICE_SLUICE})
  void aMasterThatIsBackInTimeGoesOn(Lab lab, Pairing pairing) {
    Path notified = lab.folder("script").resolve("notified");
    RouterPair pair = slow(lab, pairing, notified);
    List<String> before = lines(notified);
    assertThat(before).last().asString().contains("MASTER");
    IcmpProbe client = pair.client();
    long kill = System.nanoTime();

    pair.preferred.kill();
    pair.preferred.start();

    pair.await("the master to go on", () -> log(pair).contains(GOES_ON));
    pair.awaitAdverts(pair.preferred, 1);
    int seen = client.sent();
    pair.await("the client to go on", () -> client.isResponding() && client.sent() > seen + 300);
    client.close();
    assertThat(client.maxGapMillis()).isLessThan(1_000);
    assertThat(pair.wire().adverts(kill, RouterPair.OTHER)).as("the backup spoke").isEmpty();
    assertThat(pair.preferredAlone()).isTrue();
    assertThat(pair.preferred.timesBackup()).as("times it was BACKUP").isZero();
    assertThat(lines(notified)).as("the calls of notify scripts").isEqualTo(before);
  }

  /**
   * The kernel gives it no plane. Alone it takes the addresses all the same, for one of them has no
   * virtual server; with another router on the link it leaves them to that one, whatever its
   * priority.
   */
  @Scenario(SLUICE_KEEPALIVED)
  @Tag("xdp")
  @Tag("long")
  void aRouterWithoutItsPlaneLeavesTheAddressToOthers(Lab lab, Pairing pairing) {
    VirtualSwitch lan = lab.segment("lan");
    String services =
        """
        virtual_server %s 80 {
          lb_algo rr
          lb_kind DR
          protocol TCP
          real_server 10.90.0.60 80 {
          }
        }
        """
            .formatted(RouterPair.VIP);
    RouterConfig conf = RouterConfig.v3("0.5").vips(RouterPair.VIP + "/24", "10.90.0.101/24");
    LabDirector crippled =
        LabDirector.sluice(
                lan.join(lab.host("preferred"), RouterPair.PREFERRED + "/24"),
                Requirements.launcherWithoutBpf(lab),
                conf.priority(200).block(services).keepalived())
            .options("--plane", "xdp");
    LabDirector peer =
        LabDirector.of(
            lan.join(lab.host("other"), RouterPair.OTHER + "/24"),
            Requirements.keepalived(),
            conf.priority(20).keepalived());
    Capture wire = Capture.on(lab, lan);
    crippled.start();
    lab.await(
        "the only router to become MASTER",
        () -> crippled.isMaster(RouterConfig.NAME, RouterPair.VIP));
    LenientJson alone = crippled.vrrp(RouterConfig.NAME);
    assertThat(alone.get("effective_priority").number()).isEqualTo(1);
    assertThat(alone.get("priority_terms").items().toString()).contains("plane");
    assertThat(crippled.query("status").get("plane").get("note").text()).isNotEmpty();
    lab.await("its first advert", () -> !wire.adverts(0, RouterPair.PREFERRED).isEmpty());
    // Later adverts may have priority 0, with which a master that cannot forward offers the VIP.
    assertThat(wire.adverts(0, RouterPair.PREFERRED).getFirst().priority()).isEqualTo(1);

    peer.start();
    lab.await(
        "the other to take over, and it alone",
        () -> peer.holds(RouterPair.VIP) && !crippled.holds(RouterPair.VIP));
    long since = System.nanoTime();
    lab.await("more adverts of it", () -> wire.adverts(since, RouterPair.OTHER).size() > 5);
    assertThat(wire.adverts(since, RouterPair.PREFERRED)).isEmpty();
  }

  /** Both run, and the master speaks every 20 s from now on. */
  private static RouterPair slow(Lab lab, Pairing pairing, Path notified) {
    String script = "notify \"/bin/sh -c 'echo $3 >> %s' notified\"".formatted(notified);
    RouterConfig conf = QUICK.priority(150).line(script).line("vip_lease 0");
    RouterPair pair = new RouterPair(lab, pairing, conf, QUICK).start();
    pair.await("the notify script", () -> lines(notified).contains("MASTER"));
    pair.preferred.configure(conf.advert(SLOW));
    pair.preferred.reload();
    pair.await(
        "the new interval", () -> pair.instance(pair.preferred).get("timer_ms").number() > 2_000);
    return pair;
  }

  private static List<String> lines(Path notified) {
    try {
      return Files.exists(notified) ? Files.readAllLines(notified) : List.of();
    } catch (IOException e) {
      throw new LabException("cannot read " + notified + ": " + e.getMessage());
    }
  }

  private static String log(RouterPair pair) {
    return pair.preferred.process().log();
  }
}
