package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.ConnectionTableResizer;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A backup expires and counts the master's connections without scanning its table. */
@Tag("xdp")
@Lane.Apart
class StandbyTest {
  private static final VirtualServer.Key STICKY = Rig.key(Protocol.TCP, "192.0.2.10", 443);
  private static final int FIN_SECONDS = 10;
  private static final int SETS = 1 << 13;

  @AutoClose private final Rig backup = Rig.open(Rig.options().withTables(2 * SETS, 1 << 10));
  private int clock = 1000;

  StandbyTest() {
    backup.apply(
        new ServiceTable(
            List.of(
                SampleServices.of(Rig.WEB, "lc", Rig.reals(1, 1)),
                new ServiceTable.Service(
                    STICKY,
                    ServiceTable.Scheduling.of("rr"),
                    new ServiceTable.Persistence(20, 24),
                    Features.NONE,
                    Rig.reals(1, 1)))));
    backup.plane.timeouts(new ServiceTable.Timeouts(0, FIN_SECONDS, 0));
  }

  /** Enters clients of the first server, as a peer does. */
  private void copy(VirtualServer.Key service, ConnectionState state, int first, int count) {
    var server =
        new SyncedConnection.Server(
            service, Rig.reals(1).getFirst().key(), ForwardingMethod.DR, false);
    int port = state.isTemplate() ? 0 : 1024;
    List<SyncedConnection> copies =
        IntStream.range(first, first + count)
            .mapToObj(i -> new SyncedConnection(server, 0, 0x0a000000L + i, port, state, 0, null))
            .toList();
    assertThat(backup.plane.connectionStore().insert(copies).tableFull()).isZero();
  }

  /** Returns how many sets were read. */
  private long pass(int seconds) {
    long bytes = 0;
    for (int i = 0; i < seconds; i++) {
      backup.plane.setClock(++clock);
      backup.plane.tick();
      bytes += backup.plane.sweptBytes();
    }
    return bytes / Layout.ConnSet.SIZE;
  }

  private void standBy(int connections) {
    copy(Rig.WEB, ConnectionState.ESTABLISHED, 0, connections);
    pass(15);
  }

  private int connections() {
    return backup.plane.counters().stream()
        .flatMap(service -> service.reals().stream())
        .mapToInt(real -> real.active() + real.inactive())
        .sum();
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 4000})
  void workFollowsTheChangesAndCountsStayExact(int lasting) {
    standBy(lasting);
    for (int second = 1; second <= 130; second++) {
      copy(Rig.WEB, ConnectionState.FIN_WAIT, lasting + second - 1, 1);
      copy(Rig.WEB, ConnectionState.ESTABLISHED, lasting + second, 1);
      assertThat(pass(1)).isLessThan(30);
      assertThat(connections()).isEqualTo(lasting + 1 + Math.min(second, FIN_SECONDS));
    }
    pass(FIN_SECONDS);
    assertThat(backup.plane.entries()).isEqualTo(lasting + 1);
    assertThat(pass(130)).isZero();
  }

  @Test
  void entriesThatFoundTheirSetsFullExpireToo() {
    standBy(2000);
    copy(Rig.WEB, ConnectionState.FIN_WAIT, 2000, 3 * SETS);
    assertThat(SharedMemory.getLong(backup.plane.maps().config, Layout.Config.OVERFLOW))
        .isNotZero();
    pass(1);
    assertThat(backup.plane.entries()).isEqualTo(connections()).isGreaterThan(2 * SETS);
    assertThat(pass(FIN_SECONDS - 1)).isZero();
    pass(1);
    assertThat(connections()).isEqualTo(2000);
  }

  @Test
  void entriesThatAnUpdateMovesAreCountedOnce() {
    standBy(2000);
    copy(Rig.WEB, ConnectionState.FIN_WAIT, 3000, 3 * SETS);
    copy(Rig.WEB, ConnectionState.ESTABLISHED, 2000, 1000);
    pass(FIN_SECONDS + 1);
    copy(Rig.WEB, ConnectionState.ESTABLISHED, 2000, 1000);
    pass(16);
    assertThat(backup.plane.entries()).isEqualTo(3000);
  }

  @Test
  void theTableGrowsAndFollowsAShorterTimeout() {
    standBy(1);
    standBy(4000);
    assertThat(new ConnectionTableResizer(backup.plane.maps()).sets()).isEqualTo(SETS);
    assertThat(pass(70)).isZero();

    backup.plane.timeouts(new ServiceTable.Timeouts(60, 0, 0));
    pass(1);
    assertThat(connections()).isZero();
  }

  @Test
  void aTemplateStaysWhileItsClientHasAConnection() {
    standBy(1);
    copy(STICKY, ConnectionState.TEMPLATE_ASSURED, 256, 1);
    copy(STICKY, ConnectionState.TEMPLATE_ASSURED, 512, 1);
    copy(STICKY, ConnectionState.ESTABLISHED, 257, 1);
    assertThat(pass(100)).isLessThan(30);
    assertThat(backup.plane.entries() - connections()).isOne();

    copy(STICKY, ConnectionState.FIN_WAIT, 257, 1);
    pass(FIN_SECONDS + 15);
    assertThat(backup.plane.entries()).isOne();
  }

  @Test
  void aBusyBackupSweepsUntilItsPeerIsIdle() {
    backup.apply(
        new ServiceTable(
            List.of(
                SampleServices.of(Rig.WEB, "lc", Rig.reals(1, 1)),
                SampleServices.of(STICKY, "rr", Rig.reals(1, 1)))));
    standBy(3000);
    pass(70);
    long read = 0;
    for (int second = 0; second < 20; second++) {
      for (int repeat = 0; repeat < 5; repeat++) {
        copy(Rig.WEB, ConnectionState.ESTABLISHED, 0, 3000);
      }
      read = pass(1);
    }
    assertThat(read).as("an index would read two sets for each copy").isLessThanOrEqualTo(SETS);

    copy(Rig.WEB, ConnectionState.FIN_WAIT, 0, 1000);
    pass(20);
    assertThat(connections()).isEqualTo(2000);
    copy(Rig.WEB, ConnectionState.ESTABLISHED, 5000, 1);
    assertThat(pass(1)).isBetween(1L, 30L);
  }

  @Test
  void aPeersHandshakeExpires() {
    standBy(1);
    copy(Rig.WEB, ConnectionState.SYN_RECV, 1, 1);
    assertThat(connections()).isEqualTo(2);
    pass(62);
    assertThat(connections()).isOne();
  }

  @Test
  void afterATakeoverWhatPacketsChangeExpiresOnTime() {
    standBy(2);
    backup.resolve();
    Frame fin =
        Frame.tcp().from(0x0a000000, 1024).at("192.0.2.10", 80).flags(Frame.FIN | Frame.ACK);
    assertThat(backup.send(Hook.XDP, fin).forwarded(Hook.XDP)).isTrue();
    pass(FIN_SECONDS + 1);
    assertThat(connections()).isOne();
    assertThat(backup.plane.entries()).isOne();
  }
}
