package dev.sluice.director.catalog;

import static dev.sluice.director.testing.Blocks.VIP;
import static dev.sluice.director.testing.Blocks.ip;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.override.DrainState;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorInput.Kubernetes.Origin;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.SiteDrainCommands;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * The services of Kubernetes in a director: their addresses, and who may take and allocate them.
 */
class KubernetesServiceSourceTest {
  private static final String ALLOCATED = "192.0.2.100";

  private static String cluster(String carrier) {
    return "kubernetes {\nkubeconfig /k\npool a 192.0.2.100-199\ncarried_by " + carrier + "\n}\n";
  }

  private static DirectorInput.Kubernetes services(Origin origin) {
    return services(origin, "");
  }

  private static DirectorInput.Kubernetes services(Origin origin, String lines) {
    String text = Blocks.service(ALLOCATED, lines, Blocks.ONE);
    return new DirectorInput.Kubernetes(
        ConfigLoader.parse("x", text, ConfigEnvironment.withEveryInterface("test"))
            .configuration()
            .virtualServers(),
        origin);
  }

  private static List<InetAddress> excluded(TestDirector director) {
    return director
        .last(DirectorEffect.ConfigureVrrp.class)
        .configuration()
        .vrrpInstances()
        .getFirst()
        .held()
        .excludedAddresses()
        .stream()
        .map(VirtualAddress::address)
        .toList();
  }

  @Test
  void theInstanceGetsAnAddressAfterThePlaneAndFullNatNeverSendsFromIt() {
    String file = Blocks.instance(100) + cluster("web");
    var director = TestDirector.of(file);
    assertThat(director.all(DirectorEffect.OpenPlane.class)).hasSize(1);
    director.forget();
    director.give(services(Origin.API_SERVER));
    assertThat(director.all(DirectorEffect.class))
        .filteredOn(e ->
            e instanceof DirectorEffect.ApplyTable || e instanceof DirectorEffect.ConfigureVrrp)
        .first()
        .isInstanceOf(DirectorEffect.ApplyTable.class);
    assertThat(director.view().instancesOf(ip(ALLOCATED))).containsExactly("web");
    assertThat(director.last(DirectorEffect.ConfigurePlane.class).spec().virtualAddresses())
        .map(PlaneSpec.VirtualAddress::address)
        .containsExactly(VIP);

    assertThat(excluded(director.configure(file))).containsExactly(ip(ALLOCATED));
    director.give(new DirectorInput.Kubernetes(List.of(), Origin.API_SERVER));
    assertThat(excluded(director)).isEmpty();
    assertThat(director.view().activeTable().services()).isEmpty();
  }

  @Test
  void thePlaneGetsCapacityForAnotherScheduler() {
    var director = TestDirector.of(Blocks.instance(100) + cluster("web"));
    director.give(services(Origin.API_SERVER));
    director.give(services(Origin.API_SERVER, "lb_algo maglev\n"));
    assertThat(director.last(DirectorEffect.ConfigurePlane.class).spec().slots())
        .isEqualTo(PlaneSpec.slots("maglev", 1));
  }

  @Test
  void aDirectorThatMayLackServicesDoesNotPreempt() {
    var director = TestDirector.of(Blocks.instance(100) + cluster("web"));
    Supplier<Set<InetAddress>> barred =
        () ->
            director
                .last(DirectorEffect.SetVrrpHolds.class)
                .holds()
                .unforwardedAddresses()
                .keySet();
    director.become(VrrpState.MASTER);
    assertThat(barred.get()).containsExactly(VIP);
    director.give(services(Origin.DISK));
    assertThat(barred.get()).as("a master goes on with its stored state").isEmpty();
    assertThat(director.view().allocatesAddresses()).isTrue();
    director.become(VrrpState.BACKUP);
    assertThat(barred.get()).containsExactly(VIP);
    assertThat(director.view().allocatesAddresses()).isFalse();
    director.give(services(Origin.API_SERVER));
    assertThat(barred.get()).isEmpty();
  }

  private static PeerReport.Kubernetes announcing(boolean connected, long number) {
    return new PeerReport.Kubernetes(connected, number, 0, 0, null);
  }

  private static void hear(
      TestDirector director, String name, PeerReport.@Nullable Kubernetes its) {
    var report =
        new PeerReport(
            "1", List.of(), 0, List.of(), null, null, its, Map.of(), null, Set.of(), null);
    director.hear(
        TestDirector.peer(
            SyncSnapshot.Stage.IN_STEP,
            new DirectorSummary(
                name,
                false,
                false,
                DirectorSummary.SyncDaemon.UNKNOWN,
                List.of(),
                Set.of(),
                null,
                null,
                SiteDrainCommands.NONE,
                null,
                null,
                null,
                null,
                report,
                null,
                ClientArrivalReport.NONE,
                List.of(),
                List.of(),
                null)));
  }

  @Test
  void oneWithoutTheBlockOrAnyServiceSaysWhyItDoesNotPreempt() {
    var director = TestDirector.of(Blocks.SYNC + Blocks.instance(100));
    director.become(VrrpState.BACKUP);
    var serving = new PeerReport.Kubernetes(true, 0, 1, 1, VIP);
    hear(director, "lb2", serving);
    assertThat(director.last(DirectorEffect.SetVrrpHolds.class).holds().unforwardedAddresses())
        .containsOnlyKeys(VIP);
    assertThat(director.warnings())
        .singleElement()
        .asString()
        .contains("does not preempt", "lb2 (192.0.2.2) serves Kubernetes Services");

    director.configure(Blocks.SYNC + Blocks.instance(100) + cluster("web"));
    director.give(new DirectorInput.Kubernetes(List.of(), Origin.API_SERVER));
    assertThat(director.warnings())
        .singleElement()
        .asString()
        .contains("has none of the Kubernetes Services of lb2");

    director.give(services(Origin.API_SERVER));
    assertThat(director.warnings()).isEmpty();
  }

