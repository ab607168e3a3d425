package dev.sluice.linux.netlink;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.MacAddress;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A reading finds what notifications did not say. */
class NetworkSnapshotTest {
  private static RtnetlinkEvent link(int index, String name, boolean up) {
    int flags = up ? Link.IFF_UP | Link.IFF_RUNNING : 0;
    return new RtnetlinkEvent.LinkChanged(
        Link.of(index).name(name).flags(flags).operationalState(up ? 6 : 2).build());
  }

  private static InterfaceAddress address(String address) {
    return InterfaceAddress.virtual(2, InetAddress.ofLiteral(address), 24);
  }

  private static RtnetlinkEvent neighbour(String address, String mac, int state) {
    return new RtnetlinkEvent.NeighbourChanged(
        new Neighbour(
            2,
            InetAddress.ofLiteral(address),
            mac.isEmpty() ? null : MacAddress.parse(mac),
            state));
  }

  private static String device(int ifindex) {
    return "eth" + ifindex;
  }

  @Test
  void onlyChangesWithoutANotificationCountAsMissed() {
    RtnetlinkEvent up = link(2, "eth2", true);
    RtnetlinkEvent there = new RtnetlinkEvent.AddressAdded(address("10.0.0.1"));
    RtnetlinkEvent renewed =
        new RtnetlinkEvent.AddressAdded(address("10.0.0.1").withLifetime(1, 7)); // time goes on
    var reading = new NetworkSnapshot(List.of(up, renewed, link(5, "eth5", true)));
    List<RtnetlinkEvent> missed =
        reading.missed(
            List.of(
                link(2, "eth2", false),
                there,
                new RtnetlinkEvent.AddressAdded(address("10.0.0.9"))));
    assertThat(missed)
        .containsExactly(
            up, link(5, "eth5", true), new RtnetlinkEvent.AddressRemoved(address("10.0.0.9")));
    assertThat(NetworkSnapshot.describe(missed, NetworkSnapshotTest::device))
        .isEqualTo(
            "eth2 is up, eth5 is up, 10.0.0.9/24 is gone from eth2; the kernel's notifications were lost");
    assertThat(NetworkSnapshot.describe(missed.subList(0, 1), NetworkSnapshotTest::device))
        .isEqualTo("eth2 is up; the kernel's notification was lost");
  }

  @Test
  void aNeighbourIsItsAddressNotItsAge() {
    RtnetlinkEvent other = neighbour("10.0.0.2", "02:00:00:00:00:22", Neighbour.STALE);
    var reading =
        new NetworkSnapshot(
            List.of(
                neighbour("10.0.0.1", "02:00:00:00:00:01", Neighbour.STALE),
                other,
                neighbour("10.0.0.3", "", Neighbour.FAILED)));
    assertThat(
            reading.missed(
                List.of(
                    neighbour("10.0.0.1", "02:00:00:00:00:01", Neighbour.REACHABLE),
                    neighbour("10.0.0.2", "02:00:00:00:00:02", Neighbour.REACHABLE))))
        .containsExactly(other);
  }
}
