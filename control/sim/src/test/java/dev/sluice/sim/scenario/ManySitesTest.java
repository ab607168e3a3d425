package dev.sluice.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.announce.RouteClass;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.sim.cluster.ConfigurationWithPlan;
import dev.sluice.sim.cluster.HostSpec;
import dev.sluice.sim.cluster.SimulatedCluster;
import dev.sluice.sim.cluster.SimulatedDelaysAndLoss;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.plane.TcpSegmentKind;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Several sites of several directors, in one {@code cluster} block. */
class ManySitesTest {
  private static final InetAddress VIP = InetAddress.ofLiteral("198.51.100.10");
  private static final String ANYCAST =
      """
      announce {
        virtual_ipaddress {
          198.51.100.10
        }
        routing_daemon bird
        hold_up 1
      }
      """;
  private static final String VRRP =
      """
      vrrp_instance web {
        interface eth0
        virtual_router_id 51
        virtual_ipaddress {
          198.51.100.10/24
        }
      }
      """;

  @SuppressWarnings("NullAway.Init") // Each test begins with start().
  private SimulatedCluster cluster;

  private int clientPort = 1024;

  /** What goes wrong with the copies between the sites, but not within the first site. */
  enum Trouble {
    NO_ROOM,
    SLOW,
    /** The other site fails at the moment of the command. */
    DEAD
  }

  private void start(int sites, int perSite, String vip, long wireMillis) {
    List<InetAddress> servers =
        IntStream.range(0, sites).mapToObj(site -> address(site, 21)).toList();
    String file =
        IntStream.range(0, sites * perSite)
                .mapToObj(d ->
                    "director d%d %s site s%d\n"
                        .formatted(
                            d, address(d / perSite, 1 + d % perSite).getHostAddress(), d / perSite))
                .collect(Collectors.joining("", "cluster {\nkey /key\n", "}\n"))
            + vip
            + servers.stream()
                .map(server -> "real_server " + server.getHostAddress() + " 80 {\n}\n")
                .collect(
                    Collectors.joining(
                        "", "virtual_server 198.51.100.10 80 {\nlb_kind TUN\n", "}\n"));
    List<HostSpec> specs = new ArrayList<>();
    for (int d = 0; d < sites * perSite; d++) {
      LoadResult loaded =
          ConfigLoader.parse("test.conf", file, ConfigEnvironment.ofDirector("d" + d));
      assertThat(loaded.losses()).isEmpty();
      var port = new HostSpec.Port("lan" + d / perSite, address(d / perSite, 1 + d % perSite));
      var setup = ConfigurationWithPlan.of(loaded.configuration());
      specs.add(new HostSpec("d" + d, setup, List.of(port.source()), List.of("eth0"), _ -> port));
    }
    var layout =
        ClusterLayout.of(
            new PreconfiguredCluster(specs, List.of(), servers, BgpTiming.DEFAULT, true));
    var delays = new SimulatedDelaysAndLoss(wireMillis * SimulationTime.MILLI, 0, 0, 0, 0, 0);
    var scenario = new FaultScenario(1, layout, delays, 0, List.of());
    cluster = new SimulatedWorld(scenario, new ScenarioConfigGenerator()).cluster();
    cluster.runUntil(10 * SimulationTime.SECOND);
  }

  private static InetAddress address(int site, int host) {
    return InetAddress.ofLiteral("10.%d.0.%d".formatted(1 + site, host));
  }

  private SimulatedHost host(int director) {
    return cluster.hosts().get(director);
  }

  /** Returns the seconds until the condition holds. */
  private double await(String what, BooleanSupplier condition) {
    long begin = cluster.now();
    while (!condition.getAsBoolean()) {
      assertThat(cluster.now() - begin).as(what).isLessThan(60 * SimulationTime.SECOND);
      cluster.runUntil(cluster.now() + SimulationTime.MILLI);
    }
    return (cluster.now() - begin) / 1e9;
  }

