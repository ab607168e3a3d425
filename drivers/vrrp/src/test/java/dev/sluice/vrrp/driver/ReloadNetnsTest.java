package dev.sluice.vrrp.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.testing.TestNet;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A reload looks at what others see of an instance, not at what it is called. */
@Tag("netns")
class ReloadNetnsTest {
  private static String instance(String name, int vrid, String more) {
    return """
    vrrp_instance %s {
      interface eth0
      virtual_router_id %d
      version 3
      priority 150
      advert_int 0.5
      virtual_ipaddress {
        10.77.0.%d/24
      }
      %s
    }
    """
        .formatted(name, vrid, 100 + vrid, more);
  }

  private static String group(String name, String... members) {
    return "vrrp_sync_group "
        + name
        + " {\n group {\n "
        + String.join("\n ", members)
        + "\n }\n}\n";
  }

  private static void awaitAll(TestRouter one, VrrpState state) {
    TestNet.await(
        "all in " + state,
        () -> one.driver.snapshot().instances().stream().allMatch(i -> i.state() == state),
        () -> one.events);
  }

  /** Nothing that anybody outside could notice. */
  private static void assertNothingMoved(TestRouter one) {
    assertThat(one.events)
        .noneMatch(event ->
            event instanceof VrrpEvent.StateChanged
                || event instanceof VrrpEvent.GroupStateChanged
                || event instanceof VrrpEvent.InstanceStopped
                || event instanceof VrrpEvent.GroupStopped
                || event instanceof VrrpEvent.AddressAdded
                || event instanceof VrrpEvent.AddressRemoved
                || event instanceof VrrpEvent.Restored);
  }

