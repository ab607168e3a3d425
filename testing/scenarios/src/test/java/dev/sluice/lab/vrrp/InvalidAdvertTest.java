package dev.sluice.lab.vrrp;

import static dev.sluice.lab.vrrp.Pairing.KEEPALIVED_KEEPALIVED;
import static dev.sluice.lab.vrrp.Pairing.KEEPALIVED_SLUICE;
import static dev.sluice.lab.vrrp.Pairing.SLUICE_KEEPALIVED;
import static dev.sluice.lab.vrrp.Pairing.SLUICE_SLUICE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Lab;
import dev.sluice.scenarios.Capture;
import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/** Adverts that must not move anybody. */
@Tag("rest")
class InvalidAdvertTest {
  private static final int REPEAT = 20; // of each

  /** V-20 to V-24: what is wrong with each. */
  private static Map<String, ForgedAdvert> wrong(ForgedAdvert right) {
    Map<String, ForgedAdvert> wrong = new LinkedHashMap<>();
    wrong.put("TTL", right.ttl(254));
    wrong.put("VERSION", right.version(right.version() == 3 ? 2 : 3).interval(1));
    wrong.put("INVALID_TYPE", right.type(2));
    wrong.put("UNKNOWN_VRID", right.vrid(52));
    wrong.put("CHECKSUM", right.badChecksum());
    return wrong;
  }

  @Scenario({SLUICE_KEEPALIVED, KEEPALIVED_SLUICE, SLUICE_SLUICE, KEEPALIVED_KEEPALIVED})
  void aMasterHeedsNoWrongAdvertAndDoesHeedARightOne(Lab lab, Pairing pairing) {
    RouterPair pair = RouterPair.of(lab, pairing, RouterConfig.v3("0.2")).start();
    AdvertForger stranger = pair.stranger();
    Capture wire = pair.wire();
    long begin = System.nanoTime();
    wrong(ForgedAdvert.v3(254))
        .values()
        .forEach(forgery -> {
          for (int i = 0; i < REPEAT; i++) {
            stranger.send(forgery);
          }
        });
    pair.await(
        "the wrong adverts to have passed",
        () -> wire.adverts(begin, RouterPair.STRANGER).size() >= REPEAT * 5);
    pair.awaitAdverts(pair.preferred, 12);
    assertThat(pair.preferred.timesBackup()).as("times it was BACKUP").isEqualTo(1);
    pair.await("the master to be alone", pair::preferredAlone);

    // That the right one moves it shows that the wrong ones had a way to it.
    pair.await(
        "a right advert to unseat the master",
        () -> {
          stranger.send(ForgedAdvert.v3(254));
          return !pair.preferred.holds(RouterPair.VIP);
        });
    pair.await("the stranger's silence to bring it back", pair::preferredAlone);
  }

  /**
   * Adverts that are right in every field, but not legitimate: as with keepalived the better ones
   * are believed while they come, the others are not; and nothing is left of them afterwards.
   */
  @Scenario({SLUICE_SLUICE, SLUICE_KEEPALIVED, KEEPALIVED_SLUICE})
  @Tag("long")
  void emptyAdvertsAndAStormOfRightOnesLeaveNoTrace(Lab lab, Pairing pairing) {
    RouterPair pair = RouterPair.of(lab, pairing, RouterConfig.v3("0.5")).start();
    AdvertForger stranger = pair.stranger();
    Capture wire = pair.wire();
    long begin = System.nanoTime();
    // V-37: keepalived itself flaps on the first advert without an interval or an address.
    for (int i = 0; pairing == SLUICE_SLUICE && i < REPEAT; i++) {
      stranger.send(ForgedAdvert.v3(254).interval(0));
      stranger.send(ForgedAdvert.v3(254).withoutAddress());
    }
    for (int i = 0; i < 2_000; i++) {
      stranger.send(ForgedAdvert.v3(1));
      stranger.send(ForgedAdvert.v3(99));
      stranger.send(ForgedAdvert.v3(150).source("10.89.0.1")); // loses by its address
    }
    pair.awaitAdverts(pair.preferred, 12);
    assertThat(pair.preferred.timesBackup()).as("times the master was BACKUP").isEqualTo(1);
    if (pairing == SLUICE_SLUICE) {
      assertThat(wire.adverts(begin, RouterPair.OTHER)).as("the backup spoke").isEmpty();
      assertThat(pair.counter(pair.preferred, "no_address")).isPositive();
    }
    for (int i = 0; i < 3_000; i++) {
      stranger.send(ForgedAdvert.v3(254));
      stranger.send(ForgedAdvert.v3(200).source("10.90.0.201"));
      stranger.send(ForgedAdvert.v3(254).badChecksum());
    }
    pair.await("the stranger's silence to bring the master back", pair::preferredAlone);
    pair.awaitAdverts(pair.preferred, 12);
    assertThat(pair.preferredAlone()).isTrue();
    for (Router router : java.util.List.of(pair.preferred, pair.other)) {
      assertThat(router.process().alive()).isTrue();
      if (RouterPair.isSluice(router)) {
        assertThat(pair.counter(router, "checksum")).as("bad ones counted").isPositive();
        assertThat(pair.counter(router, "advert_received")).as("right ones").isGreaterThan(3_000);
      }
    }
  }

  /**
   * Forged adverts by the ten thousand starve neither a master nor a backup. keepalived writes a
   * line for each and reads one a round, so with it only the end can be promised.
   */
  @Scenario({SLUICE_SLUICE, SLUICE_KEEPALIVED, KEEPALIVED_SLUICE})
  void aStormOfForgedAdvertsChangesNothing(Lab lab, Pairing pairing) {
    RouterPair pair = RouterPair.of(lab, pairing, RouterConfig.v3("1")).start();
    AdvertForger stranger = pair.stranger();
    Capture wire = pair.wire();
    long begin = System.nanoTime();
    var wrong = wrong(ForgedAdvert.v3(254)).values();
    for (int i = 0; i < 3_000; i++) {
      wrong.forEach(stranger::send);
    }
    pair.awaitAdverts(pair.preferred, 4);
    if (pairing == SLUICE_SLUICE) {
      assertThat(pair.preferred.timesBackup()).as("times the master was BACKUP").isEqualTo(1);
      assertThat(wire.adverts(begin, RouterPair.OTHER)).as("the backup spoke").isEmpty();
      assertThat(pair.counter(pair.other, "ttl")).as("forged adverts heard").isPositive();
    }
    pair.await("the preferred one to be alone", pair::preferredAlone);
  }
}