  private HandoverCommand.Outcome run(HandoverCommand command) {
    List<HandoverCommand.Outcome> outcomes = new ArrayList<>();
    host(0).submitCommand(command, outcomes::add);
    var _ = await("the response", () -> !outcomes.isEmpty());
    return outcomes.getFirst();
  }

  private static DirectorOrder order(boolean back) {
    return new DirectorOrder(back, /* force= */ false, /* waits= */ true, /* dryRun= */ false);
  }

  private DirectorAnswer drain(HandoverCommand command) {
    return ((HandoverCommand.Drained) run(command)).response();
  }

  private void connect(SimulatedHost via) {
    MemoryPlane plane = via.plane();
    if (plane != null) {
      clientPort++;
      for (TcpSegmentKind kind : List.of(TcpSegmentKind.SYN, TcpSegmentKind.DATA)) {
        var _ = plane.packet(ClusterLayout.service(VIP), address(99, 9), clientPort, kind);
      }
    }
  }

  /** Opens connections through a director twice a second, unless its route is drained. */
  private void keepConnecting(SimulatedHost via) {
    if (via.announced().get(VIP) != RouteClass.DRAIN) {
      connect(via);
    }
    cluster.at(cluster.now() + SimulationTime.SECOND / 2, () -> keepConnecting(via));
  }

  /** Spoils the copies to the second of two sites, which has the directors 2 and 3. */
  private void spoilCopiesToOtherSite(Trouble trouble) {
    keepConnecting(host(0));
    for (SimulatedHost far : List.of(host(2), host(3))) {
      switch (trouble) {
        case NO_ROOM -> far.refuseSyncedConnections(true);
        case SLOW -> far.slowSync(true);
        case DEAD -> far.powerOff();
      }
    }
    cluster.runUntil(cluster.now() + (trouble == Trouble.DEAD ? 0 : 10) * SimulationTime.SECOND);
  }

  /** Leaves director 0 without room for the connections of director 2, in the other site. */
  private void refuseCopiesFromOtherSite() {
    host(0).refuseSyncedConnections(true);
    keepConnecting(host(2));
    cluster.runUntil(cluster.now() + 5 * SimulationTime.SECOND);
  }

  @ParameterizedTest
  @EnumSource
  void anotherSiteDoesNotBlockTheDrainOfADirector(Trouble trouble) {
    start(2, 2, ANYCAST, 1);
    spoilCopiesToOtherSite(trouble);

    DirectorAnswer drained = drain(new HandoverCommand.DrainDirector(order(false)));

    assertThat(drained.result()).as(drained.reason()).isEqualTo(MoveResult.DONE);
    if (trouble != Trouble.DEAD) {
      assertThat(drained.connections()).contains("d2 (10.2.0.1)", "not in sync");
    }
  }

  @ParameterizedTest
  @EnumSource
  void aStopStillHandsOverWithinItsSite(Trouble trouble) {
    start(2, 2, ANYCAST, 1);
    spoilCopiesToOtherSite(trouble);

    host(0).stop();

    var _ = await("the route's drain", () -> host(0).announced().get(VIP) == RouteClass.DRAIN);
  }

  @Test
  void theLastDirectorOfASiteStillNeedsTheOtherSite() {
    start(2, 2, ANYCAST, 1);
    host(1).stop();
    spoilCopiesToOtherSite(Trouble.NO_ROOM);

    DirectorAnswer drained = drain(new HandoverCommand.DrainDirector(order(false)));

    assertThat(drained.result()).isEqualTo(MoveResult.REFUSED);
    assertThat(drained.toString()).contains("no room");
  }

