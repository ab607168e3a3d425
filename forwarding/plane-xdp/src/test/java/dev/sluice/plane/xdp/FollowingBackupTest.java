package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A backup that gets only the changes holds the master's live connections, over time and in a full
 * table.
 */
@Tag("xdp")
@Lane.Apart
class FollowingBackupTest {
  private static final int SLOTS = 2048;
  private static final int OTHERS = 1 << 16;
  private static final int STICKY_PORT = 443;
  private static final int SCTP_DATA = 0;
  private static final int SCTP_INIT = 1;
  private static final int SCTP_ABORT = 6;
  private static final int SCTP_SHUTDOWN = 7;
  private static final int SCTP_COOKIE_ECHO = 10;

  @AutoClose private final Rig master = open();
  @AutoClose private final Rig backup = open();
  private final ConnectionStore store = master.plane.connectionStore();
  private long look = store.scan();
  private double clock = 1000;
  private int sent;
  private int homeless;
  private int recycled;

  private static Rig open() {
    Rig rig = Rig.open(Rig.options().withTables(SLOTS / 2, SLOTS / 2));
    rig.apply(
        new ServiceTable(
            List.of(
                SampleServices.of(Rig.WEB, "rr", Rig.reals(1, 1, 1)),
                SampleServices.of(
                    Rig.key(Protocol.SCTP, "192.0.2.10", 80), "rr", Rig.reals(1, 1, 1)),
                new ServiceTable.Service(
                    Rig.key(Protocol.TCP, "192.0.2.10", STICKY_PORT),
                    Scheduling.of("rr"),
                    new Persistence(300, 32),
                    Features.NONE,
                    Rig.reals(1, 1, 1)),
                SampleServices.of(Rig.DNS, "rr", Rig.reals(1, 1, 1)))));
    return rig;
  }

  private static boolean tcp(Rig rig, int client, int flags) {
    return rig.send(
            Hook.XDP,
            Frame.tcp().from(0x0a000000 + client, 1024).at("192.0.2.10", 80).flags(flags).bytes())
        .forwarded(Hook.XDP);
  }

  private void udp(int client) {
    var _ =
        master.send(
            Hook.XDP,
            Frame.udp()
                .from(0x0a000000 + client, 1024)
                .at("192.0.2.10", 53)
                .payload("long enough for the fast path")
                .bytes());
  }

  private static boolean sctp(Rig rig, int client, int chunk) {
    return rig.send(
            Hook.XDP, Frame.sctp(chunk).from(0x0a000000 + client, 1024).at("192.0.2.10", 80))
        .forwarded(Hook.XDP);
  }

  private void associate(int client) {
    assertThat(List.of(SCTP_INIT, SCTP_COOKIE_ECHO, SCTP_DATA))
        .allMatch(chunk -> sctp(master, client, chunk));
  }

  private void sticky(int client, int... segments) {
    for (int flags : segments) {
      var _ =
          master.send(
              Hook.XDP,
              Frame.tcp()
                  .from(0x0a000000 + client, 1024)
                  .at("192.0.2.10", STICKY_PORT)
                  .flags(flags));
    }
  }

  private void connect(int client) {
    assertThat(tcp(master, client, Frame.SYN) && tcp(master, client, Frame.ACK)).isTrue();
  }

  private static List<SyncedConnection> changed(ConnectionStore of, long after) {
    List<SyncedConnection> all = new ArrayList<>();
    for (long from = 0; from >= 0; ) {
      ConnectionStore.Page page = of.readChanges(after, from);
      all.addAll(page.connections());
      from = page.next();
    }
    return all;
  }

