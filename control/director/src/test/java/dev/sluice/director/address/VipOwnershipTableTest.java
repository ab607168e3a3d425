package dev.sluice.director.address;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.VIP;
import static dev.sluice.director.testing.Blocks.WEB;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.key;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.status.Serving;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Activation;
import dev.sluice.vrrp.PlaneDependency;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which director serves an address, and what its plane gets for it. */
class VipOwnershipTableTest {
  private static final VirtualServer.Key OTHER = key("192.0.2.11");
  private static final Set<InetAddress> NONE = Set.of();

  private final TestDirector director = new TestDirector();

  private void start(String option, String address) {
    director.configure(instance("web", 51, option, address) + service());
  }

  private void kernel(Set<InetAddress> held, Set<InetAddress> local, Set<InetAddress> nowhere) {
    director.addresses = new HostAddresses(held, local, nowhere);
    director.give(new DirectorInput.NetworkChanged());
  }

  private Serving serving() {
    return director.view().serving(WEB);
  }

  private ServiceTable.Features inPlane() {
    return director.last(DirectorEffect.ApplyTable.class).table().services().getFirst().features();
  }

  @Test
  void aBackupWithoutTheAddressForwardsBeforeItIsNotifiedOfATakeover() {
    start("", "192.0.2.10");
    assertThat(serving()).isEqualTo(Serving.STANDBY);
    assertThat(serving().isHere()).isFalse();
    assertThat(inPlane().activation()).isEqualTo(Activation.ALWAYS);
  }

  @Test
  void onTheLoopbackItIsARealServersUnlessMaster() {
    start("", "192.0.2.10");
    kernel(NONE, Set.of(VIP), NONE);
    assertThat(serving()).isEqualTo(Serving.ELSEWHERE);
    assertThat(inPlane().activation()).isEqualTo(Activation.NEVER);

    director.become(VrrpState.MASTER);
    assertThat(serving()).isEqualTo(Serving.MASTER);
    assertThat(inPlane().activation()).isEqualTo(Activation.ALWAYS);

    director.become(VrrpState.BACKUP);
    assertThat(serving()).isEqualTo(Serving.ELSEWHERE);
    assertThat(inPlane().activation()).isEqualTo(Activation.NEVER);
  }

  @Test
  void theSameAddressesCauseNoTable() {
    start("", "192.0.2.10");
    kernel(NONE, Set.of(VIP), NONE);
    director.forget();
    kernel(NONE, Set.of(VIP), NONE);
    director.pass(5_000);
    assertThat(director.all(DirectorEffect.ApplyTable.class)).isEmpty();
  }

  @Test
  void beforeTheKernelHasAnsweredOnlyAddressesOfNoInstanceAreServed() {
    start("", "192.0.2.10");
    var table = new VipOwnershipTable(new EffectOutbox());
    table.configure(director.view().plan(), Set.of(VIP, OTHER.address()));
    assertThat(table.serving(WEB)).isEqualTo(Serving.ELSEWHERE);
    assertThat(table.serving(OTHER)).isEqualTo(Serving.UNKNOWN);
  }

  /** On a BACKUP the address may be one that a script of the MASTER adds. */
  @Test
  void anAddressThatNobodyHasIsMissingOnTheMaster() {
    director.configure(instance(100) + service() + service("192.0.2.11", "", ONE));
    assertThat(director.view().unreachableAddresses()).isEmpty();

    director.become(VrrpState.MASTER);
    assertThat(director.view().unreachableAddresses()).containsExactly(OTHER.address());

    kernel(Set.of(OTHER.address()), NONE, NONE);
    assertThat(director.view().unreachableAddresses()).isEmpty();
  }

  @Test
  void whatAKilledPredecessorLeftOnADeviceIsServed() {
    start("", "192.0.2.10");
    kernel(Set.of(VIP), NONE, NONE);
    assertThat(serving()).isEqualTo(Serving.HELD);
  }

  /** Flooded frames are the master's, and those after a takeover must not reach the stack. */
  @Test
  void aBackupWithAVirtualMacAsksTheRouting() {
    start("use_vmac", "192.0.2.10");
    assertThat(director.last(DirectorEffect.ReadAddresses.class).expected()).containsExactly(VIP);
    assertThat(inPlane().activation()).isEqualTo(Activation.BY_ROUTE);

    kernel(NONE, NONE, Set.of(VIP));
    assertThat(inPlane().activation()).as("no route").isEqualTo(Activation.NEVER);
    kernel(NONE, Set.of(VIP), NONE);
    assertThat(inPlane().activation()).as("on lo").isEqualTo(Activation.NEVER);
  }

  @Test
  void aBackupWithAVirtualMacLeavesItsOwnServersPacketsToTheKernel() {
    start("use_vmac", "192.0.2.10");
    kernel(Set.of(ONE.address()), Set.of(ONE.address()), NONE);
    assertThat(inPlane().activation()).isEqualTo(Activation.NEVER);
  }