  @Test
  void movedBlocksAreListedInTheirNewOrder() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(instance("A", 1, "") + instance("B", 2, ""));
      awaitAll(one, VrrpState.MASTER);
      one.events.clear();
      one.apply(instance("B", 2, "") + instance("A", 1, ""));
      assertThat(one.driver.snapshot().instances())
          .extracting(VrrpSnapshot.Instance::name)
          .containsExactly("B", "A");
      assertNothingMoved(one);
    }
  }

  @Test
  void aMasterAnnouncesAnAddedAddressAndRemovesOneWithoutResigning() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      String before = instance("A", 1, "garp_master_delay 0\ngarp_master_repeat 2");
      one.apply(before).await(VrrpState.MASTER);
      TestNet.await(
          "the announcements of the takeover",
          () -> one.counter(VrrpCounter.ARP_SENT) == 2,
          one::instance);

      one.apply(before.replace("10.77.0.101/24", "10.77.0.101/24\n10.77.0.102/24"));
      TestNet.await(
          "the announcements of the added address",
          () -> one.counter(VrrpCounter.ARP_SENT) == 4,
          one::instance);
      assertThat(one.has("10.77.0.102")).isTrue();

      one.apply(before);
      assertThat(one.has("10.77.0.102")).isFalse();
      assertThat(one.has("10.77.0.101")).isTrue();
      assertThat(one.counter(VrrpCounter.PRIORITY_ZERO_SENT)).isZero();
    }
  }

  @Test
  void anotherNameChangesNothingButTheName() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(instance("V4", 1, ""));
      one.await(VrrpState.MASTER);
      VrrpSnapshot.Instance before = one.instance();
      one.events.clear();
      one.apply(instance("WEB_VIP", 1, ""));
      VrrpSnapshot.Instance after = one.instance();
      assertThat(after.name()).isEqualTo("WEB_VIP");
      assertThat(after.state()).isEqualTo(VrrpState.MASTER);
      assertThat(after.since()).isEqualTo(before.since());
      assertThat(after.election().history()).isEqualTo(before.election().history());
      assertThat(after.counters().get(VrrpCounter.ADVERT_SENT))
          .isGreaterThanOrEqualTo(before.counters().get(VrrpCounter.ADVERT_SENT));
      assertThat(one.has("10.77.0.101")).isTrue();
      assertNothingMoved(one);
      assertThat(one.events)
          .containsExactly(new VrrpEvent.InstancesRenamed(Map.of("V4", "WEB_VIP")));

      // It is whole under its new name: what is taken away comes back, and it can go.
      TestNet.ip("-n", one.namespace, "address", "delete", "10.77.0.101/24", "dev", "eth0");
      one.awaitEvent(
          "the address put back",
          event -> event instanceof VrrpEvent.Restored r && r.instance().equals("WEB_VIP"));
      one.apply("");
      assertThat(one.has("10.77.0.101")).isFalse();
    }
  }

  @Test
  void twoMayExchangeTheirNamesAndOneItsPriority() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(instance("A", 1, "") + instance("B", 2, ""));
      awaitAll(one, VrrpState.MASTER);
      one.events.clear();
      one.apply(
          instance("B", 1, "").replace("priority 150", "priority 120") + instance("A", 2, ""));
      assertThat(one.instance("B").virtualRouterId()).isEqualTo(1);
      assertThat(one.instance("B").effectivePriority()).isEqualTo(120);
      assertThat(one.instance("A").virtualRouterId()).isEqualTo(2);
      assertNothingMoved(one);
      assertThat(one.has("10.77.0.101")).isTrue();
      assertThat(one.has("10.77.0.102")).isTrue();
      one.apply(instance("A", 2, ""));
      assertThat(one.has("10.77.0.101")).isFalse();
      assertThat(one.has("10.77.0.102")).isTrue();
    }
  }

  @Test
  void aNameThatPassesToAnotherRouterBelongsToIt() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(instance("A", 1, "") + instance("B", 2, ""));
      awaitAll(one, VrrpState.MASTER);
      one.events.clear();
      one.apply(instance("A", 2, ""));
      assertThat(one.instance("A").state()).isEqualTo(VrrpState.MASTER);
      assertThat(one.has("10.77.0.101")).isFalse();
      assertThat(one.has("10.77.0.102")).isTrue();
      assertThat(one.events)
          .contains(new VrrpEvent.InstanceStopped("A", VrrpState.MASTER, 150, true))
          .noneMatch(event -> event instanceof VrrpEvent.StateChanged);
    }
  }

  @Test
  void aGroupAndItsMembersMayAllBeRenamed() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      String tracking = "track_interface {\n eth9\n }";
      one.apply(group("G", "A", "B") + instance("A", 1, "") + instance("B", 2, tracking));
      awaitAll(one, VrrpState.FAULT);
      one.events.clear();
      one.apply(group("H", "C", "D") + instance("C", 1, "") + instance("D", 2, tracking));
      assertThat(one.instance("C").faults()).containsExactly("sync group member D is in FAULT");
      assertNothingMoved(one);
      // The fault goes with its cause, though that was called otherwise when it came.
      one.apply(group("H", "C", "D") + instance("C", 1, "") + instance("D", 2, ""));
      awaitAll(one, VrrpState.MASTER);
      assertThat(one.driver.snapshot().groups())
          .containsExactly(new VrrpSnapshot.Group("H", VrrpState.MASTER, List.of("C", "D")));
      one.events.clear();
      one.apply(group("I", "C", "D") + instance("C", 1, "") + instance("D", 2, ""));
      assertThat(one.events).containsExactly(new VrrpEvent.GroupsRenamed(Map.of("H", "I")));
      assertThat(one.driver.snapshot().groups().getFirst().state()).isEqualTo(VrrpState.MASTER);
    }
  }

  @Test
  void aNewMemberDoesNotMakeAMasterGroupSayBackup() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      String both = instance("A", 1, "") + instance("B", 2, "");
      one.apply(group("G", "A", "B") + both);
      awaitAll(one, VrrpState.MASTER);
      one.events.clear();
      one.apply(group("G", "A", "B", "C") + both + instance("C", 3, ""));
      awaitAll(one, VrrpState.MASTER);
      assertThat(one.events)
          .noneMatch(event ->
              event instanceof VrrpEvent.GroupStateChanged
                  || event instanceof VrrpEvent.AddressRemoved);
      one.apply(group("G", "A", "B") + both + instance("C", 3, ""));
      one.apply(group("G", "A", "B") + both);
      assertThat(one.events)
          .noneMatch(event ->
              event instanceof VrrpEvent.GroupStateChanged
                  || event instanceof VrrpEvent.GroupStopped);
      assertThat(one.has("10.77.0.101")).isTrue();
    }
  }

  @Test
  void anotherVirtualRouterIdKeepsTheAddressUntilItHasDecided() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1));
        TestRouter two = new TestRouter(net.host(2))) {
      String old = instance("V4", 1, "");
      String now = old.replace("virtual_router_id 1", "virtual_router_id 9");
      one.apply(old);
      one.await(VrrpState.MASTER);
      one.events.clear();
      one.apply(now);
      assertThat(one.has("10.77.0.101")).isTrue();
      one.await(VrrpState.MASTER);
      assertThat(one.instance().virtualRouterId()).isEqualTo(9);
      assertThat(one.events).noneMatch(event -> event instanceof VrrpEvent.AddressRemoved);

      // Where another is master of the new one, the address goes as soon as that is heard.
      one.apply(old);
      one.await(VrrpState.MASTER);
      two.apply(now.replace("priority 150", "priority 200"));
      two.await(VrrpState.MASTER);
      one.apply(now);
      TestNet.await(
          "the address to be the other's alone", () -> !one.has("10.77.0.101"), () -> one.events);
      assertThat(one.state()).isEqualTo(VrrpState.BACKUP);
      assertThat(two.has("10.77.0.101")).isTrue();
    }
  }

  @Test
  void aVersionChangeAppliesAtOnce() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1));
        TestRouter two = new TestRouter(net.host(2))) {
      String three = instance("V4", 1, "").replace("advert_int 0.5", "advert_int 1");
      String two2 = three.replace("version 3", "version 2");
      one.apply(two2);
      one.await(VrrpState.MASTER);
      one.events.clear();
      one.apply(three);
      assertThat(one.state()).isEqualTo(VrrpState.MASTER);
      assertNothingMoved(one);
      two.apply(three.replace("priority 150", "priority 100"));
      two.awaitEvent("its master", event -> event instanceof VrrpEvent.MasterSeen);
      assertThat(two.state()).isEqualTo(VrrpState.BACKUP);
    }
  }
}
