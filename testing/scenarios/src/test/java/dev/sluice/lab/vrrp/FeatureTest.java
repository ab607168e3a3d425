package dev.sluice.lab.vrrp;

import static dev.sluice.lab.vrrp.Pairing.FRR_SLUICE;
import static dev.sluice.lab.vrrp.Pairing.KEEPALIVED_KEEPALIVED;
import static dev.sluice.lab.vrrp.Pairing.KEEPALIVED_SLUICE;
import static dev.sluice.lab.vrrp.Pairing.SLUICE_FRR;
import static dev.sluice.lab.vrrp.Pairing.SLUICE_KEEPALIVED;
import static dev.sluice.lab.vrrp.Pairing.SLUICE_SLUICE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.VirtualSwitch;
import dev.sluice.scenarios.Capture;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/** Features that not every group uses: IPv6, virtual MACs, auth_hmac, sync groups. */
@Tag("rest")
class FeatureTest {
  private static final String SECOND_VIP = "10.91.0.100";
  private static final String VIRTUAL_MAC = "00:00:5e:00:01:33";
  private static final String VIRTUAL_MAC6 = "00:00:5e:00:02:33";
  private static final String VIP6 = "fd00:90::100";

  /** V-11, V-83: the link-local address first. */
  @Scenario(
      value = {SLUICE_KEEPALIVED, KEEPALIVED_SLUICE, SLUICE_SLUICE, KEEPALIVED_KEEPALIVED},
      ordinary = 2)
  void ipv6(Lab lab, Pairing pairing) {
    RouterConfig conf = RouterConfig.v3("0.3").vips("fe80::90:100/64", "fd00:90::100/64");
    RouterPair pair = RouterPair.of(lab, pairing, conf);
    awaitLinkLocal(pair);
    Capture wire = pair.wire();
    long begin = System.nanoTime();
    pair.startOther();
    pair.await(
        "the announcement of the address", () -> !wire.gratuitousArps(begin, VIP6).isEmpty());
    pair.preferred.start();
    pair.await("the higher priority to preempt", pair::preferredAlone);
    assertThat(pair.preferred.holds("fe80::90:100")).isTrue();
    assertThat(wire.adverts(begin))
        .isNotEmpty()
        .allSatisfy(advert -> {
          assertThat(advert.source()).startsWith("fe80:");
          assertThat(advert.destination()).isEqualTo("ff02::12");
          assertThat(advert.ttl()).isEqualTo(255);
          assertThat(advert.count()).isEqualTo(2);
        });
    pair.segment.isolate(pair.preferred.host());
    pair.preferred.kill();
    pair.await("the other to take over", () -> pair.other.holds(pair.vip));
  }

  /**
   * V-13: what a packet does not hold is held and not advertised. keepalived 2.2.7 drops an advert
   * with another list than its own, so both must count alike.
   */
  @Scenario({SLUICE_KEEPALIVED, KEEPALIVED_SLUICE, KEEPALIVED_KEEPALIVED})
  @Tag("long")
  void moreAddressesThanAPacketHolds(Lab lab, Pairing pairing) {
    String[] vips =
        Stream.concat(
                Stream.of("fe80::90:100/64"),
                IntStream.rangeClosed(1, 120).mapToObj("fd00:90::1:%d/64"::formatted))
            .toArray(String[]::new);
    RouterPair pair = RouterPair.of(lab, pairing, RouterConfig.v3("0.5").vips(vips));
    awaitLinkLocal(pair);
    Capture wire = pair.wire();
    long begin = System.nanoTime();
    pair.startOther();
    pair.preferred.start();
    pair.await("the higher priority to preempt", pair::preferredAlone);
    pair.preferred.process().signal("TERM");
    // keepalived may end before it has removed so many.
    pair.await("the other to take over", () -> pair.other.holds(pair.vip));
    assertThat(wire.adverts(begin))
        .isNotEmpty()
        .allSatisfy(advert -> assertThat(advert.count()).isEqualTo(89));
  }

