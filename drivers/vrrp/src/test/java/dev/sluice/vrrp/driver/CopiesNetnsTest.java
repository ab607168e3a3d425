package dev.sluice.vrrp.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.linux.socket.RawIpSocket;
import dev.sluice.linux.testing.TestNet;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpSnapshot.Copies;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.copy.AdvertCopyCodec;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** V-90 to V-96, with real sockets and firewalls. */
@Tag("netns")
class CopiesNetnsTest {
  private static final String FAST = "version 3;advert_int 0.2";
  private static final String VIP = "10.77.0.100";
  private static final InetAddress MASTER = InetAddress.ofLiteral("10.77.0.1");
  private static final InetAddress BACKUP = InetAddress.ofLiteral("10.77.0.2");

  private static void dropVrrp(TestRouter router) {
    nft(
        router,
        "add table inet f; add chain inet f in { type filter hook input priority 0; };"
            + " add rule inet f in meta l4proto { 51, 112 } drop");
  }

  private static void nft(TestRouter router, String commands) {
    TestNet.ip("netns", "exec", router.namespace, "nft", commands);
  }

  private static void keys(TestRouter router, String... names) {
    router.driver.setCopyKeys(
        Stream.of(names).map(name -> name.getBytes(StandardCharsets.UTF_8)).toList());
  }

  private static String instance(String vip, String lines) {
    return "vrrp_instance VI_1 {;interface eth0;virtual_router_id 51;%s;virtual_ipaddress {;%s;};};"
        .formatted(lines, vip);
  }

  private static void apply(TestRouter router, String id, String text) {
    Configuration file =
        TestNet.in(
            router.namespace,
            () ->
                ConfigLoader.parse(
                        "test.conf", text.replace(';', '\n'), ConfigEnvironment.ofThisHost(id))
                    .configuration());
    TestRouter.submit(router.driver, DesiredVrrpConfig.of(file, Map.of())).join();
  }

  /** Starts router 1 or 2 of a pair; PEER in the lines is the other one's address. */
  private static void start(
      TestRouter router, int number, String prefix, String vip, String lines) {
    String peer = prefix + (3 - number);
    String sync = "connection_sync {;key /etc/sluice/sync.key;peer " + peer + ";};";
    String own = lines.replace("PEER", peer) + ";priority " + (200 - 50 * number);
    apply(router, "test", sync + instance(vip, own));
  }

  /** Starts a pair whose backup has never received protocol 112, and waits for copies. */
  private static void startFiltered(
      TestRouter master, TestRouter backup, String prefix, String vip, String lines) {
    dropVrrp(master);
    dropVrrp(backup);
    keys(master, "old");
    keys(backup, "old");
    start(master, 1, prefix, vip, lines);
    master.await(VrrpState.MASTER);
    start(backup, 2, prefix, vip, lines);
    awaitMore(backup, VrrpCounter.COPY_USED, 5);
  }

  private static void awaitMore(TestRouter router, VrrpCounter counter, int more) {
    long enough = router.counter(counter) + more;
    TestNet.await("more of " + counter, () -> router.counter(counter) >= enough, router::instance);
  }

  private static Copies copies(TestRouter router) {
    return router.instance().adverts().copies();
  }

