package dev.sluice.plane.xdp.growth;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.options.PlaneSize;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** docs/concepts/forwarding.md#the-connection-table, #maximum-sizes. */
class GrowthPolicyTest {
  private static final PlaneSize FIRST = new PlaneSize(1 << 19, 4095, 16383, 1 << 20);
  private static final PlaneSize MAX_SIZE = new PlaneSize(1 << 22, 32767, 131071, 1 << 22);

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
    PlaneSize next = GrowthPolicy.forConnections(FIRST, entries, FIRST, MAX_SIZE);
    assertThat(next).isEqualTo(new PlaneSize(connections, 4095, 16383, 1 << 20));
  }

  @Test
  void aLargerSettingTakesEffectAndASmallerOneWaits() {
    PlaneSize set = new PlaneSize(1 << 21, 4095, 16383, 1 << 20);
    assertThat(GrowthPolicy.forConnections(FIRST, 0, set, set).connections()).isEqualTo(1 << 21);
    assertThat(GrowthPolicy.forConnections(FIRST, 400_000, set, set).connections())
        .isEqualTo(1 << 21);
    assertThat(GrowthPolicy.forConnections(set, 0, FIRST, FIRST)).isEqualTo(set);
    assertThat(GrowthPolicy.forConnections(set, 3_000_000, FIRST, FIRST)).isEqualTo(set);
  }

  /**
   * Tables have a power of two of entries; another number must not ask for a new plane for ever.
   */
  @Test
  void aSettingThatIsNoPowerOfTwoIsReachedOnce() {
    PlaneSize set = new PlaneSize(1_000_000, 4095, 16383, 1 << 20);
    PlaneSize made = GrowthPolicy.forConnections(FIRST, 0, set, set);
    assertThat(made.connections()).isEqualTo(524_288);
    assertThat(GrowthPolicy.forConnections(made, 0, set, set)).isEqualTo(made);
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
            .map(key -> SampleServices.of(key, scheduler, reals))
            .toList());
  }

  @Test
  void capacityIsTwiceWhatIsConfigured() {
    assertThat(GrowthPolicy.forTable(FIRST, table(5000, 1, "lc"), MAX_SIZE))
        .isEqualTo(new PlaneSize(1 << 19, 10000, 16383, 1 << 20));
    assertThat(GrowthPolicy.forTable(FIRST, table(10, 2000, "lc"), MAX_SIZE).reals())
        .isEqualTo(40000);
    assertThat(GrowthPolicy.forTable(FIRST, table(300, 1, "maglev"), MAX_SIZE).slots())
        .isEqualTo(600 * 4093);
    assertThat(GrowthPolicy.forTable(FIRST, table(1000, 1000, "lc"), MAX_SIZE))
        .isEqualTo(new PlaneSize(1 << 19, 4095, MAX_SIZE.reals(), MAX_SIZE.slots()));
  }

  /** Nothing else becomes larger for it. */
  @Test
  void theFirstServerWithFullNatGetsPortCapacity() {
    VirtualServer.Key key =
        new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.1"), 80, Protocol.TCP);
    RealKey server = new RealKey(InetAddress.ofLiteral("10.2.0.1"), 80);
    ServiceTable one =
        new ServiceTable(
            List.of(
                SampleServices.of(
                    key, "rr", List.of(new Real(server, 1, ForwardingMethod.FULLNAT)))));
    assertThat(GrowthPolicy.forTable(FIRST, one, MAX_SIZE))
        .isEqualTo(new PlaneSize(1 << 19, 4095, 16383, 1 << 20, true, false));
  }

  @Test
  void theFirstIpv6ServiceGetsCapacityForItsClients() {
    var key = new VirtualServer.Key(InetAddress.ofLiteral("2001:db8::1"), 80, Protocol.TCP);
    var one = new ServiceTable(List.of(SampleServices.of(key, "rr", List.of())));
    var spec = new PlaneSpec(List.of(), 1, 0, 16, false, true, List.of(), List.of());
    var roomy = new PlaneSize(1 << 19, 4095, 16383, 1 << 20, false, true);
    assertThat(GrowthPolicy.forTable(FIRST, one, MAX_SIZE)).isEqualTo(roomy);
    assertThat(GrowthPolicy.forSpec(FIRST, spec, roomy)).isEqualTo(roomy);
    assertThat(GrowthPolicy.forSpec(roomy, PlaneSpec.NONE, FIRST)).isEqualTo(roomy);
    assertThat(GrowthPolicy.forConnections(roomy, 300_000, FIRST, MAX_SIZE).ipv6()).isTrue();
  }

  /** It is full of what was removed. */
  @Test
  void aTableOfFewServersNeedsAllOfIt() {
    assertThat(GrowthPolicy.forTable(FIRST, table(10, 10, "lc"), MAX_SIZE))
        .isEqualTo(new PlaneSize(1 << 19, 4 * 4095, 4 * 16383, MAX_SIZE.slots()));
    assertThat(GrowthPolicy.forTable(MAX_SIZE, table(10, 10, "lc"), MAX_SIZE)).isEqualTo(MAX_SIZE);
  }
}
