package dev.sluice.lab.vrrp;

import static dev.sluice.lab.vrrp.Pairing.KEEPALIVED_KEEPALIVED;
import static dev.sluice.lab.vrrp.Pairing.KEEPALIVED_SLUICE;
import static dev.sluice.lab.vrrp.Pairing.SLUICE_KEEPALIVED;
import static dev.sluice.lab.vrrp.Pairing.SLUICE_SLUICE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Lab;
import dev.sluice.scenarios.Capture;
import dev.sluice.scenarios.CapturedFrame;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** Situations that sluice survives and keepalived does not. */
@Tag("rest")
class BeyondKeepalivedTest {
  private static final int PAST_DOWN = 6;
  private static final int WELL_PAST_DOWN = 12;

  /** The winner of a conflict speaks up at once and again a second later. */
  @Scenario(SLUICE_SLUICE)
  void theWinnerOfAConflictAnnouncesTheAddressAgain(Lab lab, Pairing pairing) {
    RouterPair pair = conflict(lab, pairing);
    long end = heal(pair);
    awaitAnnouncement(pair, "the second announcement", end, 600, 5_000);
    assertThat(pair.counter(pair.preferred, "conflict_won")).isPositive();
    assertThat(pair.counter(pair.preferred, "dual_master_millis")).isNotNegative();
    // The loser sends a last one by default, so that the winner is sure to hear of the conflict.
    assertThat(byLoser(pair, end)).as("the loser's last advert").isTrue();
  }

  private static RouterPair conflict(Lab lab, Pairing pairing) {
    // No second set of announcements that keepalived's settings would ask for.
    RouterConfig conf =
        RouterConfig.v3("0.3").line("garp_lower_prio_delay 0").line("garp_master_delay 0");
    RouterPair pair = RouterPair.of(lab, pairing, conf);
    Capture wire = pair.wire();
    long begin = System.nanoTime();
    pair.start();
    pair.await(
        "the announcements of the takeover",
        () -> !wire.gratuitousArps(begin, RouterPair.VIP).isEmpty());
    pair.segment.isolate(pair.other.host());
    pair.await("both to be MASTER", pair::bothHold);
    return pair;
  }

  /** Answers when the conflict was over: when the winner first announced the address. */
  private static long heal(RouterPair pair) {
    long heal = System.nanoTime();
    pair.segment.readmit(pair.other.host());
    pair.await("the lower priority to yield", pair::preferredAlone);
    pair.await("an announcement at once", () -> !byWinner(pair, heal).isEmpty());
    return byWinner(pair, heal).getFirst().nanos();
  }

  private static boolean byLoser(RouterPair pair, long end) {
    return !pair.wire().adverts(end - 3_000_000_000L, RouterPair.OTHER).isEmpty();
  }

  private static void awaitAnnouncement(
      RouterPair pair, String what, long since, long fromMillis, long toMillis) {
    pair.await(
        what,
        () ->
            byWinner(pair, since + fromMillis * 1_000_000).stream()
                .anyMatch(each -> each.nanos() - since < toMillis * 1_000_000));
  }

  /** The loser's own announcements may still be on their way. */
  private static List<CapturedFrame.GratuitousArp> byWinner(RouterPair pair, long since) {
    String mac = pair.wire().adverts(0, RouterPair.PREFERRED).getFirst().sourceMac();
    return pair.wire().gratuitousArps(since, RouterPair.VIP).stream()
        .filter(each -> each.sourceMac().equals(mac))
        .toList();
  }

  /** A script can be run on a conflict, by keepalived's own keyword. */
  @Scenario({SLUICE_KEEPALIVED, SLUICE_SLUICE, KEEPALIVED_SLUICE, KEEPALIVED_KEEPALIVED})
  void theWinnerRunsItsScriptForLowerPriorities(Lab lab, Pairing pairing) {
    Path output = lab.folder("script").resolve("output");
    String script = "\"/bin/sh -c 'echo lower >> %s' lower\"".formatted(output);
    RouterConfig conf = RouterConfig.v3("0.3");
    RouterPair pair =
        new RouterPair(
            lab,
            pairing,
            conf.priority(150).line("notify_master_rx_lower_pri " + script),
            conf.priority(100));
    pair.start();
    AdvertForger stranger = pair.stranger();
    assertThat(output).doesNotExist();
    // A true conflict is over before its loser speaks, where that hears the winner first.
    pair.await(
        "the script to have run",
        () -> {
          stranger.send(ForgedAdvert.v3(1).interval(30));
          return Files.exists(output);
        });
    assertThat(pair.preferred.timesBackup()).as("times it was BACKUP").isEqualTo(1);
  }

