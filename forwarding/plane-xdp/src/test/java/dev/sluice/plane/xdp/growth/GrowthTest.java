package dev.sluice.plane.xdp.growth;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.options.PlaneSize;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** docs/concepts/forwarding.md#the-connection-table, #maximum-sizes. */
class GrowthTest {
  private static final PlaneSize FIRST = new PlaneSize(1 << 19, 4095, 16383, 1 << 20);
  private static final PlaneSize MOST = new PlaneSize(1 << 22, 32767, 131071, 1 << 22);

  /** Half of what it is for, so that there is room for three times as many without a daemon. */
  @ParameterizedTest
  @CsvSource({
    "0, 524288",
    "262144, 524288",
    "262145, 2097152",
    "1048576, 2097152",
    "1048577, 4194304",
    "9000000, 4194304"
  })
  void theTableOfConnectionsGrowsBeforeItIsFull(long entries, int connections) {
    PlaneSize next = Growth.forConnections(FIRST, entries, FIRST, MOST);
    assertThat(next).isEqualTo(new PlaneSize(connections, 4095, 16383, 1 << 20));
  }

  @Test
  void aLargerSettingTakesEffectAndASmallerOneWaits() {
    PlaneSize set = new PlaneSize(1 << 21, 4095, 16383, 1 << 20);
    assertThat(Growth.forConnections(FIRST, 0, set, set).connections()).isEqualTo(1 << 21);
    assertThat(Growth.forConnections(FIRST, 400_000, set, set).connections()).isEqualTo(1 << 21);
    assertThat(Growth.forConnections(set, 0, FIRST, FIRST)).isEqualTo(set);
    assertThat(Growth.forConnections(set, 3_000_000, FIRST, FIRST)).isEqualTo(set);
  }

  /**
   * Tables have a power of two of entries; another number must not ask for a new plane for ever.
   */
  @Test
  void aSettingThatIsNoPowerOfTwoIsReachedOnce() {
    PlaneSize set = new PlaneSize(1_000_000, 4095, 16383, 1 << 20);
    PlaneSize made = Growth.forConnections(FIRST, 0, set, set);
    assertThat(made.connections()).isEqualTo(524_288);
    assertThat(Growth.forConnections(made, 0, set, set)).isEqualTo(made);
  }

  private static ServiceTable table(int services, int servers, String scheduler) {
    List<Real> reals =
        IntStream.range(0, servers)
            .mapToObj(i -> new RealKey(InetAddress.ofLiteral("10.2.0.1"), 1 + i))
            .map(key -> new Real(key, 1, ForwardingMethod.DR))
            .toList();
    InetAddress vip = InetAddress.ofLiteral("192.0.2.1");
    return new ServiceTable(
        IntStream.range(0, services)
            .mapToObj(i -> new VirtualServer.Key(vip, 1 + i, Protocol.TCP))
            .map(key -> new ServiceTable.Service(key, scheduler, reals))
            .toList());
  }

  @Test
  void thereIsRoomForTwiceWhatIsConfigured() {
    assertThat(Growth.forTable(FIRST, table(5000, 1, "lc"), MOST))
        .isEqualTo(new PlaneSize(1 << 19, 10000, 16383, 1 << 20));
    assertThat(Growth.forTable(FIRST, table(10, 2000, "lc"), MOST).reals()).isEqualTo(40000);
    assertThat(Growth.forTable(FIRST, table(300, 1, "maglev"), MOST).slots()).isEqualTo(600 * 4093);
    assertThat(Growth.forTable(FIRST, table(1000, 1000, "lc"), MOST))
        .isEqualTo(new PlaneSize(1 << 19, 4095, MOST.reals(), MOST.slots()));
  }

  /** Nothing else becomes larger for it. */
  @Test
  void theFirstServerWithFullNatGetsRoomForPorts() {
    VirtualServer.Key key =
        new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.1"), 80, Protocol.TCP);
    RealKey server = new RealKey(InetAddress.ofLiteral("10.2.0.1"), 80);
    ServiceTable one =
        new ServiceTable(
            List.of(
                new ServiceTable.Service(
                    key, "rr", List.of(new Real(server, 1, ForwardingMethod.FULLNAT)))));
    assertThat(Growth.forTable(FIRST, one, MOST))
        .isEqualTo(new PlaneSize(1 << 19, 4095, 16383, 1 << 20, true, false));
  }

  @Test
  void theFirstIpv6ServiceGetsRoomForItsClients() {
    var key = new VirtualServer.Key(InetAddress.ofLiteral("2001:db8::1"), 80, Protocol.TCP);
    var one = new ServiceTable(List.of(new ServiceTable.Service(key, "rr", List.of())));
    var spec = new PlaneSpec(List.of(), 1, 0, 16, false, true, List.of(), List.of());
    var roomy = new PlaneSize(1 << 19, 4095, 16383, 1 << 20, false, true);
    assertThat(Growth.forTable(FIRST, one, MOST)).isEqualTo(roomy);
    assertThat(Growth.forSpec(FIRST, spec, roomy)).isEqualTo(roomy);
    assertThat(Growth.forSpec(roomy, PlaneSpec.NONE, FIRST)).isEqualTo(roomy);
    assertThat(Growth.forConnections(roomy, 300_000, FIRST, MOST).ipv6()).isTrue();
  }

  /** It is full of what was removed. */
  @Test
  void aTableOfFewServersNeedsAllOfIt() {
    assertThat(Growth.forTable(FIRST, table(10, 10, "lc"), MOST))
        .isEqualTo(new PlaneSize(1 << 19, 4 * 4095, 4 * 16383, MOST.slots()));
    assertThat(Growth.forTable(MOST, table(10, 10, "lc"), MOST)).isEqualTo(MOST);
  }
}
