package dev.sluice.sim.world;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.ScenarioConfigGenerator;
import dev.sluice.sim.scenario.SimulationTime;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What faults do to the packets of clients, whatever the invariants make of it. */
class SimulatedWorldTest {
  private final List<ClientPacketLoss> losses = new ArrayList<>();
  private final List<SimulatedClientConnection> served = new ArrayList<>();

  /** Records from second 15, when the cluster has settled, to second 40. */
  private SimulatedWorld play(ClusterLayout layout, Fault... faults) {
    var world =
        new SimulatedWorld(FaultScenario.of(1, layout, faults), new ScenarioConfigGenerator());
    world.cluster().runUntil(15 * SimulationTime.SECOND);
    world.watch(
        new SimulationWatcher() {
          @Override
          public void lost(ClientPacketLoss loss) {
            losses.add(loss);
          }

          @Override
          public void forwarded(SimulatedClientConnection connection, SimulatedHost by) {
            served.add(connection);
          }
        });
    world.cluster().runUntil(40 * SimulationTime.SECOND);
    return world;
  }

  private static ClusterLayout pair(Option... options) {
    return ClusterLayout.of(ClusterLayout.Kind.VRRP, 2, options);
  }

  @ParameterizedTest
  @EnumSource
  void eachOptionServesClientsOverIpv6(Option option) {
    play(
        new ClusterLayout(
            ClusterLayout.Kind.VRRP, 2, EnumSet.of(Option.IPV6, Option.CONNECTION_SYNC, option)));
    assertThat(losses).isEmpty();
    assertThat(served)
        .isNotEmpty()
        .allMatch(one -> one.service().ipv6() && one.isUdp() == (option == Option.UDP));
  }

  @Test
  void sitesServeClientsOverIpv6() {
    play(ClusterLayout.of(ClusterLayout.Kind.SITES, 4, Option.IPV6, Option.CONNECTION_SYNC));
    assertThat(losses).isEmpty();
    assertThat(served).isNotEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"FAST_FAILOVER", "CROSSED", "NOPREEMPT", "FULL_NAT"})
  void aSlowUpgradeFailsNoClientAndTheMasterComesBack(Option option) {
    ClusterLayout layout = pair(Option.CONNECTION_SYNC, option);
    InetAddress address = layout.virtualAddresses().getFirst();
    // With nopreempt, the director that starts first is master.
    Fault late = Fault.of(Kind.STOP, 1, 0, 2);
    SimulatedWorld world = play(layout, late, Fault.of(Kind.KILL, 0, Fault.UPGRADE, 26, 39));
    world.cluster().runUntil(60 * SimulationTime.SECOND);
    assertThat(losses).noneMatch(ClientPacketLoss::fatal);
    assertThat(world.isMaster(world.hosts().getFirst(), address)).isTrue();
  }

  @Test
  void onlyNatNeedsIpForwarding() {
    Fault off = Fault.of(Kind.FORWARDING_OFF, 0, 20, 30);
    play(pair(), off);
    assertThat(losses).isEmpty();
    play(pair(Option.NAT), off);
    assertThat(losses)
        .extracting(ClientPacketLoss::cause)
        .contains(ClientPacketLoss.Cause.NOT_ROUTED);
  }

  @Test
  void natRepliesReachOnlyOneSideOfASplit() {
    Fault split = Fault.of(Kind.SPLIT, 0, 20, 50);
    play(pair(), split);
    assertThat(losses)
        .extracting(ClientPacketLoss::cause)
        .doesNotContain(ClientPacketLoss.Cause.REPLY_LOST);
    play(pair(Option.NAT), split);
    assertThat(losses)
        .extracting(ClientPacketLoss::cause)
        .contains(ClientPacketLoss.Cause.REPLY_LOST);
  }

  @Test
  void sloppyTcpPicksUpNoConnectionWithFullNat() {
    Fault cut = Fault.of(Kind.POWER_CUT, 0, 20, 50);
    play(pair(Option.SLOPPY_TCP, Option.NAT), cut);
    assertThat(losses)
        .extracting(ClientPacketLoss::cause)
        .doesNotContain(ClientPacketLoss.Cause.RESET);
    play(pair(Option.SLOPPY_TCP, Option.FULL_NAT), cut);
    assertThat(losses).extracting(ClientPacketLoss::cause).contains(ClientPacketLoss.Cause.RESET);
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "DRAIN_ADDRESS",
        "MAINTAIN_ADDRESS",
        "REMOVE_REAL",
        "WEIGHT_ZERO",
        "DRAIN_KEEPING",
        "LOCAL_DRAIN"
      })
  void aChangeKeepsNewClientsFromAServerWhileItLasts(Kind kind) {
    ClusterLayout layout = pair(Option.CONNECTION_SYNC, Option.SHARE_CHANGES, Option.IPV6);
    play(layout, Fault.of(kind, 0, 1, 20, 30));
    assertThat(served)
        .filteredOn(one -> one.server().address().equals(layout.servers().get(1)))
        .extracting(one -> one.openedAt() / SimulationTime.SECOND)
        .noneMatch(second -> second > 20 && second < 30)
        .anyMatch(second -> second >= 30);
  }
}