  @Test
  void missingCopiesOfAnotherSiteBlockOnlyTheUndrainOfTheSite() {
    start(2, 2, ANYCAST, 1);
    var _ = drain(new HandoverCommand.DrainDirector(order(false)));
    refuseCopiesFromOtherSite();

    DirectorAnswer back = drain(new HandoverCommand.DrainDirector(order(true)));
    assertThat(back.result()).as(back.reason()).isEqualTo(MoveResult.DONE);

    var _ =
        drain(new HandoverCommand.DrainSite("s0", new DirectorOrder(false, true, false, false)));
    assertThat(drain(new HandoverCommand.DrainSite("s0", order(true))).reason())
        .contains("not all in sync");
  }

  @Test
  void aRestartedDirectorRejoinsItsSiteWithoutTheCopiesOfAnother() {
    start(2, 2, ANYCAST.replace("hold_up 1", "hold_up 8"), 1);
    host(0).powerOff();
    cluster.runUntil(cluster.now() + 5 * SimulationTime.SECOND);
    host(0).powerOn();
    host(0).start();
    // Only the links from the other site have anything to send, once the snapshots are over.
    var _ =
        await(
            "the snapshots",
            () ->
                host(0).peers().stream().filter(p -> p.inbound().stage() == Stage.IN_STEP).count()
                    == 3);
    refuseCopiesFromOtherSite();

    var _ = await("the route", () -> host(0).announced().get(VIP) == RouteClass.UP);
  }

  @Test
  void missingCopiesOfAnotherSiteDoNotBlockASwitchoverBack() {
    start(2, 2, VRRP, 1);
    var _ =
        run(new HandoverCommand.Switchover(new SwitchoverOrder("web", null, false, false), false));
    refuseCopiesFromOtherSite();

    var back = new HandoverCommand.Switchover(new SwitchoverOrder("web", null, true, false), false);

    var answer = ((HandoverCommand.Switched) run(back)).response();
    assertThat(answer.result()).as(answer.reason()).isEqualTo(MoveResult.DONE);
  }

  @Test
  void aStartGetsAllConnectionsButNotEachFromEveryPeer() {
    start(3, 1, ANYCAST, 1);
    connect(host(1));
    connect(host(2));
    connect(host(2));
    cluster.runUntil(cluster.now() + SimulationTime.SECOND);

    reboot();

    assertThat(host(0).peers()).map(peer -> peer.inbound().connections()).containsExactly(1L, 2L);

    // Without its directors, a site's connections come from the others.
    host(2).powerOff();
    reboot();

    assertThat(host(0).peers()).map(peer -> peer.inbound().connections()).containsExactly(3L, 0L);
  }

  private void reboot() {
    host(0).powerOff();
    cluster.runUntil(cluster.now() + 5 * SimulationTime.SECOND);
    host(0).powerOn();
    host(0).start();
    cluster.runUntil(cluster.now() + 5 * SimulationTime.SECOND);
  }

  /** The times are those of docs/how-to/sizing.md, with a round trip of 100 ms on every link. */
  @Test
  @Tag("long")
  void fortyDirectorsLearnOfADrainAndOfALostSite() {
    start(10, 4, ANYCAST, 50);
    List<SimulatedHost> all = cluster.hosts();
    assertThat(all).allMatch(director -> peersInSync(director) == 39);
    assertThat(all).allMatch(director -> director.announced().get(VIP) == RouteClass.UP);
    all.forEach(this::connect);

    host(0)
        .submitCommand(
            new HandoverCommand.DrainSite("s5", new DirectorOrder(false, false, false, false)),
            _ -> {});
    double drain =
        await(
            "the drain",
            () ->
                all.stream()
                    .allMatch(
                        d -> Objects.requireNonNull(d.view()).drainedSites().containsKey("s5")));
    all.subList(36, 40).forEach(SimulatedHost::powerOff);
    double loss =
        await("the loss", () -> all.subList(0, 36).stream().allMatch(d -> peersInSync(d) == 35));

    assertThat(drain).isLessThan(1);
    assertThat(loss).isLessThan(3.5);
  }

  private static long peersInSync(SimulatedHost director) {
    return director.peers().stream().filter(peer -> peer.inbound().isInSync()).count();
  }
}
