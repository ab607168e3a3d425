package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.plane.xdp.Rig.Hook;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A backup that gets only the changes holds the master's live connections, over time and in a full
 * table.
 */
@Tag("xdp")
class FollowingBackupTest {
  private static final int SLOTS = 2048;
  private static final int OTHERS = 1 << 16;

  @AutoClose private final Rig master = open();
  @AutoClose private final Rig backup = open();
  private final ConnectionStore store = master.plane.connectionStore();
  private long look = store.look();
  private double clock = 1000;
  private int sent;
  private int homeless;

  private static Rig open() {
    Rig rig = Rig.open(Rig.options().withTables(SLOTS / 2, SLOTS / 2));
    rig.apply(
        new ServiceTable(
            List.of(
                new ServiceTable.Service(Rig.WEB, "rr", Rig.reals(1, 1, 1)),
                new ServiceTable.Service(Rig.DNS, "rr", Rig.reals(1, 1, 1)))));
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

  private void connect(int client) {
    assertThat(tcp(master, client, Frame.SYN) && tcp(master, client, Frame.ACK)).isTrue();
  }

  private static List<SharedConnection> changed(ConnectionStore of, long after) {
    List<SharedConnection> all = new ArrayList<>();
    for (long from = 0; from >= 0; ) {
      ConnectionStore.Page page = of.changed(after, from);
      all.addAll(page.connections());
      from = page.next();
    }
    return all;
  }

  /** A round of sync in each second. */
  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      long before = look;
      look = store.look();
      List<SharedConnection> news = changed(store, before);
      sent += news.size();
      homeless += backup.plane.connectionStore().enter(news).homeless();
      master.plane.setClock(++clock);
      backup.plane.setClock(clock);
    }
  }

  private static List<Long> live(Rig rig) {
    long _ = rig.plane.connectionStore().look();
    return changed(rig.plane.connectionStore(), 0).stream()
        .filter(c -> c.state() != ConnectionState.FIN_WAIT)
        .map(SharedConnection::clientLow)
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
  void closedConnectionsGiveWayToLiveOnes() {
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
    assertThat(homeless).isZero();
  }

  @Test
  void flowsThatTheMasterHasEvictedGiveWayToBusyConnections() {
    int busy = 40;
    int each = SLOTS / 32;
    IntStream.range(0, busy).forEach(this::connect);
    for (int round = 0; round < 100; round++) {
      pass(1);
      IntStream.range(0, busy).forEach(i -> assertThat(tcp(master, i, Frame.ACK)).isTrue());
      IntStream.range(OTHERS + round * each, OTHERS + (round + 2) * each).forEach(this::udp);
    }
    pass(1);

    // The oldest of eight entries gives way, which now and then is a busy one.
    assertThat(IntStream.range(0, busy).filter(i -> tcp(backup, i, Frame.ACK)))
        .hasSizeGreaterThan(busy - 4);
    assertThat(homeless)
        .as("the backup cannot know that the displaced flows are gone")
        .isPositive();
  }

  @Test
  void aBackupIgnoresTheMastersServicesUntilItTakesOver() {
    ConnectionStore copies = backup.plane.connectionStore();
    long _ = copies.look(Set.of(), Set.of(Rig.WEB));
    connect(1);
    pass(1);

    long _ = copies.look(Set.of(), Set.of(Rig.WEB));
    assertThat(changed(copies, 0)).isEmpty();
    assertThat(live(backup)).hasSize(1);
  }
}