  /** FRR sends whatever is configured, also without a link-local address among it. */
  @Scenario({SLUICE_FRR, FRR_SLUICE})
  void ipv6BesideFrr(Lab lab, Pairing pairing) {
    RouterPair pair = RouterPair.of(lab, pairing, RouterConfig.v3("0.3").vips("fd00:90::100/64"));
    awaitLinkLocal(pair);
    Capture wire = pair.wire();
    long begin = System.nanoTime();
    pair.startOther();
    pair.preferred.start();
    pair.await("the higher priority to preempt", pair::preferredAlone);
    pair.await("an announcement", () -> !wire.gratuitousArps(begin, VIP6).isEmpty());
    pair.segment.isolate(pair.preferred.host());
    pair.preferred.kill();
    pair.await("the other to take over", () -> pair.other.holds(pair.vip));
  }

  /** V-35, with the hop limit that the system gives. */
  @Scenario({SLUICE_KEEPALIVED, KEEPALIVED_SLUICE, SLUICE_SLUICE, KEEPALIVED_KEEPALIVED})
  void ipv6Unicast(Lab lab, Pairing pairing) {
    String one = "fd00:90::1";
    String two = "fd00:90::2";
    RouterConfig conf = RouterConfig.v3("0.3").vips("fd00:90::100/64");
    RouterPair pair =
        new RouterPair(
            lab,
            pairing,
            conf.priority(150).unicast(one, two),
            conf.priority(100).unicast(two, one));
    pair.preferred.host().ip("addr", "add", one + "/64", "dev", "eth0", "nodad");
    pair.other.host().ip("addr", "add", two + "/64", "dev", "eth0", "nodad");
    Capture wire = pair.wire();
    long begin = System.nanoTime();
    pair.startOther();
    pair.preferred.start();
    pair.await("the higher priority to preempt", pair::preferredAlone);
    assertThat(wire.adverts(begin))
        .isNotEmpty()
        .allSatisfy(advert -> assertThat(advert.destination()).isIn(one, two));
    pair.segment.isolate(pair.preferred.host());
    pair.preferred.kill();
    pair.await("the other to take over", () -> pair.other.holds(pair.vip));
    pair.segment.readmit(pair.preferred.host());
    pair.preferred.start();
    pair.await("the killed master to take it back", pair::preferredAlone);
  }

  /** V-80: what a client has in its ARP cache stays true at a takeover. */
  @Scenario(
      value = {
        SLUICE_KEEPALIVED,
        SLUICE_FRR,
        KEEPALIVED_SLUICE,
        FRR_SLUICE,
        SLUICE_SLUICE,
        KEEPALIVED_KEEPALIVED
      },
      ordinary = 2)
  void virtualMac(Lab lab, Pairing pairing) {
    RouterPair pair = RouterPair.of(lab, pairing, RouterConfig.v3("0.3").line("use_vmac"));
    Capture wire = pair.wire();
    long begin = System.nanoTime();
    pair.start();
    pair.awaitAdverts(pair.preferred, 3);
    pair.preferred.process().signal("TERM");
    pair.await("the other to take over", pair::otherAlone);
    pair.awaitAdverts(pair.other, 3);
    if (pairing != FRR_SLUICE) { // its zebra still runs
      pair.preferred.process().terminate(Lab.AWAIT_TIMEOUT);
      pair.preferred.start();
      pair.await("the preferred one to take it back", pair::preferredAlone);
    }
    assertThat(wire.adverts(begin))
        .allSatisfy(advert -> assertThat(advert.sourceMac()).isEqualTo(VIRTUAL_MAC));
    assertThat(wire.gratuitousArps(begin, RouterPair.VIP))
        .isNotEmpty()
        .allSatisfy(arp -> assertThat(arp.sourceMac()).isEqualTo(VIRTUAL_MAC));
  }