  @ParameterizedTest
  @CsvSource({
    "10.77.0., 10.77.0.100, version 3;advert_int 0.2",
    "10.77.0., 10.77.0.100, version 3;advert_int 0.2;unicast_peer {;PEER;}",
    "10.77.0., 10.77.0.100, version 3;advert_int 0.2;use_vmac;vmac_xmit_base",
    "10.77.0., 10.77.0.100, authentication {;auth_type AH;auth_pass secret;}",
    "10.77.0., fd77::100, advert_int 0.2",
    "fd77::, fd77::100, advert_int 0.2;unicast_peer {;PEER;}"
  })
  void aPairWorksWithCopiesAloneAndCountsNoAdvertTwice(String prefix, String vip, String lines) {
    try (TestNet net = TestNet.dualStack();
        TestRouter master = new TestRouter(net.host(1));
        TestRouter backup = new TestRouter(net.host(2))) {
      startFiltered(master, backup, prefix, vip, lines);
      TestNet.await(
          "the notice", () -> !copies(backup).onlyCopiesFrom().isEmpty(), backup::instance);
      assertThat(copies(master).isWorking()).isTrue();
      TestNet.await(
          "only copies in the status",
          () -> backup.status.instances().getFirst().onlyCopies(),
          () -> backup.status);

      nft(backup, "delete table inet f");
      long sentBefore = master.counter(VrrpCounter.ADVERT_SENT);
      long receivedBefore = backup.counter(VrrpCounter.ADVERT_RECEIVED);
      awaitMore(master, VrrpCounter.ADVERT_SENT, 3);
      assertThat(backup.counter(VrrpCounter.ADVERT_RECEIVED) - receivedBefore)
          .isLessThanOrEqualTo(master.counter(VrrpCounter.ADVERT_SENT) - sentBefore + 1);
      assertThat(copies(backup).onlyCopiesFrom()).isEmpty();
      assertThat(backup.status.instances().getFirst().onlyCopies()).isFalse();

      dropVrrp(backup);
      awaitMore(backup, VrrpCounter.COPY_USED, 1);
      assertThat(backup.counter(VrrpCounter.BECAME_MASTER)).isZero();
      master.driver.stop().join();
      backup.await(VrrpState.MASTER);
      assertThat(backup.counter(VrrpCounter.PRIORITY_ZERO_RECEIVED)).isPositive();
      assertThat(backup.events)
          .noneMatch(event -> event instanceof VrrpEvent.PacketRejected e && e.dropped());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("long")
  void copiesOverIpv4CountOnlyWhileIpv6Works(boolean masterLosesIpv6) {
    try (TestNet net = TestNet.dualStack();
        TestRouter master = new TestRouter(net.host(1));
        TestRouter backup = new TestRouter(net.host(2))) {
      startFiltered(master, backup, "10.77.0.", "fd77::100", "advert_int 0.2");
      awaitMore(backup, VrrpCounter.COPY_USED, 20);
      assertThat(backup.counter(VrrpCounter.BECAME_MASTER)).isZero();

      TestRouter broken = masterLosesIpv6 ? master : backup;
      nft(
          broken,
          "add table ip6 cut; add chain ip6 cut in { type filter hook input priority 0; policy drop; };"
              + " add chain ip6 cut out { type filter hook output priority 0; policy drop; }");
      backup.await(VrrpState.MASTER);
      awaitMore(backup, masterLosesIpv6 ? VrrpCounter.ADVERT_SENT : VrrpCounter.SEND_FAILED, 3);
      assertThat(master.counter(VrrpCounter.ADVERT_RECEIVED)).as("the backup's copies").isZero();

      nft(broken, "delete table ip6 cut");
      backup.await(VrrpState.BACKUP);
      assertThat(master.counter(VrrpCounter.BECAME_MASTER)).isOne();
    }
  }

  @Test
  void aKeyRotationInterruptsNothingAndAnotherKeyIsNotAccepted() {
    try (TestNet net = new TestNet();
        TestRouter master = new TestRouter(net.host(1));
        TestRouter backup = new TestRouter(net.host(2))) {
      startFiltered(master, backup, "10.77.0.", VIP, FAST);
      for (String[] step : List.of(new String[] {"old", "new"}, new String[] {"new"})) {
        for (TestRouter router : List.of(master, backup)) {
          keys(router, step);
          awaitMore(backup, VrrpCounter.COPY_USED, 3);
        }
      }
      assertThat(backup.counter(VrrpCounter.BECAME_MASTER)).isZero();
      keys(master, "old");
      backup.await(VrrpState.MASTER);
    }
  }

  @Test
  void aBackupDoesNotTakeOverWhileItsKeyIsBeingRead() {
    try (TestNet net = new TestNet();
        TestRouter master = new TestRouter(net.host(1))) {
      keys(master, "old");
      start(master, 1, "10.77.0.", VIP, FAST);
      master.await(VrrpState.MASTER);
      try (TestRouter backup = new TestRouter(net.host(2))) {
        dropVrrp(backup);
        start(backup, 2, "10.77.0.", VIP, FAST);
        awaitMore(backup, VrrpCounter.ADVERTS_LOST, 1);
        keys(backup, "old");
        awaitMore(backup, VrrpCounter.COPY_USED, 5);
        assertThat(backup.counter(VrrpCounter.BECAME_MASTER)).isZero();
      }
    }
  }

  @Test
  void aFloodOfReplayedDatagramsKeepsNoDeadMasterAlive() {
    try (TestNet net = new TestNet();
        TestRouter master = new TestRouter(net.host(1));
        TestRouter backup = new TestRouter(net.host(2));
        RawIpSocket recorder = udp(backup);
        RawIpSocket replayer = udp(master)) {
      recorder.attachFilter(AdvertCopyCodec.filterByPort(8849));
      startFiltered(master, backup, "10.77.0.", VIP, FAST);
      List<MemorySegment> recorded = recorded(recorder);
      assertThat(recorded).hasSizeGreaterThan(5);

      nft(
          master,
          "add chain inet f out { type filter hook output priority 0; };"
              + " add rule inet f out ip dscp cs6 drop"); // The driver's packets, not the replays.
      Instant cut = Instant.now();
      long used = backup.counter(VrrpCounter.COPY_USED);
      TestNet.await(
          "the backup to take over during the flood",
          () -> {
            for (int i = 0; i < 50; i++) {
              recorded.forEach(one -> replayer.send(one, (int) one.byteSize(), BACKUP));
            }
            return backup.state() == VrrpState.MASTER;
          },
          backup::instance);
      assertThat(backup.counter(VrrpCounter.COPY_USED)).isLessThanOrEqualTo(used + 1);
      // 0.72 s as ever, and one more interval and skew if the flood has overflowed the socket.
      assertThat(Duration.between(cut, backup.instance().since()))
          .isLessThan(Duration.ofMillis(1_500));
    }
  }

  @Test
  void aFloodOfReplayedDatagramsDelaysNoAdvertOfTheMaster() {
    try (TestNet net = new TestNet();
        TestRouter master = new TestRouter(net.host(1));
        TestRouter backup = new TestRouter(net.host(2));
        RawIpSocket recorder = udp(master);
        RawIpSocket replayer = udp(backup)) {
      recorder.attachFilter(AdvertCopyCodec.filterByPort(8849));
      startFiltered(master, backup, "10.77.0.", VIP, FAST);
      List<MemorySegment> recorded = recorded(recorder);
      assertThat(recorded).isNotEmpty();
      long enough = master.counter(VrrpCounter.ADVERT_SENT) + 10;
      while (master.counter(VrrpCounter.ADVERT_SENT) < enough) {
        for (int i = 0; i < 1_000; i++) {
          recorded.forEach(one -> replayer.send(one, (int) one.byteSize(), MASTER));
        }
      }
      long worst = master.driver.snapshot().lateness().maxNanos();
      System.out.printf("the latest advert was %d microseconds late%n", worst / 1_000);
      assertThat(Duration.ofNanos(worst)).isLessThan(Duration.ofMillis(200));
      assertThat(backup.counter(VrrpCounter.BECAME_MASTER)).isZero();
    }
  }

  @Test
  void invalidAdvertsWithTheMastersAddressHideNoCopy() {
    try (TestNet net = new TestNet();
        TestRouter master = new TestRouter(net.host(1));
        TestRouter backup = new TestRouter(net.host(2));
        RawIpSocket forger = TestNet.in(master.namespace, () -> RawIpSocket.open(112))) {
      startFiltered(master, backup, "10.77.0.", VIP, FAST + ";unicast_peer {;PEER;}");
      nft(backup, "flush chain inet f in; add rule inet f in meta l4proto 112 ip dscp cs6 drop");
      MemorySegment junk = Arena.ofAuto().allocate(12);
      junk.asByteBuffer().put(new byte[] {0x31, 51, (byte) 150, 1, 0, 20}); // without a checksum
      long enough = backup.counter(VrrpCounter.COPY_USED) + 8;
      TestNet.await(
          "copies between the invalid adverts",
          () ->
              forger.send(junk, 12, BACKUP) > 0 && backup.counter(VrrpCounter.COPY_USED) >= enough,
          backup::instance);
      assertThat(backup.counter(VrrpCounter.CHECKSUM)).isGreaterThan(8);
      assertThat(backup.counter(VrrpCounter.BECAME_MASTER)).isZero();
    }
  }

  @Test
  void aFloodOfOtherDatagramsCostsNoCopy() {
    try (TestNet net = new TestNet();
        TestRouter master = new TestRouter(net.host(1));
        TestRouter backup = new TestRouter(net.host(2));
        RawIpSocket flooder = udp(master)) {
      startFiltered(master, backup, "10.77.0.", VIP, FAST);
      MemorySegment junk = Arena.ofAuto().allocate(160);
      junk.asByteBuffer()
          .putInt(8849)
          .putInt(160 << 16)
          .put("VRRP".getBytes(StandardCharsets.UTF_8));
      long usedBefore = backup.counter(VrrpCounter.COPY_USED);
      long sentBefore = master.counter(VrrpCounter.ADVERT_SENT);
      while (master.counter(VrrpCounter.ADVERT_SENT) < sentBefore + 10) {
        for (int i = 0; i < 5_000; i++) {
          int _ = flooder.send(junk, 160, BACKUP);
        }
      }
      assertThat(backup.counter(VrrpCounter.COPY_USED)).isGreaterThanOrEqualTo(usedBefore + 9);
      assertThat(backup.counter(VrrpCounter.BECAME_MASTER)).isZero();
    }
  }

  private static RawIpSocket udp(TestRouter on) {
    return TestNet.in(on.namespace, () -> RawIpSocket.open(AdvertCopyCodec.IP_PROTOCOL));
  }

  /** The datagrams that wait in a socket, from their UDP header on. */
  private static List<MemorySegment> recorded(RawIpSocket socket) {
    List<MemorySegment> all = new ArrayList<>();
    while (true) {
      MemorySegment packet = Arena.ofAuto().allocate(512);
      int length = socket.receive(packet);
      if (length < 0) {
        return all;
      }
      all.add(packet.asSlice(20, length - 20));
    }
  }

  @Test
  void copiesDoNotCrossAManagementNetwork() {
    try (TestNet net = new TestNet();
        TestRouter master = new TestRouter(net.host(1));
        TestRouter backup = new TestRouter(net.host(2))) {
      TestNet.connect(master.namespace, "admin", backup.namespace, "admin");
      TestNet.all(master.namespace, "address add 10.78.0.1/24 dev admin");
      TestNet.all(backup.namespace, "address add 10.78.0.2/24 dev admin");
      dropVrrp(backup);
      keys(master, "old");
      keys(backup, "old");
      start(master, 1, "10.78.0.", VIP, FAST);
      master.await(VrrpState.MASTER);
      start(backup, 2, "10.78.0.", VIP, FAST);
      backup.await(VrrpState.MASTER);
      assertThat(copies(backup).unavailableReason())
          .isEqualTo(Copies.UnavailableReason.OTHER_NETWORK);
    }
  }

  /** The sites share a segment here, so that a copy could reach the wrong one. */
  @ParameterizedTest
  @CsvSource({"''", "mcast_dst_ip 224.0.0.19"})
  void twoSitesWithOneRouterIdElectAMasterEach(String lines) {
    String file =
        "cluster {;director d1 10.77.0.1 site north;director d2 10.77.0.2 site north;"
            + "director d3 10.77.0.3 site south;director d4 10.77.0.4 site south;};"
            + instance(VIP, lines);
    try (TestNet net = new TestNet();
        TestRouter d1 = new TestRouter(net.host(1));
        TestRouter d2 = new TestRouter(net.host(2));
        TestRouter d3 = new TestRouter(net.host(3));
        TestRouter d4 = new TestRouter(net.host(4))) {
      List<TestRouter> all = List.of(d1, d2, d3, d4);
      for (int i = 0; i < all.size(); i++) {
        dropVrrp(all.get(i));
        keys(all.get(i), "old");
        apply(all.get(i), "d" + (i + 1), file);
        if (i % 2 == 0) {
          all.get(i).await(VrrpState.MASTER);
        }
      }
      awaitMore(d4, VrrpCounter.COPY_USED, 5);
      assertThat(all)
          .extracting(router -> String.valueOf(router.instance().master()))
          .containsExactly("/10.77.0.1", "/10.77.0.1", "/10.77.0.3", "/10.77.0.3");
      assertThat(d1.instance().adverts().received() + d3.instance().adverts().received()).isZero();
      net.cable(3, false);
      d4.await(VrrpState.MASTER);
      assertThat(d2.counter(VrrpCounter.BECAME_MASTER)).isZero();
    }
  }
}
