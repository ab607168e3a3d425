package dev.sluice.lab.vrrp;

import static dev.sluice.lab.vrrp.Pairing.FRR_SLUICE;
import static dev.sluice.lab.vrrp.Pairing.KEEPALIVED_KEEPALIVED;
import static dev.sluice.lab.vrrp.Pairing.KEEPALIVED_SLUICE;
import static dev.sluice.lab.vrrp.Pairing.SLUICE_FRR;
import static dev.sluice.lab.vrrp.Pairing.SLUICE_KEEPALIVED;
import static dev.sluice.lab.vrrp.Pairing.SLUICE_SLUICE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Lab;
import dev.sluice.scenarios.Capture;
import dev.sluice.scenarios.CapturedFrame;
import dev.sluice.scenarios.IcmpProbe;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

/** The master goes: by a crash, in order, with its interface, or behind a dead switch. */
class TakeoverTest {
  /**
   * The time by which a busy machine may shorten the silence; a router that skips the skew shortens
   * it more.
   */
  private static final Duration EARLY = Duration.ofMillis(250);

  /** The time by which it may lengthen the silence. */
  private static final Duration LATE = Duration.ofMillis(1500);

  @Scenario({
    KEEPALIVED_SLUICE,
    SLUICE_KEEPALIVED,
    SLUICE_SLUICE,
    SLUICE_FRR,
    FRR_SLUICE,
    KEEPALIVED_KEEPALIVED
  })
  @Tag("rest")
  void crashVersion2(Lab lab, Pairing pairing) {
    crash(RouterPair.of(lab, pairing, RouterConfig.v2("1")), Duration.ofMillis(3610));
  }

  @Scenario({
    FRR_SLUICE,
    SLUICE_KEEPALIVED,
    KEEPALIVED_SLUICE,
    SLUICE_SLUICE,
    SLUICE_FRR,
    KEEPALIVED_KEEPALIVED
  })
  @Tag("rest")
  void crashVersion3AtATenth(Lab lab, Pairing pairing) {
    crash(RouterPair.of(lab, pairing, RouterConfig.v3("0.1")), Duration.ofMillis(361));
  }

  /**
   * On a busy machine 30 ms of silence may be no crash: what counts is how it ends. FRR takes its
   * device up and down at each of its errors and may stay down while it believes to be MASTER.
   */
  @Scenario({KEEPALIVED_SLUICE, SLUICE_KEEPALIVED, SLUICE_SLUICE, KEEPALIVED_KEEPALIVED})
  @Tag("long")
  void crashVersion3AtAHundredth(Lab lab, Pairing pairing) {
    RouterPair pair = RouterPair.of(lab, pairing, RouterConfig.v3("0.01")).start();
    pair.await("the preferred one to be alone", pair::preferredAlone);
    pair.segment.isolate(pair.preferred.host());
    pair.preferred.kill();
    pair.await("the other to take over", () -> pair.other.holds(RouterPair.VIP));
    pair.awaitAdverts(pair.other, 20);
    comeBack(pair);
  }

  /** Judged by the adverts: the last one of the dead master, and the first of its successor. */
  private static void crash(RouterPair pair, Duration downInterval) {
    Capture wire = pair.wire();
    pair.start();
    IcmpProbe client = pair.client();
    // Until it has received an advert, the backup counts the silence from its own start.
    pair.awaitAdverts(pair.preferred, 1);
    long crash = System.nanoTime();
    pair.segment.isolate(pair.preferred.host());
    pair.preferred.kill();
    pair.await("the other to take over", () -> pair.other.holds(RouterPair.VIP));
    pair.await("the client to reach it", client::isResponding);
    client.close();
    pair.awaitAdverts(pair.other, 3);
    long last = wire.adverts(0, RouterPair.PREFERRED).getLast().nanos();
    long first = pair.awaitAdvert(crash, RouterPair.OTHER).nanos();
    assertThat(Duration.ofNanos(first - last))
        .isBetween(downInterval.minus(EARLY), downInterval.plus(LATE));
    comeBack(pair);
  }