  @Test
  void whatTheInstanceItselfPutsOnTheLoopbackIsForwarded() {
    start("", "192.0.2.10 dev lo");
    kernel(NONE, Set.of(VIP), NONE);
    assertThat(serving().forwards()).isTrue();
  }

  @Test
  void anAddressOfNoInstanceIsServedWhileItIsLocal() {
    director.configure(service());
    assertThat(serving()).isEqualTo(Serving.ABSENT);
    assertThat(inPlane().activation()).isEqualTo(Activation.BY_ROUTE);

    kernel(NONE, Set.of(VIP), NONE);
    assertThat(serving()).isEqualTo(Serving.LOCAL);
    assertThat(inPlane().activation()).isEqualTo(Activation.ALWAYS);
    assertThat(inPlane().access().allow()).isEmpty();
  }

  /** Its packets end here anyway; no connection may be reset just when the address appears. */
  @Test
  void withoutARouteAnAwaitedAddressIsClosed() {
    director.configure(service());
    kernel(NONE, NONE, Set.of(VIP));
    assertThat(inPlane().activation()).isEqualTo(Activation.ALWAYS);
    assertThat(inPlane().access().allow()).containsExactly(new ServiceTable.Prefix(VIP, 32));

    kernel(NONE, Set.of(VIP), NONE);
    assertThat(inPlane().access().allow()).isEmpty();
  }

  @Test
  void aRenamedMasterStaysOne() {
    start("", "192.0.2.10");
    kernel(NONE, Set.of(VIP), NONE);
    director.become(VrrpState.MASTER);
    director.forget();
    director.configure(instance("www", 51, "", "192.0.2.10") + service());
    assertThat(director.all(DirectorEffect.ApplyTable.class))
        .isNotEmpty()
        .allMatch(
            e -> e.table().services().getFirst().features().activation() == Activation.ALWAYS);
  }

  @Test
  void aBackupThatTakesAMastersNameIsNone() {
    start("", "192.0.2.10");
    var table = new VipOwnershipTable(new EffectOutbox());
    table.on(
        new VrrpStatus(
            List.of(
                status("web", VrrpState.MASTER, OTHER.address()),
                status("www", VrrpState.BACKUP, VIP)),
            0,
            0));
    table.configure(director.view().plan(), Set.of(VIP));
    assertThat(table.serving(WEB)).isEqualTo(Serving.ELSEWHERE);
  }

  private static VrrpStatus.Instance status(String name, VrrpState state, InetAddress address) {
    return new VrrpStatus.Instance(
        name,
        null,
        1,
        "eth0",
        state,
        100,
        List.of(address),
        List.of(),
        null,
        0,
        Duration.ofSeconds(1),
        null,
        false,
        0,
        0,
        false);
  }

  @Test
  void marksAreAlwaysServed() {
    start("", "192.0.2.10");
    assertThat(director.view().serving(VirtualServer.Key.ofMark(66, 4))).isEqualTo(Serving.BY_MARK);
  }

  private static String markService(String destination) {
    return service("192.0.2.10", "match destination " + destination + " port 80", ONE)
        .replaceFirst("virtual_server .*\\{", "virtual_server fwmark 7 {");
  }

  @ParameterizedTest
  @ValueSource(strings = {"192.0.2.10", "192.0.2.0/24"})
  void anInstanceNeedsThePlaneForAnAddressThatAMatchLineCovers(String destination) {
    director.configure(instance(100) + markService(destination));
    assertThat(director.last(DirectorEffect.ConfigureVrrp.class).planeNeeds().values())
        .containsExactly(PlaneDependency.ALL_ADDRESSES);
  }

  @Test
  void aMatchLineForAnotherAddressDoesNotDelayTheInstance() {
    director.configure(instance(100) + markService("198.51.100.10"));
    assertThat(director.last(DirectorEffect.ConfigureVrrp.class).planeNeeds()).isEmpty();
  }

  @Test
  void aServiceByMarkFollowsTheRoleOfItsAddress() {
    VirtualServer.Key marked = VirtualServer.Key.ofMark(7, 4);
    director.configure(instance(100) + markService("192.0.2.10"));
    assertThat(director.view().serving(marked)).isEqualTo(Serving.STANDBY);
    assertThat(inPlane().activation()).isEqualTo(Activation.ALWAYS);

    kernel(NONE, Set.of(VIP), NONE);
    assertThat(inPlane().activation()).as("with the VIP on lo").isEqualTo(Activation.ALWAYS);

    director.become(VrrpState.MASTER);
    assertThat(director.view().serving(marked)).isEqualTo(Serving.BY_MARK);
    assertThat(inPlane().activation()).isEqualTo(Activation.ALWAYS);
  }

  @Test
  void aServiceByMarkForAWholeNetworkIsServedOnABackupToo() {
    director.configure(instance(100) + markService("192.0.2.0/24"));
    assertThat(director.view().serving(VirtualServer.Key.ofMark(7, 4))).isEqualTo(Serving.BY_MARK);
  }
}