  /** The lease: an address of a daemon that is dead goes by itself, once somebody else has it. */
  @Scenario({SLUICE_KEEPALIVED, SLUICE_SLUICE})
  void aKilledMasterHoldsNoAddressForEver(Lab lab, Pairing pairing) {
    RouterPair pair = leased(lab, pairing);
    pair.preferred.kill();
    pair.await("the other to take over, and it alone", pair::otherAlone);
    pair.preferred.start();
    pair.await("the killed one to come back", pair::preferredAlone);
  }

  private static RouterPair leased(Lab lab, Pairing pairing) {
    RouterConfig conf = RouterConfig.v3("0.3").line("vip_lease 3");
    RouterConfig other = pairing == SLUICE_SLUICE ? conf : RouterConfig.v3("0.3");
    // The lease runs only once another router was heard, so this one is master first.
    RouterPair pair =
        new RouterPair(lab, pairing, conf.priority(150), other.priority(100)).startOther();
    pair.preferred.start();
    pair.await("the preferred one to preempt", pair::preferredAlone);
    return pair;
  }

  /** V-77: silence is judged by when the packets came, not by when we woke. */
  @Scenario({KEEPALIVED_SLUICE, SLUICE_SLUICE})
  void aBackupThatSleptDoesNotTakeOver(Lab lab, Pairing pairing) {
    RouterConfig conf = RouterConfig.v3("0.2");
    // Longer than a stall of the master, shorter than the sleep.
    RouterConfig backup = conf.priority(100).line("down_timer_adverts 6");
    RouterPair pair = new RouterPair(lab, pairing, conf.priority(150), backup).start();
    Capture wire = pair.wire();
    pair.awaitAdverts(pair.preferred, 3);
    long begin = System.nanoTime();
    for (int i = 0; i < 3; i++) {
      pair.other.process().signal("STOP");
      pair.awaitAdverts(pair.preferred, 9);
      pair.other.process().signal("CONT");
      pair.awaitAdverts(pair.preferred, 3);
    }
    assertThat(wire.adverts(begin, RouterPair.OTHER)).isEmpty();
    assertThat(pair.preferredAlone()).isTrue();
  }

  /** Packets that the socket could not keep are not silence: a router that wakes listens first. */
  @Scenario({KEEPALIVED_SLUICE, SLUICE_SLUICE})
  @Tag("long")
  void aBackupWhoseBufferOverflowedWhileItSleptDoesNotTakeOver(Lab lab, Pairing pairing) {
    RouterConfig conf = RouterConfig.v3("0.05");
    // Longer than a stall of the master, shorter than the time for which adverts are lost.
    RouterConfig backup = conf.priority(100).line("down_timer_adverts 22");
    RouterPair pair =
        new RouterPair(lab, pairing, conf.priority(150), backup.line("kernel_rx_buf_size 3000"))
            .start();
    Capture wire = pair.wire();
    pair.awaitAdverts(pair.preferred, 3);
    long begin = System.nanoTime();
    for (int i = 0; i < 5; i++) {
      pair.other.process().signal("STOP");
      pair.awaitAdverts(pair.preferred, 40);
      pair.other.process().signal("CONT");
      pair.awaitAdverts(pair.preferred, 10);
    }
    assertThat(wire.adverts(begin, RouterPair.OTHER)).isEmpty();
    assertThat(pair.counter(pair.other, "overslept")).isPositive();
    assertThat(pair.preferredAlone()).isTrue();
  }

  /**
   * A newcomer that knows nothing of nopreempt_strict and insists: it has to wait for as long as a
   * dead master would have made it, and there is one master in the end.
   */
  @Scenario(KEEPALIVED_SLUICE)
  void aSittingMasterMakesAKeepalivedWait(Lab lab, Pairing pairing) {
    RouterConfig conf = RouterConfig.v3("0.5");
    RouterPair pair =
        new RouterPair(
                lab, pairing, conf.priority(150), conf.priority(100).line("nopreempt_strict"))
            .startOther();
    Capture wire = pair.wire();
    pair.awaitAdverts(pair.other, WELL_PAST_DOWN);
    long begin = System.nanoTime();
    pair.preferred.start();
    pair.await(
        "the newcomer to bid", () -> wire.firstAdvert(begin, RouterPair.PREFERRED).isPresent());
    long bid = wire.firstAdvert(begin, RouterPair.PREFERRED).orElseThrow().nanos();
    pair.await("the one that insists to be MASTER, alone", pair::preferredAlone);
    List<CapturedFrame.Advert> answers = wire.adverts(bid, RouterPair.OTHER);
    // Master_Down_Interval of the sitting one is 1.8 s.
    assertThat(answers).as("it answered").hasSizeGreaterThanOrEqualTo(2);
    assertThat(Duration.ofNanos(answers.getLast().nanos() - bid))
        .isGreaterThan(Duration.ofSeconds(1));
    pair.other
        .process()
        .awaitLog("nopreempt_strict: we stay unless it persists", Lab.AWAIT_TIMEOUT);
    pair.awaitAdverts(pair.preferred, PAST_DOWN);
    assertThat(pair.preferredAlone()).isTrue();
  }
}
