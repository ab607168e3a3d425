package dev.sluice.vrrp.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.driver.TestRouter.Conf;
import dev.sluice.vrrp.lifecycle.InstanceIdentity;
import dev.sluice.vrrp.lifecycle.InstanceIdentity.Running;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** As keepalived: id, family, interface, unicast and its source, group, virtual MAC. */
class InstanceIdentityTest {
  private static final InetAddress LOCAL = InetAddress.ofLiteral("10.77.0.1");

  private static Map<String, String> survivors(List<Conf> running, Conf... next) {
    return InstanceIdentity.matchRunningInstances(
        running.stream().map(conf -> new Running(conf.build(), LOCAL)).toList(),
        Arrays.stream(next).map(Conf::build).toList());
  }

  private static Conf conf(String name, int vrid) {
    return Conf.of(100).name(name).vrid(vrid);
  }

  @Test
  void namesFollowTheVirtualRouter() {
    List<Conf> running = List.of(conf("A", 1), conf("B", 2), conf("C", 3));
    assertThat(survivors(running, conf("B", 1), conf("A", 2), conf("D", 4)))
        .containsOnly(Map.entry("A", "B"), Map.entry("B", "A"));
  }

  @Test
  void prioritiesAddressesAndVersionMayChange() {
    Conf other = Conf.of(200).name("Z").vrid(1).version(2).vips("10.77.0.9").nopreempt();
    assertThat(survivors(List.of(conf("A", 1)), other)).containsOnly(Map.entry("A", "Z"));
  }

  @Test
  void interfaceFamilyAndKindMayNot() {
    List<Conf> running = List.of(conf("A", 1));
    assertThat(survivors(running, conf("A", 1).device("eth1"))).isEmpty();
    assertThat(survivors(running, conf("A", 1).vips("fe80::1"))).isEmpty();
    assertThat(survivors(running, conf("A", 1).peer("10.77.0.2"))).isEmpty();
    assertThat(survivors(running, conf("A", 2))).isEmpty();
  }

  @Test
  void aPeerMoreOrLessIsNoOtherRouter() {
    assertThat(
            survivors(
                List.of(conf("A", 1).peer("10.77.0.2")),
                conf("A", 1).peer("10.77.0.2").peer("10.77.0.3")))
        .containsKey("A");
  }

  @Test
  void anInstanceThatSharesAnAddressIsASuccessor() {
    VrrpInstance before = conf("A", 1).build();
    assertThat(InstanceIdentity.shareAddress(before, conf("A", 2).build())).isTrue();
    assertThat(InstanceIdentity.shareAddress(before, conf("A", 2).vips("10.77.0.9").build()))
        .isFalse();
    assertThat(InstanceIdentity.shareAddress(before, conf("A", 2).device("eth1").build()))
        .isFalse();
  }
}