  /** V-80 with the other family: its virtual MAC is another one, and adverts carry it. */
  @Scenario({SLUICE_KEEPALIVED, KEEPALIVED_SLUICE, SLUICE_SLUICE, KEEPALIVED_KEEPALIVED})
  @Tag("long")
  void ipv6WithAVirtualMac(Lab lab, Pairing pairing) {
    RouterConfig conf =
        RouterConfig.v3("0.3").vips("fe80::90:100/64", "fd00:90::100/64").line("use_vmac");
    RouterPair pair = RouterPair.of(lab, pairing, conf);
    awaitLinkLocal(pair);
    Capture wire = pair.wire();
    long begin = System.nanoTime();
    pair.startOther();
    pair.preferred.start();
    pair.await("the higher priority to preempt", pair::preferredAlone);
    pair.preferred.process().signal("TERM");
    pair.await("the other to take over", pair::otherAlone);
    assertThat(wire.adverts(begin))
        .isNotEmpty()
        .allSatisfy(advert -> assertThat(advert.sourceMac()).isEqualTo(VIRTUAL_MAC6));
    assertThat(wire.gratuitousArps(begin, VIP6))
        .isNotEmpty()
        .allSatisfy(advertisement -> assertThat(advertisement.sourceMac()).isEqualTo(VIRTUAL_MAC6));
  }

  private static void awaitLinkLocal(RouterPair pair) {
    for (Router router : List.of(pair.preferred, pair.other)) {
      pair.await(
          "an own IPv6 address that is no longer tentative",
          () -> ready(router.host().ip("-6", "-o", "addr", "show", "dev", "eth0")));
    }
  }

  private static boolean ready(String addresses) {
    return addresses.contains("inet6 fe80:") && !addresses.contains("tentative");
  }

  /** Debian's keepalived does not know it. */
  @Scenario(SLUICE_SLUICE)
  void signedAdverts(Lab lab, Pairing pairing) {
    RouterConfig conf =
        RouterConfig.v3("0.3")
            .line(
                """
                auth_hmac {
                    key 7 a-key-of-thirty-two-bytes-or-more!
                    active_key 7
                  }\
                """);
    RouterPair pair = RouterPair.of(lab, pairing, conf).startOther();
    pair.preferred.start();
    pair.await("the higher priority to preempt", pair::preferredAlone);
    AdvertForger stranger = pair.stranger();
    for (int i = 0; i < 20; i++) {
      stranger.send(ForgedAdvert.v3(254).interval(30));
    }
    pair.awaitAdverts(pair.preferred, 12);
    assertThat(pair.preferred.timesBackup()).as("times it was BACKUP").isEqualTo(1);
    assertThat(pair.counter(pair.preferred, "hmac_missing")).isPositive();
  }

  /** V-73: one link of the master dies, both addresses move. */
  @Scenario({SLUICE_KEEPALIVED, KEEPALIVED_SLUICE, SLUICE_SLUICE, KEEPALIVED_KEEPALIVED})
  void membersOfASyncGroupMoveTogether(Lab lab, Pairing pairing) {
    RouterConfig base = RouterConfig.v3("0.3");
    RouterConfig preferred = synced(base.priority(150), second(base.priority(150)));
    RouterConfig other = synced(base.priority(100), second(base.priority(100)));
    RouterPair pair = new RouterPair(lab, pairing, preferred, other);
    VirtualSwitch inside = lab.segment("inside");
    join(inside, pair.preferred.host(), "10.91.0.1/24");
    join(inside, pair.other.host(), "10.91.0.2/24");
    pair.start();
    pair.await("both addresses there", () -> pair.preferred.holds(SECOND_VIP));

    inside.cut(pair.preferred.host(), "eth1");
    pair.await(
        "both addresses to move",
        () ->
            pair.otherAlone() && pair.other.holds(SECOND_VIP) && !pair.preferred.holds(SECOND_VIP));
    inside.reconnect(pair.preferred.host(), "eth1");
    pair.await(
        "both addresses to come back",
        () ->
            pair.preferredAlone()
                && pair.preferred.holds(SECOND_VIP)
                && !pair.other.holds(SECOND_VIP));
  }

  private static void join(VirtualSwitch segment, LabHost host, String address) {
    segment.join(host, "eth1", address);
  }

  /** An instance like the first one on the inner link. */
  private static RouterConfig second(RouterConfig first) {
    return first.vrid(52).vips(SECOND_VIP + "/24");
  }

  private static RouterConfig synced(RouterConfig first, RouterConfig second) {
    return first
        .block(second.instance("inside", "eth1"))
        .block(
            "vrrp_sync_group all {\n  group {\n    %s\n    inside\n  }\n}\n"
                .formatted(RouterConfig.NAME));
  }
}
