package dev.sluice.vrrp.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.testing.TestNet;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Devices that come later ({@code dynamic_interfaces}), go, change their name or their kind. */
@Tag("netns")
class DynamicInterfaceNetnsTest {
  private static final String VIP = "10.77.0.100";

  private static String conf(String more) {
    return """
    global_defs {
      dynamic_interfaces allow_if_changes
    }
    vrrp_instance VI_1 {
      interface eth0
      virtual_router_id 51
      version 3
      advert_int 0.2
      virtual_ipaddress {
        10.77.0.100/24
      }
      %s
    }
    """
        .formatted(more);
  }

  private static void awaitMaster(TestRouter router) {
    router.await(VrrpState.MASTER);
    TestNet.await("the address", () -> router.has(VIP), () -> router.events);
  }

  private static void awaitFault(TestRouter router, String fault) {
    TestNet.await(fault, () -> router.instance().faults().equals(List.of(fault)), router::instance);
    router.await(VrrpState.FAULT);
  }

  @Test
  void aRenamedDeviceIsMissingUntilItHasItsNameAgain() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      awaitMaster(one.apply(conf("")));

      TestNet.all(
          one.namespace, "link set eth0 down", "link set eth0 name other0", "link set other0 up");
      awaitFault(one, "interface eth0 does not exist");
      TestNet.await("no address on the renamed device", () -> !one.has(VIP), () -> one.events);

      TestNet.all(
          one.namespace, "link set other0 down", "link set other0 name eth0", "link set eth0 up");
      awaitMaster(one);
    }
  }

  @Test
  void aDeviceMayComeBackAsAnotherKind() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      awaitMaster(one.apply(conf("")));
      net.unplug(1);
      one.await(VrrpState.FAULT);

      net.plugSecond(1);
      TestNet.all(
          one.namespace,
          "link add eth0 link eth1 type macvlan mode private",
          "address add 10.77.0.1/24 dev eth0",
          "link set eth0 up");
      awaitMaster(one);
    }
  }

  @Test
  void aVirtualMacIsCreatedOnEachNewParent() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      net.unplug(1);
      one.apply(conf("use_vmac vrrp51")).await(VrrpState.FAULT);
      net.plug(1);
      awaitMaster(one);

      net.unplug(1);
      one.await(VrrpState.FAULT);
      net.plug(1);
      awaitMaster(one);
      assertThat(TestNet.addresses(one.namespace, "dev", "vrrp51")).contains(VIP);
    }
  }

  @Test
  void aMissingTrackedDeviceCountsAsDown() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(conf("track_interface {\n eth1\n }"));
      awaitFault(one, "tracked interface eth1 is down");

      net.plugSecond(1);
      awaitMaster(one);

      TestNet.all(one.namespace, "link delete eth1");
      awaitFault(one, "tracked interface eth1 is down");
    }
  }
}