  /** A round of sync in each second. */
  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      long before = look;
      look = store.scan();
      List<SyncedConnection> news = changed(store, before);
      sent += news.size();
      ConnectionStore.InsertResult entered = backup.plane.connectionStore().insert(news);
      homeless += entered.tableFull();
      recycled += entered.recycled();
      master.plane.setClock(++clock);
      backup.plane.setClock(clock);
    }
  }

  private static List<SyncedConnection> all(Rig rig) {
    long _ = rig.plane.connectionStore().scan();
    return changed(rig.plane.connectionStore(), 0);
  }

  private static List<Long> live(Rig rig) {
    return all(rig).stream()
        .filter(c -> c.state() != ConnectionState.FIN_WAIT)
        .map(SyncedConnection::clientLow)
        .toList();
  }

  @ParameterizedTest
  @CsvSource({"1, 1000", "7, 150", "8, 130", "60, 1", "400, 3"})
  void aCopyLastsAsLongAsItsOriginal(int interval, int packets) {
    connect(1);
    pass(1);
    assertThat(tcp(master, 1, Frame.ACK)).isTrue();
    for (int i = 0; i < packets; i++) {
      pass(interval);
      assertThat(tcp(master, 1, Frame.ACK)).isTrue();
      assertThat(store.isQuiet())
          .as("only a packet after a silence is flagged")
          .isEqualTo(interval < 8);
    }
    pass(898);

    assertThat(tcp(backup, 1, Frame.ACK)).isTrue();
    assertThat(sent).isLessThan(15);
  }

  @Test
  void closedConnectionsAreEvictedBeforeLiveOnes() {
    for (int round = 0; round < 20; round++) {
      for (int i = 0; i < SLOTS / 8; i++) {
        connect(OTHERS + round * SLOTS + i);
        assertThat(tcp(master, OTHERS + round * SLOTS + i, Frame.FIN | Frame.ACK)).isTrue();
      }
      pass(1);
    }
    for (int i = 0; i < SLOTS / 4; i++) {
      connect(i);
      udp(SLOTS + i);
    }
    pass(1);
    IntStream.range(SLOTS, SLOTS + SLOTS / 4).forEach(this::udp);
    pass(1);

    assertThat(live(master)).hasSizeGreaterThan(SLOTS / 3).isSubsetOf(live(backup));
    assertThat(backup.plane.connectionStore().lastEviction()).isZero();
    assertThat(homeless).isZero();
  }

  @Test
  void closedAssociationsAreEvictedBeforeLiveOnes() {
    for (int round = 0; round < 20; round++) {
      int first = OTHERS + round * SLOTS;
      IntStream.range(first, first + SLOTS / 8).forEach(this::associate);
      pass(1);
      for (int i = first; i < first + SLOTS / 8; i++) {
        boolean _ = sctp(master, i, i % 8 == 0 ? SCTP_ABORT : SCTP_SHUTDOWN);
      }
    }
    IntStream.range(0, SLOTS / 4).forEach(this::associate);
    pass(1);

    assertThat(IntStream.range(0, SLOTS / 4).filter(i -> sctp(master, i, SCTP_DATA)))
        .hasSizeGreaterThan(SLOTS / 5)
        .allMatch(i -> sctp(backup, i, SCTP_DATA));
    assertThat(homeless).isZero();
  }

  /** Closed connections and single datagrams fill both tables; live ones reach the nominal size. */
  @Test
  void overflowingTablesAgreeOnAsManyLiveEntriesAsTheyAreMadeFor() {
    int each = SLOTS / 2 / 32 / 4;
    for (int round = 0; round < 32; round++) {
      for (int i = OTHERS + round * SLOTS; i < OTHERS + round * SLOTS + SLOTS / 16; i++) {
        udp(i);
        connect(i);
        assertThat(tcp(master, i, Frame.FIN | Frame.ACK)).isTrue();
      }
      IntStream.range(round * each, (round + 1) * each).forEach(this::udp);
      pass(1);
      for (int i = round * each; i < (round + 1) * each; i++) {
        udp(i);
        connect(SLOTS + i);
        associate(2 * SLOTS + i);
        sticky(3 * SLOTS + i, Frame.SYN, Frame.ACK, Frame.FIN | Frame.ACK);
      }
    }
    pass(1);

    assertThat(all(backup)).hasSizeGreaterThan(SLOTS * 9 / 10);
    assertThat(live(master)).hasSizeGreaterThan(SLOTS * 2 / 5).isSubsetOf(live(backup));
    assertThat(backup.plane.connectionStore().lastEviction()).isZero();
  }

  /** The table turns over in 32 s. */
  @ParameterizedTest
  @EnumSource(names = {"UDP", "TEMPLATE", "TEMPLATE_ASSURED"})
  void aTableFullOfFlowsOrTemplatesKeepsConnectionsAndItsNewerHalf(ConnectionState filler) {
    int rounds = 100;
    int each = SLOTS / 32;
    IntConsumer client =
        switch (filler) {
          case UDP -> this::udp;
          case TEMPLATE -> i -> sticky(i, Frame.SYN);
          default -> i -> sticky(i, Frame.SYN, Frame.ACK, Frame.RST);
        };
    for (int round = 0; round < rounds; round++) {
      IntStream.range(OTHERS + round * each, OTHERS + (round + 2) * each).forEach(client);
      // One at a time: the full master evicts connections that have carried no data yet.
      if (round % 3 == 1) {
        associate(round);
      } else {
        connect(round);
      }
      if (round % 3 == 2) {
        assertThat(tcp(master, round, Frame.FIN | Frame.ACK)).isTrue();
      }
      pass(1);
    }

    assertThat(homeless).isZero();
    assertThat(recycled).isGreaterThan(SLOTS / 2);
    assertThat(backup.plane.connectionStore().lastEviction()).isNotZero();
    Set<Long> copied = new HashSet<>(live(backup));
    assertThat(all(master).stream().filter(c -> c.state() == filler && c.idle() < 1600))
        .hasSizeGreaterThan(SLOTS / 8)
        .allMatch(c -> copied.contains(c.clientLow()));
    for (int i = 0; i + 1 < rounds; i += 3) {
      assertThat(tcp(backup, i, Frame.ACK) && sctp(backup, i + 1, SCTP_DATA)).isTrue();
    }
  }

  @Test
  void aFlowDisplacesNoConnectionEvenIfThereIsNothingElse() {
    for (int i = 0; i < 2 * SLOTS; i++) {
      assertThat(tcp(backup, i, Frame.SYN) && tcp(backup, i, Frame.ACK)).isTrue();
    }
    assertThat(backup.plane.connectionStore().lastEviction()).as("by its own clients").isNotZero();
    List<Long> before = live(backup);
    for (int datagram = 0; datagram < 2; datagram++) {
      IntStream.range(OTHERS, OTHERS + SLOTS / 2).forEach(this::udp);
      pass(1);
    }

    assertThat(new HashSet<>(live(backup)).containsAll(before)).isTrue();
    assertThat(homeless).isPositive();
  }

  @Test
  void aTemplateThatIsProlongedAgainIsSentAgain() {
    sticky(1, Frame.SYN, Frame.ACK);
    for (int second = 0; second < 500; second++) {
      pass(1);
      master.plane.tick();
    }

    assertThat(all(backup))
        .filteredOn(c -> c.state().isTemplate())
        .singleElement()
        .matches(c -> c.idle() < 300 * 100, "not expired");
  }

  @Test
  void copiesDoNotMakeTheBackupScanMoreOften() {
    ConnectionStore copies = backup.plane.connectionStore();
    long _ = copies.scan();
    connect(1);
    assertThat(store.isQuiet()).isFalse();
    pass(1);
    assertThat(copies.isQuiet()).isTrue();

    assertThat(tcp(backup, 1, Frame.FIN | Frame.ACK)).isTrue();
    assertThat(copies.isQuiet()).as("after a packet of its own").isFalse();
  }

  @Test
  void aBackupIgnoresTheMastersServicesUntilItTakesOver() {
    ConnectionStore copies = backup.plane.connectionStore();
    long _ = copies.scan(Set.of(), Set.of(Rig.WEB));
    connect(1);
    pass(1);

    long _ = copies.scan(Set.of(), Set.of(Rig.WEB));
    assertThat(changed(copies, 0)).isEmpty();
    assertThat(live(backup)).hasSize(1);
  }
}