  @Test
  void announceCarriesThemAndTheFirstNameAllocates() {
    var director =
        TestDirector.of(Blocks.SYNC + "announce {\nhold_up 0\n}\n" + cluster("announce"));
    director.give(services(Origin.API_SERVER));
    director.check(true, Blocks.ONE);
    BiPredicate<String, PeerReport.@Nullable Kubernetes> allocatesBeside =
        (name, its) -> {
          hear(director, name, its);
          director.pass(5_000);
          return director.view().allocatesAddresses();
        };
    assertThat(allocatesBeside.test("lb0", announcing(true, 0))).isFalse();
    assertThat(allocatesBeside.test("lb2", announcing(true, 0))).isTrue();
    assertThat(allocatesBeside.test("lb0", announcing(false, 0))).as("without API").isTrue();
    assertThat(allocatesBeside.test("lb0", null)).as("without the block").isTrue();
    assertThat(allocatesBeside.test("lb1", announcing(true, Long.MIN_VALUE))).isFalse();
    assertThat(allocatesBeside.test("lb1", announcing(true, Long.MAX_VALUE))).isTrue();
    director.pass(60_000);
    assertThat(director.last(DirectorEffect.AnnounceRoutes.class).classes())
        .containsOnlyKeys(ip(ALLOCATED));
    director.give(new DirectorInput.Kubernetes(List.of(), Origin.API_SERVER));
    assertThat(director.last(DirectorEffect.AnnounceRoutes.class).classes()).isEmpty();
  }

  /** A director whose cluster has a ready pod and a terminating one, {@link Blocks#TWO}. */
  private static TestDirector withTerminatingPod(ServiceChange change) {
    var director = TestDirector.of(Blocks.instance(100) + cluster("web"));
    String text = Blocks.service(ALLOCATED, "", Blocks.ONE, Blocks.TWO);
    VirtualServer service =
        ConfigLoader.parse("x", text, ConfigEnvironment.withEveryInterface("test"))
            .configuration()
            .virtualServers()
            .getFirst();
    List<RealServer> pods = service.realServers();
    director.give(
        new DirectorInput.Kubernetes(
            List.of(
                service.with(
                    List.of(pods.getFirst(), pods.getLast().withAdminState(AdminState.DRAIN)))),
            Origin.API_SERVER));
    director.change(change);
    director.pass(1_000);
    return director;
  }

  @Test
  void aTerminatingPodIsNotDrainedByAnOperator() {
    var key = new VirtualServer.Key(ip(ALLOCATED), 80, Protocol.TCP);
    var director =
        withTerminatingPod(ServiceChange.of(ServiceChange.Operation.DRAIN, null, "192.0.2.21"));
    assertThat(director.view().serverDrain(key, Blocks.ONE)).isNotNull();
    assertThat(director.view().serverDrain(key, Blocks.TWO)).isNull();
  }

  @Test
  void theMaintenanceOfAServiceIncludesItsTerminatingPods() {
    var key = new VirtualServer.Key(ip(ALLOCATED), 80, Protocol.TCP);
    var director =
        withTerminatingPod(
            ServiceChange.of(ServiceChange.Operation.MAINTENANCE, ALLOCATED + ":80", null));
    assertThat(director.view().serverDrain(key, Blocks.TWO))
        .extracting("state", "since")
        .containsExactly(DrainState.MAINTENANCE, TestDirector.START.toString());
  }

  @Test
  void anAddressFollowsItsSubnetToAnotherInterface() {
    var director = TestDirector.of(Blocks.instance(100) + cluster("web"));
    DirectorInput.Kubernetes first = services(Origin.API_SERVER);
    director.give(first);
    director.give(
        new DirectorInput.Kubernetes(
            first.services(), first.origin(), Map.of(ip(ALLOCATED), "eth1"), Set.of(), Map.of()));
    assertThat(
            director
                .last(DirectorEffect.ConfigureVrrp.class)
                .configuration()
                .vrrpInstances()
                .getFirst()
                .held()
                .excludedAddresses())
        .map(VirtualAddress::device)
        .containsExactly("eth1");
  }

  @Test
  void nodesThatGetClientsAgainstTheirChecksAreAProblemThatNamesTheSetting() {
    var director = TestDirector.of(Blocks.instance(100) + cluster("web"));
    director.give(services(Origin.API_SERVER, "fail_open 1"));
    director.check(false, Blocks.ONE);
    assertThat(director.warnings()).asString().contains("node_check_port");
    director.check(true, Blocks.ONE);
    assertThat(director.warnings()).isEmpty();
  }

  @Test
  void anInterfaceThatIsDownPreventsPreemptionAndFaultsNoInstance() {
    var director = TestDirector.of(Blocks.instance(100) + cluster("web"));
    for (Set<String> down : List.of(Set.of("eth1"), Set.<String>of())) {
      director.give(
          new DirectorInput.Kubernetes(
              services(Origin.API_SERVER).services(),
              Origin.API_SERVER,
              Map.of(ip(ALLOCATED), "eth1"),
              down,
              Map.of()));
      assertThat(director.last(DirectorEffect.SetVrrpHolds.class).holds().unforwardedAddresses())
          .hasSameSizeAs(down);
      assertThat(
              director
                  .last(DirectorEffect.ConfigureVrrp.class)
                  .configuration()
                  .vrrpInstances()
                  .getFirst()
                  .held()
                  .excludedAddresses())
          .map(a -> a.flags().tracked())
          .containsExactly(down.isEmpty());
    }
  }
}