  /** Nobody removed the VIP of the killed daemon: it finds it at its start and has it properly. */
  private static void comeBack(RouterPair pair) {
    pair.segment.readmit(pair.preferred.host());
    pair.preferred.start();
    pair.await("the returning master to take it back", pair::preferredAlone);
  }

  /** V-70. An owner starts at once, so silence can be made long: 30 s. */
  @Scenario({SLUICE_KEEPALIVED, KEEPALIVED_SLUICE, SLUICE_SLUICE, SLUICE_FRR})
  @Tag("rest")
  void sigtermHandsOverAtOnce(Lab lab, Pairing pairing) {
    RouterConfig conf = RouterConfig.v2("10");
    RouterPair pair =
        new RouterPair(lab, pairing, conf.priority(255).line("state MASTER"), conf.priority(100));
    Capture wire = pair.wire();
    pair.start();
    long term = System.nanoTime();

    pair.preferred.process().signal("TERM");

    Duration took = pair.await("the other to take over", pair::otherAlone);
    assertThat(took).isLessThan(Duration.ofSeconds(15));
    assertThat(wire.adverts(term, RouterPair.PREFERRED))
        .anySatisfy(advert -> assertThat(advert.priority()).isZero());
    pair.preferred.process().terminate(Lab.AWAIT_TIMEOUT);
    assertThat(pair.preferred.process().exitStatus()).isZero();
  }

  /** FRR cannot be an owner: its handover differs from silence by the skew, 1.2 s against 7.2. */
  @Scenario(FRR_SLUICE)
  @Tag("long")
  void sigtermOfFrrHandsOverAfterTheSkew(Lab lab, Pairing pairing) {
    RouterPair pair = RouterPair.of(lab, pairing, RouterConfig.v3("2"));
    Capture wire = pair.wire();
    pair.start();
    pair.awaitAdverts(pair.preferred, 1);
    long term = System.nanoTime();
    pair.preferred.process().signal("TERM");
    pair.await("the other to take over", pair::otherAlone);
    long release =
        wire.adverts(term, RouterPair.PREFERRED).stream()
            .filter(advert -> advert.priority() == 0)
            .findFirst()
            .orElseThrow()
            .nanos();
    CapturedFrame.Advert first = pair.awaitAdvert(release, RouterPair.OTHER);
    assertThat(Duration.ofNanos(first.nanos() - release)).isLessThan(Duration.ofSeconds(4));
  }

  @Scenario({SLUICE_KEEPALIVED, KEEPALIVED_SLUICE, SLUICE_SLUICE, KEEPALIVED_KEEPALIVED})
  void unicastPeersElectTakeOverAndPreempt(Lab lab, Pairing pairing) {
    RouterConfig conf = RouterConfig.v3("0.3");
    RouterPair pair =
        new RouterPair(
            lab,
            pairing,
            conf.priority(150).unicast(RouterPair.PREFERRED, RouterPair.OTHER),
            conf.priority(100).unicast(RouterPair.OTHER, RouterPair.PREFERRED));
    Capture wire = pair.wire();
    long begin = System.nanoTime();
    pair.start();
    assertThat(wire.adverts(begin))
        .isNotEmpty()
        .allSatisfy(advert -> assertThat(advert.destination()).isEqualTo(RouterPair.OTHER));
    pair.preferred.kill();
    pair.await("the other to take over", () -> pair.other.holds(RouterPair.VIP));
    pair.preferred.start();
    pair.await("the killed master to take it back", pair::preferredAlone);
  }

  /** V-65, V-66. */
  @Scenario({SLUICE_KEEPALIVED, KEEPALIVED_SLUICE, SLUICE_SLUICE, SLUICE_FRR, FRR_SLUICE})
  @Tag("rest")
  void aMasterWithoutCarrierGivesUpAndComesBack(Lab lab, Pairing pairing) {
    RouterPair pair = RouterPair.of(lab, pairing, RouterConfig.v3("0.3")).start();
    pair.segment.cut(pair.preferred.host());
    pair.await("the other to take over, and it alone", pair::otherAlone);
    pair.segment.reconnect(pair.preferred.host());
    pair.await("the preferred one to come back", pair::preferredAlone);
  }
}
