package dev.sluice.vrrp.driver;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.Sysctl;
import dev.sluice.linux.testing.TestNet;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpState;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keywords of the driver that no other test is about (docs/reference/configuration.md). */
@Tag("netns")
@Timeout(180)
class KeywordsNetnsTest {
  private static String instance(int vrid, String more) {
    return """
    vrrp_instance VI_1 {
      interface eth0
      virtual_router_id %d
      version 3
      advert_int 0.2
      %s
      virtual_ipaddress {
        10.77.0.100/24
      }
    }
    """
        .formatted(vrid, more);
  }

  @Test
  void aStrangeVirtualRouterIsNamedOnce() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1));
        TestRouter other = new TestRouter(net.host(2))) {
      one.apply("global_defs {\n  log_unknown_vrids\n}\n" + instance(51, ""));
      other.apply(instance(7, ""));
      other.await(VrrpState.MASTER);
      long sent = other.counter(VrrpCounter.ADVERT_SENT);
      one.awaitEvent("the stranger", e -> e.toString().contains("virtual router 7 on eth0"));
      TestNet.await(
          "more adverts", () -> other.counter(VrrpCounter.ADVERT_SENT) > sent + 3, other::instance);
      assertThat(one.events)
          .filteredOn(e -> e instanceof VrrpEvent.Warning && e.toString().contains("router 7 "))
          .hasSize(1);
    }
  }

  @Test
  void unicastWithoutPeersIsAFaultWhereThatIsAskedFor() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(instance(51, "unicast_fault_no_peer\nunicast_peer {\n}"));
      one.await(VrrpState.FAULT);
      assertThat(one.instance().faults()).singleElement().asString().contains("names no peer");
      one.apply(instance(51, "unicast_fault_no_peer\nunicast_peer {\n10.77.0.2\n}"));
      one.await(VrrpState.MASTER);
    }
  }

  /** The device with the virtual MAC sends no adverts: announcements keep the switches fresh. */
  @Test
  void addressesOfASilentVmacAreAnnouncedAgainAndAgain() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(
          instance(
              51,
              """
              use_vmac
              vmac_xmit_base
              garp_master_delay 0
              garp_master_repeat 1
              garp_extra_if 1
              """));
      one.await(VrrpState.MASTER);
      TestNet.await(
          "three announcements", () -> one.counter(VrrpCounter.ARP_SENT) >= 3, one::instance);
    }
  }

  /** The former master's resets may have drawn clients back to it. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theNewMasterOfATrackedProgramAnnouncesTwiceMore(boolean stalls) {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.driver.onProgramState("nginx", true, "");
      one.apply(
          "vrrp_track_program nginx {\n  port 80\n}\n"
              + instance(
                  51, "garp_master_delay 0\ngarp_master_repeat 1\ntrack_program {\nnginx\n}\n"));
      one.await(VrrpState.MASTER);
      if (stalls) {
        // Both rounds become due meanwhile.
        var stall = new CompletableFuture<Boolean>().completeOnTimeout(true, 1_300, MILLISECONDS);
        one.onVrrpThread(stall::join);
      }
      TestNet.await(
          "three announcements", () -> one.counter(VrrpCounter.ARP_SENT) == 3, one::instance);
    }
  }

  @Test
  @Tag("keepalived")
  void localIgmpIsDisabledAndRestoredAsByKeepalived() {
    Keepalived.assumePresent();
    String disabled = "global_defs {\n  disable_local_igmp\n}\n" + instance(51, "");
    try (TestNet net = new TestNet()) {
      String ours = net.host(1);
      String theirs = net.host(2);
      try (TestRouter one = new TestRouter(ours);
          Keepalived other = new Keepalived(theirs, disabled)) {
        one.apply(disabled);
        assertThat(igmpReports(ours)).isEqualTo("0");
        TestNet.await("keepalived's sysctl", () -> igmpReports(theirs).equals("0"), other::log);
        TestNet.await("keepalived's start", () -> other.log().contains("Entering"), other::log);
        one.apply(instance(51, ""));
        assertThat(igmpReports(ours)).isEqualTo("1");
        one.apply(disabled);
        assertThat(igmpReports(ours)).isEqualTo("0");
      }
      assertThat(igmpReports(ours)).isEqualTo(igmpReports(theirs)).isEqualTo("1");
    }
  }

  private static String igmpReports(String namespace) {
    return TestNet.in(
        namespace, () -> Sysctl.read("net.ipv4.igmp_link_local_mcast_reports").orElseThrow());
  }

  @Test
  void aPolledCarrierIsLostAndFound() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(
          "linkbeat_interfaces {\n  eth0 ETHTOOL\n}\ninterface_up_down_delays {\n  eth0 0 1\n}\n"
              + instance(51, ""));
      one.await(VrrpState.MASTER);
      net.cable(1, false);
      one.await(VrrpState.FAULT);
      net.cable(1, true);
      one.await(VrrpState.MASTER);
    }
  }
}
